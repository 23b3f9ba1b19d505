// Runs the work at the end of an event-loop tick in a fixed order: one write for each changed
// partition, then high watermarks, waiting requests, state machines, and finally responses.
// Components register the work that they need. If it causes more work or takes too long, the
// remaining work runs in the next tick. An exception is reported without stopping the other steps,
// whose responses must still be sent.
import { pushAll } from '../../../base/arrays.ts'
import type { Clock } from '../../../base/clock.ts'
import { SLICE_MS } from '../../../base/slices.ts'
import type { Partition } from './partition.ts'

/** The work that was requested during one tick. */
interface TickWork {
  readonly dirty: Iterator<Partition>
  readonly afterWrites: readonly (() => void)[]
}

export class TickScheduler {
  readonly #clock: Clock
  readonly #onError: (error: unknown) => void
  readonly #lastSteps: (() => void)[] = []
  /**
   * Pending work, oldest first. There is more than one entry only if writes outlast their slice.
   */
  readonly #batches: TickWork[] = []
  #dirty = new Set<Partition>()
  #afterWrites: (() => void)[] = []
  #scheduled = false
  /** True while the current run has not yet reached its final steps. */
  #areFinalStepsPending = false

  constructor(clock: Clock, onError: (error: unknown) => void) {
    this.#clock = clock
    this.#onError = onError
  }

  /**
   * Adds a final step to every run of the scheduler. Steps run in the order added, so add the state
   * machines before the response flush.
   */
  addStep(step: () => void): void {
    this.#lastSteps.push(step)
  }

  /** Marks a partition as changed, so that it is written and its waiters are notified. */
  dirty(partition: Partition): void {
    this.#dirty.add(partition)
    this.#scheduleRun()
  }

  /** Runs `waiter` after this tick's writes and before the responses are sent. */
  afterWrites(waiter: () => void): void {
    this.#afterWrites.push(waiter)
    this.#scheduleRun()
  }

  /** Ensures that the final steps will run, for responses and state machines with data to flush. */
  schedule(): void {
    // A run in progress will reach the final steps anyway. Scheduling another run would cause an
    // extra, empty tick for every response.
    if (!this.#areFinalStepsPending) this.#scheduleRun()
  }

  #scheduleRun(): void {
    if (this.#scheduled) return
    this.#scheduled = true
    this.#clock.endOfTurn(() => this.run())
  }

  run(): void {
    this.#scheduled = false
    this.#areFinalStepsPending = true
    try {
      this.#settle()
    } finally {
      this.#areFinalStepsPending = false
    }
    for (const step of this.#lastSteps) this.#run(step)
    if (this.#batches.length > 0) this.#scheduleRun()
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

  /** Writes partitions until the slice ends. Returns the callbacks whose writes are all done. */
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
      this.#onError(error)
    }
  }

  #run(work: () => void): void {
    try {
      work()
    } catch (error) {
      this.#onError(error)
    }
  }
}
