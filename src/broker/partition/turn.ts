// The end of an event-loop turn, in a fixed order: one write for each changed partition, high
// watermarks, machines, waiting requests, and last the replies. A component that needs work at the
// end of the turn registers it. If that work causes more, or takes too long, the rest runs in the
// next turn. An exception is reported and does not stop the other steps: their replies are owed.
import { pushAll } from '../../../base/arrays.ts'
import type { Clock } from '../../../base/clock.ts'
import { SLICE_MS } from '../../../base/slices.ts'
import type { Partition } from './partition.ts'

/** What was asked for before one end of a turn. */
interface Batch {
  readonly dirty: Iterator<Partition>
  readonly afterWrites: readonly (() => void)[]
}

export class Turn {
  readonly #clock: Clock
  readonly #unexpected: (error: unknown) => void
  readonly #lastSteps: (() => void)[] = []
  /** Oldest first; more than one only while there is more to write than time. */
  readonly #batches: Batch[] = []
  #dirty = new Set<Partition>()
  #afterWrites: (() => void)[] = []
  #scheduled = false
  /** The last steps of the turn that runs are still to come. */
  #endsLater = false

  constructor(clock: Clock, unexpected: (error: unknown) => void) {
    this.#clock = clock
    this.#unexpected = unexpected
  }

  /** Adds a step to the end of every turn: machines first, the reply flush last. */
  addStep(step: () => void): void {
    this.#lastSteps.push(step)
  }

  /** `partition` took an append: it is written, and those who wait for that are told. */
  dirty(partition: Partition): void {
    this.#dirty.add(partition)
    this.#arm()
  }

  /** Runs `waiter` after this turn's writes, before the replies leave. */
  afterWrites(waiter: () => void): void {
    this.#afterWrites.push(waiter)
    this.#arm()
  }

  /** Makes sure that a turn's end comes, for replies and machines that have something to flush. */
  schedule(): void {
    // Those of this turn will do: else every turn that answers is followed by an empty one.
    if (!this.#endsLater) this.#arm()
  }

  #arm(): void {
    if (this.#scheduled) return
    this.#scheduled = true
    this.#clock.endOfTurn(() => this.run())
  }

  run(): void {
    this.#scheduled = false
    this.#endsLater = true
    try {
      this.#settle()
    } finally {
      this.#endsLater = false
    }
    for (const step of this.#lastSteps) this.#run(step)
    if (this.#batches.length > 0) this.#arm()
  }

  #settle(): void {
    if (this.#dirty.size > 0 || this.#afterWrites.length > 0) {
      this.#batches.push({ dirty: this.#dirty.values(), afterWrites: this.#afterWrites })
      this.#dirty = new Set()
      this.#afterWrites = []
    }
    const written: Partition[] = []
    const waiters = this.#write(written)
    for (const partition of written) this.#run(() => partition.settle())
    for (const waiter of waiters) this.#run(waiter)
  }

  /** Until the time of a slice is over; returns those whose batch is written. */
  #write(written: Partition[]): (() => void)[] {
    const waiters: (() => void)[] = []
    const end = this.#clock.monotonic() + SLICE_MS
    for (let batch = this.#batches[0]; batch !== undefined; batch = this.#batches[0]) {
      for (let next = batch.dirty.next(); next.done !== true; next = batch.dirty.next()) {
        this.#writeOne(next.value)
        written.push(next.value)
        if (this.#clock.monotonic() >= end) return waiters
      }
      this.#batches.shift()
      pushAll(waiters, batch.afterWrites)
    }
    return waiters
  }

  #writeOne(partition: Partition): void {
    try {
      partition.log.flushWrites()
    } catch (error) {
      partition.fence()
      this.#unexpected(error)
    }
  }

  #run(work: () => void): void {
    try {
      work()
    } catch (error) {
      this.#unexpected(error)
    }
  }
}
