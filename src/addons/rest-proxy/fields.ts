// Reads the fields of a JSON object in a request body. Numbers keep all their digits, and errors
// name the field. As in Confluent's proxy, 1 and "1" are equivalent, and null is the same as a
// missing field.
import { startOf } from '../../../base/printable.ts'
import { parseJsonBody } from '../../net/rest/json-body.ts'
import { describeJson, type Json, JsonNumber, type JsonObject } from '../registry/formats/json.ts'
import { parseJson } from '../registry/formats/json.ts'
import { reject } from './call.ts'

const MAX_INT32 = 2 ** 31 - 1
/** Older versions of Kafka's requests encode the length of a string in two bytes. */
const MAX_STRING_BYTES = 32_767
/** The limit of each array that the proxy reads item by item, such as `records`. */
const MAX_ITEMS = 50_000

/**
 * A JSON object from a request. Its methods throw RestError with status 400 for an invalid value
 * and 422 for a missing one.
 */
export class Fields {
  readonly #members: JsonObject
  /** The prefix for field names in error messages. */
  readonly #path: string

  private constructor(json: Json | undefined, path: string) {
    const what = path === '' ? 'The body' : path
    this.#members =
      json instanceof Map
        ? json
        : reject(400, `${what} must be an object, but is ${describeJson(json)}.`)
    this.#path = path === '' ? '' : `${path}.`
  }

  static of(body: Uint8Array): Fields {
    return Fields.ofAny(body) ?? reject(422, 'The request needs a JSON object as its body.')
  }

  /** Parses an optional body. Returns undefined if it is empty or null. */
  static ofAny(body: Uint8Array): Fields | undefined {
    if (body.length === 0) return undefined
    const json = parseJsonBody(body, parseJson).value
    return json === null ? undefined : new Fields(json, '')
  }

  names(): string[] {
    return [...this.#members.keys()]
  }

  /**
   * Rejects unknown fields. Otherwise a record with a misspelled field would be written without
   * that field.
   */
  only(...known: string[]): this {
    const other = this.names().find((name) => !known.includes(name))
    if (other === undefined) return this
    return reject(400, `Unknown field ${this.pathOf(other)}: expected one of ${known.join(', ')}.`)
  }

  pathOf(name: string): string {
    return this.#path + startOf(name, 100)
  }

  json(name: string): Json {
    return this.#members.get(name) ?? null
  }

  has(name: string): boolean {
    return this.json(name) !== null
  }

  missing(name: string): never {
    return reject(422, `The required field ${this.pathOf(name)} is missing.`)
  }

  wrong(name: string, expected: string): never {
    return reject(
      400,
      `Invalid value for ${this.pathOf(name)} (${describeJson(this.json(name))}): ${expected}.`,
    )
  }

  longText(name: string): string | undefined {
    const value = this.json(name)
    if (value instanceof JsonNumber) return value.text
    if (value === null) return undefined
    return typeof value === 'object' ? this.wrong(name, 'expected a string') : String(value)
  }

  /** Reads a string that is short enough for any Kafka request. */
  text(name: string): string | undefined {
    const text = this.longText(name)
    if (text === undefined || Buffer.byteLength(text) <= MAX_STRING_BYTES) return text
    return this.wrong(name, `expected at most ${MAX_STRING_BYTES} bytes`)
  }

  requireText(name: string): string {
    return this.text(name) ?? this.missing(name)
  }

  /** Reads one of `words`, ignoring case. */
  word<Word extends string>(name: string, words: readonly Word[]): Word | undefined {
    const text = this.text(name)?.toLowerCase()
    if (text === undefined) return undefined
    const found = words.find((word) => word.toLowerCase() === text)
    return found ?? this.wrong(name, `expected one of ${words.join(', ')}`)
  }

  flag(name: string): boolean | undefined {
    const word = this.word(name, ['true', 'false'])
    return word && word === 'true'
  }

  integer(name: string, min = 0, max = MAX_INT32): number | undefined {
    const text = this.longText(name)
    if (text === undefined) return undefined
    const value = /^-?\d+$/.test(text) ? Number(text) : NaN
    if (value >= min && value <= max) return value
    return this.wrong(name, `expected an integer from ${min} to ${max}`)
  }

  requireInteger(name: string, min?: number, max?: number): number {
    return this.integer(name, min, max) ?? this.missing(name)
  }

  object(name: string): Fields | undefined {
    return this.has(name) ? new Fields(this.json(name), this.pathOf(name)) : undefined
  }

  /**
   * Reads an array. `read` receives the items as an object whose field names are the array indexes.
   */
  list<Item>(name: string, read: (items: Fields, index: string) => Item): Item[] | undefined {
    const value = this.json(name)
    if (value === null) return undefined
    if (!Array.isArray(value)) return this.wrong(name, 'expected an array')
    if (value.length > MAX_ITEMS)
      reject(413, `The array ${this.pathOf(name)} can contain at most ${MAX_ITEMS} items.`)
    const items = new Fields(new Map(value.map((item, i) => [`${i}`, item])), this.pathOf(name))
    return value.map((_, i) => read(items, `${i}`))
  }

  objects(name: string): Fields[] | undefined {
    return this.list(name, (items, i) => items.object(i) ?? items.missing(i))
  }

  requireObjects(name: string): Fields[] {
    return this.objects(name) ?? this.missing(name)
  }
}
