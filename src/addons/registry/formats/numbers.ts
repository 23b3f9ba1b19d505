// Converts numbers to and from JSON without losing digits.
import type { Datum } from './datum.ts'
import { type Json, JsonNumber } from './json.ts'

/** An integer of any size. It is a bigint only if it is not a safe integer. */
export type Integer = number | bigint

export function compactInteger(value: bigint): Integer {
  const number = Number(value)
  return Number.isSafeInteger(number) ? number : value
}

export function integerJson(value: Integer): JsonNumber {
  return new JsonNumber(String(value))
}

/** Reads an integer from a number or a numeric string. Returns undefined for anything else. */
export function integerOf(datum: Datum): Integer | undefined {
  // Adding zero turns -0 into 0.
  if (typeof datum === 'number' && Number.isSafeInteger(datum)) return datum + 0
  const text = numberText(datum)
  if (text === undefined) return undefined
  if (SHORT_INTEGER.test(text)) return Number(text) + 0
  const value = scaledInteger(text)
  return value === undefined ? undefined : compactInteger(value)
}

/** Keeps the low `bits` bits of an integer, so that a value within the range is unchanged. */
export function wrapInteger(value: Integer, bits: 32 | 64, isSigned: boolean): Integer {
  if (typeof value === 'number') {
    if (bits === 32) return isSigned ? value | 0 : value >>> 0
    if (isSigned || value >= 0) return value
  }
  const wide = BigInt(value)
  return compactInteger(isSigned ? BigInt.asIntN(bits, wide) : BigInt.asUintN(bits, wide))
}

/**
 * Returns the shortest decimal that round-trips as a float of `size` bytes. NaN and the infinities
 * become strings, because JSON has no such numbers.
 */
export function floatJson(value: number, size: 4 | 8): Json {
  if (!Number.isFinite(value)) return String(value)
  if (Object.is(value, -0)) return new JsonNumber('-0.0')
  const short = size === 4 ? shortestFloat(value) : value
  // Large values use exponent notation, so that they are not mistaken for exact integers.
  return new JsonNumber(Math.abs(short) < 2 ** 53 ? String(short) : short.toExponential())
}

/** Returns the number with the fewest digits that rounds to the given finite 32-bit float. */
export function shortestFloat(value: number): number {
  const size = Math.abs(value)
  // Multiplying a 32-bit float by a power of ten up to 10^12 gives an exact result in a double.
  const maxPower = size < 2 ** 24 ? 1e12 : 0
  for (let power = 1; power <= maxPower; power *= 10) {
    const short = Math.round(size * power) / power
    if (Math.fround(short) === size) return Math.sign(value) * short
  }
  for (let digits = 1; digits <= 9; digits++) {
    const short = Number(value.toPrecision(digits))
    if (Math.fround(short) === value) return short
  }
  return value
}

/**
 * Reads a float from a number or a string. Other tools use strings for values such as NaN that JSON
 * numbers cannot express.
 */
export function floatOf(datum: Datum | Json | undefined, size: 4 | 8): number | undefined {
  let value: number
  // JSON.stringify writes -0 as 0, and adding zero does the same.
  if (typeof datum === 'number') value = datum + 0
  else {
    const text = numberText(datum)
    if (text === undefined) return undefined
    if (!DECIMAL.test(text)) return /^(NaN|-?Infinity)$/.test(text) ? Number(text) : undefined
    value = Number(text)
  }
  return Number.isFinite(size === 4 ? Math.fround(value) : value) ? value : undefined
}

const SHORT_INTEGER = /^-?\d{1,15}$/
const DECIMAL = /^(-?\d{1,1000})(?:\.(\d{1,1000}))?(?:[eE]([+-]?\d{1,3}))?$/

/**
 * Returns a JSON number or numeric string multiplied by 10 to the power of `scale`. Returns
 * undefined if the datum is not a decimal number or the result is not an integer.
 */
export function scaledInteger(datum: Datum | Json | undefined, scale = 0): bigint | undefined {
  const text = numberText(datum)
  const [, whole, fraction = '', exponent = '0'] =
    (typeof text === 'string' ? DECIMAL.exec(text) : null) ?? []
  if (whole === undefined) return undefined
  const digits = BigInt(whole + fraction)
  const shift = scale + Number(exponent) - fraction.length
  if (shift === 0) return digits
  const power = 10n ** BigInt(Math.abs(shift))
  if (shift > 0) return digits * power
  return digits % power === 0n ? digits / power : undefined
}

/** The inverse of `scaledInteger`: 1250 with scale 2 becomes 12.50. */
export function scaledText(value: bigint, scale: number): string {
  if (scale === 0) return String(value)
  const digits = String(value < 0n ? -value : value).padStart(scale + 1, '0')
  return `${value < 0n ? '-' : ''}${digits.slice(0, -scale)}.${digits.slice(-scale)}`
}

function numberText(datum: Datum | Json | undefined): string | undefined {
  if (typeof datum === 'string') return datum
  if (typeof datum === 'number') return String(datum)
  return datum instanceof JsonNumber ? datum.text : undefined
}
