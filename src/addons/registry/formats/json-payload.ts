// Converts between an application's values and JSON text. JSON.parse and JSON.stringify are used
// when they give the same result as the lossless parser and serializer.
import { isTooDeep } from '../../../../base/json-nesting.ts'
import { isNativeJson } from '../../../../base/native-json.ts'
import { jsonOf } from './datum.ts'
import { InvalidRecord, MAX_NESTING } from './errors.ts'
import { type Json, jsonText, parseJson } from './json.ts'
import { plainOf } from './representation.ts'

/** Throws InvalidRecord. */
export function readJson(text: string): Json {
  try {
    return parseJson(text)
  } catch (error) {
    throw new InvalidRecord(`The text is not valid JSON: ${(error as Error).message}.`)
  }
}

/**
 * Matches each number that has an exponent or at least 16 characters. It can also match inside a
 * string, which only costs time.
 */
const LONG_NUMBER = /(?:^|[:,[])\s*[\d-][\d.]*?(?:[eE]|[\d.]{15})/

/** Parses JSON to the values of the PLAIN representation. Throws InvalidRecord. */
export function readPlainJson(text: string): unknown {
  if (!LONG_NUMBER.test(text) && !canBeTooDeep(text)) {
    try {
      return JSON.parse(text)
    } catch {
      // The lossless parser reports the line and column.
    }
  }
  return plainOf(readJson(text))
}

function canBeTooDeep(text: string): boolean {
  return text.length > 2 * MAX_NESTING && isTooDeep(text, MAX_NESTING)
}

/** Serializes any value that `datumOf` accepts, after `validate` has accepted it. */
export function validatedJsonText(value: unknown, validate: (value: unknown) => void): string {
  if (isNativeJson(value)) {
    validate(value)
    return JSON.stringify(value ?? null)
  }
  const json = jsonOf(value)
  validate(json)
  return jsonText(json)
}
