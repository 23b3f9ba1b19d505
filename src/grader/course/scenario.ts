// The type of the scenarios that check a stage.
import type { Random } from '../../../base/random.ts'
import type { Cluster } from './cluster.ts'
import type { Orders } from './orders.ts'
import type { Run } from './run.ts'

/** A new cluster with empty data directories, and a client for its first partition. */
export interface Setup {
  readonly run: Run
  readonly cluster: Cluster
  readonly orders: Orders
  readonly stage: number
  readonly random: Random
}

/** The scenarios by title, in order. Each rejects with CheckFailure if the broker fails. */
export type Scenarios = Readonly<Record<string, (setup: Setup) => Promise<void>>>
