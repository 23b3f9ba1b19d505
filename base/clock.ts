// The injected Clock interface: time, timers, and the end of an event-loop tick. Code that waits or
// reads the time takes a Clock, so that a seeded simulation can decide what happens when. Only this
// file, the command line, browser code and a few adapters (listed in .oxlintrc.json) may use Date,
// performance and the process's timers.
//
// Test runners install fake timers, which would stall a broker in the same process. This file
// therefore captures the real timers when it is loaded. It takes them from Node's modules, because
// in Jest the globals may belong to a browser environment or be fake from the start.
import { replaceRange } from './arrays.ts'
import { performance } from 'node:perf_hooks'
import timers from 'node:timers'

export interface Alarm {
  /** Cancels the alarm, so that its callback never runs. Idempotent. */
  cancel(): void
}

export interface Clock {
  /**
   * Returns the wall-clock time in milliseconds since the epoch, for record timestamps, file names
   * and log lines. It can jump in either direction after sleep or a clock correction.
   */
  now(): number
  /** Whether a test has advanced now() beyond the time that other processes see. */
  isAhead?(): boolean
  /** Returns milliseconds since an arbitrary start. It never decreases, so use it for durations. */
  monotonic(): number
  /** Runs `run` once, when monotonic() has reached `deadline` (milliseconds). */
  at(deadline: number, run: () => void): Alarm
  /** Runs `run` once, after the current tick's input has been handled. Callbacks run in order. */
  endOfTurn(run: () => void): void
}

/** Node treats a longer timeout as 1 ms. */
const MAX_TIMER_MS = 2 ** 31 - 1

const setTimeout = unfaked(timers, 'setTimeout')
const clearTimeout = unfaked(timers, 'clearTimeout')
const RealDate = unfaked(globalThis, 'Date')
const SYSTEM_TIME_SOURCE = {
  now: RealDate.now,
  monotonic: monotonicOf(performance),
  setImmediate: unfaked(timers, 'setImmediate') as (run: () => void) => void,
}

/** Returns the bound `now` method of a Performance object. The prototype's method is preferred,
 * because Sinon replaces the object's own property. Bun defines the method only on the object. */
export function monotonicOf(source: { readonly now: () => number }): () => number {
  const prototype = Object.getPrototypeOf(source) as Partial<typeof source>
  return (prototype.now ?? source.now).bind(source)
}

/**
 * Returns the real version of a timer function or of Date. If a setup file has already installed
 * Sinon's fake timers, which Vitest and Jest use, the original is stored on their clock.
 */
function unfaked<Owner extends object, Name extends keyof Owner & string>(
  owner: Owner,
  name: Name,
): Owner[Name] {
  const found = owner[name] as Owner[Name] & { readonly clock?: Readonly<Record<string, unknown>> }
  return (found.clock?.[`_${name}`] as Owner[Name] | undefined) ?? found
}

/** Resolves after `ms`. Unlike a Clock alarm, it keeps the process alive until then. */
export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, ms)
  })
}

/**
 * Runs `run` after `ms`. Unlike a Clock alarm, it keeps the process alive until it fires or is
 * cancelled.
 */
export function keepAliveAlarm(ms: number, run: () => void): Alarm {
  const timer = setTimeout(run, Math.min(ms, MAX_TIMER_MS))
  return { cancel: () => clearTimeout(timer) }
}

/** Keeps the process alive until the promise returned by `run` has settled. */
export async function keepProcessAlive<Result>(run: () => Promise<Result>): Promise<Result> {
  const alarm = keepAliveAlarm(MAX_TIMER_MS, () => undefined)
  try {
    return await run()
  } finally {
    alarm.cancel()
  }
}

/** Returns the real clock. Its alarms do not keep the process alive. */
export function systemClock({ now, monotonic, setImmediate } = SYSTEM_TIME_SOURCE): Clock {
  let tickTasks: (() => void)[] = []
  let running: (() => void)[] = []
  function drain(): void {
    const due = tickTasks
    tickTasks = running
    running = due
    let next = 0
    try {
      while (next < due.length) due[next++]!()
    } finally {
      // If a callback throws, the remaining callbacks still run, in the next tick.
      const left = due.splice(next)
      due.length = 0
      if (left.length > 0) {
        if (tickTasks.length === 0) setImmediate(drain)
        replaceRange(tickTasks, 0, 0, left)
      }
    }
  }
  return {
    now,
    monotonic,
    at(deadline, run) {
      const delay = Math.min(Math.max(0, Math.ceil(deadline - monotonic())), MAX_TIMER_MS)
      const timer = setTimeout(run, delay)
      timer.unref()
      return { cancel: () => clearTimeout(timer) }
    },
    endOfTurn(run) {
      if (tickTasks.length === 0) setImmediate(drain)
      tickTasks.push(run)
    },
  }
}

/** Returns a clock whose `stop` cancels all its alarms, which would keep their owner in memory. */
export function stoppableClock(clock: Clock): Clock & { readonly stop: () => void } {
  const alarms = new Set<Alarm>()
  let isStopped = false
  return {
    now: () => clock.now(),
    isAhead: () => clock.isAhead?.() === true,
    monotonic: () => clock.monotonic(),
    endOfTurn: (run) => clock.endOfTurn(run),
    at(deadline, run) {
      if (isStopped) return { cancel: () => undefined }
      const alarm: Alarm = clock.at(deadline, () => alarms.delete(alarm) && run())
      alarms.add(alarm)
      return { cancel: () => alarms.delete(alarm) && alarm.cancel() }
    },
    stop() {
      isStopped = true
      for (const alarm of alarms) alarm.cancel()
      alarms.clear()
    },
  }
}

/** Lets other work run. Call it regularly during a long computation. */
export function yieldToEventLoop(clock: Pick<Clock, 'endOfTurn'>): Promise<void> {
  return new Promise((resolve) => clock.endOfTurn(resolve))
}

/** Formats a wall-clock time as ISO 8601 in UTC, with milliseconds. */
export function isoTime(time: number): string {
  return new RealDate(time).toISOString()
}

/** Parses an ISO 8601 time that includes a time zone. Returns NaN if the text is invalid. */
export function timeOfIso(text: string): number {
  return RealDate.parse(text)
}

/** Converts a wall-clock time to a Date, for libraries that need one. */
export function dateOf(time: number): Date {
  return new Date(time)
}

/** Parses a date such as `Dec 21 16:30:00 2026 GMT`. Returns NaN if the text is invalid. */
export function parsedTime(text: string): number {
  return RealDate.parse(text)
}
