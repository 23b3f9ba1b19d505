// A lossless JSON parser and serializer. Numbers keep their original text, properties keep their
// order (JavaScript objects move "1" to the front), and `__proto__` is an ordinary property name.
import { MAX_NESTING, quoted } from './errors.ts'

export type Json = null | boolean | string | JsonNumber | Json[] | JsonObject
export type JsonObject = Map<string, Json>

const TAB = 0x09
const NEWLINE = 0x0a
const RETURN = 0x0d
const SPACE = 0x20
const QUOTE = 0x22
const COMMA = 0x2c
const SLASH = 0x2f
const COLON = 0x3a
const OPEN_ARRAY = 0x5b
const BACKSLASH = 0x5c
const CLOSE_ARRAY = 0x5d
const OPEN_OBJECT = 0x7b
const CLOSE_OBJECT = 0x7d
const END = -1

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
  if (parser.next() !== END) parser.fail('the end of the text')
  return value
}

export interface JsonTextOptions {
  readonly isSorted?: boolean
  readonly number?: (number: JsonNumber) => string
}

/** Serializes a value without whitespace. */
export function jsonText(value: Json, options: JsonTextOptions = {}): string {
  const printer = new Printer(options)
  printer.value(value)
  return printer.finish()
}

const INITIAL_BYTES = 1024
const MAX_SPARE_BYTES = 64 * 1024
/** JSON.stringify is slow to call, but faster than a loop for a longer string. */
const MAX_COPIED_CHARACTERS = 64
/** The buffer of the last finished printer, which the next one takes. */
let spareBuffer: Buffer | undefined

/**
 * Collects the text as bytes. A concatenated string would keep all its pieces until it is read, and
 * the garbage collector would copy each of them.
 */
class Printer {
  readonly #options: JsonTextOptions
  #bytes = spareBuffer ?? Buffer.allocUnsafeSlow(INITIAL_BYTES)
  #at = 0

  constructor(options: JsonTextOptions) {
    this.#options = options
    spareBuffer = undefined
  }

  value(value: Json): void {
    if (typeof value === 'string') this.#string(value)
    else if (typeof value !== 'object' || value === null) this.#ascii(String(value))
    else if (value instanceof JsonNumber) this.#ascii(this.#options.number?.(value) ?? value.text)
    else if (Array.isArray(value)) this.#array(value)
    else this.#object(this.#options.isSorted ? new Map([...value].sort(byName)) : value)
  }

  finish(): string {
    if (this.#bytes.length <= MAX_SPARE_BYTES) spareBuffer = this.#bytes
    return this.#bytes.toString(undefined, 0, this.#at)
  }

  #array(items: readonly Json[]): void {
    this.#byte(OPEN_ARRAY)
    for (let i = 0; i < items.length; i++) {
      if (i > 0) this.#byte(COMMA)
      this.value(items[i]!)
    }
    this.#byte(CLOSE_ARRAY)
  }

  #object(members: JsonObject): void {
    this.#byte(OPEN_OBJECT)
    const start = this.#at
    for (const [name, member] of members) {
      if (this.#at > start) this.#byte(COMMA)
      this.#string(name)
      this.#byte(COLON)
      this.value(member)
    }
    this.#byte(CLOSE_OBJECT)
  }

  #string(text: string): void {
    const { length } = text
    if (length > MAX_COPIED_CHARACTERS) return this.#escaped(text)
    const bytes = this.#reserve(length + 2)
    let at = this.#at
    bytes[at++] = QUOTE
    for (let i = 0; i < length; i++) {
      const code = text.charCodeAt(i)
      if (code < SPACE || code === QUOTE || code === BACKSLASH || code >= 0x80)
        return this.#escaped(text)
      bytes[at++] = code
    }
    bytes[at++] = QUOTE
    this.#at = at
  }

  /** JSON.stringify also escapes lone surrogates, which UTF-8 could not hold. */
  #escaped(text: string): void {
    const json = JSON.stringify(text)
    this.#at += this.#reserve(Buffer.byteLength(json)).write(json, this.#at)
  }

  #ascii(text: string): void {
    const bytes = this.#reserve(text.length)
    for (let i = 0; i < text.length; i++) bytes[this.#at++] = text.charCodeAt(i)
  }

  #byte(code: number): void {
    this.#reserve(1)[this.#at++] = code
  }

  #reserve(more: number): Buffer {
    if (this.#at + more <= this.#bytes.length) return this.#bytes
    const larger = Buffer.allocUnsafeSlow(2 * (this.#at + more))
    this.#bytes.copy(larger, 0, 0, this.#at)
    return (this.#bytes = larger)
  }
}

function byName([left]: [string, Json], [right]: [string, Json]): number {
  return left < right ? -1 : 1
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
    const code = this.next()
    if (code === QUOTE) return this.#string()
    if (code === OPEN_OBJECT || code === OPEN_ARRAY) {
      if (depth === MAX_NESTING) this.fail(`at most ${MAX_NESTING} levels of nesting`)
      this.#at++
      return code === OPEN_OBJECT ? this.#object(depth + 1) : this.#array(depth + 1)
    }
    NUMBER.lastIndex = this.#at
    if (NUMBER.test(this.#text)) {
      const digits = this.#text.slice(this.#at, NUMBER.lastIndex)
      if (digits.length > MAX_NUMBER_LENGTH) this.fail(`at most ${MAX_NUMBER_LENGTH} digits`)
      this.#at += digits.length
      return new JsonNumber(digits)
    }
    const char = this.#text[this.#at]
    const word = char === 't' ? 'true' : char === 'f' ? 'false' : 'null'
    if (!this.#text.startsWith(word, this.#at)) this.fail('a value')
    this.#at += word.length
    return word === 'null' ? null : word === 'true'
  }

  /** Skips whitespace and returns the next character's code, or END, without consuming it. */
  next(): number {
    const text = this.#text
    while (this.#at < text.length) {
      const code = text.charCodeAt(this.#at)
      if (code === SPACE || code === NEWLINE || code === TAB || code === RETURN) this.#at++
      else if (code !== SLASH || !this.#hasComments || !this.#skipComment()) return code
    }
    return END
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

  #tryConsume(code: number): boolean {
    if (this.next() !== code) return false
    this.#at++
    return true
  }

  #object(depth: number): JsonObject {
    const members: JsonObject = new Map()
    if (this.#tryConsume(CLOSE_OBJECT)) return members
    do {
      if (this.next() !== QUOTE) this.fail('a name in double quotes')
      const name = this.#string()
      if (!this.#tryConsume(COLON)) this.fail('":"')
      members.set(name, this.value(depth))
    } while (this.#tryConsume(COMMA))
    if (!this.#tryConsume(CLOSE_OBJECT)) this.fail('"," or "}"')
    return members
  }

  #array(depth: number): Json[] {
    const items: Json[] = []
    if (this.#tryConsume(CLOSE_ARRAY)) return items
    do items.push(this.value(depth))
    while (this.#tryConsume(COMMA))
    if (!this.#tryConsume(CLOSE_ARRAY)) this.fail('"," or "]"')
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
