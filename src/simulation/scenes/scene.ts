// What a short run of the simulation (short-run.ts) asks of the clients that play in it, and what
// it gives them. A new scene is an entry in scenes.ts.
import type { Cluster } from '../cluster.ts'
import type { Outages } from '../faults/outages.ts'
import type { Preparation } from '../preparation.ts'

export interface Scene {
  readonly name: string
  /** Sizes of the cluster, of which the seed chooses one. */
  readonly sizes: readonly number[]
  /** Of all brokers, over those of simulation-settings.ts. */
  settings(seed: number, size: number): readonly string[]
  /** Over those, for one start of a node. The starts of all nodes are counted together. */
  settingsOfStart?(seed: number, start: number): readonly string[]
  /** Makes topics and clients, when all nodes run and before the first fault. */
  cast(stage: Stage): Promise<Cast>
}

export interface Stage {
  readonly cluster: Cluster
  readonly nodes: readonly number[]
  readonly seed: number
  readonly preparation: Preparation
  /** For faults of the scene's own. They end with the round at the latest. */
  readonly outages: Outages
  readonly note: (line: string) => void
  /** Fails the run: clients hold this against the cluster. */
  readonly broken: (what: string) => void
}

export interface Cast {
  /** One thing happens: a client comes, goes, crashes, writes. */
  act(): void
  /** The node that the clients need most, such as their coordinator: it gets most faults. */
  needed(): number | undefined
  /** The faults of a round are over, and `act` is not called before `missing` is satisfied. */
  calm(): void
  /** What has not recovered yet. Asked several times a second of virtual time. */
  missing(): string | undefined
  /** For so long nothing may be missing before the round is over. */
  readonly steadyMs: number
}
