// Converts Avro's logical types to and from readable JSON: decimals as exact numbers, dates and
// times as ISO 8601, and UUIDs with dashes. A value that has no such form is represented by its
// underlying type.
//
// A number in quotes is rejected if it looks like a date or a time, such as "20260131".
import { dayText, instantText, parseDay, parseInstant, parseTime, timeText } from '../calendar.ts'
import type { RecordCursor } from '../cursor.ts'
import type { Datum } from '../datum.ts'
import { type Json, JsonNumber } from '../json.ts'
import { type Integer, scaledInteger, scaledText } from '../numbers.ts'
import type { AvroType } from './schema.ts'

export interface TimeForm {
  readonly looks: string
  readonly unitNanos: bigint
  /**
   * Matches numeric strings that could mean either the stored number or a date or time, such as
   * "20300131". Any string with a decimal point also matches.
   */
  readonly ambiguous: RegExp
  text(count: Integer): string | undefined
  parse(text: string): Integer | undefined
}

const instant = (digits: number, zone: string): TimeForm => ({
  looks: `a timestamp such as "2030-01-31T12:00:00${zone}" (at most ${digits} fractional digits)`,
  unitNanos: 10n ** BigInt(9 - digits),
  ambiguous: /^(19|2[01])\d\d((0[1-9]|1[0-2])([0-3]\d(\d\d|\d{4}|\d{6}|\d{9})?)?)?$|\./,
  text: (count) => instantText(count, digits)?.concat(zone),
  parse: (text) => parseInstant(text, digits),
})
const timeOfDay = (digits: number): TimeForm => ({
  looks: 'a time of day such as "12:00:00"',
  unitNanos: 10n ** BigInt(9 - digits),
  ambiguous: /^([01]\d|2[0-3])([0-5]\d){1,2}$|\./,
  text: (count) => timeText(count, digits),
  parse: (text) => parseTime(text, digits),
})
const DAY: TimeForm = {
  looks: 'a date such as "2030-01-31"',
  unitNanos: 86_400n * 10n ** 9n,
  ambiguous: /^((19|2[01])\d\d|\d{6}|\d{8,})$|\./,
  text: (count) => dayText(Number(count)),
  parse: parseDay,
}

const TIME_FORMS = new Map<string, TimeForm>([
  ['int date', DAY],
  ['int time-millis', timeOfDay(3)],
  ['long time-micros', timeOfDay(6)],
  ...['millis', 'micros', 'nanos'].flatMap((unit, i) => [
    [`long timestamp-${unit}`, instant(3 * i + 3, 'Z')] as const,
    [`long local-timestamp-${unit}`, instant(3 * i + 3, '')] as const,
  ]),
])

export function timeFormOf({ kind, properties }: AvroType): TimeForm | undefined {
  const name = properties.get('logicalType')
  return typeof name === 'string' ? TIME_FORMS.get(`${kind} ${name}`) : undefined
}

export interface Decimal {
  readonly precision: number
  readonly scale: number
}

/** The maximum number of digits in a decimal. PostgreSQL has the same limit. */
const MAX_PRECISION = 1000
const MAX_DECIMAL_BYTES = 416

/**
 * Returns the precision and scale of a decimal type, or undefined. As the specification requires, a
 * logical type with invalid attributes is ignored.
 */
export function decimalOf(type: AvroType): Decimal | undefined {
  const { kind, properties } = type
  if (properties.get('logicalType') !== 'decimal' || (kind !== 'bytes' && kind !== 'fixed'))
    return undefined
  const [precision, scale] = ['precision', 'scale'].map((key) =>
    Number(scaledInteger(properties.get(key)) ?? 0),
  )
  const isValid =
    precision! > 0 && precision! <= MAX_PRECISION && scale! >= 0 && scale! <= precision!
  const isShort = type.kind !== 'fixed' || type.size <= MAX_DECIMAL_BYTES
  return isValid && isShort ? { precision: precision!, scale: scale! } : undefined
}

/** Converts a count to another unit, given the sizes of both. Returns undefined for a fraction. */
export function rescaled(count: bigint, from: bigint, to: bigint): bigint | undefined {
  return (count * from) % to === 0n ? (count * from) / to : undefined
}

/**
 * Reads a decimal that was written with the scale `written`. Returns it with `scale`, unless that
 * would cut digits.
 */
export function decimalJson(
  bytes: Buffer,
  written: number,
  scale: number,
  cursor: RecordCursor,
): Json {
  if (bytes.length > MAX_DECIMAL_BYTES) cursor.fail(`has more than ${MAX_PRECISION} digits`)
  cursor.count((bytes.length + scale) / 8)
  const value = BigInt.asIntN(8 * bytes.length, BigInt(`0x0${bytes.toString('hex')}`))
  const converted =
    written === scale ? value : rescaled(value, 10n ** BigInt(scale), 10n ** BigInt(written))
  return new JsonNumber(
    converted === undefined ? scaledText(value, written) : scaledText(converted, scale),
  )
}

/**
 * Encodes a decimal as big-endian two's complement, in `size` bytes or else in as few bytes as
 * possible.
 */
export function decimalBytes(
  datum: Datum,
  { precision, scale }: Decimal,
  size: number | undefined,
  cursor: RecordCursor,
): Buffer {
  const value = scaledInteger(datum, scale)
  const fewest =
    value === undefined ? 0 : ((value < 0n ? ~value : value).toString(2).length >> 3) + 1
  if (
    value === undefined ||
    String(value < 0n ? -value : value).length > precision ||
    fewest > (size ?? fewest)
  ) {
    cursor.expected(
      `a decimal with at most ${precision} digits, ${scale} of them after the decimal point`,
      datum,
    )
  }
  const length = size ?? fewest
  return Buffer.from(
    BigInt.asUintN(8 * length, value)
      .toString(16)
      .padStart(2 * length, '0'),
    'hex',
  )
}

export function isUuid(type: AvroType): boolean {
  return type.properties.get('logicalType') === 'uuid'
}

export function isFixedUuid(type: AvroType): boolean {
  return type.kind === 'fixed' && type.size === 16 && isUuid(type)
}

export function uuidText(bytes: Buffer): string {
  return bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}

export function isUuidText(datum: Datum): datum is string {
  return typeof datum === 'string' && /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i.test(datum)
}

export function uuidBytes(datum: Datum): Buffer | undefined {
  return isUuidText(datum) ? Buffer.from(datum.replaceAll('-', ''), 'hex') : undefined
}
