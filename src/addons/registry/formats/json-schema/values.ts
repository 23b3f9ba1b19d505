// JSON values as JSON Schema compares them: 1.0 is 1, the order of members does not count, and
// numbers are exact however many digits they have.
import { type Json, type JsonNumber, jsonText } from '../json.ts'

/** Equal values have the same. */
export function identityOf(value: Json): string {
  return jsonText(value, { isSorted: true, number: (number) => exact(number).join('e') })
}

export function compareNumbers(a: JsonNumber, b: JsonNumber): number {
  const [x, y] = [Number(a.text), Number(b.text)]
  if (x !== y) return x < y ? -1 : 1
  const [first, second] = aligned(a, b)
  return first < second ? -1 : Number(first > second)
}

export function isMultiple(number: JsonNumber, of: JsonNumber): boolean {
  const [value, divisor] = aligned(number, of)
  return divisor !== 0n && value % divisor === 0n
}

export function isWhole(number: JsonNumber): boolean {
  return number.isWrittenAsInteger || exact(number)[1] >= 0
}

/** Exponents further apart than this count as this far apart. */
const MAX_SHIFT = 2000

function aligned(a: JsonNumber, b: JsonNumber): [bigint, bigint] {
  const [[x, first], [y, second]] = [exact(a), exact(b)]
  const power = 10n ** BigInt(Math.min(Math.abs(first - second), MAX_SHIFT))
  return first > second ? [x * power, y] : [x, y * power]
}

/** Digits without zeros at their end, and the power of ten. */
function exact({ text }: JsonNumber): [digits: bigint, exponent: number] {
  const [mantissa = '', exponent = '0'] = text.split(/[eE]/)
  const [whole = '', fraction = ''] = mantissa.split('.')
  const digits = whole + fraction
  let end = digits.length
  while (digits[end - 1] === '0') end--
  if (end === 0 || digits[end - 1] === '-') return [0n, 0]
  const given = Math.max(-1e9, Math.min(Number(exponent), 1e9))
  return [BigInt(digits.slice(0, end)), given + whole.length - end]
}
