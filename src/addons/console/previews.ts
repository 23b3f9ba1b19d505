// Builds record previews for lists: the start of each key and value as text, or as hex if it is
// binary. Previews are copies, so they do not keep a 10 MB record in memory.
import { isUtf8 } from 'node:buffer'
import { createHash } from 'node:crypto'
import { bufferOf } from '../../../base/buffer-view.ts'
import type { DecodedRecord } from '../../../protocol/records/index.ts'
import type { PlacedRecord } from '../../client/index.ts'
import { looksBinary } from './binary-content.ts'
import type { Content, Decoded, RecordRow, ContentPreview } from './contract.ts'
import type { RecordDecoder } from './decoding.ts'

/**
 * The preview length, which is enough for a wide row. Shorter values are sent in full and can be
 * opened without another request.
 */
const MAX_TEXT_BYTES = 1024
const MAX_HEX_BYTES = 128
const MAX_HEADERS = 50
/** Truncation can split a UTF-8 character, leaving up to this many of its bytes at the end. */
const MAX_PARTIAL_CHARACTER_BYTES = 3

export function rowOf(record: PlacedRecord, decoding?: RecordDecoder): RecordRow {
  const decoded = decoding?.record(record)
  const { partition, offset, timestamp, key, value, headers, producerId, transaction } = record
  const shownHeaders = headers.slice(0, MAX_HEADERS).map((header) => {
    return { name: header.key, value: previewOf(header.value) }
  })
  return {
    partition,
    offset,
    timestamp,
    key: decodedPreviewOf(key, decoded?.key),
    value: decodedPreviewOf(value, decoded?.value),
    headers: shownHeaders,
    fingerprint: fingerprintOf(record),
    ...(headers.length > MAX_HEADERS ? { hasMoreHeaders: true } : {}),
    ...(producerId < 0 ? {} : { producerId }),
    ...(transaction === null
      ? {}
      : { transaction: transaction === 'undecided' ? 'open' : transaction }),
  }
}

/** Identifies a record. Offsets and topic IDs cannot, because a reset empties a log in place. */
export function fingerprintOf({ timestamp, key, value, headers }: DecodedRecord): string {
  const hash = createHash('sha256').update(`${timestamp}`)
  for (const part of [key, value, ...headers.flatMap((one) => [one.key, one.value])])
    hash.update(` ${part?.length} `).update(part ?? '')
  return hash.digest('base64url').slice(0, 16)
}

function decodedPreviewOf(
  bytes: Uint8Array | null,
  decoded: Decoded | undefined,
): ContentPreview | null {
  if (bytes === null || decoded === undefined) return previewOf(bytes)
  if ('problem' in decoded) return { ...previewOf(bytes)!, problem: decoded.problem }
  // Take one character more than the limit, so that truncation is detected.
  const head = Buffer.from(decoded.text.slice(0, MAX_TEXT_BYTES + 1))
  return { ...(textPreview(head) ?? hexPreview(head)), bytes: bytes.length, format: decoded.format }
}

export function previewOf(bytes: Uint8Array | null): ContentPreview | null {
  if (bytes === null) return null
  const text = textPreview(bytes)
  return text === undefined || looksBinary(text.text) ? hexPreview(bytes) : text
}

/**
 * Returns a text preview of up to MAX_TEXT_BYTES bytes, or undefined if that part is not valid
 * UTF-8.
 */
function textPreview(bytes: Uint8Array): ContentPreview | undefined {
  const { length } = bytes
  if (length <= MAX_TEXT_BYTES) {
    if (isUtf8(bytes)) return { text: textOf(bytes), bytes: length }
  } else {
    for (let dropped = 0; dropped <= MAX_PARTIAL_CHARACTER_BYTES; dropped++) {
      const head = bytes.subarray(0, MAX_TEXT_BYTES - dropped)
      if (isUtf8(head)) return { text: textOf(head), bytes: length, isCut: true }
    }
  }
  return undefined
}

function hexPreview(bytes: Uint8Array): ContentPreview {
  const { length } = bytes
  const text = bufferOf(bytes.subarray(0, MAX_HEX_BYTES)).toString('hex')
  const binary = { text, bytes: length, isBinary: true } as const
  return length > MAX_HEX_BYTES ? { ...binary, isCut: true } : binary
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
