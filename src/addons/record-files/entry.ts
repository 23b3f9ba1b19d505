// A record that a parser has read from a file which is not in Samsa's own record format.
import { shortened } from '../../../base/printable.ts'
import type { Content, RecordDraft } from './content.ts'
import { ImportFormatError, withLineNumber } from './fields.ts'

/** A key or value. `json` is JSON text, which a schema can encode. */
export type Part = Content | { readonly json: string }

export interface Entry {
  /** The line on which the record starts. */
  readonly line: number
  readonly key: Part
  readonly value: Part
  readonly headers?: RecordDraft['headers']
  readonly partition?: number | null
  /** The timestamp as it is written. */
  readonly timestamp?: string | undefined
}

/**
 * Takes the next chunk of text and returns the records that the chunk completes. An invalid record
 * is returned as an error, so that the caller can continue. If the rest of the text cannot be read,
 * the parser throws ImportFormatError.
 */
export type Parser<Item = Entry> = (
  piece: string,
  isLast: boolean,
) => Iterable<Item | ImportFormatError>

export type Warn = (message: string, line: number) => void

/** A message can quote the file, so a file could cause a different one on each line. */
const MAX_WARNINGS = 100
const NULL_MARKER = /^(#?N\/?A|<NA>|NULL|None|Na[NT]|\\N|\?)$/i

/** Returns the result of `read`, or its format error with the line number. */
export function orError<Item>(line: number, read: () => Item): Item | ImportFormatError {
  try {
    return withLineNumber(line, read)
  } catch (error) {
    if (error instanceof ImportFormatError) return error
    throw error
  }
}

/** Whether a trimmed cell is what R, pandas, a database or a spreadsheet writes for no value. */
export function isNullMarker(text: string): boolean {
  return NULL_MARKER.test(text)
}

/** Quotes the start of a text for an error message. */
export function excerpt(text: string): string {
  return JSON.stringify(shortened(text, 40))
}

export function listOfNames(names: readonly string[]): string {
  return names.slice(0, 20).map(excerpt).join(', ') + (names.length > 20 ? ', ...' : '')
}

export function columnsNotice(names: readonly string[]): string {
  return `Columns: ${listOfNames(names)}`
}

/** Returns `wanted` if it is one of the names, or else the only name that differs just in case. */
export function nameLike(wanted: string, names: readonly string[]): string | undefined {
  if (names.includes(wanted)) return wanted
  const similar = names.filter((name) => name.toLowerCase() === wanted.toLowerCase())
  return similar.length === 1 ? similar[0] : undefined
}

/** Returns a function that passes on each message only for the first line that it concerns. */
export function warningOnce(warn: Warn): Warn {
  const reported = new Set<string>()
  return (message, line) => {
    if (reported.has(message) || reported.size === MAX_WARNINGS) return
    reported.add(message)
    warn(message, line)
  }
}
