// What the fixture holds of a broker that runs. In a file of its own and named in no public
// declaration: its types would bring half of the broker into those of the package.
import type { StartedRegistry } from '../addons/registry/started-registry.ts'
import type { RunningBroker } from '../broker/assembly/running.ts'
import type { Access } from './access.ts'
import type { Instruments } from './instruments.ts'
import type { Nodes } from './nodes.ts'
import type { SingleBroker } from './single-broker.ts'

export interface Started {
  /** As it was first started. `runningBrokers` returns the current ones. */
  readonly broker: RunningBroker
  /** Present if there is one broker and the fixture has started it. */
  readonly single?: SingleBroker
  /** Of a cluster of several brokers; `broker` is the first of them. */
  readonly nodes?: Nodes
  readonly instruments: Instruments
  /** undefined: everybody may connect. */
  readonly access?: Access | undefined
  /** The one for clients. */
  readonly port: number
  readonly registry?: StartedRegistry | undefined
}

export function runningBrokers({ broker, nodes, single }: Started): readonly RunningBroker[] {
  return (nodes ?? single)?.running() ?? [broker]
}

export function stopBrokers({ broker, nodes, single }: Started): Promise<void> {
  return (nodes ?? single)?.stopAll() ?? broker.stop()
}
