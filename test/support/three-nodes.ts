// Launches a cluster of three combined nodes (broker and controller) on loopback ports. The caller
// decides what runs on each node, so the same launcher serves Samsa and Apache Kafka.
import { stablePort } from './port.ts'

export const NODE_IDS: readonly number[] = [1, 2, 3]

/** A node's ID and ports, which stay the same across restarts. */
export interface NodeAddress {
  readonly id: number
  /** The port for clients. */
  readonly port: number
  /** The port at which the other nodes reach this node's controller. */
  readonly controllerPort: number
}

interface Killable {
  kill(): Promise<void>
}

/** Starts one node, and resolves when it is ready. */
type Launch<Node> = (address: NodeAddress) => Promise<Node>

export class ThreeNodes<Node extends Killable> {
  readonly addresses: readonly NodeAddress[]
  /** The `host:port` of each node's client listener. */
  readonly brokers: readonly string[]
  /** The `host:port` of each node's controller listener. */
  readonly controllers: readonly string[]
  /** The value of `controller.quorum.voters`. */
  readonly voters: string
  readonly #nodes = new Map<number, Node>()

  private constructor(addresses: readonly NodeAddress[]) {
    this.addresses = addresses
    this.brokers = addresses.map(({ port }) => `127.0.0.1:${port}`)
    this.controllers = addresses.map(({ controllerPort }) => `127.0.0.1:${controllerPort}`)
    this.voters = addresses.map(({ id }, i) => `${id}@${this.controllers[i]}`).join(',')
  }

  /** Chooses the ports. No node is started yet. */
  static async allocate<Node extends Killable>(): Promise<ThreeNodes<Node>> {
    const addresses: NodeAddress[] = []
    for (const id of NODE_IDS) {
      addresses.push({ id, port: await stablePort(), controllerPort: await stablePort() })
    }
    return new ThreeNodes(addresses)
  }

  /** Returns the most recently started process of a node, even if it has exited. */
  node(id: number): Node {
    const node = this.#nodes.get(id)
    if (node === undefined) throw new Error(`Node ${id} has not been started`)
    return node
  }

  get nodes(): readonly Node[] {
    return NODE_IDS.map((id) => this.node(id))
  }

  async start(id: number, launch: Launch<Node>): Promise<void> {
    this.#nodes.set(id, await launch(this.addresses[id - 1]!))
  }

  /**
   * Starts the nodes concurrently, because none becomes ready without a quorum. If one fails to
   * start, this kills the others and rejects.
   */
  async startAll(launch: Launch<Node>): Promise<void> {
    const results = await Promise.allSettled(NODE_IDS.map((id) => this.start(id, launch)))
    const failed = results.find((result) => result.status === 'rejected')
    if (failed === undefined) return
    await this.killAll()
    throw failed.reason
  }

  /** Kills all nodes. In a controlled shutdown, the last node would wait for a quorum. */
  async killAll(): Promise<void> {
    await Promise.all([...this.#nodes.values()].map((node) => node.kill()))
  }
}
