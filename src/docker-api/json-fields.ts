// Reads the fields of a Docker API request. A missing or null field is empty, and a field of the
// wrong type throws RestError.
import { ownValue } from '../../base/own-value.ts'
import { RestError } from '../net/rest/exchange.ts'
import { parseJsonBody } from '../net/rest/json-body.ts'

export type Fields = Readonly<Record<string, unknown>>

export function parseFields(text: string, name: string): Fields {
  let value: unknown
  try {
    value = text.trim() === '' ? null : parseJsonBody(Buffer.from(text)).value
  } catch (error) {
    throw (error as RestError).status === 400 ? invalid(name, 'JSON') : error
  }
  return asFields(value, name)
}

export function asFields(value: unknown, name: string): Fields {
  if (value === undefined || value === null) return {}
  if (typeof value !== 'object' || Array.isArray(value)) throw invalid(name, 'an object')
  return value as Fields
}

export function objectIn(fields: Fields, name: string): Fields {
  return asFields(ownValue(fields, name), name)
}

export function listIn(fields: Fields, name: string): readonly unknown[] {
  const value = ownValue(fields, name) ?? []
  if (!Array.isArray(value)) throw invalid(name, 'an array')
  return value
}

export function textIn(fields: Fields, name: string): string {
  const value = ownValue(fields, name) ?? ''
  if (typeof value !== 'string') throw invalid(name, 'a string')
  return value
}

/** As in Docker, a single string counts as a list with one element. */
export function textsIn(fields: Fields, name: string): readonly string[] {
  const values = [ownValue(fields, name) ?? []].flat()
  if (!values.every((value) => typeof value === 'string')) throw invalid(name, 'strings')
  return values
}

export function labelsIn(fields: Fields): Readonly<Record<string, string>> {
  const labels = objectIn(fields, 'Labels')
  return Object.fromEntries(Object.keys(labels).map((name) => [name, textIn(labels, name)]))
}

export function invalid(name: string, expected: string): RestError {
  return new RestError(400, `Invalid ${name} in a Docker API request: expected ${expected}.`)
}
