// Recognizes a dump of a topic by its first record.
import { csvHeadIn } from './csv.ts'
import { isDownload } from './downloads.ts'
import { dumpToolOf, objectIn } from './dumps.ts'
import type { Warn } from './entry.ts'
import { HEADER_SEARCH_BYTES } from './file-format.ts'
import { JsonValues } from './json.ts'
import { exportFormatOf } from './tool-exports.ts'

const KCAT_STATUS_LINES = /^(?:% .*[\r\n]+)+/
/** The first record can be longer than the text, but kcat always starts with the same fields. */
const KCAT_START = /^\{"topic":"[\w.-]+","partition":\d+,"offset":\d+,"tstype":/
const DUMPED_FIELDS = ['partition', 'offset']
const DUMP_NOTICE =
  'The input looks like a dump of a topic, but its metadata is stored as part of the values. The ' +
  'format "records" restores the original keys, values, headers and timestamps.'

export function isKcatDump(beginning: string): boolean {
  if (KCAT_START.test(beginning.replace(KCAT_STATUS_LINES, ''))) return true
  return dumpToolOf(firstItemIn(beginning) ?? '') === 'kcat'
}

/** Returns the first JSON object or array element, if the text starts with a complete one. */
export function firstItemIn(beginning: string): string | undefined {
  const text = beginning.replace(KCAT_STATUS_LINES, '')
  if (!/^\s*[[{]/.test(text)) return undefined
  const [first] = new JsonValues(/^\s*\[/.test(text)).push(text, false)
  return first?.text
}

/** Warns if input whose lines, rows or items are stored whole looks like a dump. */
export class DumpWatcher {
  readonly #warn: Warn
  #leadingText = ''
  #isDone = false

  constructor(warn: Warn) {
    this.#warn = warn
  }

  get isDone(): boolean {
    return this.#isDone
  }

  push(piece: string): void {
    if (this.#isDone) return
    this.#leadingText += piece.slice(0, HEADER_SEARCH_BYTES - this.#leadingText.length)
    const verdict = isDump(this.#leadingText)
    this.#isDone = verdict !== undefined || this.#leadingText.length === HEADER_SEARCH_BYTES
    if (verdict === true) this.#warn(DUMP_NOTICE, 1)
  }
}

/** Returns undefined if the first line or item is incomplete. */
function isDump(beginning: string): boolean | undefined {
  if (isKcatDump(beginning)) return true
  const item = firstItemIn(beginning)
  if (item !== undefined) {
    const tool = dumpToolOf(item) ?? exportFormatOf(item)
    return tool !== undefined || areDumpFields(Object.keys(objectIn(item)))
  }
  const line = /^[^[{][^\r\n]*[\r\n]/.exec(
    beginning.replace(KCAT_STATUS_LINES, '').trimStart(),
  )?.[0]
  return line === undefined ? undefined : areDumpFields(csvHeadIn(line)?.names ?? [])
}

function areDumpFields(names: readonly string[]): boolean {
  const hasValue = names.includes('value') || names.includes('payload')
  return isDownload(names) || (hasValue && DUMPED_FIELDS.every((name) => names.includes(name)))
}
