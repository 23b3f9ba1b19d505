// How a run of the lab begins, and what is told of each of its events: plain data, for pages too.
import type { Act } from './acts.ts'
import type { Change } from './tables.ts'

export interface TopicSetup {
  readonly name: string
  readonly partitions: number
  readonly replicas: number
  readonly settings?: Readonly<Record<string, string>>
}

/** As `npm run sim` plays it. */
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
  /** Of all brokers, as in a properties file. */
  readonly settings?: readonly string[]
  /** batch.size of the producer: records without a key stay with one partition for so many bytes.
   * Default: they take the partitions in turn. */
  readonly batchBytes?: number
  /** Default: the run begins when all nodes serve and the topics are there. Otherwise it begins
   * with the first start. */
  readonly isReady?: boolean
  /** Then this run is shown, and the rest counts for nothing. */
  readonly simulation?: SimulationSetup
}

export interface LabEvent {
  /** Counts from 1 in one run. */
  readonly number: number
  /** Virtual milliseconds since the run began. */
  readonly at: number
  readonly act?: Act
  readonly changes: readonly Change[]
}
