// The language of the lab's sentences. English stands in the source and is the key into a
// phrase book (languages/de.txt); a sentence that the book lacks appears in English.
//
//   t`Node ${id} is dead`    a sentence, a label or a button, at the moment when it is needed.
//                            Write whole sentences: other languages order their words differently.
//   phrase('waits')          marks English in a constant or a row, and returns it unchanged.
//   translated(row.error)    translates finished English: a phrase, or what t`` made in the worker.
//
// Only the page calls speak(). The worker and the tests stay English, so rows and checks are the
// same in every language. test/addons/lab/languages.test.ts lists the sentences that a book lacks.
import { standardCheck } from './old-spellings.ts'

/** Sentences by their English; {1} and {2} stand for the values, in the order of the English. */
export type PhraseBook = ReadonlyMap<string, string>

type Value = string | number | null | undefined

interface Pattern {
  readonly form: RegExp
  readonly text: string
}

const HOLE = /\{(\d)\}/g
const WITH_CODE = /^(.+)( \([A-Z_]+\))$/s

let book: PhraseBook = new Map()
let patterns: readonly Pattern[] = []

/** A page has one language, chosen before anything is drawn. */
export function speak(phrases: PhraseBook): void {
  book = phrases
  // The longest first: “{1} is not committed” before “{1} is {2}”.
  patterns = [...phrases]
    .filter(([english]) => english.includes('{1}'))
    .toSorted(([one], [other]) => other.replace(HOLE, '').length - one.replace(HOLE, '').length)
    .map(([english, text]) => ({ form: formOf(english), text }))
}

export function t(parts: TemplateStringsArray, ...values: readonly Value[]): string {
  const text = book.get(keyOf(parts))
  if (text !== undefined) return filled(text, values)
  return parts.reduce((whole, part, i) => `${whole}${values[i - 1]}${part}`)
}

export function phrase<const Text extends string>(english: Text): Text {
  return english
}

/** Not for text that a user has typed. An error code in brackets at the end is kept. */
export function translated(english: string): string {
  const known = book.get(english)
  if (known !== undefined) return known
  const [, reason, code] = WITH_CODE.exec(english) ?? []
  if (reason !== undefined && book.has(reason)) return `${book.get(reason)}${code}`
  for (const { form, text } of patterns) {
    const found = form.exec(english)
    if (found !== null) return filled(text, found.slice(1))
  }
  return english
}

/** Translates a `check:` line. An older spelling falls back to the standard one's translation. */
export function translatedCheck(check: string): string {
  for (const english of [check, standardCheck(check)]) {
    const text = translated(english)
    if (text !== english) return text
  }
  return check
}

export function keyOf(parts: readonly string[]): string {
  return parts.reduce((key, part, i) => `${key}{${i}}${part}`)
}

function filled(text: string, values: readonly Value[]): string {
  return text.replace(HOLE, (_, place: string) => String(values[Number(place) - 1]))
}

function formOf(english: string): RegExp {
  const parts = english.split(/\{\d\}/).map((part) => part.replace(/[^\w ]/g, String.raw`\$&`))
  const form = parts.reduce((head, part) => {
    // A value is a word or a list of words, or “group {1}” would match whole sentences.
    const isText = /("|“|: )$/.test(head)
    return `${head}${isText ? '(.+?)' : String.raw`(\S+?(?:, \S+?)*)`}${part}`
  })
  return new RegExp(`^${form}$`, 's')
}
