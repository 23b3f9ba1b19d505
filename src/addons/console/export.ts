// Exports the records of a topic, or the matches of a search, as a text download.
import {
  BatchView,
  decodeRecord,
  nextBatch,
  RecordCursor,
} from '../../../protocol/records/index.ts'
import { EARLIEST, LATEST, listOffsets, outcomeOf } from '../../client/index.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { Content, Decoded, Decoders, SearchRequest, FullRecord } from './contract.ts'
import { RecordDecoder } from './decoding.ts'
import { partitionsOf } from './leaders.ts'
import { type Matcher, matcherFor, timestampOf } from './matcher.ts'
import { SINGLE_PASS, type BatchChunk, readNewestFirst } from './newest-first.ts'
import { recordsOf } from './search.ts'
import { contentOf } from './previews.ts'
import { CSV_HEAD, csvLineOf, jsonLineOf, type TransferFormat } from './transfer.ts'

/**
 * If `isDecoded` is set, keys and values that can be decoded are exported as decoded text instead
 * of their original bytes.
 */
type ExportRequest = SearchRequest & {
  readonly format: TransferFormat
  readonly isDecoded?: boolean
  /** Without this mark, Excel reads a CSV file in the system's legacy encoding. */
  readonly hasByteOrderMark?: boolean
}

export function keepDecoders(
  { schemas, options }: ClusterSession,
  decoders: Decoders,
): Promise<{ id: string }> {
  const id = Buffer.from(options.random.bytes(8)).toString('hex')
  schemas.keep(id, decoders)
  return Promise.resolve({ id })
}

/**
 * Yields the export one partition at a time, oldest record first, up to the end offsets at the
 * start of the export.
 */
export async function* exportRecords(
  session: ClusterSession,
  request: ExportRequest,
): AsyncGenerator<string> {
  const { topic, format, since = -Infinity, until = Infinity, fromOffset = 0 } = request
  const isAll = request.text === undefined && request.expression === undefined
  const matcher = isAll ? undefined : matcherFor(request)
  const { isDecoded = false } = request
  const decoding = new RecordDecoder(
    session.schemas,
    topic,
    isAll && !isDecoded ? undefined : request.decoders,
  )
  const client = await session.client()
  const partitions = await partitionsOf(client, topic, request.partitions)
  const starts = await listOffsets(client, topic, partitions, EARLIEST)
  const ends = await listOffsets(client, topic, partitions, LATEST)
  session.schemas.checkTopic(topic, client)
  const ranges = partitions.map((partition) => {
    const end = ends.get(partition)!
    return { partition, start: Math.min(Math.max(starts.get(partition)!, fromOffset), end), end }
  })
  const lineOf = format === 'csv' ? csvLineOf : jsonLineOf
  if (format === 'csv') yield `${request.hasByteOrderMark ? '\uFEFF' : ''}${CSV_HEAD}\n`
  yield* session.stream(async function* (own): AsyncGenerator<string> {
    for await (const piece of readNewestFirst(own, topic, ranges, SINGLE_PASS)) {
      const lines: string[] = []
      for (const record of await recordsIn(session, piece, { matcher, decoding, isDecoded })) {
        const { timestamp } = record
        if (timestamp >= since && timestamp < until) lines.push(`${lineOf(record)}\n`)
      }
      if (lines.length > 0) yield lines.join('')
    }
  })
}

interface Reading {
  readonly matcher: Matcher | undefined
  readonly decoding: RecordDecoder
  readonly isDecoded: boolean
}

async function recordsIn(
  { codecs }: ClusterSession,
  { bytes, partition, from, to, ...fetched }: BatchChunk,
  { matcher, decoding, isDecoded }: Reading,
): Promise<FullRecord[]> {
  const found: FullRecord[] = []
  const batch = new BatchView(bytes)
  const cursor = new RecordCursor()
  for (let at = 0; at < bytes.length; at += nextBatch(bytes, at, bytes.length)) {
    batch.at(bytes, at)
    if (batch.isControl || (outcomeOf(batch, fetched) ?? 'committed') !== 'committed') continue
    const borrowed = recordsOf(batch, codecs)
    const prepared = decoding.prepare(borrowed, batch.recordCount)
    const records = prepared === undefined ? borrowed : await prepared
    cursor.at(records, 0, records.length, batch.recordCount)
    while (cursor.next()) {
      const offset = batch.baseOffset + cursor.offsetDelta
      if (offset < from || offset >= to) continue
      const decoded = prepared && decoding.at(cursor)
      if (matcher !== undefined && !matcher.matches(cursor, batch, partition, decoded)) continue
      const shown = isDecoded ? decoded : undefined
      const { key, value, headers } = decodeRecord(batch, cursor)
      found.push({
        partition,
        offset,
        timestamp: timestampOf(batch, cursor),
        key: textOf(shown?.('key')) ?? contentOf(key),
        value: textOf(shown?.('value')) ?? contentOf(value),
        headers: headers.map((header) => [header.key, contentOf(header.value)]),
      })
    }
  }
  return found
}

function textOf(decoded: Decoded | undefined): Content {
  return decoded !== undefined && 'text' in decoded ? { text: decoded.text } : null
}
