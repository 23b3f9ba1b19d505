// What all parts of one KafkaStreams instance share, from its creation until it is closed.
import type { Clock } from '../../../../base/clock.ts'
import type { Warnings } from '../../../../base/warnings.ts'
import type { Codecs } from '../../../../protocol/records/index.ts'
import type { KafkaStreamsOptions } from '../options.ts'
import type { RecordCounts } from '../record-counts.ts'
import type { Topology } from '../topology.ts'
import type { DropWarnings } from './drop-warnings.ts'
import type { EventClock } from './event-clock.ts'
import type { Names } from './plan.ts'
import type { Prepare } from './preparation.ts'
import type { StallMonitor } from './stall-monitor.ts'

export interface Instance {
  readonly topology: Topology
  readonly options: KafkaStreamsOptions
  readonly names: Names
  readonly clock: Clock
  readonly eventClock: EventClock
  readonly codecs: Codecs
  /** Aborted when the instance starts to close. */
  readonly signal: AbortSignal
  readonly metadataMaxAgeMs: number
  readonly warnings: Warnings
  readonly monitor: StallMonitor
  readonly dropWarnings: DropWarnings
  readonly counts: RecordCounts
  readonly prepare: Prepare
  readonly warn: (message: string, error: unknown) => void
  /** Stops the instance with this error. */
  readonly fail: (error: unknown) => void
  /** Retries an operation on retriable errors until the instance stops. */
  readonly retry: <T>(work: () => Promise<T>) => Promise<T>
  /** Retries for a limited time, because a cluster that has just started briefly returns errors. */
  readonly retryDuringStartup: <T>(work: () => Promise<T>) => Promise<T>
}
