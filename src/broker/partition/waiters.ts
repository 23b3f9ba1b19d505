// Who waits for either end of a partition's log. Owns the order in which they are told, and that
// one who throws stops none of the others. Knows no log.
import { errors } from '../../../protocol/errors.ts'
import type { Partition } from './partition.ts'

/** Told when the log has grown to where it waits for, or can grow no more. */
export interface AppendWaiter {
  /** The watermark that it waits for has to reach this offset (exclusive end). */
  readonly requiredOffset: number
  /** `errorCode` is NONE, or why the records are not (or no longer) there. */
  settled(partition: Partition, errorCode: number): void
}

/** Told, once per turn, that records became readable or that the partition went away. */
export interface ReadWaiter {
  readable(partition: Partition): void
}

export class Waiters {
  readonly #partition: Partition
  /** Told what a waiter threw. */
  readonly #unexpected: (error: unknown) => void
  readonly #written: AppendWaiter[] = []
  readonly #replicated: AppendWaiter[] = []
  /** undefined until somebody waits: of many partitions few are read. */
  #readers: Set<ReadWaiter> | undefined

  constructor(partition: Partition, unexpected: (error: unknown) => void) {
    this.#partition = partition
    this.#unexpected = unexpected
  }

  /** The waiter is told when what it requires is written (or also replicated). */
  awaitAppend(waiter: AppendWaiter, replicated: boolean): void {
    const queue = replicated ? this.#replicated : this.#written
    queue.push(waiter)
  }

  awaitRecords(waiter: ReadWaiter): void {
    this.#readers ??= new Set()
    this.#readers.add(waiter)
  }

  forget(waiter: ReadWaiter): void {
    this.#readers?.delete(waiter)
  }

  /** Everything below these ends is written, and replicated. */
  settle(written: number, replicated: number): void {
    this.#settleUpTo(this.#written, written)
    this.#settleUpTo(this.#replicated, replicated)
  }

  /** Nobody gets what it waits for. */
  end(errorCode: number): void {
    for (const queue of [this.#written, this.#replicated]) {
      for (const waiter of queue.splice(0)) this.#tell(waiter, errorCode)
    }
  }

  wakeReaders(): void {
    if (this.#readers === undefined) return
    for (const reader of this.#readers) {
      try {
        reader.readable(this.#partition)
      } catch (error) {
        this.#unexpected(error)
      }
    }
  }

  #settleUpTo(queue: AppendWaiter[], offset: number): void {
    let done = 0
    while (done < queue.length && queue[done]!.requiredOffset <= offset) done++
    if (done === 0) return
    for (const waiter of queue.splice(0, done)) this.#tell(waiter, errors.NONE)
  }

  #tell(waiter: AppendWaiter, errorCode: number): void {
    try {
      waiter.settled(this.#partition, errorCode)
    } catch (error) {
      this.#unexpected(error)
    }
  }
}
