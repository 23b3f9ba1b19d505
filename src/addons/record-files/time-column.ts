// Reads the times in one column or field of the user's own data, for the records' timestamps and
// for the time fields of a schema. The column's values settle what a single value leaves open.
import { instantText, parseInstant } from '../registry/formats/calendar.ts'
import { excerpt, isNullMarker } from './entry.ts'
import { ImportFormatError, isoDateIn, negativeTimeMessage } from './fields.ts'
import type { DateOrder, RecordForm, TimestampUnit } from './form.ts'
import { type RecordTime, relativeMsIn } from './record-time.ts'

/** The number of fractional digits of a second in each unit. */
const DIGITS = { s: 0, ms: 3, us: 6, ns: 9 } as const
const UNIT_NAMES = {
  s: 'seconds',
  ms: 'milliseconds',
  us: 'microseconds',
  ns: 'nanoseconds',
} as const
const EPOCH = /^(-?)(\d{1,19})(?:[.,](\d+))?$/
const GROUPED = /^\d{1,3}([,.'\u2019\s]\d{3}){2,6}$/
/** A date such as 202612241800. */
const COMPACT = new RegExp(
  String.raw`^((?:19|20)\d\d)(0[1-9]|1[0-2])(0[1-9]|[12]\d|3[01])` +
    String.raw`(?:T?([01]\d|2[0-3])([0-5]\d)?([0-5]\d)?Z?)?$`,
)
const YEAR_LAST = /^(\d\d?)[/-](\d\d?)[/-](\d{4}(?!\d).*)$/
const YEAR_LAST_OR_DOTTED = /^(\d\d?)[/.-](\d\d?)[/.-](\d{4}(?!\d).*)$/
const MAX_TIME_LENGTH = 100

export class TimeColumn {
  readonly #unit: TimestampUnit | undefined
  #order: DateOrder | undefined
  /** A date with periods starts with the day, unless the other order is declared. */
  readonly #yearLast: RegExp
  /** For each number of digits, whether the first such value was a date. */
  readonly #areDates = new Map<number, boolean>()

  /** `detected` is the order that the column's first values show. */
  constructor({ timestampUnit, dateOrder }: RecordForm, detected?: DateOrder) {
    this.#unit = timestampUnit
    this.#order = dateOrder ?? detected
    this.#yearLast = dateOrder === 'mdy' ? YEAR_LAST_OR_DOTTED : YEAR_LAST
  }

  /** Reads a record's timestamp. Throws ImportFormatError. */
  recordTime(written: string | undefined): RecordTime {
    const text = written?.trim() ?? ''
    // Most times are in ISO 8601, and need none of the other patterns.
    const plain = parseInstant(text, 3)
    if (typeof plain === 'number' && plain >= 0) return { timestamp: plain, isRelative: false }
    if (text === '' || isNullMarker(text)) {
      throw new ImportFormatError(
        'the timestamp field has no value. Fill it in, or choose no timestamp field',
      )
    }
    const relativeMs = relativeMsIn(text)
    if (relativeMs !== undefined) return { timestamp: relativeMs, isRelative: true }
    if (/^-[\d.,]+$/.test(text)) throw new ImportFormatError(negativeTimeMessage(text))
    const timestamp = this.#isEpoch(text, this.#unit !== undefined)
      ? Number(countOf(text, this.#unit ?? checkedUnit(text, 'ms'), 'ms'))
      : Number(
          parseInstant(this.#dateText(text).replace(/(\.\d{3})\d+/, '$1'), 3) ?? this.#reject(text),
        )
    if (timestamp < 0) throw new ImportFormatError(negativeTimeMessage(text))
    if (Number.isSafeInteger(timestamp)) return { timestamp, isRelative: false }
    throw new ImportFormatError(`the timestamp ${text} is too large for its unit`)
  }

  /**
   * Returns the time in RFC 3339, for a field whose numbers are in `unit`. The declared unit can be
   * meant for another column, so it applies only to other numbers. Throws ImportFormatError.
   */
  instant(text: string, unit: TimestampUnit): string {
    if (!this.#isEpoch(text, this.#unit !== undefined && hasUnit(text, this.#unit))) {
      const date = this.#dateText(text)
      if (parseInstant(date, 9) === undefined) this.#reject(text)
      const [, minutes, seconds = ':00', hours, rest] =
        /^(.{16})(:[\d.]+)?(?:Z|([+-]\d\d):?(\d\d))?$/.exec(date)!
      return `${minutes}${seconds}${hours === undefined ? 'Z' : `${hours}:${rest}`}`
    }
    const isOwn = text === '0' || likelyUnitOf(text) === unit
    const count = countOf(text, isOwn ? unit : (this.#unit ?? checkedUnit(text, unit)), 'ns')
    const time = instantText(BigInt(count), 9) ?? this.#reject(text)
    return `${time.replace(/(\.0{9}|0{6}|0{3})$/, '')}Z`
  }

  /** Returns a date as YYYY-MM-DD, and a number of days unchanged. Throws ImportFormatError. */
  day(text: string): string {
    if (/^-?\d{1,7}$/.test(text)) return text
    const date = /^(.{10})T00:00(:00(\.0+)?)?(Z|[+-]00:?00)?$/.exec(this.#dateText(text))?.[1]
    if (date !== undefined) return date
    throw new ImportFormatError(`${excerpt(text)} has a time of day, but its field is a date`)
  }

  /** Unless it is declared as an epoch number, a value such as 20261224 is a date. */
  #isEpoch(text: string, isDeclared: boolean): boolean {
    if (!EPOCH.test(text) && !GROUPED.test(text)) return false
    if (isDeclared) return true
    if (!this.#areDates.has(text.length)) this.#areDates.set(text.length, COMPACT.test(text))
    return !this.#areDates.get(text.length)
  }

  /** Rewrites a date as ISO 8601, without checking the calendar. */
  #dateText(text: string): string {
    if (text.length > MAX_TIME_LENGTH) this.#reject(text)
    const [, year, month, day, hours = '00', minutes = '00', seconds = '00'] =
      COMPACT.exec(text) ?? []
    if (year !== undefined) return `${year}-${month}-${day}T${hours}:${minutes}:${seconds}`
    const [, first, second, rest] = this.#yearLast.exec(text) ?? []
    if (rest === undefined) return isoDateIn(text) ?? this.#reject(text)
    this.#order ??= orderOf(text)
    if (this.#order === undefined && Number(first) !== Number(second)) {
      throw new ImportFormatError(
        `${excerpt(text)} can start with the day or the month, and the first rows do not show which`,
        undefined,
        { dateOrder: 'mdy' },
        { dateOrder: 'dmy' },
      )
    }
    const dayFirst =
      this.#order === 'dmy' ? `${first}.${second}.${rest}` : `${second}.${first}.${rest}`
    return isoDateIn(dayFirst) ?? this.#reject(text)
  }

  #reject(text: string): never {
    throw new ImportFormatError(
      `${excerpt(text)} is not a valid timestamp. ${this.#adviceFor(text)}`,
    )
  }

  #adviceFor(text: string): string {
    if (/^[\d.,]+E\+?\d+$/i.test(text))
      return 'A spreadsheet seems to have rounded the number. Export the file again with all digits'
    if (/^\d\d?[/.-]\w{1,3}[/.-]\d\d\b/.test(text)) return 'Write the year with four digits'
    if ((orderOf(text) ?? this.#order) !== this.#order)
      return `The other dates start with the ${this.#order === 'dmy' ? 'day' : 'month'}`
    return 'Use epoch milliseconds, or a date such as 2026-12-24T18:00:00Z'
  }
}

export function orderOf(text: string): DateOrder | undefined {
  const [, first, second] = YEAR_LAST.exec(text) ?? []
  if (Number(first) > 12) return 'dmy'
  return Number(second) > 12 ? 'mdy' : undefined
}

function partsOf(epoch: string): readonly (string | undefined)[] {
  return EPOCH.exec(GROUPED.test(epoch) ? epoch.replaceAll(/\D/g, '') : epoch)!.slice(1)
}

/** Returns the unit in which the number is a time between 1973 and 2286. */
function likelyUnitOf(epoch: string): TimestampUnit | undefined {
  const { length } = partsOf(epoch)[1]!
  return length % 3 === 2
    ? undefined
    : (['s', 'ms', 'us', 'ns'] as const)[Math.floor(length / 3) - 3]
}

function hasUnit(text: string, unit: TimestampUnit): boolean {
  return EPOCH.test(text) && likelyUnitOf(text) === unit
}

function checkedUnit(epoch: string, expected: TimestampUnit): TimestampUnit {
  const likely = likelyUnitOf(epoch)
  if (likely === expected) return expected
  if (/^(1[5-9]|20)\d\d$/.test(epoch)) {
    throw new ImportFormatError(
      `the timestamp ${epoch} seems to be only a year. Write a date such as 2026-12-24, or do not ` +
        'use this field as a timestamp',
    )
  }
  throw new ImportFormatError(
    `the timestamp ${epoch} does not look like epoch ${UNIT_NAMES[expected]}. Declare its unit, ` +
      'or write a date such as 2026-12-24 18:00',
    undefined,
    likely && { timestampUnit: likely },
  )
}

/** Converts a number to another unit by moving its decimal point, and drops the fraction. */
function countOf(epoch: string, from: TimestampUnit, to: TimestampUnit): string {
  const [sign, whole = '', fraction = ''] = partsOf(epoch)
  const length = Math.max(0, whole.length + DIGITS[to] - DIGITS[from])
  return `${sign}0${(whole + fraction).padEnd(length, '0').slice(0, length)}`
}
