// JSON text that carries a record to or from another language without losing digits.
import { isExactDecimal } from '../../../../base/exact-decimal.ts'
import { jsonOf } from '../formats/datum.ts'
import { readJson } from '../formats/json-payload.ts'
import { jsonText } from '../formats/json.ts'
import { plainOf, withQuotes } from '../formats/representation.ts'

/** Serializes any value that the encoders accept, such as bigint or bytes. Throws InvalidRecord. */
export function jsonTextOf(value: unknown, bytesMember: string): string {
  return jsonText(jsonOf(value, bytesMember))
}

/** Turns each decimal that a double would round into a string. Integers stay numbers. */
export function quotePreciseDecimals(text: string): string {
  if (!/[\d.]{16}/.test(text)) return text
  return jsonText(withQuotes(readJson(text), (number) => isExactDecimal(plainOf(number))))
}
