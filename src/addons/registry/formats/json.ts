// A lossless JSON parser and serializer. Numbers keep their original text, properties keep their
// order (JavaScript objects move "1" to the front), and `__proto__` is an ordinary property name.
import { MAX_NESTING, quoted } from './errors.ts'

export type Json = null | boolean | string | JsonNumber | Json[] | JsonObject
export type JsonObject = Map<string, Json>

const SPACE = 0x20
const QUOTE = 0x22
const BACKSLASH = 0x5c

export class JsonNumber {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }

  get isWrittenAsInteger(): boolean {
    return !/[.eE]/.test(this.text)
  }
}

/**
 * Parses JSON, or throws SyntaxError with the line and column. `hasComments` allows comments, which
 * Avro schemas may contain.
 */
export function parseJson(text: string, { hasComments = false } = {}): Json {
  const parser = new Parser(text, hasComments)
  const value = parser.value(0)
  if (parser.next() !== undefined) parser.fail('the end of the text')
  return value
}

export interface JsonTextOptions {
  readonly isSorted?: boolean
  readonly number?: (number: JsonNumber) => string
}

/** Serializes a value without whitespace. */
export function jsonText(value: Json, options: JsonTextOptions = {}): string {
  if (typeof value === 'string') return stringText(value)
  if (typeof value !== 'object' || value === null) return String(value)
  if (value instanceof JsonNumber) return options.number?.(value) ?? value.text
  let text = ''
  if (Array.isArray(value)) {
    for (const item of value) text += (text === '' ? '[' : ',') + jsonText(item, options)
    return text === '' ? '[]' : `${text}]`
  }
  const members = options.isSorted === true ? [...value].sort(byName) : value
  for (const [name, member] of members)
    text += `${text === '' ? '{' : ','}${stringText(name)}:${jsonText(member, options)}`
  return text === '' ? '{}' : `${text}}`
}

function byName([left]: [string, Json], [right]: [string, Json]): number {
  return left < right ? -1 : 1
}

/** The same as JSON.stringify, which is slow to call for a short string. */
function stringText(text: string): string {
  if (text.length > 64) return JSON.stringify(text)
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at)
    const canNeedEscape = code < SPACE || code === QUOTE || code === BACKSLASH || code >= 0xd800
    if (canNeedEscape) return JSON.stringify(text)
  }
  return `"${text}"`
}

/** Describes a value briefly, for an error message about a wrong type. */
export function describeJson(value: Json | undefined): string {
  if (value === undefined) return 'nothing'
  if (value instanceof Map) return 'an object'
  if (Array.isArray(value)) return 'an array'
  if (value instanceof JsonNumber) return value.text.length > 40 ? 'a long number' : value.text
  return typeof value === 'string' ? quoted(value) : String(value)
}

/** Describes a position in the text, such as "line 2, column 7". */
export function describePosition(text: string, at: number): string {
  const before = text.slice(0, at)
  return `line ${before.split('\n').length}, column ${at - before.lastIndexOf('\n')}`
}

const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y
/** The same limit as in Jackson. Converting digits to a bigint takes quadratic time. */
const MAX_NUMBER_LENGTH = 1000

class Parser {
  readonly #text: string
  readonly #hasComments: boolean
  #at = 0

  constructor(text: string, hasComments: boolean) {
    this.#text = text
    this.#hasComments = hasComments
  }

  value(depth: number): Json {
    const char = this.next()
    if (char === '"') return this.#string()
    if (char === '{' || char === '[') {
      if (depth === MAX_NESTING) this.fail(`at most ${MAX_NESTING} levels of nesting`)
      this.#at++
      return char === '{' ? this.#object(depth + 1) : this.#array(depth + 1)
    }
    NUMBER.lastIndex = this.#at
    if (NUMBER.test(this.#text)) {
      const digits = this.#text.slice(this.#at, NUMBER.lastIndex)
      if (digits.length > MAX_NUMBER_LENGTH) this.fail(`at most ${MAX_NUMBER_LENGTH} digits`)
      this.#at += digits.length
      return new JsonNumber(digits)
    }
    const word = char === 't' ? 'true' : char === 'f' ? 'false' : 'null'
    if (!this.#text.startsWith(word, this.#at)) this.fail('a value')
    this.#at += word.length
    return word === 'null' ? null : word === 'true'
  }

  /** Skips whitespace and returns the next character without consuming it. */
  next(): string | undefined {
    for (;;) {
      const char = this.#text[this.#at]
      if (char === ' ' || char === '\n' || char === '\t' || char === '\r') this.#at++
      else if (char !== '/' || !this.#hasComments || !this.#skipComment()) return char
    }
  }

  fail(expected: string): never {
    throw new SyntaxError(`expected ${expected} at ${describePosition(this.#text, this.#at)}`)
  }

  #skipComment(): boolean {
    const kind = this.#text[this.#at + 1]
    if (kind !== '/' && kind !== '*') return false
    const closing = kind === '/' ? '\n' : '*/'
    const end = this.#text.indexOf(closing, this.#at + 2)
    this.#at = end === -1 ? this.#text.length : end + closing.length
    return true
  }

  #tryConsume(char: string): boolean {
    if (this.next() !== char) return false
    this.#at++
    return true
  }

  #object(depth: number): JsonObject {
    const members: JsonObject = new Map()
    if (this.#tryConsume('}')) return members
    do {
      if (this.next() !== '"') this.fail('a name in double quotes')
      const name = this.#string()
      if (!this.#tryConsume(':')) this.fail('":"')
      members.set(name, this.value(depth))
    } while (this.#tryConsume(','))
    if (!this.#tryConsume('}')) this.fail('"," or "}"')
    return members
  }

  #array(depth: number): Json[] {
    const items: Json[] = []
    if (this.#tryConsume(']')) return items
    do items.push(this.value(depth))
    while (this.#tryConsume(','))
    if (!this.#tryConsume(']')) this.fail('"," or "]"')
    return items
  }

  #string(): string {
    const text = this.#text
    const start = this.#at
    let isPlain = true
    let at = start + 1
    for (; at < text.length; at++) {
      const code = text.charCodeAt(at)
      if (code === QUOTE) break
      if (code === BACKSLASH || code < SPACE) isPlain = false
      if (code === BACKSLASH) at++
    }
    if (at >= text.length) this.fail('a string with a closing quote')
    let value: string
    try {
      value = isPlain
        ? text.slice(start + 1, at)
        : (JSON.parse(text.slice(start, at + 1)) as string)
    } catch {
      this.fail('a string without line breaks or unknown escapes')
    }
    this.#at = at + 1
    return value
  }
}
