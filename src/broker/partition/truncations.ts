// Truncates follower logs in the background, because thousands of partitions can diverge at once
// when their leader is killed. It first truncates the files of all logs, then writes the offset
// checkpoints once, and then rebuilds each log's producer state. Until then a partition accepts no
// batches, is not fetched, and defers any new role. replica-fetcher.ts decides where to truncate.
import { assert } from '../../../base/assert.ts'
import type { Clock } from '../../../base/clock.ts'
import { inSlices } from '../../../base/slices.ts'
import type { Log, TruncationScope } from '../../../storage/log/log.ts'
import type { LogDirectories } from './log-directories.ts'
import type { Partition } from './partition.ts'

export interface TruncationsOptions {
  readonly clock: Clock
  readonly directories: LogDirectories
  readonly onError: (error: unknown) => void
  note(level: 'warn', line: string): void
  /** Called with the warning if a truncation removes committed records. */
  readonly onRecordsLost?: ((warning: string) => void) | undefined
  /**
   * Called when a truncation has finished, if the partition's role or leader epoch has changed in
   * the meantime.
   */
  readonly reopened: (partition: Partition) => void
}

interface Job {
  readonly partition: Partition
  /** The log being truncated. `partition.log` differs if the partition has since been reopened. */
  readonly log: Log
}

/**
 * The delay before a failed checkpoint write is retried. A truncated log must not grow until the
 * write has succeeded.
 */
const RETRY_MS = 1000

export class Truncations {
  readonly #options: TruncationsOptions
  /** Jobs whose files are being truncated. */
  readonly #truncating = new Set<Job>()
  /** The jobs in `#truncating` that are not waiting for an fsync. */
  readonly #ready: Job[] = []
  /** Jobs that were truncated since the last checkpoint write. */
  #truncated: Job[] = []
  /** Checkpointed jobs whose producer state must be rebuilt. The first is in progress. */
  #toRebuild: Job[] = []
  #isRunning = false
  #isStopped = false

  constructor(options: TruncationsOptions) {
    this.#options = options
  }

  /**
   * Removes a follower's records from `offset` on, or all records. The log continues at `offset`.
   */
  add(partition: Partition, offset: number, removed: TruncationScope = 'end'): void {
    const { log } = partition
    if (this.#isStopped) return
    assert(offset >= 0, "the leader's offset must be validated before a truncation")
    if (offset < Math.min(log.logEndOffset, log.gapFrom)) this.#warnOfLoss(partition, offset)
    partition.beginTruncation()
    const job = { partition, log }
    if (log.beginTruncation(offset, removed) !== undefined) return partition.fence()
    this.#truncating.add(job)
    this.#resume(job)
  }

  /** Warns unless the records that the leader lacks are known to be uncommitted. */
  #warnOfLoss(partition: Partition, offset: number): void {
    const { name, highWatermark, loadedEndOffset } = partition
    const { directories, onRecordsLost } = this.#options
    const truncating = `truncating ${name} to offset ${offset}`
    // After a crash, the checkpointed high watermark can be several seconds old.
    const hasCrashed = directories.of(partition)?.cleanShutdown === false
    if (offset < highWatermark) {
      const warning =
        `${truncating}, below its high watermark ${highWatermark}: the leader lacks these ` +
        'committed records'
      this.#options.note('warn', warning)
      onRecordsLost?.(warning)
    } else if (hasCrashed && offset < loadedEndOffset) {
      this.#options.note(
        'warn',
        `${truncating}, because the leader lacks the records up to offset ${loadedEndOffset - 1}. ` +
          'After its unclean shutdown, this broker cannot tell whether they were acknowledged',
      )
    }
  }

  /** Stops the work. A log can be closed safely in the middle of a truncation. */
  stop(): void {
    this.#isStopped = true
  }

  #resume(job: Job): void {
    this.#ready.push(job)
    this.#run()
  }

  /** Runs one slice per tick, regardless of the number of logs. */
  #run(): void {
    if (this.#isRunning || this.#isStopped) return
    this.#isRunning = true
    const { clock, onError } = this.#options
    clock.endOfTurn(() =>
      inSlices(clock, this.#steps(), (error) => {
        this.#isRunning = false
        if (error === undefined) return
        onError(error)
        this.#run()
      }),
    )
  }

  *#steps(): Generator<void, void> {
    while (!this.#isStopped) {
      const ready = this.#ready.shift()
      const job = ready ?? this.#toRebuild[0]
      if (job === undefined) return
      if (ready === undefined) this.#read(job)
      else this.#truncate(job)
      yield
    }
  }

  #truncate(job: Job): void {
    const step = job.log.truncationStep(() => this.#resume(job))
    if (step === 'waiting') return
    if (step === 'more') {
      this.#ready.push(job)
      return
    }
    this.#truncating.delete(job)
    if (step === 'cut') {
      job.partition.onLogTruncated()
      this.#truncated.push(job)
    } else this.#end(job)
    if (this.#truncating.size === 0) this.#writeCheckpoints()
  }

  /** Handles each log directory separately, so that a full disk delays only its own partitions. */
  #writeCheckpoints(): void {
    const { directories } = this.#options
    const jobs = this.#truncated.splice(0)
    const directoryOf = ({ partition }: Job) => directories.of(partition)
    for (const directory of new Set(jobs.map(directoryOf))) {
      this.#checkpoint(jobs.filter((job) => directoryOf(job) === directory))
    }
  }

  #checkpoint(cut: readonly Job[]): void {
    const { clock, directories } = this.#options
    const partitions = cut.map(({ partition }) => partition)
    directories.writeLater(partitions, (isWritten) => {
      if (isWritten) {
        this.#toRebuild = this.#toRebuild.concat(cut)
        this.#run()
        return
      }
      clock.at(clock.monotonic() + RETRY_MS, () => {
        this.#truncated = this.#truncated.concat(cut)
        // If other truncations are in progress, the checkpoint write that follows them also covers
        // the retried jobs.
        if (this.#truncating.size === 0 && !this.#isStopped) this.#writeCheckpoints()
      })
    })
  }

  #read(job: Job): void {
    if (job.log.truncationStep(() => this.#run()) !== 'over') return
    this.#toRebuild.shift()
    this.#end(job)
  }

  /** Ends a job whose log is open again, has failed, or was deleted. */
  #end({ partition, log }: Job): void {
    if (partition.log !== log) return
    if (log.state === 'failed') partition.fence()
    else if (log.state === 'open' && partition.endTruncation()) this.#options.reopened(partition)
  }
}
