// The setup of a run and the events that it emits. Both are plain data that the page can receive.
import type { Action } from './acts.ts'
import type { Change } from './tables.ts'

export interface TopicSetup {
  readonly name: string
  readonly partitions: number
  readonly replicas: number
  readonly settings?: Readonly<Record<string, string>>
}

/** The options of `npm run sim`. */
export interface SimulationSetup {
  readonly seed: number
  readonly nodes?: number
  readonly minutes?: number
  readonly moves?: boolean
  readonly elr?: boolean
  readonly voters?: boolean
  readonly dirs?: boolean
}

export interface Setup {
  readonly seed: number
  readonly topics: readonly TopicSetup[]
  /** Configuration for all brokers, as key=value lines. */
  readonly settings?: readonly string[]
  /**
   * The producer's batch.size. Records without a key stay on one partition for this many bytes. By
   * default they are distributed round-robin.
   */
  readonly batchBytes?: number
  /**
   * If true (the default), the run starts once all nodes are serving and the topics exist. If
   * false, it starts when the nodes boot.
   */
  readonly isReady?: boolean
  /** If set, the lab shows this simulation and ignores the other fields. */
  readonly simulation?: SimulationSetup
}

export interface LabEvent {
  /** The sequence number within the run. The initial state is event 0. */
  readonly number: number
  /** Virtual milliseconds since the run began. */
  readonly at: number
  readonly act?: Action
  readonly changes: readonly Change[]
}
