// Limits background fsyncs: one at a time for each log, and a fixed number for all partitions of a
// broker. Logs take turns after each file, so that a log with many segments to sync does not delay
// another log's acknowledgements.
import { assert } from '../../base/assert.ts'
import type { LogFailure } from '../segment/log-failure.ts'

/** Called when everything written earlier is on disk, or with the failure. */
export type SyncWaiter = (failure: LogFailure | undefined) => void

interface Waiter {
  readonly done: SyncWaiter
  readonly isUrgent: boolean
}

/**
 * The background fsyncs of one log. Callers that arrive while an fsync is running share the next
 * fsync.
 */
export class BackgroundSync {
  readonly #sync: (done: SyncWaiter) => void
  readonly #slots: SyncSlots | undefined
  /** The callers that wait for the next sync. */
  #waiters: Waiter[] = []
  /** The callers that wait for the running sync. */
  #currentWaiters: readonly Waiter[] = []
  #isRunning = false

  /** `sync` must call `done` once, asynchronously. Without `slots`, syncs start immediately. */
  constructor(sync: (done: SyncWaiter) => void, slots: SyncSlots | undefined) {
    this.#sync = sync
    this.#slots = slots
  }

  /** Requests a sync and calls `done` once, later. `isUrgent` means that a client is waiting. */
  request(done: SyncWaiter, isUrgent: boolean): void {
    this.#waiters.push({ done, isUrgent })
    if (!this.#isRunning) this.#start()
  }

  /** Called between two files, to let other logs sync theirs first. */
  pass(next: () => void): void {
    if (this.#slots === undefined) next()
    else this.#slots.pass(this.#slotRequest(next))
  }

  #slotRequest(start: () => void): SlotRequest {
    const isUrgent = (): boolean =>
      this.#waiters.some((one) => one.isUrgent) || this.#currentWaiters.some((one) => one.isUrgent)
    return { begin: start, isUrgent }
  }

  #start(): void {
    this.#isRunning = true
    if (this.#slots === undefined) this.#run()
    else this.#slots.take(this.#slotRequest(() => this.#run()))
  }

  /** Runs one sync for all callers that arrived while it waited for a slot. */
  #run(): void {
    const served = (this.#currentWaiters = this.#waiters)
    this.#waiters = []
    this.#sync((failure) => {
      this.#isRunning = false
      this.#currentWaiters = []
      this.#slots?.giveBack()
      for (const { done } of served) done(failure)
      if (this.#waiters.length > 0 && !this.#isRunning) this.#start()
    })
  }
}

/** A sync that is waiting for a slot. */
export interface SlotRequest {
  readonly begin: () => void
  isUrgent(): boolean
}

/**
 * Limits how many files are fsynced at the same time. Each fsync occupies a thread of the pool,
 * which reads of old records also need.
 */
export class SyncSlots {
  readonly #maxSlots: number
  #taken = 0
  /** The syncs that are waiting for a slot, oldest first. */
  readonly #waiting: SlotRequest[] = []
  /** The syncs that have got a slot while another one was starting. */
  readonly #starting: SlotRequest[] = []
  #isStarting = false
  #wasUrgent = false

  constructor(maxSlots: number) {
    assert(maxSlots >= 1, 'at least one sync can run')
    this.#maxSlots = maxSlots
  }

  /** Runs `start` now or when a slot becomes free. Each `start` must be followed by `giveBack`. */
  take(request: SlotRequest): void {
    if (this.#taken === this.#maxSlots) {
      this.#waiting.push(request)
      return
    }
    this.#taken++
    request.begin()
  }

  /**
   * Releases the slot and queues `request` for it again, so that a waiting sync can run first.
   * `request.begin` is called when the caller has the slot again, which may be immediately.
   */
  pass(request: SlotRequest): void {
    this.#waiting.push(request)
    this.#begin(this.#next()!)
  }

  giveBack(): void {
    assert(this.#taken > 0, 'a slot is released only once')
    const next = this.#next()
    if (next === undefined) this.#taken--
    else this.#begin(next)
  }

  /**
   * A sync with nothing left to do releases its slot inside `begin`. Recursion would overflow the
   * stack if many logs are waiting.
   */
  #begin(request: SlotRequest): void {
    this.#starting.push(request)
    if (this.#isStarting) return
    this.#isStarting = true
    try {
      while (this.#starting.length > 0) this.#starting.shift()!.begin()
    } finally {
      this.#isStarting = false
    }
  }

  /** Picks the next sync. Urgent ones get every second turn, so that no sync starves. */
  #next(): SlotRequest | undefined {
    const urgent = this.#wasUrgent ? -1 : this.#waiting.findIndex((request) => request.isUrgent())
    this.#wasUrgent = urgent >= 0
    return this.#waiting.splice(Math.max(urgent, 0), 1)[0]
  }
}
