// The tokenizer for .proto files. It produces names, numbers, strings and single punctuation
// characters. Comments are dropped, as in Confluent's registry.
import { describePosition } from '../json.ts'
import { InvalidSchema, quoted } from '../errors.ts'
import { unescapeLiteral } from './string-literals.ts'

const NAME = /[A-Za-z_]\w*/y
const NUMBER = /0[xX][\da-fA-F]+|(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?[fF]?/y

export class Tokens {
  kind: 'name' | 'number' | 'string' | 'sign' | 'end' = 'end'
  /** The text of the current token. For a string, this is its unescaped value. */
  text = ''
  readonly #source: string
  #start = 0
  #at = 0

  constructor(source: string) {
    this.#source = source
    this.advance()
  }

  /** Moves to the next token and returns the text of the token that was consumed. */
  advance(): string {
    const taken = this.text
    this.#skipSpace()
    this.#start = this.#at
    const char = this.#source[this.#at]
    if (char === undefined) [this.kind, this.text] = ['end', '']
    else if (char === '"' || char === "'") this.#string(char)
    else if (!this.#matches(NAME, 'name') && !this.#matches(NUMBER, 'number')) {
      this.kind = 'sign'
      this.text = char
      this.#at++
    }
    return taken
  }

  /** Returns the kind and text of the `count` tokens after the current one, without consuming them. */
  peek(count: number): Pick<Tokens, 'kind' | 'text'>[] {
    const current = [this.kind, this.text, this.#start, this.#at] as const
    const ahead = Array.from({ length: count }, () => {
      this.advance()
      return { kind: this.kind, text: this.text }
    })
    ;[this.kind, this.text, this.#start, this.#at] = current
    return ahead
  }

  is(word: string): boolean {
    return this.text === word && this.kind !== 'string'
  }

  takes(word: string): boolean {
    if (!this.is(word)) return false
    this.advance()
    return true
  }

  expect(word: string): void {
    if (!this.takes(word)) this.expected(`"${word}"`)
  }

  take(kind: 'name' | 'number' | 'string'): string {
    return this.kind === kind ? this.advance() : this.expected(`a ${kind}`)
  }

  expected(what: string): never {
    this.fail(
      `Expected ${what} but found ` +
        (this.kind === 'end' ? 'the end of the file' : quoted(this.text)),
    )
  }

  fail(problem: string): never {
    throw new InvalidSchema(`${problem} at ${describePosition(this.#source, this.#start)}.`)
  }

  #matches(pattern: RegExp, kind: 'name' | 'number'): boolean {
    pattern.lastIndex = this.#at
    if (!pattern.test(this.#source)) return false
    this.kind = kind
    this.text = this.#source.slice(this.#at, pattern.lastIndex)
    this.#at = pattern.lastIndex
    return true
  }

  #skipSpace(): void {
    const source = this.#source
    for (;;) {
      const code = source.charCodeAt(this.#at)
      if (code <= 0x20 || code === 0xfeff) this.#at++
      else if (source.startsWith('//', this.#at)) {
        this.#at = source.indexOf('\n', this.#at) + 1 || source.length
      } else if (source.startsWith('/*', this.#at)) {
        const end = source.indexOf('*/', this.#at + 2)
        this.#start = this.#at
        this.#at = end === -1 ? this.fail('Unterminated comment') : end + 2
      } else return
    }
  }

  #string(quote: string): void {
    const source = this.#source
    let end = this.#at + 1
    for (; source[end] !== quote; end += source[end] === '\\' ? 2 : 1) {
      if (end >= source.length || source[end] === '\n') this.fail('Unterminated string')
    }
    this.kind = 'string'
    this.text = unescapeLiteral(source.slice(this.#at + 1, end))
    this.#at = end + 1
  }
}
