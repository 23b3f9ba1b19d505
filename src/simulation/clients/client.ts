// A low-level client for the simulated cluster. It holds connections to the brokers and caches one
// topic's partition leaders, retrying metadata requests as real clients do. It does not handle
// records.
import { Deadlines } from '../../../base/deadlines.ts'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import type { Read, Shape } from '../../../protocol/schema/field.ts'
import { Link, type LinkCall } from '../../net/link.ts'
import { BufferPool } from '../../net/buffer-pool.ts'
import { clientPort, type Cluster } from '../cluster.ts'
import { NodeNetwork } from '../simulated-network.ts'

/** How long a client waits for a response. RETRY_MS is the delay before a retry. */
const REQUEST_TIMEOUT_MS = 4000
const RETRY_MS = 100

const pool = new BufferPool()

export class SimulatedClient {
  readonly id: number
  readonly topic: string
  topicId = ''
  readonly #cluster: Cluster
  readonly #nodes: readonly number[]
  readonly #deadlines: Deadlines
  readonly #network: NodeNetwork
  readonly #links = new Map<number, Link>()
  #leaders: readonly number[] = []
  /** Callbacks that are waiting for the pending metadata request. */
  #metadataWaiters: (() => void)[] = []
  #nodeCursor: number

  /** `id` must differ from all node ids. */
  constructor(cluster: Cluster, id: number, topic: string, nodes: readonly number[]) {
    this.#cluster = cluster
    this.id = id
    this.topic = topic
    this.#nodes = nodes
    this.#nodeCursor = id
    this.#deadlines = new Deadlines(cluster.clock)
    this.#network = new NodeNetwork(cluster.wires, id, cluster.clock)
  }

  /** Sends a request. `done` receives the response, or undefined if there was none. */
  call<Q extends Shape, R extends Shape>(
    node: number,
    call: LinkCall<Q, R>,
    done: (response: Read<R> | undefined) => void,
  ): void {
    this.#link(node).call({ ...call, isKept: true }, (result) =>
      done('response' in result ? result.response : undefined),
    )
  }

  /** Like `call`, but returns a promise. */
  request<Q extends Shape, R extends Shape>(
    node: number,
    call: LinkCall<Q, R>,
  ): Promise<Read<R> | undefined> {
    return new Promise((resolve) => this.call(node, call, resolve))
  }

  /** Returns a broker id, rotating through all brokers. */
  anyNode(): number {
    return this.#nodes[this.#nodeCursor++ % this.#nodes.length]!
  }

  /** Returns the partition's cached leader, or -1 if it is unknown. */
  leaderOf(partition: number): number {
    return this.#leaders[partition] ?? -1
  }

  later(run: () => void, ms = RETRY_MS): void {
    this.#deadlines.set(this.#cluster.clock.monotonic() + ms, run)
  }

  /** Refreshes the partition leaders and calls `done` once a broker has returned them. */
  findLeaders(done: () => void): void {
    this.#metadataWaiters.push(done)
    if (this.#metadataWaiters.length === 1) this.#queryLeaders()
  }

  #queryLeaders(): void {
    const draft = () => ({ topics: [{ name: this.topic }], allowAutoTopicCreation: false })
    this.call(this.anyNode(), { api: Metadata, draft }, (response) => {
      const topic = response?.topics[0]
      if (topic === undefined || topic.partitions.length === 0) {
        return this.later(() => this.#queryLeaders())
      }
      this.topicId = topic.topicId
      const leaders: number[] = []
      for (const { partitionIndex, leaderId } of topic.partitions)
        leaders[partitionIndex] = leaderId
      this.#leaders = leaders
      for (const run of this.#metadataWaiters.splice(0)) run()
    })
  }

  #link(node: number): Link {
    const known = this.#links.get(node)
    if (known !== undefined) return known
    const link = new Link({
      network: this.#network,
      clock: this.#cluster.clock,
      deadlines: this.#deadlines,
      pool,
      address: { host: '127.0.0.1', port: clientPort(node) },
      clientId: `client-${this.id}`,
      requestTimeoutMs: REQUEST_TIMEOUT_MS,
      maxFrameBytes: 1 << 24,
      maxInFlight: 100,
    })
    this.#links.set(node, link)
    return link
  }
}
