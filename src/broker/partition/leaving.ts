// Topics that were removed, until nothing of them is left but directories that wait for their
// removal: who waits for a partition is told, its log is let go of, its directory is renamed. In
// slices, a first one at once. Owns what is still to be done; knows no image.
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
  /** By topic: a name may have been used, and removed, once more. */
  readonly #works = new Map<string, Iterator<void>[]>()
  #isRunning = false

  constructor(options: LeavingOptions, directories: LogDirectories) {
    this.#options = options
    this.#directories = directories
  }

  /** `partitions` are those of `indexes` that are open. */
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

  /** Begins with what was added, unless it has begun. */
  run(): void {
    if (this.#isRunning || this.#works.size === 0) return
    this.#isRunning = true
    inSlices(this.#options.clock, this.#letAllGo(), (error) => {
      this.#isRunning = false
      if (error !== undefined) this.#options.unexpected(error)
    })
  }

  /** Before the name is used again. */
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
        // Before its directory: a name that is used again must not be written to by it.
        partition?.log.abandon()
      } catch (error) {
        this.#options.unexpected(error)
      }
      this.#directories.release(topic, index)
      yield
    }
  }
}
