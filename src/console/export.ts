// Writes the records of a topic, or those that a search finds, as text to download.
import {
  BatchView,
  decodeRecord,
  nextBatch,
  recordBytes,
  RecordCursor,
} from '../../protocol/records/index.ts'
import { ClientError, EARLIEST, LATEST, listOffsets } from '../client/index.ts'
import type { Around } from './around.ts'
import type { SearchWish, WholeRecord } from './contract.ts'
import { partitionsOf } from './leaders.ts'
import { type Matcher, matcherFor, timestampOf } from './matcher.ts'
import { IN_ONE_STEP, type Piece, readNewestFirst } from './newest-first.ts'
import { contentOf } from './shown.ts'
import { CSV_HEAD, csvLineOf, jsonLineOf, type TransferFormat } from './transfer.ts'

const MAX_DECOMPRESSED_BYTES = 256 * 1024 * 1024

/** Partition after partition, oldest first, up to the end that there was at the beginning. */
export async function* exportRecords(
  around: Around,
  wish: SearchWish & { readonly format: TransferFormat },
): AsyncGenerator<string> {
  const { topic, format, since = -Infinity, until = Infinity } = wish
  const isAll = wish.text === undefined && wish.expression === undefined
  const matcher = isAll ? undefined : matcherFor(wish)
  const client = await around.client()
  const partitions = await partitionsOf(client, topic, wish.partitions)
  const starts = await listOffsets(client, topic, partitions, EARLIEST)
  const ends = await listOffsets(client, topic, partitions, LATEST)
  const ranges = partitions.map((partition) => {
    return { partition, start: starts.get(partition)!, end: ends.get(partition)! }
  })
  const lineOf = format === 'csv' ? csvLineOf : jsonLineOf
  if (format === 'csv') yield `${CSV_HEAD}\n`
  yield* around.stream(async function* (own): AsyncGenerator<string> {
    for await (const piece of readNewestFirst(own, topic, ranges, IN_ONE_STEP)) {
      const lines: string[] = []
      for (const record of recordsIn(around, piece, matcher)) {
        const { timestamp } = record
        if (timestamp >= since && timestamp < until) lines.push(`${lineOf(record)}\n`)
      }
      if (lines.length > 0) yield lines.join('')
    }
  })
}

function* recordsIn(
  { codecs }: Around,
  { bytes, partition, from, to, isAborted }: Piece,
  matcher: Matcher | undefined,
): Generator<WholeRecord> {
  const batch = new BatchView(bytes)
  const cursor = new RecordCursor()
  for (let at = 0; at < bytes.length; at += nextBatch(bytes, at, bytes.length)) {
    batch.at(bytes, at)
    if (batch.isControl || isAborted(batch.baseOffset)) continue
    const records = recordBytes(batch, codecs, MAX_DECOMPRESSED_BYTES)
    if (!ArrayBuffer.isView(records)) throw new ClientError('BAD_BATCH', records.reason)
    cursor.at(records, 0, records.length, batch.recordCount)
    while (cursor.next()) {
      const offset = batch.baseOffset + cursor.offsetDelta
      if (offset < from || offset >= to) continue
      if (matcher !== undefined && !matcher.fits(cursor, batch, partition)) continue
      const { key, value, headers } = decodeRecord(batch, cursor)
      yield {
        partition,
        offset,
        timestamp: timestampOf(batch, cursor),
        key: contentOf(key),
        value: contentOf(value),
        headers: headers.map((header) => [header.key, contentOf(header.value)]),
      }
    }
  }
}
