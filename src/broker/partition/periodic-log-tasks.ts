// Runs periodic tasks for all partitions: it writes the offset checkpoints and expires inactive
// producer ids, which would otherwise accumulate forever. The work is spread over several ticks to
// keep each tick short. In Apache Kafka these are background tasks of LogManager.
import type { Clock } from '../../../base/clock.ts'
import type { Deadline, Deadlines } from '../../../base/deadlines.ts'
import type { Partition } from './partition.ts'
import type { ReplicaManager } from './replica-manager.ts'

export interface PeriodicLogTasksOptions {
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly partitions: ReplicaManager
  /** Returns the current value of producer.id.expiration.ms. */
  readonly producerIdExpirationMs: () => number
  /** producer.id.expiration.check.interval.ms */
  readonly expirationCheckMs: number
  /**
   * The configured intervals of the checkpoint files. All files are written together, at the
   * shortest interval. Data after the last checkpoint is recovered after a crash.
   */
  readonly checkpointMs: readonly number[]
}

const MIN_CHECKPOINT_MS = 10
const PARTITIONS_PER_TICK = 100

export class PeriodicLogTasks {
  readonly #options: PeriodicLogTasksOptions
  /** The next deadline of each task, by task name. */
  readonly #taskDeadlines = new Map<string, Deadline>()
  #state: 'running' | 'stopped' = 'running'

  constructor(options: PeriodicLogTasksOptions) {
    this.#options = options
  }

  start(): void {
    const { partitions, expirationCheckMs, checkpointMs } = this.#options
    const shortest = Math.max(MIN_CHECKPOINT_MS, Math.min(...checkpointMs))
    this.#repeat('checkpoint', shortest, () => partitions.directories.writeIfChanged())
    this.#repeat('expiration', expirationCheckMs, () => this.expireProducers())
  }

  /**
   * Forgets producers that have not written for producer.id.expiration.ms, unless they have an open
   * transaction.
   */
  expireProducers(): void {
    this.#expire([...this.#options.partitions.opened()])
  }

  stop(): void {
    this.#state = 'stopped'
    for (const deadline of this.#taskDeadlines.values()) this.#options.deadlines.cancel(deadline)
  }

  #repeat(what: string, everyMs: number, run: () => void): void {
    const { clock, deadlines } = this.#options
    const next = deadlines.set(clock.monotonic() + everyMs, () => {
      // Schedule the next run first, so that a failure does not stop the task.
      this.#repeat(what, everyMs, run)
      run()
    })
    this.#taskDeadlines.set(what, next)
  }

  #expire(left: Partition[]): void {
    if (this.#state === 'stopped') return
    const afterMs = this.#options.producerIdExpirationMs()
    for (const { log } of left.splice(0, PARTITIONS_PER_TICK)) {
      if (log.state === 'open') log.expireProducers(afterMs)
    }
    if (left.length > 0) this.#options.clock.endOfTurn(() => this.#expire(left))
  }
}
