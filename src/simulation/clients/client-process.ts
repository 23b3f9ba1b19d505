// A process beside the brokers: a client with a clock and connections of its own, which end with
// it.
import { Client } from '../../client/client.ts'
import { clientPort, type Cluster } from '../cluster.ts'
import { NodeClock } from '../node-clock.ts'
import { NodeNetwork } from '../wires.ts'

const REQUEST_TIMEOUT_MS = 4000

export interface ClientProcess {
  readonly id: number
  readonly client: Client
  /** As by kill -9. */
  kill(): void
}

/** `id` is none of a node. */
export function startClient(
  cluster: Cluster,
  { id, name, nodes }: { id: number; name: string; nodes: readonly number[] },
): ClientProcess {
  const clock = new NodeClock(cluster.clock)
  const network = new NodeNetwork(cluster.wires, id, clock)
  const client = new Client({
    network,
    clock,
    bootstrap: nodes.map((node) => ({ host: '127.0.0.1', port: clientPort(node) })),
    clientId: name,
    requestTimeoutMs: REQUEST_TIMEOUT_MS,
  })
  return {
    id,
    client,
    kill() {
      clock.kill()
      network.kill()
    },
  }
}
