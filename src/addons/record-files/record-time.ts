// Parses the timestamps in record files: epoch numbers, dates, and times relative to the loading.
import { ImportFormatError, isoDateIn, timeIn } from './fields.ts'
import { parseInstant } from '../registry/formats/calendar.ts'

export interface RecordTime {
  /** Milliseconds since the epoch or, if `isRelative`, since the time of loading. */
  readonly timestamp: number
  readonly isRelative: boolean
}

const NOW: RecordTime = { timestamp: 0, isRelative: true }
const UNITS: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 604_800_000,
}
const AMOUNT = /(\d+(?:\.\d+)?)(ms|[smhdw])/g
/** A spreadsheet may put an apostrophe before the sign, to mark the cell as text. */
const RELATIVE = new RegExp(`^'?([+-])(?:${AMOUNT.source})+$`)

/** Throws ImportFormatError. */
export function recordTimeIn(given: number | string | undefined): RecordTime {
  if (given === undefined) return NOW
  const relativeMs = typeof given === 'string' ? relativeMsIn(given.trim()) : undefined
  if (relativeMs !== undefined) return { timestamp: relativeMs, isRelative: true }
  const timestamp = timeIn(given, utcDateIn)
  return timestamp === null ? NOW : { timestamp, isRelative: false }
}

/** Parses `now`, or a signed duration such as -2h or -1d12h. */
export function relativeMsIn(text: string): number | undefined {
  if (text === 'now') return 0
  const sign = RELATIVE.exec(text)?.[1]
  if (sign === undefined) return undefined
  let ms = 0
  for (const [, count, unit] of text.matchAll(AMOUNT)) ms += Number(count) * UNITS[unit!]!
  return Math.round(sign === '-' ? -ms : ms)
}

/** A date without a time zone is in UTC, so that a seed is the same on every machine. */
export function utcDateIn(text: string): number {
  const ms = parseInstant(isoDateIn(text)?.replace(/(\.\d{3})\d+/, '$1') ?? '', 3)
  if (ms !== undefined) return Number(ms)
  // A spreadsheet has rounded this number. NaN makes `timeIn` throw an error that says so.
  if (/^[\d.,]+E\+?\d+$/i.test(text)) return NaN
  throw new ImportFormatError(
    `${text} is not a valid timestamp. Use epoch milliseconds, a date such as ` +
      '2026-12-24T18:00:00Z, or a relative time such as -2h',
  )
}
