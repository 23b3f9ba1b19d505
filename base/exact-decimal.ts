// A decimal number that a JavaScript number would round.
import { tagOf } from './built-in-types.ts'

const JSON_NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/

/**
 * A decimal with more digits than a number holds. `String(decimal)` returns them all. Arithmetic
 * and comparisons throw, because they would round the value or join it with another as text.
 */
export class ExactDecimal {
  readonly text: string

  /** `text` is a number as in JSON, such as '1.333333333333333333'. */
  constructor(text: string) {
    if (typeof text !== 'string' || !JSON_NUMBER.test(text))
      throw new TypeError(`ExactDecimal expects a number in a string, but got ${text}`)
    this.text = text
  }

  get [Symbol.toStringTag](): string {
    return 'ExactDecimal'
  }

  toString(): string {
    return this.text
  }

  toJSON(): string {
    return this.text
  }

  valueOf(): never {
    throw new TypeError(
      `The decimal ${this.text} has more digits than a number holds. Pass String(value) to a ` +
        'decimal library, or round it with Number(String(value))',
    )
  }
}

/** Also recognizes the instances of another bundle's copy of the class. */
export function isExactDecimal(value: unknown): value is ExactDecimal {
  return tagOf(value) === '[object ExactDecimal]'
}
