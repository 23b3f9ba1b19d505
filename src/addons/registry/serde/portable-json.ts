// JSON text that carries a record to or from another language without losing digits.
import { isExactDecimal } from '../../../../base/exact-decimal.ts'
import { jsonOf } from '../formats/datum.ts'
import { readJson } from '../formats/json-payload.ts'
import { type Json, JsonNumber, jsonText } from '../formats/json.ts'
import { PLAIN } from '../formats/representation.ts'

/** Serializes any value that the encoders accept, such as bigint or bytes. Throws InvalidRecord. */
export function jsonTextOf(value: unknown, bytesMember: string): string {
  return jsonText(jsonOf(value, bytesMember))
}

/** Turns each decimal that a double would round into a string. Integers stay numbers. */
export function quotePreciseDecimals(text: string): string {
  return /[\d.]{16}/.test(text) ? jsonText(withQuotes(readJson(text))) : text
}

function withQuotes(json: Json): Json {
  if (Array.isArray(json)) return json.map(withQuotes)
  if (json instanceof Map) return new Map([...json].map(([name, one]) => [name, withQuotes(one)]))
  return json instanceof JsonNumber && isExactDecimal(PLAIN.json(json)) ? json.text : json
}
