// Partitions whose log has failed, until they serve again: for want of room they wait for some and
// go on by themselves, anything else waits for somebody who has their log opened anew. Says why.
import type { Log } from '../../../storage/log/log.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { shortageOf } from '../../../storage/fs/shortage.ts'
import { whatToDo } from './damage.ts'
import type { LogDirectories } from './log-directories.ts'
import type { Partition } from './partition.ts'

export interface FencingOptions {
  readonly fs: FileSystem
  /** Told of each that serves no more, and of each that does again. */
  fenced(partition: Partition): void
  reopened(partition: Partition): void
  /** One line for the log. */
  note(level: 'info' | 'warn' | 'error', line: string): void
}

export class Fencing {
  readonly #options: FencingOptions
  readonly #directories: LogDirectories
  /** False when it was deleted, or everything is closed. */
  readonly #isOurs: (partition: Partition) => boolean
  /** As `reopen`, by whoever knows how to open its log. */
  readonly #openAgain: (partition: Partition) => void
  /** Fenced partitions of which other brokers have replicas. */
  readonly #replicated = new Set<Partition>()
  /** Those that were last fenced for want of room. */
  readonly #starved = new WeakSet<Partition>()
  /** Partitions that are fenced without a failure, until their directory can be renamed. */
  readonly #paused = new WeakSet<Partition>()

  constructor(
    options: FencingOptions,
    directories: LogDirectories,
    isOurs: (partition: Partition) => boolean,
    openAgain: (partition: Partition) => void,
  ) {
    this.#options = options
    this.#directories = directories
    this.#isOurs = isOurs
    this.#openAgain = openAgain
  }

  /** For want of room it waits; what failed otherwise is not to be believed before it was read. */
  fenced(partition: Partition): void {
    if (this.#paused.has(partition)) return this.#options.fenced(partition)
    const { failure } = partition.log
    this.#starved.delete(partition)
    const directory = this.#directories.of(partition)
    // The controller hears of the directory, and one line has said it for all of its partitions.
    if (this.#directories.failed(directory, failure)) return this.#options.fenced(partition)
    if (partition.isReplicated) this.#replicated.add(partition)
    const isStarved = shortageOf(failure) !== undefined
    const why = String(failure ?? 'its log broke an invariant')
    const opening = partition.isReplicated ? 'the next start' : 'it is reopened or the next start'
    const until = isStarved ? 'there is room' : opening
    const what = `${partition.name} is fenced until ${until}: ${why}`
    this.#options.note('error', `${what}${whatToDo(failure, this.#options.fs)}`)
    this.#options.fenced(partition)
    if (!isStarved) return
    this.#starved.add(partition)
    // Its log goes on at once, if it can: what is below its start can go, which makes room.
    partition.log.resume()
    const isWaiting = (): boolean => this.#isFenced(partition)
    const resume = (): unknown => this.#resume(partition)
    directory?.reopening.add({ name: partition.name, isWaiting, resume }, failure)
  }

  /**
   * Opens the log of a fenced partition anew, whatever it was fenced for: it is read and repaired
   * as after a crash. Throws LogFailure when that fails; the partition stays fenced then.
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
      // What it may have lost it has told others to have: a new start leaves the ISR first.
      throw new Error(`${partition.name} has other replicas: restart this broker instead`)
    }
    log.abandon()
    const { recoveryPoint, logStartOffset } = log
    this.#reopened(partition, open({ cleanShutdown: false, recoveryPoint, logStartOffset }))
    this.#options.note('info', `${partition.name} was reopened`)
  }

  isStarved(partition: Partition): boolean {
    return this.#starved.has(partition) && this.#isFenced(partition)
  }

  /** Its log is in another directory now: it waits no more for room in the former one. */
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
    return partition.state === 'failed' && isOnline && this.#isOurs(partition)
  }

  #reopened(partition: Partition, log: Log): void {
    partition.reopened(log)
    this.#options.reopened(partition)
  }
}
