// Formats timestamps in a time zone, and compares the dates in a search expression.
import { dateOf, isoTime, timeOfIso } from '../../../base/clock.ts'
import { InvalidSearch } from './invalid-search.ts'

/**
 * The UTC offset is cached per quarter of an hour, because today's time zones change it only at
 * multiples of 15 minutes.
 */
const QUARTER_MS = 15 * 60_000
const MAX_TIME = 8.64e15 - 86_400_000

export type TimeFormat = (timestamp: number) => string

/**
 * Returns a function that formats a timestamp as ISO 8601 with the zone's offset, or as '' if it is
 * out of range. Throws InvalidSearch for an unknown zone.
 */
export function timesIn(zone: string): TimeFormat {
  const format = formatOf(zone)
  // Cache the offset, because an Intl call takes microseconds and consecutive records usually have
  // the same offset.
  let known = { quarter: NaN, ms: 0, text: 'Z' }
  return (timestamp) => {
    if (Math.abs(timestamp) > MAX_TIME) return ''
    const quarter = Math.floor(timestamp / QUARTER_MS)
    if (quarter !== known.quarter && zone !== 'UTC') {
      const [text = 'Z', sign, hours = 0, minutes = 0] =
        /([+-])(\d\d):(\d\d)/.exec(format.format(timestamp)) ?? []
      const ms = (sign === '-' ? -60_000 : 60_000) * (60 * Number(hours) + Number(minutes))
      known = { quarter, ms, text: ms === 0 ? 'Z' : text }
    }
    return isoTime(timestamp + known.ms).slice(0, -1) + known.text
  }
}

function formatOf(timeZone: string): Intl.DateTimeFormat {
  try {
    return new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' })
  } catch (error) {
    throw new InvalidSearch(`Unknown time zone '${timeZone}'.`, { cause: error })
  }
}

const DATE_ADVICE = ". A date must be like '2026-12-24 18:00', or in epoch milliseconds"
const DATE =
  /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d)(:\d\d)?(:\d\d)?:?(?:[.,](\d+))? ?(Z|[+-]\d\d(?::?\d\d)?)?)?$/i

/**
 * Subtracts two dates in ISO 8601 or epoch milliseconds. Returns NaN for a date and other text, and
 * undefined for other operands. A date without a time zone is in the zone of `timeOf`.
 */
export function timeDifference(
  one: unknown,
  other: unknown,
  timeOf: TimeFormat,
  mismatch: (advice: string) => void,
): number | undefined {
  const first = parseTime(one)
  const second = parseTime(other)
  if (first === undefined || second === undefined) {
    // The start of a date, such as '2026-12', has the right order as text.
    const rest = first === undefined ? one : other
    const isOtherText = typeof rest === 'string' && !/^(\d{4}(-\d\d)?)?$/.test(rest)
    if (!isOtherText || typeof (first ? one : second && other) !== 'string') return undefined
    // So has a date in another notation, except within the same day.
    const isDate = /^\d{4}-([01]\d-([0-3]\d|[0-3]?$)|[01]?$)/.test(rest)
    if (!isDate || String(one).slice(0, 10) === String(other).slice(0, 10)) mismatch(DATE_ADVICE)
    return isDate ? undefined : NaN
  }
  // Outside the years 1973 to 5138, a number probably counts seconds or microseconds.
  if ([one, other].some((ms) => typeof ms === 'number' && ms !== 0 && (ms < 1e11 || ms >= 1e14)))
    mismatch(DATE_ADVICE)
  if (first.hasZone !== second.hasZone) {
    const zoned = first.hasZone ? first : second
    zoned.ms = timeOfIso(timeOf(zoned.ms).replace(/[+-]\d\d:\d\d$/, 'Z'))
  }
  return first.ms - second.ms || first.nanos - second.nanos
}

/** Returns whether a text starts with a date that does not exist, such as 0000-00-00. */
export function isInvalidDate(value: unknown): boolean {
  const date = typeof value === 'string' ? /^\d{4}-\d\d-\d\d/.exec(value)?.[0] : undefined
  return date !== undefined && parseTime(date) === undefined
}

function parseTime(value: unknown): { ms: number; nanos: number; hasZone: boolean } | undefined {
  if (typeof value === 'number') return { ms: value, nanos: 0, hasZone: true }
  const parts = typeof value === 'string' && value[4] === '-' && DATE.exec(value)
  if (!parts) return undefined
  const [, date, hour = '00', minute = ':00', second = ':00', fraction = '', zone] = parts
  // JavaScript reads February 30 as a day in March.
  const day = Number(date!.slice(-2))
  if (day > 28 && dateOf(timeOfIso(`${date}T00:00Z`)).getUTCDate() !== day) return undefined
  const digits = fraction.padEnd(9, '0')
  const offset = zone?.length === 3 ? `${zone}:00` : (zone ?? 'Z')
  const ms = timeOfIso(`${date}T${hour}${minute}${second}.${digits.slice(0, 3)}${offset}`)
  const nanos = Number(digits.slice(3, 9))
  return Number.isNaN(ms) ? undefined : { ms, nanos, hasZone: zone !== undefined }
}
