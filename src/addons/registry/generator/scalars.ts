// Generates readable strings and numbers for all schema formats. Hosts, addresses and phone numbers
// come from the ranges that are reserved for examples.
import { isUuidText } from '../formats/avro/logical.ts'
import { instantText } from '../formats/calendar.ts'
import { type Json, JsonNumber } from '../formats/json.ts'
import { scaledText } from '../formats/numbers.ts'
import type { Draw } from './draw.ts'
import type { Hint } from './hints.ts'
import type { Place } from './place.ts'
import * as words from './words.ts'

export const DAY_MS = 86_400_000
export const LETTERS = 'abcdefghijklmnopqrstuvwxyz'
const HEX = '0123456789abcdef'
const ID_BYTES = 16
const MIN_ID_DIGITS = 9
const MAX_INT32 = 2 ** 31 - 1

const oneOf = (list: readonly string[]) => (draw: Draw) => draw.pick(list)

const TEXTS: Partial<Record<Hint, (draw: Draw) => string>> = {
  id: uuidFor,
  hash: (draw) => draw.characters(HEX, 40),
  mediaType: oneOf(words.MEDIA_TYPES),
  file: (draw) => `${draw.pick(words.WORDS)}.${draw.pick(words.EXTENSIONS)}`,
  epochMillis: (draw) => String(draw.timeMs),
  email: (draw) => `${textFor('userName', draw)}@example.com`,
  ip: (draw) => `${draw.pick(['192.0.2', '198.51.100', '203.0.113'])}.${draw.integer(1, 254)}`,
  mac: (draw) => `02:00:00${[1, 2, 3].map(() => `:${draw.integer(10, 99)}`).join('')}`,
  region: oneOf(words.REGIONS),
  url: (draw) => `https://example.com/${draw.pick(words.WORDS)}/${draw.integer(1, 9999)}`,
  host: (draw) => `${draw.pick(words.WORDS)}.example.com`,
  birthDate: (draw) => dateFor('birthDate', draw),
  date: (draw) => dateFor('date', draw),
  time: (draw) => instantFor('time', draw),
  timeZone: oneOf(words.TIME_ZONES),
  firstName: oneOf(words.FIRST_NAMES),
  lastName: oneOf(words.LAST_NAMES),
  fullName: (draw) => `${draw.pick(words.FIRST_NAMES)} ${draw.pick(words.LAST_NAMES)}`,
  userName: (draw) => `${draw.pick(words.FIRST_NAMES).toLowerCase()}${draw.integer(1, 9999)}`,
  company: (draw) => `${capitalized(draw)} ${draw.pick(['Labs', 'Trading', 'Works'])}`,
  product: oneOf(words.PRODUCTS),
  city: oneOf(words.CITIES),
  country: oneOf(words.COUNTRIES),
  countryCode: oneOf(words.COUNTRY_CODES),
  street: (draw) => `${draw.integer(1, 199)} ${capitalized(draw)} ${draw.pick(['Street', 'Road'])}`,
  phone: (draw) => `+120255501${draw.integer(10, 99)}`,
  currency: oneOf(words.CURRENCIES),
  language: oneOf(words.LANGUAGES),
  color: oneOf(words.COLORS),
  status: oneOf(words.STATUSES),
  version: (draw) => `${draw.integer(1, 4)}.${draw.integer(0, 9)}.${draw.integer(0, 9)}`,
  code: (draw) => `${draw.characters(LETTERS, 3).toUpperCase()}-${draw.integer(1000, 9999)}`,
  sentence: (draw) =>
    `The ${draw.pick(words.PRODUCTS)} ${draw.pick(words.EVENTS)} ${draw.pick(words.CITIES)}`,
}

export type Range = readonly [min: number, max: number]

const RANGES: Partial<Record<Hint, Range>> = {
  price: [1, 500],
  quantity: [1, 10],
  age: [18, 80],
  month: [1, 12],
  day: [1, 28],
  hour: [0, 23],
  minute: [0, 59],
  latitude: [-90, 90],
  longitude: [-180, 180],
  percent: [0, 100],
  ratio: [0, 1],
  flag: [0, 1],
  rating: [1, 5],
  version: [1, 5],
  temperature: [-10, 35],
  port: [1024, 65_535],
  postalCode: [10_000, 99_999],
}

/** The number of fractional digits of a second, in a 64-bit field that holds a time. */
const TIME_DIGITS: Partial<Record<Hint, number>> = {
  epochSeconds: 0,
  epochMillis: 3,
  time: 3,
  date: 3,
  birthDate: 3,
  epochMicros: 6,
  epochNanos: 9,
}

export function textFor(hint: Hint, draw: Draw): string {
  const generate = TEXTS[hint]
  if (generate !== undefined) return generate(draw)
  const range = RANGES[hint]
  return range ? String(draw.integer(...range)) : draw.pick(words.WORDS)
}

/** Returns a version 4 UUID. Concatenating its characters would be several times slower. */
function uuidFor(draw: Draw): string {
  const text = Buffer.allocUnsafe(36)
  for (let at = 0, bits = 0; at < text.length; at++, bits >>= 4) {
    if (at % 8 === 0) bits = draw.uint32() | 0
    text[at] = HEX.charCodeAt(at === 14 ? 4 : at === 19 ? 8 + (bits & 3) : bits & 15)
  }
  text[8] = text[13] = text[18] = text[23] = '-'.charCodeAt(0)
  return text.toString('latin1')
}

