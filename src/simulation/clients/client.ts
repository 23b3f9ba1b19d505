// A client of the simulated cluster: connections to its brokers, and the leaders that they name.
// Asks again as real clients do, and knows no record.
import { Deadlines } from '../../../base/deadlines.ts'
import { Metadata } from '../../../protocol/api/03-metadata.ts'
import type { Read, Shape } from '../../../protocol/schema/field.ts'
import { Link, type LinkCall } from '../../net/link.ts'
import { BufferPool } from '../../net/buffer-pool.ts'
import { clientPort, type Cluster } from '../cluster.ts'
import { NodeNetwork } from '../wires.ts'

/** What a client waits for an answer, and before it asks again. */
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
  /** Called when somebody has said who leads. */
  #asking: (() => void)[] = []
  #turn: number

  /** `id` is none of a node. */
  constructor(cluster: Cluster, id: number, topic: string, nodes: readonly number[]) {
    this.#cluster = cluster
    this.id = id
    this.topic = topic
    this.#nodes = nodes
    this.#turn = id
    this.#deadlines = new Deadlines(cluster.clock)
    this.#network = new NodeNetwork(cluster.wires, id, cluster.clock)
  }

  /** `done` gets undefined where no answer came. */
  call<Q extends Shape, R extends Shape>(
    node: number,
    call: LinkCall<Q, R>,
    done: (reply: Read<R> | undefined) => void,
  ): void {
    this.#link(node).call({ ...call, isKept: true }, (result) =>
      done('reply' in result ? result.reply : undefined),
    )
  }

  /** Any broker: another one each time. */
  anyNode(): number {
    return this.#nodes[this.#turn++ % this.#nodes.length]!
  }

  /** -1 while it is unknown. */
  leaderOf(partition: number): number {
    return this.#leaders[partition] ?? -1
  }

  later(run: () => void, ms = RETRY_MS): void {
    this.#deadlines.set(this.#cluster.clock.monotonic() + ms, run)
  }

  /** Asks who leads; `done` is called when somebody has answered. */
  findLeaders(done: () => void): void {
    this.#asking.push(done)
    if (this.#asking.length === 1) this.#askLeaders()
  }

  #askLeaders(): void {
    const draft = () => ({ topics: [{ name: this.topic }], allowAutoTopicCreation: false })
    this.call(this.anyNode(), { api: Metadata, draft }, (reply) => {
      const topic = reply?.topics[0]
      if (topic === undefined || topic.partitions.length === 0) {
        return this.later(() => this.#askLeaders())
      }
      this.topicId = topic.topicId
      const leaders: number[] = []
      for (const { partitionIndex, leaderId } of topic.partitions)
        leaders[partitionIndex] = leaderId
      this.#leaders = leaders
      for (const run of this.#asking.splice(0)) run()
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
