// Tracks partitions that are fenced because their log failed, and logs the reason. A partition that
// ran out of disk space or file descriptors resumes automatically. After any other failure it stays
// fenced until its log is reopened.
import type { Log } from '../../../storage/log/log.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { shortageOf } from '../../../storage/fs/shortage.ts'
import { repairAdvice } from './damage.ts'
import type { LogDirectories } from './log-directories.ts'
import type { Partition } from './partition.ts'

export interface FencedPartitionsOptions {
  readonly fs: FileSystem
  /** Called when a partition stops serving. `reopened` is called when it serves again. */
  fenced(partition: Partition): void
  reopened(partition: Partition): void
  /** Writes a line to the broker's log output. */
  note(level: 'info' | 'warn' | 'error', line: string): void
}

export class FencedPartitions {
  readonly #options: FencedPartitionsOptions
  readonly #directories: LogDirectories
  /** Returns false if the partition was deleted or the broker has closed its logs. */
  readonly #isHosted: (partition: Partition) => boolean
  /** Calls `reopen` through the ReplicaManager, which knows how to open the partition's log. */
  readonly #openAgain: (partition: Partition) => void
  /**
   * Partitions that were fenced while they had replicas on other brokers, unless their whole log
   * directory failed. `hasReplicated` removes those that are no longer fenced.
   */
  readonly #replicated = new Set<Partition>()
  /** Partitions that were last fenced for lack of disk space or file descriptors. */
  readonly #starved = new WeakSet<Partition>()
  /** Partitions that are fenced without a failure, until their directory can be renamed. */
  readonly #paused = new WeakSet<Partition>()

  constructor(
    options: FencedPartitionsOptions,
    directories: LogDirectories,
    isOurs: (partition: Partition) => boolean,
    openAgain: (partition: Partition) => void,
  ) {
    this.#options = options
    this.#directories = directories
    this.#isHosted = isOurs
    this.#openAgain = openAgain
  }

  /**
   * Handles a newly fenced partition. After a resource shortage it waits to resume. After any other
   * failure its log cannot be trusted until it has been recovered from disk.
   */
  fenced(partition: Partition): void {
    if (this.#paused.has(partition)) return this.#options.fenced(partition)
    const { failure } = partition.log
    this.#starved.delete(partition)
    const directory = this.#directories.of(partition)
    // A failed directory is reported to the controller and logged once for all its partitions.
    if (this.#directories.failed(directory, failure)) return this.#options.fenced(partition)
    if (partition.isReplicated) this.#replicated.add(partition)
    const isStarved = shortageOf(failure) !== undefined
    const why = String(failure ?? 'an invariant of its log was violated')
    const opening = partition.isReplicated
      ? 'the broker restarts'
      : 'it is reopened or the broker restarts'
    const until = isStarved ? 'disk space or file descriptors are available' : opening
    const what = `${partition.name} is fenced until ${until}: ${why}`
    this.#options.note('error', `${what}${repairAdvice(failure, this.#options.fs)}`)
    this.#options.fenced(partition)
    if (!isStarved) return
    this.#starved.add(partition)
    // Resume the log now if possible, so that segments below its start offset can free up space.
    partition.log.resume('retention')
    const isWaiting = (): boolean => this.#isFenced(partition)
    const resume = (): unknown => this.#resume(partition)
    directory?.resourceWaiter.add({ name: partition.name, isWaiting, resume }, failure)
  }

  /**
   * Reopens the log of a fenced partition and recovers it as after a crash. Throws LogFailure if
   * that fails, and the partition then stays fenced. Also throws if the partition is replicated,
   * unless the failure was a resource shortage such as a full disk.
   */
  reopen(
    partition: Partition,
    open: (stop: {
      readonly cleanShutdown: boolean
      readonly recoveryPoint: number
      readonly logStartOffset: number
    }) => Log,
  ): void {
    if (!this.#isFenced(partition)) return
    const { log } = partition
    if (partition.isReplicated && shortageOf(log.failure) === undefined) {
      // The log may have lost records that it acknowledged to other brokers. Restarting is safe,
      // because the broker then leaves the ISR before it serves the partition again.
      throw new Error(
        `Cannot reopen ${partition.name} while the broker is running, because the ` +
          'partition is replicated and its log may have lost acknowledged records. Restart ' +
          'this broker instead.',
      )
    }
    log.abandon()
    const { recoveryPoint, logStartOffset } = log
    this.#reopened(partition, open({ cleanShutdown: false, recoveryPoint, logStartOffset }))
    this.#options.note('info', `${partition.name} was reopened`)
  }

  isStarved(partition: Partition): boolean {
    return this.#starved.has(partition) && this.#isFenced(partition)
  }

  /** Resumes a partition that was waiting for space, now that it is in another log directory. */
  moved(partition: Partition): void {
    if (this.isStarved(partition)) this.#reopened(partition, partition.log)
  }

  /** Fences a partition whose log was closed for a move. Clients get a retriable error. */
  pause(partition: Partition): void {
    this.#paused.add(partition)
    partition.fence()
  }

  /** Ends a pause. Without a log, the partition stays fenced as after any other failure. */
  unpause(partition: Partition, log?: Log): void {
    if (!this.#paused.delete(partition)) return
    if (log === undefined) this.fenced(partition)
    else this.#reopened(partition, log)
  }

  #resume(partition: Partition): unknown {
    try {
      if (partition.log.isHalfDone) return this.#openAgain(partition)
    } catch (error) {
      return error
    }
    const failure = partition.log.resume()
    if (failure === undefined) this.#reopened(partition, partition.log)
    return failure
  }

  hasReplicated(): boolean {
    for (const partition of this.#replicated) {
      if (this.#isFenced(partition)) return true
      this.#replicated.delete(partition)
    }
    return false
  }

  #isFenced(partition: Partition): boolean {
    if (this.#paused.has(partition)) return false
    const isOnline = this.#directories.of(partition)?.isOnline === true
    return partition.state === 'failed' && isOnline && this.#isHosted(partition)
  }

  #reopened(partition: Partition, log: Log): void {
    partition.reopened(log)
    this.#options.reopened(partition)
  }
}
