// A coarse timer wheel on top of the Clock, for fetch waits, sessions, request timeouts and idle
// connections. Setting and cancelling take O(1). Only the earliest occupied slot has a clock alarm,
// so a process with nothing due sleeps.
//
// A deadline never fires early, and may fire up to one slot late. Slots fire in time order, and the
// deadlines in a slot fire in the order in which they were set.
import { assert } from './assert.ts'
import type { Alarm, Clock } from './clock.ts'

const SLOT_MS = 10
/**
 * The number of slots, a power of two. One revolution of the wheel takes about 41 s. A deadline
 * further ahead stays in its slot for several revolutions.
 */
const SLOTS = 4096
const WORDS = SLOTS / 32

/** A handle for a scheduled deadline, to pass to cancel(). Only the wheel may use its fields. */
export class Deadline {
  run: (() => void) | null
  tick: number
  previous: Deadline | null = null
  next: Deadline | null = null

  constructor(run: (() => void) | null, tick: number) {
    this.run = run
    this.tick = tick
  }
}

export class Deadlines {
  readonly #clock: Clock
  readonly #onError: ((error: unknown) => void) | undefined
  readonly #origin: number
  /** The heads of circular lists, created when a slot is first used. */
  readonly #slots: (Deadline | undefined)[] = Array<undefined>(SLOTS).fill(undefined)
  /** One bit per slot, set if its list is not empty. */
  readonly #occupied = new Int32Array(WORDS)
  /** Every deadline with a tick <= cursor has fired. */
  #cursor = 0
  #size = 0
  #alarm: Alarm | null = null
  #alarmTick = Number.POSITIVE_INFINITY
  #firing = false
  #isStopped = false

  /**
   * The optional callback receives errors thrown by deadline callbacks. Without it they are
   * rethrown once the wheel is consistent again.
   */
  constructor(clock: Clock, onError?: (error: unknown) => void) {
    this.#clock = clock
    this.#onError = onError
    this.#origin = clock.monotonic()
  }

  /** Runs `run` once when monotonic time has reached `at` (milliseconds). */
  set(at: number, run: () => void): Deadline {
    const wanted = Math.ceil((at - this.#origin) / SLOT_MS)
    assert(!Number.isNaN(wanted), 'a deadline needs a time')
    const tick = Math.min(Math.max(wanted, this.#cursor + 1), Number.MAX_SAFE_INTEGER)
    const deadline = new Deadline(run, tick)
    this.#link(deadline)
    if (tick < this.#alarmTick && !this.#firing) this.#scheduleAlarm(tick)
    return deadline
  }

  /** Cancels a deadline, so that its callback never runs. Idempotent. */
  cancel(deadline: Deadline): void {
    if (deadline.run === null) return
    deadline.run = null
    this.#unlink(deadline)
  }

  /** Stops the wheel permanently. A pending alarm would otherwise keep it in memory. */
  stop(): void {
    this.#isStopped = true
    this.#alarm?.cancel()
    this.#alarm = null
  }

  /** Returns the number of pending deadlines. */
  size(): number {
    return this.#size
  }

  #link(deadline: Deadline): void {
    const index = deadline.tick & (SLOTS - 1)
    let head = this.#slots[index]
    if (head === undefined) {
      head = new Deadline(null, -1)
      head.next = head
      head.previous = head
      this.#slots[index] = head
    }
    const last = head.previous!
    last.next = deadline
    deadline.previous = last
    deadline.next = head
    head.previous = deadline
    this.#occupied[index >>> 5]! |= 1 << (index & 31)
    this.#size++
  }

  #unlink(deadline: Deadline): void {
    deadline.previous!.next = deadline.next
    deadline.next!.previous = deadline.previous
    deadline.previous = null
    deadline.next = null
    this.#size--
    const index = deadline.tick & (SLOTS - 1)
    const head = this.#slots[index]!
    if (head.next === head) this.#occupied[index >>> 5]! &= ~(1 << (index & 31))
  }

  #scheduleAlarm(tick: number): void {
    if (this.#isStopped) return
    this.#alarm?.cancel()
    this.#alarmTick = tick
    this.#alarm = this.#clock.at(this.#origin + tick * SLOT_MS, () => this.#fire())
  }

  #fire(): void {
    this.#alarm = null
    this.#alarmTick = Number.POSITIVE_INFINITY
    const now = this.#clock.monotonic()
    let nowTick = Math.floor((now - this.#origin) / SLOT_MS)
    // The subtraction may round down. With a clock that does not advance, the wheel would then
    // rearm itself for the same moment forever.
    if (this.#origin + (nowTick + 1) * SLOT_MS <= now) nowTick++
    this.#firing = true
    try {
      let tick = this.#nextOccupied()
      while (tick <= nowTick) {
        this.#cursor = tick
        this.#fireSlot(tick)
        tick = this.#nextOccupied()
      }
      this.#cursor = Math.max(this.#cursor, nowTick)
    } finally {
      this.#firing = false
      if (this.#size > 0) this.#scheduleAlarm(this.#nextOccupied())
    }
  }

  #fireSlot(tick: number): void {
    const head = this.#slots[tick & (SLOTS - 1)]!
    for (;;) {
      let due = head.next!
      while (due !== head && due.tick > tick) due = due.next!
      if (due === head) return
      const run = due.run!
      due.run = null
      this.#unlink(due)
      this.#run(run)
    }
  }

  #run(run: () => void): void {
    try {
      run()
    } catch (error) {
      if (this.#onError === undefined) throw error
      this.#onError(error)
    }
  }

  /**
   * Returns the next tick whose slot is occupied, perhaps only by deadlines of later revolutions.
   */
  #nextOccupied(): number {
    if (this.#size === 0) return Number.POSITIVE_INFINITY
    const first = this.#cursor + 1
    const start = first & (SLOTS - 1)
    for (let step = 0; step <= WORDS; step++) {
      const word = ((start >>> 5) + step) & (WORDS - 1)
      let bits = this.#occupied[word]!
      if (step === 0) bits &= -1 << (start & 31)
      if (step === WORDS) bits &= ~(-1 << (start & 31))
      if (bits === 0) continue
      const index = (word << 5) + (31 - Math.clz32(bits & -bits))
      return first + ((index - start) & (SLOTS - 1))
    }
    return Number.POSITIVE_INFINITY
  }
}
