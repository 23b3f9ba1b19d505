// Cleans up deleted partitions: fails their waiting requests, closes their logs and renames their
// directories for removal. The work runs in time slices, starting immediately.
import type { Clock } from '../../../base/clock.ts'
import { append } from '../../../base/maps.ts'
import { inSlices } from '../../../base/slices.ts'
import type { LogDirectories } from './log-directories.ts'
import type { Partition } from './partition.ts'

export interface PartitionDeletionsOptions {
  readonly clock: Clock
  readonly onError: (error: unknown) => void
}

export class PartitionDeletions {
  readonly #options: PartitionDeletionsOptions
  readonly #directories: LogDirectories
  /**
   * Pending work by topic name. A name can be reused and deleted again, so there may be several.
   */
  readonly #pending = new Map<string, Iterator<void>[]>()
  #isRunning = false

  constructor(options: PartitionDeletionsOptions, directories: LogDirectories) {
    this.#options = options
    this.#directories = directories
  }

  /** Queues the partitions in `indexes`. `partitions` holds the open ones, by index. */
  add(
    topic: string,
    indexes: readonly number[],
    partitions: readonly (Partition | undefined)[],
  ): void {
    const work = this.#deletePartitions(topic, indexes, partitions)
    append(this.#pending, topic, work)
  }

  /** Starts processing the queue if it is idle. */
  run(): void {
    if (this.#isRunning || this.#pending.size === 0) return
    this.#isRunning = true
    inSlices(this.#options.clock, this.#deleteAll(), (error) => {
      this.#isRunning = false
      if (error !== undefined) this.#options.onError(error)
    })
  }

  /** Finishes the topic's pending work now. Call this before the name is reused. */
  finish(topic: string): void {
    for (const work of this.#pending.get(topic) ?? []) while (work.next().done !== true);
  }

  finishAll(): void {
    for (const topic of this.#pending.keys()) this.finish(topic)
  }

  *#deleteAll(): Generator<void, void> {
    for (const [topic, works] of this.#pending) {
      for (const work of works) while (work.next().done !== true) yield
      this.#pending.delete(topic)
    }
    this.#directories.removeReleased()
  }

  *#deletePartitions(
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
        this.#options.onError(error)
      }
      this.#directories.release(topic, index)
      yield
    }
  }
}
