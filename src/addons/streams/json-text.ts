// The text of `Serdes.json`. A value that it writes is read back with the same digits and types.
import { tagOf } from '../../../base/built-in-types.ts'
import { ExactDecimal } from '../../../base/exact-decimal.ts'
import { parseExact, textOfExact } from '../../../base/exact-json.ts'
import { isNativeJson } from '../../../base/native-json.ts'
import { kindOf } from './arguments.ts'

/**
 * An ExactDecimal is written with an exponent that starts with five zeros, which does not change
 * its value. A long one needs no such mark, but stored keys, their partitions and the hashes of a
 * foreign-key join depend on these bytes.
 */
const DECIMAL_EXPONENT = /E(-?)00000(\d*)$/
const MAY_HAVE_EXPONENT = /\dE-?00000/
/** Every double can be printed with 17 significant digits, and other programs use that many. */
const MORE_DIGITS_THAN_A_DOUBLE = /[1-9](?:\.?\d){16}[0.]*[1-9]/
/** A quick test before that one. Without a quantifier, V8 can skip ahead in the text. */
const EIGHTEEN_DIGITS = new RegExp('[\\d.]'.repeat(18))
const INTEGER = /^-?\d+$/

export function jsonTextOf(value: unknown): string {
  const text = isNativeJson(value)
    ? (JSON.stringify(value) as string | undefined)
    : textOfExact(value, { check: rejectLostValue, decimalText })
  if (text === undefined)
    throw new TypeError(`a value of type ${typeof value} cannot be serialized as JSON`)
  return text
}

export function parseJsonText(text: string): unknown {
  const mayHaveDecimal =
    MAY_HAVE_EXPONENT.test(text) ||
    (EIGHTEEN_DIGITS.test(text) && MORE_DIGITS_THAN_A_DOUBLE.test(text))
  if (mayHaveDecimal) return JSON.parse(text, reviveNumber) as unknown
  return parseExact(text, isChangedByNumber)
}

function isLongDecimal(number: string): boolean {
  return !INTEGER.test(number) && MORE_DIGITS_THAN_A_DOUBLE.test(number)
}

function decimalText(text: string): string {
  const [digits, exponent = ''] = text.split(/[eE]\+?/)
  return exponent.startsWith('-')
    ? `${digits}E-00000${exponent.slice(1)}`
    : `${digits}E00000${exponent}`
}

function reviveNumber(_name: string, value: unknown, context?: { source: string }): unknown {
  if (typeof value !== 'number') return value
  const { source } = context!
  if (/^-?\d{16,}$/.test(source)) return isChangedByNumber(source) ? BigInt(source) : value
  const exponent = DECIMAL_EXPONENT.exec(source)
  if (exponent === null) return isLongDecimal(source) ? new ExactDecimal(source) : value
  const [, sign, digits] = exponent
  return new ExactDecimal(source.slice(0, exponent.index) + (digits && `e${sign}${digits}`))
}

/** A large sum that was written as a number, such as 4000000000000000000, thus stays a number. */
function isChangedByNumber(digits: string): boolean {
  return String(Number(digits)) !== digits
}

/** Throws for the values whose content JSON.stringify discards without an error. */
function rejectLostValue(value: unknown, name: string): void {
  const isLost =
    typeof value === 'number'
      ? !Number.isFinite(value)
      : tagOf(value) === '[object Map]' || tagOf(value) === '[object Set]'
  if (!isLost) return
  const place = name === '' ? '' : ` in the member '${name}'`
  throw new TypeError(`${kindOf(value)}${place} cannot be serialized as JSON`)
}
