// Cleans up deleted partitions: fails their waiting requests, closes their logs and renames their
// directories for removal. The work runs in time slices, starting immediately.
import type { Clock } from '../../../base/clock.ts'
import { inSlices } from '../../../base/slices.ts'
import type { LogDirectories } from './log-directories.ts'
import type { Partition } from './partition.ts'

export interface LeavingOptions {
  readonly clock: Clock
  readonly unexpected: (error: unknown) => void
}

export class Leaving {
  readonly #options: LeavingOptions
  readonly #directories: LogDirectories
  /**
   * Pending work by topic name. A name can be reused and deleted again, so there may be several.
   */
  readonly #works = new Map<string, Iterator<void>[]>()
  #isRunning = false

  constructor(options: LeavingOptions, directories: LogDirectories) {
    this.#options = options
    this.#directories = directories
  }

  /** Queues the partitions in `indexes`. `partitions` holds the open ones, by index. */
  add(
    topic: string,
    indexes: readonly number[],
    partitions: readonly (Partition | undefined)[],
  ): void {
    const work = this.#letGo(topic, indexes, partitions)
    const before = this.#works.get(topic)
    if (before === undefined) this.#works.set(topic, [work])
    else before.push(work)
  }

  /** Starts processing the queue if it is idle. */
  run(): void {
    if (this.#isRunning || this.#works.size === 0) return
    this.#isRunning = true
    inSlices(this.#options.clock, this.#letAllGo(), (error) => {
      this.#isRunning = false
      if (error !== undefined) this.#options.unexpected(error)
    })
  }

  /** Finishes the topic's pending work now. Call this before the name is reused. */
  finish(topic: string): void {
    for (const work of this.#works.get(topic) ?? []) while (work.next().done !== true);
  }

  finishAll(): void {
    for (const topic of this.#works.keys()) this.finish(topic)
  }

  *#letAllGo(): Generator<void, void> {
    for (const [topic, works] of this.#works) {
      for (const work of works) while (work.next().done !== true) yield
      this.#works.delete(topic)
    }
    this.#directories.removeReleased()
  }

  *#letGo(
    topic: string,
    indexes: readonly number[],
    partitions: readonly (Partition | undefined)[],
  ): Generator<void, void> {
    for (const index of indexes) {
      const partition = partitions[index]
      try {
        partition?.markDeleted()
        // Close the log first, so that it cannot write into a new directory of the same name.
        partition?.log.abandon()
      } catch (error) {
        this.#options.unexpected(error)
      }
      this.#directories.release(topic, index)
      yield
    }
  }
}
