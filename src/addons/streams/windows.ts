// The window definitions for aggregations and joins, with their grace periods for late records. The
// names are those of Kafka Streams, and all times are in milliseconds.
import { StreamsError } from './errors.ts'
import type { Window } from './record.ts'

/** Fixed-size time windows. They are tumbling by default, and hopping after `advanceBy`. */
export class TimeWindows {
  readonly sizeMs: number
  readonly advanceMs: number
  readonly graceMs: number

  private constructor(sizeMs: number, advanceMs: number, graceMs: number) {
    requirePositive('the size of a window', sizeMs)
    requirePositive('the advance of a window', advanceMs)
    if (advanceMs > sizeMs) {
      const what = `windows of ${sizeMs} ms that advance by ${advanceMs} ms would leave gaps`
      throw new StreamsError('INVALID_TOPOLOGY', what)
    }
    this.sizeMs = sizeMs
    this.advanceMs = advanceMs
    this.graceMs = requireNonNegative('the grace period of a window', graceMs)
  }

  /**
   * Creates tumbling windows without a grace period. A record is dropped if stream time has already
   * reached the end of its window.
   */
  static ofSizeWithNoGrace(sizeMs: number): TimeWindows {
    return new TimeWindows(sizeMs, sizeMs, 0)
  }

  /** Creates tumbling windows that accept records until `afterWindowEndMs` after their end. */
  static ofSizeAndGrace(sizeMs: number, afterWindowEndMs: number): TimeWindows {
    return new TimeWindows(sizeMs, sizeMs, afterWindowEndMs)
  }

  /**
   * Returns hopping windows, of which a new one starts every `advanceMs`. `advanceMs` must not
   * exceed the window size.
   */
  advanceBy(advanceMs: number): TimeWindows {
    return new TimeWindows(this.sizeMs, advanceMs, this.graceMs)
  }

  /**
   * Returns the windows that contain `timestamp`, earliest first. Windows are aligned to the epoch.
   */
  windowsFor(timestamp: number): Window[] {
    // Beyond this limit, adding `advanceMs` may not change `start`, so the loop might never end.
    if (timestamp > Number.MAX_SAFE_INTEGER) {
      throw new RangeError(
        `Invalid timestamp ${timestamp} for a window: expected at most 2^53 - 1 milliseconds`,
      )
    }
    const { sizeMs, advanceMs } = this
    const found: Window[] = []
    const first = Math.floor(Math.max(0, timestamp - sizeMs + advanceMs) / advanceMs) * advanceMs
    for (let start = first; start <= timestamp; start += advanceMs) {
      found.push({ start, end: start + sizeMs })
    }
    return found
  }
}

/**
 * Session windows. A session ends when no record with its key follows within the inactivity gap
 * `gapMs`.
 */
export class SessionWindows {
  readonly gapMs: number
  readonly graceMs: number

  private constructor(gapMs: number, graceMs: number) {
    this.gapMs = requirePositive('the inactivity gap of sessions', gapMs)
    this.graceMs = requireNonNegative('the grace period of a session', graceMs)
  }

  /** Creates session windows without a grace period for late records. */
  static ofInactivityGapWithNoGrace(gapMs: number): SessionWindows {
    return new SessionWindows(gapMs, 0)
  }

  /**
   * Creates session windows that accept late records for `afterWindowEndMs` after the inactivity
   * gap has passed.
   */
  static ofInactivityGapAndGrace(gapMs: number, afterWindowEndMs: number): SessionWindows {
    return new SessionWindows(gapMs, afterWindowEndMs)
  }
}

/**
 * Sliding windows. There is one window for each distinct set of records of a key whose timestamps
 * differ by at most `timeDifferenceMs`. The start and the end are both inclusive.
 */
export class SlidingWindows {
  readonly timeDifferenceMs: number
  readonly graceMs: number

  private constructor(timeDifferenceMs: number, graceMs: number) {
    this.timeDifferenceMs = requireNonNegative('the time difference of a window', timeDifferenceMs)
    this.graceMs = requireNonNegative('the grace period of a window', graceMs)
  }

  /** Creates sliding windows without a grace period for late records. */
  static ofTimeDifferenceWithNoGrace(timeDifferenceMs: number): SlidingWindows {
    return new SlidingWindows(timeDifferenceMs, 0)
  }

  /** Creates sliding windows that accept records until `afterWindowEndMs` after their end. */
  static ofTimeDifferenceAndGrace(
    timeDifferenceMs: number,
    afterWindowEndMs: number,
  ): SlidingWindows {
    return new SlidingWindows(timeDifferenceMs, afterWindowEndMs)
  }
}

/**
 * The window of a stream-stream join. A record matches the records of the other stream that are at
 * most `beforeMs` earlier and at most `afterMs` later.
 */
export class JoinWindows {
  readonly beforeMs: number
  readonly afterMs: number
  readonly graceMs: number

  private constructor(beforeMs: number, afterMs: number, graceMs: number) {
    // One of the two may be negative, as in "from 5 to 10 seconds later".
    for (const ms of [beforeMs, afterMs])
      requireNonNegative('the time difference of a join', Math.abs(ms))
    requireNonNegative('the size of a join window', beforeMs + afterMs)
    this.beforeMs = beforeMs
    this.afterMs = afterMs
    this.graceMs = requireNonNegative('the grace period of a join', graceMs)
  }

  static ofTimeDifferenceWithNoGrace(timeDifferenceMs: number): JoinWindows {
    return new JoinWindows(timeDifferenceMs, timeDifferenceMs, 0)
  }

  /**
   * Creates join windows with a grace period, so that a record waits an additional
   * `afterWindowEndMs` for late matches.
   */
  static ofTimeDifferenceAndGrace(timeDifferenceMs: number, afterWindowEndMs: number): JoinWindows {
    return new JoinWindows(timeDifferenceMs, timeDifferenceMs, afterWindowEndMs)
  }

  /** Sets how much earlier the record of the other stream may be. */
  before(timeDifferenceMs: number): JoinWindows {
    return new JoinWindows(timeDifferenceMs, this.afterMs, this.graceMs)
  }

  /** Sets how much later the record of the other stream may be. */
  after(timeDifferenceMs: number): JoinWindows {
    return new JoinWindows(this.beforeMs, timeDifferenceMs, this.graceMs)
  }
}

export function requirePositive(what: string, value: number): number {
  if (Number.isSafeInteger(value) && value > 0) return value
  throw new StreamsError(
    'INVALID_TOPOLOGY',
    `Invalid value for ${what}: expected an integer greater than 0, but got ${formatInvalid(value)}`,
  )
}

export function requireNonNegative(what: string, value: number): number {
  if (Number.isSafeInteger(value) && value >= 0) return value
  throw new StreamsError(
    'INVALID_TOPOLOGY',
    `Invalid value for ${what}: expected an integer of 0 or more, but got ${formatInvalid(value)}`,
  )
}

/**
 * Formats an invalid value. Strings are labeled, because a numeric string from an environment
 * variable would look valid.
 */
function formatInvalid(value: unknown): string {
  return typeof value === 'string' ? `the string '${value}'` : String(value)
}
