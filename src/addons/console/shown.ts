// Records as a list shows them: the beginning of key and value as text, binary as hex. Copies
// what it keeps, so that a record of 10 MB does not stay in memory for its first line.
import { isUtf8 } from 'node:buffer'
import type { PlacedRecord } from '../../client/index.ts'
import { looksBinary } from './binary-content.ts'
import type { Content, Decoded, RecordRow, Shown } from './contract.ts'
import type { Decoding } from './decoding.ts'
import { bufferOf } from './plain-codecs.ts'

/** Of a value: enough for a wide row. Smaller values arrive whole, and are opened without asking.
 * */
const MOST_TEXT_BYTES = 1024
const MOST_HEX_BYTES = 128
const MOST_HEADERS = 50
/** A character of UTF-8 has at most four bytes: the cut may go through one. */
const MOST_CUT_BYTES = 3

export function rowOf(record: PlacedRecord, decoding?: Decoding): RecordRow {
  const decoded = decoding?.record(record)
  const { partition, offset, timestamp, key, value, headers, producerId, transaction } = record
  const shownHeaders = headers.slice(0, MOST_HEADERS).map((header) => {
    return { name: header.key, value: shown(header.value) }
  })
  return {
    partition,
    offset,
    timestamp,
    key: shownAs(key, decoded?.key),
    value: shownAs(value, decoded?.value),
    headers: shownHeaders,
    ...(headers.length > MOST_HEADERS ? { hasMoreHeaders: true } : {}),
    ...(producerId < 0 ? {} : { producerId }),
    ...(transaction === null
      ? {}
      : { transaction: transaction === 'undecided' ? 'open' : transaction }),
  }
}

function shownAs(bytes: Uint8Array | null, decoded: Decoded | undefined): Shown | null {
  if (bytes === null || decoded === undefined) return shown(bytes)
  if ('problem' in decoded) return { ...shown(bytes)!, problem: decoded.problem }
  // A character more than fits, so that the cut is noticed.
  const head = Buffer.from(decoded.text.slice(0, MOST_TEXT_BYTES + 1))
  return { ...(inText(head) ?? inHex(head)), bytes: bytes.length, format: decoded.format }
}

export function shown(bytes: Uint8Array | null): Shown | null {
  if (bytes === null) return null
  const text = inText(bytes)
  return text === undefined || looksBinary(text.text) ? inHex(bytes) : text
}

/** Returns undefined if the bytes are not valid UTF-8. */
function inText(bytes: Uint8Array): Shown | undefined {
  const { length } = bytes
  if (length <= MOST_TEXT_BYTES) {
    if (isUtf8(bytes)) return { text: textOf(bytes), bytes: length }
  } else {
    for (let cut = 0; cut <= MOST_CUT_BYTES; cut++) {
      const head = bytes.subarray(0, MOST_TEXT_BYTES - cut)
      if (isUtf8(head)) return { text: textOf(head), bytes: length, isCut: true }
    }
  }
  return undefined
}

function inHex(bytes: Uint8Array): Shown {
  const { length } = bytes
  const text = bufferOf(bytes.subarray(0, MOST_HEX_BYTES)).toString('hex')
  const binary = { text, bytes: length, isBinary: true } as const
  return length > MOST_HEX_BYTES ? { ...binary, isCut: true } : binary
}

export function contentOf(bytes: Uint8Array | null): Content {
  if (bytes === null) return null
  return isUtf8(bytes) ? { text: textOf(bytes) } : { base64: bufferOf(bytes).toString('base64') }
}

export function bytesOf(content: Content): Buffer | null {
  if (content === null) return null
  return 'text' in content ? Buffer.from(content.text) : Buffer.from(content.base64, 'base64')
}

function textOf(bytes: Uint8Array): string {
  return bufferOf(bytes).toString('utf8')
}
