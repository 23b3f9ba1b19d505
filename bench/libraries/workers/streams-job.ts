// The job of a stream processing worker. StreamsWorker.java reads the same fields.

export interface StreamsJob {
  readonly topology: 'filter-map' | 'count' | 'join'
  readonly bootstrapServers: string
  readonly applicationId: string
  readonly inputs: readonly string[]
  readonly output: string
  /** The number of records in all inputs. */
  readonly records: number
  readonly isOnDisk: boolean
  /** A new directory. Kafka Streams needs one even if its stores are in memory. */
  readonly stateDir: string
  readonly isExactlyOnce: boolean
  /** The size of the record cache, or 0 to disable it. */
  readonly cacheBytes: number
  readonly windowMs: number
  readonly graceMs: number
}
