// Windows of aggregations and joins, and their grace periods for late records. Names are those of
// Kafka Streams, times are milliseconds.
import { StreamsError } from './errors.ts'
import type { Window } from './record.ts'

/** Windows of a fixed size: tumbling, or hopping after `advanceBy`. */
export class TimeWindows {
  readonly sizeMs: number
  readonly advanceMs: number
  readonly graceMs: number

  private constructor(sizeMs: number, advanceMs: number, graceMs: number) {
    positive('the size of a window', sizeMs)
    positive('the advance of a window', advanceMs)
    if (advanceMs > sizeMs) {
      const what = `windows of ${sizeMs} ms that advance by ${advanceMs} ms would leave gaps`
      throw new StreamsError('INVALID_TOPOLOGY', what)
    }
    this.sizeMs = sizeMs
    this.advanceMs = advanceMs
    this.graceMs = notNegative('the grace of a window', graceMs)
  }

  /** Windows that drop late records. */
  static ofSizeWithNoGrace(sizeMs: number): TimeWindows {
    return new TimeWindows(sizeMs, sizeMs, 0)
  }

  /** Windows that accept records until `afterWindowEndMs` after their end. */
  static ofSizeAndGrace(sizeMs: number, afterWindowEndMs: number): TimeWindows {
    return new TimeWindows(sizeMs, sizeMs, afterWindowEndMs)
  }

  /** A new window starts every `advanceMs`, so windows overlap. */
  advanceBy(advanceMs: number): TimeWindows {
    return new TimeWindows(this.sizeMs, advanceMs, this.graceMs)
  }

  /** The windows that contain `timestamp`, earliest first. Windows are aligned to the epoch. */
  windowsFor(timestamp: number): Window[] {
    const { sizeMs, advanceMs } = this
    const found: Window[] = []
    const first = Math.floor(Math.max(0, timestamp - sizeMs + advanceMs) / advanceMs) * advanceMs
    for (let start = first; start <= timestamp; start += advanceMs) {
      found.push({ start, end: start + sizeMs })
    }
    return found
  }
}

/** Sessions: a window ends when no record of its key follows within `gapMs`. */
export class SessionWindows {
  readonly gapMs: number
  readonly graceMs: number

  private constructor(gapMs: number, graceMs: number) {
    this.gapMs = positive('the inactivity gap of sessions', gapMs)
    this.graceMs = notNegative('the grace of a session', graceMs)
  }

  /** Sessions that drop late records. */
  static ofInactivityGapWithNoGrace(gapMs: number): SessionWindows {
    return new SessionWindows(gapMs, 0)
  }

  /** Sessions that accept records until `afterWindowEndMs` after their end. */
  static ofInactivityGapAndGrace(gapMs: number, afterWindowEndMs: number): SessionWindows {
    return new SessionWindows(gapMs, afterWindowEndMs)
  }
}

/** A window for each set of records of a key that lie within `timeDifferenceMs` of each other. Both
 * ends belong to it. */
export class SlidingWindows {
  readonly timeDifferenceMs: number
  readonly graceMs: number

  private constructor(timeDifferenceMs: number, graceMs: number) {
    this.timeDifferenceMs = notNegative('the time difference of a window', timeDifferenceMs)
    this.graceMs = notNegative('the grace of a window', graceMs)
  }

  /** Windows that drop late records. */
  static ofTimeDifferenceWithNoGrace(timeDifferenceMs: number): SlidingWindows {
    return new SlidingWindows(timeDifferenceMs, 0)
  }

  /** Windows that accept records until `afterWindowEndMs` after their end. */
  static ofTimeDifferenceAndGrace(
    timeDifferenceMs: number,
    afterWindowEndMs: number,
  ): SlidingWindows {
    return new SlidingWindows(timeDifferenceMs, afterWindowEndMs)
  }
}

/** Which records of two streams are joined: the other one is at most `beforeMs` earlier and
 * `afterMs` later. */
export class JoinWindows {
  readonly beforeMs: number
  readonly afterMs: number
  readonly graceMs: number

  private constructor(beforeMs: number, afterMs: number, graceMs: number) {
    // One of both may be negative: "from 5 to 10 seconds later".
    for (const ms of [beforeMs, afterMs]) notNegative('the time difference of a join', Math.abs(ms))
    notNegative('the size of a join window', beforeMs + afterMs)
    this.beforeMs = beforeMs
    this.afterMs = afterMs
    this.graceMs = notNegative('the grace of a join', graceMs)
  }

  static ofTimeDifferenceWithNoGrace(timeDifferenceMs: number): JoinWindows {
    return new JoinWindows(timeDifferenceMs, timeDifferenceMs, 0)
  }

  /** A record waits `afterWindowEndMs` longer for partners that come late. */
  static ofTimeDifferenceAndGrace(timeDifferenceMs: number, afterWindowEndMs: number): JoinWindows {
    return new JoinWindows(timeDifferenceMs, timeDifferenceMs, afterWindowEndMs)
  }

  /** The record of the other stream is at most so much earlier. */
  before(timeDifferenceMs: number): JoinWindows {
    return new JoinWindows(timeDifferenceMs, this.afterMs, this.graceMs)
  }

  /** The record of the other stream is at most so much later. */
  after(timeDifferenceMs: number): JoinWindows {
    return new JoinWindows(this.beforeMs, timeDifferenceMs, this.graceMs)
  }
}

export function positive(what: string, value: number): number {
  if (Number.isSafeInteger(value) && value > 0) return value
  throw new StreamsError(
    'INVALID_TOPOLOGY',
    `${what} is ${shown(value)}: it has to be whole and above 0`,
  )
}

export function notNegative(what: string, value: number): number {
  if (Number.isSafeInteger(value) && value >= 0) return value
  throw new StreamsError(
    'INVALID_TOPOLOGY',
    `${what} is ${shown(value)}: it has to be whole, 0 or more`,
  )
}

/** A number from the environment is text, and would look right. */
function shown(value: unknown): string {
  return typeof value === 'string' ? `the text '${value}'` : String(value)
}
