// Times as the clocks of a zone show them, and how an expression compares them with what a person
// has typed.
import { isoTime, timeOfIso } from '../../../base/clock.ts'
import { Refused } from './sentences.ts'

/** Zones change their offset at whole quarters of an hour. */
const QUARTER_MS = 15 * 60_000
const MOST_TIME = 8.64e15 - 86_400_000

/** Gives ISO 8601 with the offset of the zone, or '' for what is no time. Throws Refused. */
export function timesIn(zone: string): (timestamp: number) => string {
  const format = formatOf(zone)
  // Asking Intl takes microseconds, and records that follow each other have the same answer.
  let known = { quarter: NaN, ms: 0, text: 'Z' }
  return (timestamp) => {
    if (Math.abs(timestamp) > MOST_TIME) return ''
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
    throw new Refused(`Unknown time zone '${timeZone}'.`, 400, error)
  }
}

const WITH_ZONE = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d(\.\d+)?)? ?(Z|[+-]\d\d:?\d\d)$/i
const WITHOUT_ZONE = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d(\.\d{1,3})?)?$/i
const ZEROS = '0000-00-00T00:00:00.000'

/** The time of a record and what it is compared with, in forms that compare as times do: instants
 * where the other has a zone or is a number, otherwise the reading of the clock. */
export function comparable(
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
