// Runs three nodes that reach each other through TCP relays, so that a check can cut a node off
// from the others while clients still reach all of them.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { seededRandom } from '../../../base/random.ts'
import { randomUuid } from '../../../base/uuid.ts'
import type { Cluster, Endpoint } from '../apache-kafka/cluster.ts'
import { type Link, Proxies } from '../../support/proxies.ts'
import type { LinkState } from '../../support/relay.ts'
import { NODE_IDS, ThreeNodes } from '../../support/three-nodes.ts'
import { until } from '../../support/until.ts'
import { send, list } from './single-requests.ts'
import type { Trial } from './trial.ts'

const REPLICATED = {
  'default.replication.factor': '3',
  // Removes an isolated node from the ISR quickly, so that the others can continue.
  'replica.lag.time.max.ms': '3000',
  'offsets.topic.replication.factor': '3',
  'offsets.topic.num.partitions': '3',
  'transaction.state.log.replication.factor': '3',
  'transaction.state.log.min.isr': '2',
  'transaction.state.log.num.partitions': '3',
  'share.coordinator.state.topic.num.partitions': '3',
}

export interface Cut {
  readonly node: number
  /** The listeners on which traffic between this node and the others is cut, in both directions. */
  readonly listeners: readonly Link['listener'][]
  readonly how: LinkState
}

export class RelayedNodes {
  readonly #proxies = new Proxies()
  /** The number of requests that the nodes have sent each other, by API key. */
  readonly requests = this.#proxies.requests
  readonly #cluster: ThreeNodes<Cluster>

  private constructor(cluster: ThreeNodes<Cluster>) {
    this.#cluster = cluster
  }

  static async start(trial: Trial): Promise<RelayedNodes> {
    const cluster = await ThreeNodes.allocate<Cluster>()
    const nodes = new RelayedNodes(cluster)
    const directory = trial.directory()
    const clusterId = randomUuid(seededRandom(1))
    trial.after(() => nodes.#proxies.close())
    const listeners = await Promise.all(cluster.addresses.map((at) => nodes.#proxies.open(at)))
    await cluster.startAll(({ id, port }) => {
      const settings = [
        'process.roles=broker,controller',
        `node.id=${id}`,
        `samsa.cluster.id=${clusterId}`,
        `log.dirs=${path.join(directory, `node${id}`)}`,
        ...Object.entries(listeners[id - 1]!).map(([key, value]) => `${key}=${value}`),
        'controller.listener.names=CONTROLLER',
        `controller.quorum.voters=${cluster.voters}`,
      ]
      const properties = path.join(directory, `node${id}.properties`)
      writeFileSync(properties, `${settings.join('\n')}\n`)
      return trial.broker({ properties, port, config: REPLICATED })
    })
    trial.after(() => nodes.stop())
    await until('three brokers', 60_000, async () => {
      const response = await send(nodes.endpoint(1), 'Metadata', 12, { topics: [] })
      return list(response, 'brokers').length === NODE_IDS.length
    })
    return nodes
  }

  get brokers(): string {
    return this.#cluster.brokers.join()
  }

  endpoint(id: number): Endpoint {
    return this.#cluster.node(id).bootstrap
  }

  async stop(): Promise<void> {
    await this.#cluster.killAll()
  }

  /** Waits until the key has a coordinator, and returns its node ID. */
  async coordinator(keyType: number, key: string): Promise<number> {
    let found = -1
    await until(`a coordinator of ${key}`, 60_000, async () => {
      const request = { keyType, coordinatorKeys: [key] }
      const response = await send(this.endpoint(1), 'FindCoordinator', 6, request)
      found = Number(list(response, 'coordinators')[0]!['nodeId'])
      return found > 0
    })
    return found
  }

  cut({ node, listeners, how }: Cut): void {
    this.#proxies.cut(
      ({ from, to, listener }) => listeners.includes(listener) && (from === node || to === node),
      how,
    )
  }

  mend(): void {
    this.#proxies.repair()
  }
}
