// Parses and prints configuration values according to the type and constraints of their key. It
// accepts what Apache Kafka's ConfigDef accepts, including Java's number formats. Java class names
// are treated as plain strings.
import { directoryOfEntry } from './directory-list.ts'
import { type ConfigValue, type Key, LONG_MAX } from './keys/key.ts'

export interface ParsedValue {
  readonly value: ConfigValue
  /**
   * The value as DescribeConfigs prints it: trimmed, with no spaces in lists, and with numbers in
   * Java's format.
   */
  readonly text: string
}

const INTEGERS = {
  short: { bits: 16, noun: 'an integer' },
  int: { bits: 32, noun: 'an integer' },
  long: { bits: 64, noun: 'an integer' },
} as const

/**
 * Returns the parsed value. If `text` is invalid, returns a description of the valid values that
 * completes "expected ...".
 */
export function parseValue(key: Key, text: string): ParsedValue | string {
  const trimmed = text.trim()
  switch (key.kind) {
    case 'boolean':
      return parseBoolean(trimmed)
    case 'short':
    case 'int':
    case 'long':
      return parseInteger(key, key.kind, trimmed)
    case 'double':
      return parseDouble(key, trimmed)
    case 'list':
      return parseList(key, trimmed)
    default:
      return parseText(key, trimmed)
  }
}

/** Like parseValue, but removes duplicates from a list instead of rejecting them. */
export function parseLenient(key: Key, text: string): ParsedValue | string {
  if (key.kind !== 'list' || key.distinct !== true) return parseValue(key, text)
  return parseValue(key, [...new Set(text.trim().split(/\s*,\s*/))].join(','))
}

/** Returns the parsed default of a key, or null if it has none. */
export function initialValue(key: Key): ConfigValue {
  if (key.defaultValue === null) return null
  const parsed = parseValue(key, key.defaultValue)
  // A default may be outside the bounds for user-supplied values, as some of Kafka's defaults are.
  return typeof parsed === 'string' ? key.defaultValue : parsed.value
}

/** Formats a parsed value as DescribeConfigs prints it. */
export function printValue(key: Key, value: ConfigValue): string | null {
  if (value === null) return null
  if (typeof value === 'number') {
    if (key.kind === 'double') return javaDouble(value)
    return Number.isFinite(value) ? String(value) : value > 0 ? LONG_MAX : LONG_MIN
  }
  return Array.isArray(value) ? value.join(',') : String(value)
}

/**
 * Normalizes `text` to the form that DescribeConfigs prints. Returns undefined if it does not
 * parse.
 */
export function canonicalText(key: Key, text: string): string | undefined {
  const parsed = parseValue(key, text)
  return typeof parsed === 'string' ? undefined : parsed.text
}

const LONG_MIN = '-9223372036854775808'

function parseBoolean(text: string): ParsedValue | string {
  const lower = text.toLowerCase()
  if (lower !== 'true' && lower !== 'false') return 'true or false'
  return { value: lower === 'true', text: lower }
}

function parseInteger(
  key: Key,
  kind: 'short' | 'int' | 'long',
  text: string,
): ParsedValue | string {
  const { bits, noun } = INTEGERS[kind]
  const allowed = `${noun} ${describeRange(key, bits)}`
  if (!/^[+-]?\d+$/.test(text)) return allowed
  const exact = BigInt(text.replace(/^\+/, ''))
  if (BigInt.asIntN(bits, exact) !== exact) return allowed
  const value = toNumberOrInfinity(exact)
  if (withinBounds(key, value)) return { value, text: String(exact) }
  const hasAdvice = key.belowMin !== undefined && value > 0 && value < (key.min ?? 0)
  return hasAdvice ? `${allowed} (${key.belowMin})` : allowed
}

/**
 * Converts to a number. A value beyond 2^53 would silently lose digits, so it becomes infinite ("no
 * limit").
 */
function toNumberOrInfinity(exact: bigint): number {
  const value = Number(exact)
  if (Number.isSafeInteger(value)) return value
  return value > 0 ? Infinity : -Infinity
}

function withinBounds(key: Key, value: number): boolean {
  if (value === key.or) return true
  if (value === 0 && key.notZero) return false
  return value >= (key.min ?? -Infinity) && value <= (key.max ?? Infinity)
}

function describeRange(key: Key, bits: number): string {
  const or = key.or === undefined ? '' : ` or ${key.or}`
  if (key.max !== undefined) return `from ${key.min ?? 0} to ${key.max}${or}`
  const top = BigInt.asIntN(bits, (1n << BigInt(bits - 1)) - 1n)
  if (key.notZero) return `from 1 to ${top}, or -1 for no limit`
  const bottom = key.min === undefined ? -top - 1n : key.min
  return `from ${bottom} to ${top}${or}`
}

function parseDouble(key: Key, text: string): ParsedValue | string {
  const bounds =
    key.min === undefined && key.max === undefined
      ? ''
      : ` from ${key.min ?? '-infinity'} to ${key.max ?? 'infinity'}`
  const allowed = `a number${bounds}`
  if (!/^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?[fd]?$/i.test(text)) return allowed
  const value = Number(text.replace(/[fd]$/i, ''))
  if (!withinBounds(key, value)) return allowed
  return { value, text: javaDouble(value) }
}

/**
 * Formats a number like Java's Double.toString: always with a fraction, and with an exponent
 * outside the range 10^-3 to 10^7.
 */
export function javaDouble(value: number): string {
  const size = Math.abs(value)
  if (value === 0) return '0.0'
  if (size >= 1e-3 && size < 1e7) {
    const text = String(value)
    return text.includes('.') ? text : `${text}.0`
  }
  const [digits, exponent] = value.toExponential().split('e') as [string, string]
  const fraction = digits.includes('.') ? digits : `${digits}.0`
  return `${fraction}E${Number(exponent)}`
}

function parseList(key: Key, text: string): ParsedValue | string {
  const value = text === '' ? [] : text.split(/\s*,\s*/)
  const allowed = allowedList(key)
  if (key.notEmpty && value.length === 0) return allowed
  if (key.distinct && new Set(value).size !== value.length) return `${allowed}, without duplicates`
  if (key.distinct && value.includes('')) return `${allowed}, without empty entries`
  if (value.some((element) => isInvalidText(key, element))) return allowed
  return { value: key.directories ? value.map(directoryOfEntry) : value, text: value.join(',') }
}

function allowedList(key: Key): string {
  if (key.oneOf) return `a comma-separated list of ${joinWithOr(key.oneOf)}`
  if (key.shape) return `a comma-separated list of ${key.shape}`
  return key.notEmpty ? 'a comma-separated list with at least one entry' : 'a comma-separated list'
}

function parseText(key: Key, text: string): ParsedValue | string {
  if (!isInvalidText(key, text)) return { value: text, text }
  const among = key.oneOf ?? key.anyCaseOf
  return among ? joinWithOr(among) : (key.shape ?? 'a non-empty string')
}

function isInvalidText(key: Key, text: string): boolean {
  if (key.notEmpty && text === '') return true
  if (key.oneOf && !key.oneOf.includes(text)) return true
  const upper = text.toUpperCase()
  if (key.anyCaseOf && !key.anyCaseOf.some((one) => one.toUpperCase() === upper)) return true
  return key.pattern !== undefined && !key.pattern.test(text)
}

function joinWithOr(values: readonly string[]): string {
  if (values.length < 2) return values.join('')
  return `${values.slice(0, -1).join(', ')} or ${values.at(-1)}`
}
