// Seam 3 of 4: time, and the end of an event-loop turn. Everything that waits or asks the time
// takes a Clock, so that a seeded simulation decides what happens when. This file owns Date,
// performance and the timers of the process; nothing else may name them.
//
// Test runners replace the timers of their process by ones that a test moves, and a broker in that
// process would stand still. So this file takes the real ones when it is loaded. It takes them from
// Node's modules: in Jest the globals are those of a browser or fake from the start.
import { replaceRange } from './arrays.ts'
import { performance } from 'node:perf_hooks'
import timers from 'node:timers'

export interface Alarm {
  /** Idempotent; after it the callback is never run. */
  cancel(): void
}

export interface Clock {
  /** Wall time in milliseconds since the epoch: record timestamps, file names, log lines. It jumps,
   * also back, when the machine wakes from sleep or its clock is corrected. */
  now(): number
  /** Milliseconds from an arbitrary start, never going back: sessions, waits, measured times. */
  monotonic(): number
  /** Runs `run` once, when monotonic() has reached `deadline` (milliseconds). */
  at(deadline: number, run: () => void): Alarm
  /** Runs `run` once after the current turn's input was handled; in the order of the calls. */
  endOfTurn(run: () => void): void
}

/** Node takes a longer one as 1 ms. */
const LONGEST_TIMER_MS = 2 ** 31 - 1

const setTimeout = real(timers, 'setTimeout')
const clearTimeout = real(timers, 'clearTimeout')
const WallTime = real(globalThis, 'Date')
const MACHINE = {
  now: WallTime.now,
  monotonic: monotonicOf(performance),
  setImmediate: real(timers, 'setImmediate') as (run: () => void) => void,
}

/** Returns the bound `now` method of a Performance object. The prototype's method is preferred,
 * because Sinon replaces the object's own property. Bun defines the method only on the object. */
export function monotonicOf(source: { readonly now: () => number }): () => number {
  const prototype = Object.getPrototypeOf(source) as Partial<typeof source>
  return (prototype.now ?? source.now).bind(source)
}

/** What `place` offers. Where fake timers were there first, because a setup file switches them on,
 * it is what they replaced: those of Sinon, which Vitest and Jest use, keep it on their clock. */
function real<Place extends object, Name extends keyof Place & string>(
  place: Place,
  name: Name,
): Place[Name] {
  const found = place[name] as Place[Name] & { readonly clock?: Readonly<Record<string, unknown>> }
  return (found.clock?.[`_${name}`] as Place[Name] | undefined) ?? found
}

/** Settles after `ms`; unlike an alarm it keeps the process alive until then. */
export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, ms)
  })
}

/** Runs `run` after `ms`. As `pause`, and unlike the alarms of a Clock, it keeps the process alive
 * until then or until it is cancelled. */
export function holdingAlarm(ms: number, run: () => void): Alarm {
  const timer = setTimeout(run, Math.min(ms, LONGEST_TIMER_MS))
  return { cancel: () => clearTimeout(timer) }
}

/** Keeps the process alive until `run` has settled, whatever it waits for. */
export async function staysAwake<Result>(run: () => Promise<Result>): Promise<Result> {
  const alarm = holdingAlarm(LONGEST_TIMER_MS, () => undefined)
  try {
    return await run()
  } finally {
    alarm.cancel()
  }
}

/** The process's own clock. Alarms do not keep the process alive. */
export function systemClock({ now, monotonic, setImmediate } = MACHINE): Clock {
  let turn: (() => void)[] = []
  let running: (() => void)[] = []
  function drain(): void {
    const due = turn
    turn = running
    running = due
    let next = 0
    try {
      while (next < due.length) due[next++]!()
    } finally {
      // One that throws does not cost the others their turn.
      const left = due.splice(next)
      due.length = 0
      if (left.length > 0) {
        if (turn.length === 0) setImmediate(drain)
        replaceRange(turn, 0, 0, left)
      }
    }
  }
  return {
    now,
    monotonic,
    at(deadline, run) {
      const delay = Math.min(Math.max(0, Math.ceil(deadline - monotonic())), LONGEST_TIMER_MS)
      const timer = setTimeout(run, delay)
      timer.unref()
      return { cancel: () => clearTimeout(timer) }
    },
    endOfTurn(run) {
      if (turn.length === 0) setImmediate(drain)
      turn.push(run)
    },
  }
}

/** The text of a wall time, ISO 8601 in UTC with milliseconds. */
export function isoTime(time: number): string {
  return new WallTime(time).toISOString()
}

/** The wall time of ISO 8601 text that names its zone; NaN for what is none. */
export function timeOfIso(text: string): number {
  return WallTime.parse(text)
}

/** For libraries that want a wall time as their own object. */
export function dateOf(time: number): Date {
  return new Date(time)
}

/** Wall time of a text such as `Dec 21 16:30:00 2026 GMT`; NaN where it names none. */
export function parsedTime(text: string): number {
  return WallTime.parse(text)
}
