// Reads JSON in which each item is the value of a record.
import { isObject } from '../../../base/built-in-types.ts'
import { compactJson, memberText } from '../../../base/exact-json.ts'
import {
  type Entry,
  excerpt,
  listOfNames,
  nameLike,
  orError,
  type Parser,
  type Part,
} from './entry.ts'
import { formatErrorAt, ImportFormatError } from './fields.ts'
import type { RecordForm } from './form.ts'
import { innerArrayAdvice, innerObjectsAdvice } from './inner-array.ts'
import { JsonValues } from './json.ts'

export interface JsonLayout {
  readonly isArray: boolean
  readonly maxCharacters: number
  /** Returns the topic's max.message.bytes, or Infinity if it is unknown. */
  readonly maxRecordBytes?: (() => number) | undefined
}

/**
 * Parsing takes hundreds of bytes of heap for each value in an item, and a record needs at least
 * one byte for it. An item with more values than this is parsed only if it may fit a record.
 */
export const MAX_UNCHECKED_VALUES = 1_000_000
const UNCLOSED_ARRAY = 'The JSON array has no closing bracket. The file may be truncated.'

/** Returns a parser that calls `read` with the text of each value or array element. */
export function jsonItems<Item>(
  { isArray, maxCharacters, maxRecordBytes = () => Infinity }: JsonLayout,
  read: (text: string, line: number) => Item | ImportFormatError,
): Parser<Item> {
  const values = new JsonValues(isArray, maxCharacters)
  return function* (piece, isLast) {
    for (const { text, line, commas } of values.push(piece, isLast)) {
      if (commas <= MAX_UNCHECKED_VALUES || commas <= maxRecordBytes()) yield read(text, line)
      else {
        yield formatErrorAt(
          line,
          `the JSON item has over ${commas} values, which is too large for the topic's ` +
            `max.message.bytes of ${maxRecordBytes()} bytes${innerArrayAdvice(text)}`,
        )
      }
    }
    if (values.state === 'more') {
      throw formatErrorAt(values.line, 'text follows the JSON array, which must be the whole file')
    }
    if (isLast && isArray && values.state !== 'end') throw new ImportFormatError(UNCLOSED_ARRAY)
  }
}

/** Whether the text starts with an array after which, as far as is known, nothing follows. */
export function startsAsOneArray(beginning: string): boolean {
  if (!/^\s*\[/.test(beginning)) return false
  // Only a line that is a complete array can be the first of several values.
  const [, first] = /^\s*(\[.*\])[ \t]*[\r\n]\s*\S/.exec(beginning) ?? []
  if (first === undefined) return true
  const values = new JsonValues(true)
  Array.from(values.push(first, false))
  return values.state !== 'end'
}

/** An item that spans several lines is compacted. Any other keeps its text exactly. */
export function valueEntry(
  text: string,
  line: number,
  { keyField, timestampField }: RecordForm,
): Entry | ImportFormatError {
  return orError(line, () => {
    const parsed = parseItem(text)
    const value = { json: /[\r\n]/.test(text) ? compactJson(text) : text.trim() }
    const key = keyField === undefined ? null : fieldOf(text, parsed, keyField)
    const time = timestampField === undefined ? null : fieldOf(text, parsed, timestampField)
    return { line, key, value, timestamp: time === null ? undefined : textOf(time) }
  })
}

export function parseItem(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch (error) {
    const why = (error as Error).message.replaceAll(/\s+/g, ' ')
    throw new ImportFormatError(`the text is not valid JSON (${why})`).with({ problem: 'not-json' })
  }
}

type FieldPart = Exclude<Part, { readonly base64: string }>

/** Returns a member. If no member has the whole name, dots in it select nested members. */
export function fieldOf(text: string, parsed: unknown, name: string): FieldPart {
  if (!isObject(parsed)) {
    throw new ImportFormatError(`expected an object with the field ${excerpt(name)}`)
  }
  if (Object.hasOwn(parsed, name)) {
    const value = parsed[name]
    if (value === null) return null
    // JSON.parse has rounded large numbers, so the text is taken from the source.
    return typeof value === 'string' ? { text: value } : { json: memberText(text, name) }
  }
  const [, first = '', rest] = /^([^.]+)\.(.+)$/s.exec(name) ?? []
  const names = Object.keys(parsed)
  const outer = nameLike(first, names)
  if (rest !== undefined && outer !== undefined) {
    return fieldOf(memberText(text, outer), parsed[outer], rest)
  }
  const similar = nameLike(name, names)
  if (similar !== undefined) return fieldOf(text, parsed, similar)
  const known = listOfNames(names)
  throw new ImportFormatError(
    `the field ${excerpt(name)} is missing. The item has ${known || 'no fields'}` +
      innerObjectsAdvice(parsed),
  )
}

function textOf(part: NonNullable<FieldPart>): string {
  return 'text' in part ? part.text : part.json
}
