// Exports the records of a topic, or the matches of a search, as a text download.
import {
  BatchView,
  decodeRecord,
  nextBatch,
  RecordCursor,
} from '../../../protocol/records/index.ts'
import { EARLIEST, LATEST, listOffsets, outcomeOf } from '../../client/index.ts'
import type { DumpSource } from '../../client/records/record-json.ts'
import { TimeMerge } from '../../client/readers/time-merge.ts'
import { DumpSources } from '../record-files/dump-sources.ts'
import { TopicFingerprints } from '../registry/serde/index.ts'
import { type RecordToDecode, schemaKeyIn } from '../registry/serde/topic-decoder.ts'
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

/** The merge holds two chunks of each partition, so the partitions share this size. */
const MAX_CHUNK_BYTES = 16 * 1024 * 1024

export function keepDecoders(
  { schemas, options }: ClusterSession,
  decoders: Decoders,
): Promise<{ id: string }> {
  const id = Buffer.from(options.random.bytes(8)).toString('hex')
  schemas.keep(id, decoders)
  return Promise.resolve({ id })
}

/**
 * Yields the export with its partitions merged by time, oldest record first, up to the end offsets
 * at the start of the export.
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
    const start = Math.min(Math.max(starts.get(partition)!, fromOffset), end)
    return { partition, start, end, maxChunkBytes: Math.ceil(MAX_CHUNK_BYTES / partitions.length) }
  })
  // Decoded text is not what the source has stored.
  const sourcesOf = format === 'csv' || isDecoded ? undefined : await sourceFinder(session, topic)
  if (format === 'csv') yield `${request.hasByteOrderMark ? '\uFEFF' : ''}${CSV_HEAD}\n`
  yield* session.stream(async function* (own): AsyncGenerator<string> {
    const reading = { matcher, decoding, isDecoded, sourcesOf }
    const readers = new Map(
      ranges.map((range) => [range.partition, readNewestFirst(own, topic, [range], SINGLE_PASS)]),
    )
    const merge = new TimeMerge<Found>(readers.keys())
    while (merge.awaited.size > 0) {
      for (const partition of merge.awaited) {
        const piece = await readers.get(partition)!.next()
        const found = piece.done ? [] : await recordsIn(session, piece.value, reading)
        const wanted = found.filter(({ timestamp }) => timestamp >= since && timestamp < until)
        merge.add(partition, wanted, piece.done === true)
      }
      const lines = merge
        .take()
        .map(({ full, source }) =>
          format === 'csv' ? csvLineOf(full) : jsonLineOf(full, source && { topic, source }),
        )
      if (lines.length > 0) yield `${lines.join('\n')}\n`
    }
  })
}

async function sourceFinder(session: ClusterSession, topic: string): Promise<SourcesOf> {
  const client = await session.client()
  const { clusterId: cluster, topics } = await client.metadata([topic])
  const source = { cluster, partitions: topics[0]!.partitions.length }
  const { records } = session.schemas
  const sources = new DumpSources(client, records && new TopicFingerprints(records, topic))
  return (stored) => sources.of(source, stored)
}

interface Reading {
  readonly matcher: Matcher | undefined
  readonly decoding: RecordDecoder
  readonly isDecoded: boolean
  readonly sourcesOf: SourcesOf | undefined
}

type SourcesOf = (records: readonly RecordToDecode[]) => Promise<DumpSource[]>

interface Found {
  readonly timestamp: number
  readonly full: FullRecord
  source?: DumpSource
}

async function recordsIn(
  { codecs }: ClusterSession,
  { bytes, partition, from, to, ...fetched }: BatchChunk,
  { matcher, decoding, isDecoded, sourcesOf }: Reading,
): Promise<Found[]> {
  const found: Found[] = []
  const batch = new BatchView(bytes)
  const cursor = new RecordCursor()
  for (let at = 0; at < bytes.length; at += nextBatch(bytes, at, bytes.length)) {
    batch.at(bytes, at)
    if (batch.isControl || (outcomeOf(batch, fetched) ?? 'committed') !== 'committed') continue
    const borrowed = recordsOf(batch, codecs)
    const prepared = decoding.prepare(borrowed, batch.recordCount)
    const records = prepared === undefined ? borrowed : await prepared
    const stored: RecordToDecode[] = []
    cursor.at(records, 0, records.length, batch.recordCount)
    while (cursor.next()) {
      const offset = batch.baseOffset + cursor.offsetDelta
      if (offset < from || offset >= to) continue
      const decoded = prepared && decoding.at(cursor)
      if (matcher !== undefined && !matcher.matches(cursor, batch, partition, decoded)) continue
      const shown = isDecoded ? decoded : undefined
      const { key, value, headers } = decodeRecord(batch, cursor)
      const full: FullRecord = {
        partition,
        offset,
        timestamp: timestampOf(batch, cursor),
        key: textOf(shown?.('key')) ?? contentOf(key),
        value: textOf(shown?.('value')) ?? contentOf(value),
        headers: headers.map((header) => [header.key, contentOf(header.value)]),
      }
      if (sourcesOf) stored.push(copyOfIds({ key, value, headers }))
      found.push({ timestamp: full.timestamp, full })
    }
    const first = found.length - stored.length
    for (const [i, source] of ((await sourcesOf?.(stored)) ?? []).entries())
      found[first + i]!.source = source
  }
  return found
}

/** Copies what may be needed after a lookup, when another request has reused the borrowed bytes. */
function copyOfIds(record: RecordToDecode): RecordToDecode {
  const hasId = schemaKeyIn(record, 'key') ?? schemaKeyIn(record, 'value')
  if (hasId === undefined) return { key: null, value: null, headers: [] }
  const copy = (bytes: Uint8Array | null) => bytes && Buffer.from(bytes)
  const headers = record.headers.map(({ key, value }) => ({ key, value: copy(value) }))
  return { key: copy(record.key), value: copy(record.value), headers }
}

function textOf(decoded: Decoded | undefined): Content {
  return decoded !== undefined && 'text' in decoded ? { text: decoded.text } : null
}
