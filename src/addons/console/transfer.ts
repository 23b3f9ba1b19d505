// Records as lines to download: JSON, as `samsa consume --json` prints them, or CSV. The page reads
// them again as the same bytes (page/import-lines.ts).
import type { Content, WholeRecord } from './contract.ts'

export type TransferFormat = 'jsonl' | 'csv'

export const CSV_HEAD = 'partition,offset,timestamp,key,value,headers'

export function jsonLineOf(record: WholeRecord): string {
  const { partition, offset, timestamp, key, value, headers } = record
  const shown = {
    partition,
    offset,
    timestamp,
    key: plainOf(key),
    value: plainOf(value),
    headers: headers.map(([name, content]) => [name, plainOf(content)]),
  }
  return JSON.stringify(shown)
}

function plainOf(content: Content): string | { base64: string } | null {
  if (content === null) return null
  return 'text' in content ? content.text : content
}

/** An empty cell is null, a quoted empty one is empty text. */
export function csvLineOf(record: WholeRecord): string {
  const { partition, offset, timestamp, key, value, headers } = record
  const shown = headers.map(([name, content]) => [name, plainOf(content)])
  const cells = [
    cellOf(key),
    cellOf(value),
    shown.length === 0 ? '' : quoted(JSON.stringify(shown)),
  ]
  return [partition, offset, timestamp, ...cells].join(',')
}

/** Before bytes that are no text. */
export const BASE64 = 'base64:'
/** What a spreadsheet would calculate, behind quotes that earlier exports have put before it. */
export const FORMULA = /^'*[=+\-@\t\r]/
const NUMBER = /^[+-]?\d+(\.\d+)?$/

function cellOf(content: Content): string {
  if (content === null) return ''
  if ('base64' in content) return quoted(BASE64 + content.base64)
  const { text } = content
  if (text.startsWith(BASE64)) return quoted(BASE64 + base64Of(new TextEncoder().encode(text)))
  return quoted(FORMULA.test(text) && !NUMBER.test(text) ? `'${text}` : text)
}

function quoted(text: string): string {
  return `"${text.replaceAll('"', '""')}"`
}

export function base64Of(bytes: Uint8Array): string {
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''))
}