/** Returns base64 for a field that allows any number of bytes. */
export function variableBytesFor(hint: Hint, draw: Draw): string {
  return bytesFor(draw, hint === 'id' || hint === 'hash' ? ID_BYTES : undefined)
}

/** Returns a word, or `size` letters, in base64. */
export function bytesFor(draw: Draw, size?: number): string {
  const text = size === undefined ? textFor('word', draw) : draw.characters(LETTERS, size)
  return Buffer.from(text).toString('base64')
}

/** Returns the unscaled value of a decimal with up to five digits, in two's complement. */
export function unscaledFor(draw: Draw): Buffer {
  return Buffer.from([draw.integer(1, 127), draw.integer(0, 255)])
}

/** Returns the record's time, except for a date of birth. */
export function timeFor(hint: Hint, draw: Draw): number {
  return hint === 'birthDate' ? draw.integer(0, 35 * 365) * DAY_MS : draw.timeMs
}

export function instantFor(hint: Hint, draw: Draw): string {
  return hint === 'birthDate' ? `${instantText(timeFor(hint, draw), 3)}Z` : draw.instant
}

export function dateFor(hint: Hint, draw: Draw): string {
  return instantFor(hint, draw).slice(0, 'YYYY-MM-DD'.length)
}

/** Converts milliseconds to units of 10^-`digits` seconds. */
export function inUnit(ms: number, digits: number): bigint {
  return (BigInt(ms) * 10n ** BigInt(digits)) / 1000n
}

export function rangeFor(hint: Hint): Range {
  return RANGES[hint] ?? [1, 1000]
}

/** Returns a non-negative integer that fits a signed type of this size. */
export function integerFor(place: Place, draw: Draw, bits: 32 | 64): JsonNumber {
  const { hint } = place
  const digits = TIME_DIGITS[hint]
  const [min, max] = rangeFor(hint)
  let value: number | bigint
  if (hint === 'id') value = draw.id(place)
  else if (hint === 'span') value = draw.side.integer(60, 3600)
  else if (hint === 'year') value = Number(dateFor(hint, draw).slice(0, 4))
  else if (digits === undefined) value = draw.integer(Math.max(0, min), max)
  else value = inUnit(timeFor(hint, draw), bits === 32 ? 0 : digits)
  return new JsonNumber(String(bits === 32 ? Number(value) % MAX_INT32 : value))
}

export function fractionFor(place: Place, draw: Draw): JsonNumber {
  const { hint } = place
  // By convention, a floating-point time is in seconds.
  if (hint === 'time') return new JsonNumber(String(draw.timeMs / 1000))
  if (isFresh(hint) || hint === 'year' || hint === 'span') return integerFor(place, draw, 64)
  const [min, max] = rangeFor(hint)
  return new JsonNumber(scaledText(BigInt(draw.integer(min * 100, max * 100)), 2))
}

/** Whether the field is an ID or a time, which should not repeat a default or an example. */
export function isFresh(hint: Hint): boolean {
  return hint === 'id' || hint in TIME_DIGITS
}

/** Whether a default only stands for a missing value, and so would make a poor sample. */
export function isPlaceholder(value: Json): boolean {
  if (value instanceof JsonNumber) return [0, -1].includes(Number(value.text))
  if (value instanceof Map) return value.size === 0
  return value === null || typeof value === 'boolean' || value.length === 0
}

/**
 * Adapts a default or an example to this record: an ID gets new digits, and a time becomes the
 * record's time in the same form. Other values are returned unchanged.
 */
export function adaptSample(sample: Json, place: Place, draw: Draw): Json {
  const { hint } = place
  if (sample instanceof JsonNumber && isFresh(hint)) {
    if (hint === 'id') return integerFor(place, draw, 32)
    const digits = sample.isWrittenAsInteger ? sample.text.length - 10 : -1
    if (digits < 0 || digits % 3 !== 0) return sample
    return new JsonNumber(String(inUnit(timeFor(hint, draw), digits)))
  }
  if (typeof sample !== 'string') return sample
  const [, separator, fraction, zone] =
    /^\d{4}-\d\d-\d\d([T ])\d\d:\d\d:\d\d(\.\d+)?(Z|[+-][\d:]+)?$/.exec(sample) ?? []
  if (separator !== undefined) {
    const time = instantFor(hint, draw).slice(0, fraction ? -1 : 19)
    return time.replace('T', separator) + (zone ? 'Z' : '')
  }
  if (isFresh(hint) && /^\d{4}-\d\d-\d\d$/.test(sample)) return dateFor(hint, draw)
  const text = hint === 'id' ? replaceDigits(sample, draw) : sample
  return isUuidText(sample) ? textFor('id', draw) : text
}

/** Replaces the digits, and extends the last number, because short IDs would soon repeat. */
function replaceDigits(sample: string, draw: Draw): string {
  const missing = Math.max(0, MIN_ID_DIGITS - sample.replaceAll(/\D/g, '').length)
  return sample
    .replace(/\d(?=\D*$)/, '0'.repeat(missing + 1))
    .replaceAll(/\d/g, () => draw.pick('123456789'))
}

function capitalized(draw: Draw): string {
  return draw.pick(words.WORDS).replace(/^./, (letter) => letter.toUpperCase())
}
