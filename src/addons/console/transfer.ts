// Formats records for export as CSV. Importing the result (import.ts) restores the same bytes.
import { BASE64, FORMULA } from '../record-files/content.ts'
import type { Content, FullRecord } from './contract.ts'

export type TransferFormat = 'jsonl' | 'csv'

export const CSV_HEAD = 'partition,offset,timestamp,key,value,headers'

function plainOf(content: Content): string | { base64: string } | null {
  if (content === null) return null
  return 'text' in content ? content.text : content
}

/**
 * Formats a record as a CSV row. An empty cell means null, and a quoted empty cell means an empty
 * string.
 */
export function csvLineOf(record: FullRecord): string {
  const { partition, offset, timestamp, key, value, headers } = record
  const shown = headers.map(([name, content]) => [name, plainOf(content)])
  const cells = [
    cellOf(key),
    cellOf(value),
    shown.length === 0 ? '' : quoteCsv(JSON.stringify(shown)),
  ]
  return [partition, offset, timestamp, ...cells].join(',')
}

const NUMBER = /^[+-]?\d+(\.\d+)?$/

function cellOf(content: Content): string {
  if (content === null) return ''
  if ('base64' in content) return quoteCsv(BASE64 + content.base64)
  const { text } = content
  if (text.startsWith(BASE64)) return quoteCsv(BASE64 + base64Of(new TextEncoder().encode(text)))
  return quoteCsv(FORMULA.test(text) && !NUMBER.test(text) ? `'${text}` : text)
}

function quoteCsv(text: string): string {
  return `"${text.replaceAll('"', '""')}"`
}

export function base64Of(bytes: Uint8Array): string {
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''))
}
