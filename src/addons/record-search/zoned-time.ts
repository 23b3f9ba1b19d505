// Formats timestamps in a time zone, and compares them with the times in a search expression.
import { isoTime, timeOfIso } from '../../../base/clock.ts'
import { InvalidSearch } from './invalid-search.ts'

/**
 * The UTC offset is cached per quarter of an hour, because today's time zones change it only at
 * multiples of 15 minutes.
 */
const QUARTER_MS = 15 * 60_000
const MAX_TIME = 8.64e15 - 86_400_000

/**
 * Returns a function that formats a timestamp as ISO 8601 with the zone's offset, or as '' if it is
 * out of range. Throws InvalidSearch for an unknown zone.
 */
export function timesIn(zone: string): (timestamp: number) => string {
  const format = formatOf(zone)
  // Cache the offset, because an Intl call takes microseconds and consecutive records usually have
  // the same offset.
  let known = { quarter: NaN, ms: 0, text: 'Z' }
  return (timestamp) => {
    if (Math.abs(timestamp) > MAX_TIME) return ''
    const quarter = Math.floor(timestamp / QUARTER_MS)
    if (quarter !== known.quarter) {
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

const WITH_ZONE = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d(\.\d+)?)? ?(Z|[+-]\d\d:?\d\d)$/i
const WITHOUT_ZONE = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d(\.\d{1,3})?)?$/i
const ZEROS = '0000-00-00T00:00:00.000'

/**
 * Converts a record's time and the other operand to comparable values. They are compared as
 * instants if the operand is a number or has a time zone, and as local date-time strings otherwise.
 */
export function toComparable(
  record: { readonly time: string; readonly timestamp: number },
  other: unknown,
): readonly [time: unknown, other: unknown] {
  if (typeof other === 'number') return [record.timestamp, other]
  if (typeof other !== 'string') return [record.time, other]
  if (WITH_ZONE.test(other)) return [record.timestamp, timeOfIso(other)]
  const typed = other.replace(' ', 'T').toUpperCase()
  if (!WITHOUT_ZONE.test(other)) return [record.time, typed]
  return [record.time.slice(0, ZEROS.length), typed + ZEROS.slice(typed.length)]
}
