// Exports the records of a topic, or the matches of a search, as a text download.
import { bufferOf } from '../../../base/buffer-view.ts'
import {
  BatchView,
  decodeRecord,
  nextBatch,
  RecordCursor,
} from '../../../protocol/records/index.ts'
import { Writer } from '../../../protocol/wire/writer.ts'
import { EARLIEST, LATEST, listOffsets, outcomeOf } from '../../client/index.ts'
import { writeRecordJson } from '../../client/records/record-json.ts'
import { TimeMerge } from '../../client/readers/time-merge.ts'
import { fieldsOfDump } from '../record-files/dump-fields.ts'
import { DumpSources } from '../record-files/dump-sources.ts'
import { RegistryError, TopicFingerprints } from '../registry/serde/index.ts'
import { type Part, subjectOf } from '../registry/serde/schema-choice.ts'
import { type RecordToDecode, schemaKeyIn } from '../registry/serde/topic-decoder.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { Content, Decoded, Decoders, SearchRequest, FullRecord } from './contract.ts'
import { RecordDecoder } from './decoding.ts'
import { isSchemaError } from './errors.ts'
import { partitionsOf } from './leaders.ts'
import { type Matcher, matcherFor, timestampOf } from './matcher.ts'
import { SINGLE_PASS, type BatchChunk, readNewestFirst } from './newest-first.ts'
import { recordsOf } from './search.ts'
import { contentOf } from './previews.ts'
import { CSV_HEAD, csvLineOf, type TransferFormat } from './transfer.ts'

/**
 * If `isDecoded` is set, keys and values that can be decoded are exported as `samsa consume --json`
 * prints them, or in CSV as text. Otherwise they keep their bytes.
 */
type ExportRequest = SearchRequest & {
  readonly format: TransferFormat
  readonly isDecoded?: boolean
  /** Without this mark, Excel reads a CSV file in the system's legacy encoding. */
  readonly hasByteOrderMark?: boolean
}

/** The merge holds two chunks of each partition, so the partitions share this size. */
const MAX_CHUNK_BYTES = 16 * 1024 * 1024
const SLAB_BYTES = 64 * 1024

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
  const formatter = format === 'csv' ? csvFormatter : jsonFormatter
  const linesOf = await formatter(session, topic, isDecoded ? decoding : undefined)
  if (format === 'csv') yield `${request.hasByteOrderMark ? '\uFEFF' : ''}${CSV_HEAD}\n`
  yield* session.stream(async function* (own): AsyncGenerator<string> {
    const reading = { matcher, decoding, linesOf }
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
      const lines = merge.take().map(({ line }) => line)
      if (lines.length > 0) yield lines.join('')
    }
  })
}

type Exported = RecordToDecode & Pick<FullRecord, 'partition' | 'offset' | 'timestamp'>

/** Returns a line for each record, with its line break. */
type Formatter = (records: readonly Exported[]) => Promise<string[]>

async function jsonFormatter(
  session: ClusterSession,
  topic: string,
  decoding: RecordDecoder | undefined,
): Promise<Formatter> {
  const client = await session.client()
  const { clusterId: cluster, topics } = await client.metadata([topic])
  const ofTopic = { cluster, partitions: topics[0]!.partitions.length }
  const { records: schemas } = session.schemas
  const dump = new DumpSources(client, schemas && new TopicFingerprints(schemas, topic))
  const out = new Writer(SLAB_BYTES)
  return async (records) => {
    const sources = await dump.of(ofTopic, records)
    return records.map((record, i) => {
      const key = decoding?.field('key', record)
      const value = decoding?.field('value', record)
      const decoded = fieldsOfDump(record, { key, value }, sources[i])
      // The text of a codec is not what the source has stored.
      const origin = decoding?.hasCodec ? {} : { topic, source: sources[i] }
      writeRecordJson(out, { ...record, decoded, ...origin })
      return out.takeBytes().toString()
    })
  }
}

async function csvFormatter(
  { schemas }: ClusterSession,
  topic: string,
  decoding: RecordDecoder | undefined,
): Promise<Formatter> {
  const subjects = await schemas.records?.registry.subjects().catch((error: unknown) => {
    if (!isSchemaError(error) || (error instanceof RegistryError && error.isTemporary)) throw error
    return undefined
  })
  const cellOf = (record: Exported, part: Part, decoded: Decoded | undefined): Content => {
    if (decoded !== undefined && 'text' in decoded) {
      const isString = decoded.isJson && decoded.text.startsWith('"')
      return { text: isString ? (JSON.parse(decoded.text) as string) : decoded.text }
    }
    // Loading the file would encode text with the topic's schema, but it never encodes base64.
    const isBytes = schemaKeyIn(record, part) ?? subjects?.includes(subjectOf(topic, part))
    const bytes = record[part]
    return bytes && isBytes ? { base64: bufferOf(bytes).toString('base64') } : contentOf(bytes)
  }
  const lineOf = (record: Exported): string => {
    const decoded = decoding?.record(record)
    const key = cellOf(record, 'key', decoded?.key)
    const value = cellOf(record, 'value', decoded?.value)
    const headers = record.headers.map((header) => [header.key, contentOf(header.value)] as const)
    return `${csvLineOf({ ...record, key, value, headers })}\n`
  }
  return (records) => Promise.resolve(records.map(lineOf))
}

interface Reading {
  readonly matcher: Matcher | undefined
  readonly decoding: RecordDecoder
  readonly linesOf: Formatter
}

interface Found {
  readonly timestamp: number
  readonly line: string
}

async function recordsIn(
  { codecs }: ClusterSession,
  { bytes, partition, from, to, ...fetched }: BatchChunk,
  { matcher, decoding, linesOf }: Reading,
): Promise<Found[]> {
  const found: Found[] = []
  const batch = new BatchView(bytes)
  const cursor = new RecordCursor()
  for (let at = 0; at < bytes.length; at += nextBatch(bytes, at, bytes.length)) {
    batch.at(bytes, at)
    if (batch.isControl || (outcomeOf(batch, fetched) ?? 'committed') !== 'committed') continue
    const borrowed = recordsOf(batch, codecs)
    const prepared = decoding.prepare(borrowed, batch.recordCount)
    // Another request may reuse the borrowed bytes while a schema is looked up.
    const records = prepared === undefined ? Buffer.from(borrowed) : await prepared
    const wanted: Exported[] = []
    cursor.at(records, 0, records.length, batch.recordCount)
    while (cursor.next()) {
      const offset = batch.baseOffset + cursor.offsetDelta
      if (offset < from || offset >= to) continue
      const decoded = prepared && decoding.at(cursor)
      if (matcher !== undefined && !matcher.matches(cursor, batch, partition, decoded)) continue
      const { key, value, headers } = decodeRecord(batch, cursor)
      wanted.push({ partition, offset, timestamp: timestampOf(batch, cursor), key, value, headers })
    }
    for (const [i, line] of (await linesOf(wanted)).entries())
      found.push({ timestamp: wanted[i]!.timestamp, line })
  }
  return found
}
