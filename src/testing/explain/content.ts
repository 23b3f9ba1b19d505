// Reads the keys and values of records from the logs. This happens only after a failure.
//
// Data with a schema in the fixture's registry is decoded. Other binary values are shown by size.
import { isUtf8 } from 'node:buffer'
import { plural } from '../../../base/number-text.ts'
import { type DecodedRecord, decodeRecords } from '../../../protocol/records/index.ts'
import { type Position, truncateText } from '../../addons/trace/events.ts'
import { joinedBytes, MAX_DECOMPRESSED_BYTES } from '../hazards/partition-read.ts'
import type { Survey } from './survey.ts'

const MAX_CONTENT_LENGTH = 80
const MAX_KEY_LENGTH = 40
const MAX_HEADERS = 2

/** Converts `count` records of one batch. Their bytes are valid only during `convert`. */
export function recordsAt<Result>(
  { source }: Survey,
  { topic = '', partition = -1, offset = -1, count = 1 }: Position & { readonly count?: number },
  convert: (record: DecodedRecord) => Result,
): Result[] {
  const leader = source.logOf(topic, partition)
  const read = { offset, maxBytes: 1, minOneMessage: true, isolation: 'read_uncommitted' } as const
  const records = offset < 0 ? undefined : leader?.read(read).records
  if (!leader || !records) return []
  try {
    const { byteLength, parts } = records
    const bytes = joinedBytes({ kind: 'parts', byteLength, parts })
    const all = bytes.length > 0 && decodeRecords(bytes, leader.codecs, MAX_DECOMPRESSED_BYTES, 0)
    const isWanted = (one: DecodedRecord) => one.offset >= offset && one.offset < offset + count
    return Array.isArray(all) ? all.filter(isWanted).map(convert) : []
  } finally {
    records.release()
  }
}

/** Returns the key, value and first headers. Text is quoted, so that extra quotes show. */
export function contentOf(survey: Survey, position: Position): string {
  const texts = recordsAt(survey, { ...position, count: 1 }, ({ key, value, headers }) => {
    const json = survey.source.jsonOf?.(position.topic!, { key, value, headers })
    // Samsa and Spring append the reason for a dead letter as a header. Its end has the cause.
    const reasons = headers.filter((one) => /error$|exception-message$/.test(one.key))
    return [
      ...(key === null ? [] : [`key=${bytesText(key, json?.key)}`]),
      `value=${bytesText(value, json?.value)}`,
      ...reasons.slice(-MAX_HEADERS).map((one) => `${one.key}=${endText(one.value)}`),
    ].join(' ')
  })
  return texts[0] ?? ''
}

/** Takes a key in Latin-1. A binary key without a schema is shown in hexadecimal. */
export function keyText({ source }: Survey, topic: string, key: string): string {
  const bytes = Buffer.from(key, 'latin1')
  const json = source.jsonOf?.(topic, { key: bytes, value: null, headers: [] }).key
  const text = isBinary(bytes) ? `0x${bytes.toString('hex')}` : bytes.toString()
  return truncateText(
    json ?? (/^[^\s,]+$/.test(text) ? text : JSON.stringify(text)),
    MAX_KEY_LENGTH,
  )
}

function endText(bytes: Uint8Array | null): string {
  const text = bytes === null || isBinary(bytes) ? [] : Array.from(Buffer.from(bytes).toString())
  const end = text.slice(5 - MAX_CONTENT_LENGTH).join('')
  return text.length > MAX_CONTENT_LENGTH - 2 ? JSON.stringify(`...${end}`) : bytesText(bytes)
}

function bytesText(bytes: Uint8Array | null, json?: string): string {
  if (json !== undefined) return truncateText(json, MAX_CONTENT_LENGTH)
  if (bytes === null) return 'null'
  if (isBinary(bytes)) return `(${plural(bytes.length, 'byte')})`
  const text = Buffer.from(bytes.subarray(0, 4 * MAX_CONTENT_LENGTH)).toString()
  return truncateText(/^[[{]/.test(text) ? text : JSON.stringify(text), MAX_CONTENT_LENGTH)
}

function isBinary(bytes: Uint8Array): boolean {
  return bytes[0] === 0 || !isUtf8(bytes)
}
