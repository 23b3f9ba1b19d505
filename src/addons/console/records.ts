// Reads records for the console: a page from any position, one complete record, or a live stream.
// Pages merge all partitions by timestamp.
//
// The records of each partition stay in offset order.
import { maxOf, minOf } from '../../../base/arrays.ts'
import {
  type Client,
  consume,
  EARLIEST,
  KafkaError,
  LAST_STABLE,
  LATEST,
  listOffsets,
  type PlacedRecord,
  readMerged,
} from '../../client/index.ts'
import type { ConsumedRecord } from '../../client/records/record-view.ts'
import type { ClusterSession } from './cluster-session.ts'
import type {
  LiveLine,
  LiveRequest,
  Offsets,
  OutcomesRequest,
  StartPosition,
  RecordLocation,
  RecordsPage,
  RecordsRequest,
  TransactionOutcome,
  FullRecord,
  WithDecoders,
} from './contract.ts'
import { RecordDecoder } from './decoding.ts'
import { readablePartitions } from './leaders.ts'
import { ConsoleError } from './errors.ts'
import { contentOf, fingerprintOf, rowOf } from './previews.ts'
import { withOutcomes } from './transactions.ts'
import { currentMarks } from './marks.ts'

/**
 * The maximum page size. The web page asks for fewer rows, so this only limits direct API calls.
 */
const MAX_ROWS = 1000

export async function recordsPage(
  session: ClusterSession,
  request: RecordsRequest,
): Promise<RecordsPage> {
  const client = await session.client()
  const { topic, place } = request
  const { partitions, leaderless } = await readablePartitions(client, topic, request.partitions)
  const [starts, ends] = await Promise.all([
    listOffsets(client, topic, partitions, EARLIEST),
    listOffsets(client, topic, partitions, LATEST),
  ])
  const isNewest = place.at === 'newest'
  const begin = isNewest ? ends : await readStartOffsets(client, topic, place, { starts, ends })
  session.schemas.checkTopic(topic, client)
  const decoding = new RecordDecoder(session.schemas, topic, request.decoders)
  const found = await decoding.complete(() =>
    readMerged(client, topic, {
      codecs: session.codecs,
      towards: isNewest ? 'older' : 'newer',
      from: request.next === undefined ? begin : mapOf(request.next),
      until: isNewest ? starts : ends,
      count: Math.min(MAX_ROWS, request.count),
      row: (record) => rowOf(record, decoding),
    }),
  )
  return {
    rows: await withOutcomes(client, topic, found.rows),
    next: Object.fromEntries(found.next),
    isAll: found.isAll,
    ends: Object.fromEntries(ends),
    leaderless,
  }
}

/** Returns the offset in each partition at which a forward read starts. */
async function readStartOffsets(
  client: Client,
  topic: string,
  place: Exclude<StartPosition, { readonly at: 'newest' }> | { readonly at: 'newest' | 'oldest' },
  { starts, ends }: Record<'starts' | 'ends', ReadonlyMap<number, number>>,
): Promise<Map<number, number>> {
  if (place.at === 'time') {
    const found = await listOffsets(client, topic, [...starts.keys()], place.time)
    return new Map(Array.from(found, ([each, at]) => [each, at < 0 ? ends.get(each)! : at]))
  }
  if (place.at !== 'offset') return new Map(starts)
  return new Map(
    Array.from(starts, ([each, start]) => {
      return [each, Math.min(Math.max(start, place.offset), ends.get(each)!)]
    }),
  )
}

export async function readFullRecord(
  session: ClusterSession,
  { decoders, ...place }: RecordLocation & WithDecoders,
): Promise<FullRecord> {
  const decoding = new RecordDecoder(session.schemas, place.topic, decoders)
  return decoding.complete(() =>
    readRecord(session, place, (record) => ({
      ...toFullRecord(record),
      ...(decoders && { decoded: decoding.record(record) }),
    })),
  )
}

const GONE = new Set(['UNKNOWN_TOPIC_OR_PARTITION', 'UNKNOWN_TOPIC_ID', 'OFFSET_OUT_OF_RANGE'])

/** Returns false if one of these records is gone or replaced. An outage shows neither. */
export async function hasRecords(
  session: ClusterSession,
  { records }: { readonly records: readonly RecordLocation[] },
): Promise<boolean> {
  const mayExist = (error: unknown): boolean =>
    error instanceof ConsoleError
      ? error.status === 503
      : !(error instanceof KafkaError && GONE.has(error.code))
  const reads = records.map((place) => readRecord(session, place, () => true).catch(mayExist))
  return (await Promise.all(reads)).every(Boolean)
}

/** Reads and converts one record. Rejects if the record is gone or has been replaced. */
export async function readRecord<Row>(
  session: ClusterSession,
  { topic, partition, offset, fingerprint }: RecordLocation,
  convert: (record: PlacedRecord) => Row,
): Promise<Row> {
  const client = await session.client()
  await readablePartitions(client, topic, [partition])
  session.schemas.checkTopic(topic, client)
  const { rows } = await readMerged(client, topic, {
    codecs: session.codecs,
    towards: 'newer',
    from: new Map([[partition, offset]]),
    until: new Map([[partition, offset + 1]]),
    count: 1,
    row: (record) => {
      if (fingerprint === undefined || fingerprint === fingerprintOf(record)) return convert(record)
      const why = 'The topic may have been recreated or reset.'
      throw new ConsoleError(`${topic}-${partition} now has another record at ${offset}. ${why}`)
    },
  })
  const found = rows[0]
  if (found !== undefined) return found
  const why =
    'Either the record was deleted, or the offset was never used for a data record (it may be a ' +
    'transaction marker).'
  throw new ConsoleError(
    `There is no record at offset ${offset} of partition ${partition}. ${why}`,
    404,
  )
}

export function toFullRecord(record: PlacedRecord): FullRecord {
  const { partition, offset, timestamp, key, value, headers } = record
  return {
    partition,
    offset,
    timestamp,
    key: contentOf(key),
    value: contentOf(value),
    headers: headers.map((header) => [header.key, contentOf(header.value)]),
    fingerprint: fingerprintOf(record),
  }
}

export async function transactionOutcomes(
  session: ClusterSession,
  { topic, partition, offsets }: OutcomesRequest,
): Promise<TransactionOutcome[]> {
  const client = await session.client()
  const wanted = new Set(offsets)
  const { rows } = await readMerged(client, topic, {
    codecs: session.codecs,
    towards: 'newer',
    from: new Map([[partition, minOf(offsets)]]),
    until: new Map([[partition, maxOf(offsets) + 1]]),
    count: Infinity,
    // Only the transaction state is needed, because the page already has the content.
    row: (record) => rowOf({ ...record, key: null, value: null, headers: [] }),
  })
  const decided = await withOutcomes(client, topic, rows)
  return decided.flatMap(({ offset, transaction }) => {
    return transaction !== undefined && wanted.has(offset) ? [{ offset, transaction }] : []
  })
}

/**
 * The maximum number of rows per live update. In a larger burst, the newest records are sent and
 * the rest are only counted.
 */
const MAX_LIVE_ROWS = 2000
const LIVE_WAIT_MS = 1000
const LEADERLESS_MS = 5000

export async function* streamLiveRecords(
  session: ClusterSession,
  { topic, from, decoders }: LiveRequest,
  signal: AbortSignal,
): AsyncGenerator<LiveLine> {
  const { codecs } = session
  const wanted = mapOf(from)
  yield* session.stream(async function* (client: Client): AsyncGenerator<LiveLine> {
    const { partitions, leaderless } = await readablePartitions(client, topic, [...wanted.keys()])
    await listOffsets(client, topic, partitions, LATEST)
    // An empty first line tells the page that the stream works, which clears any earlier error.
    yield { rows: [], skipped: 0, next: {} }
    const end = new AbortController()
    signal.addEventListener('abort', () => end.abort())
    // End the stream after a while. The page then reconnects, by which time the leaderless
    // partitions may have a leader again.
    if (leaderless.length > 0) {
      client.clock.at(client.clock.monotonic() + LEADERLESS_MS, () => end.abort())
    }
    const led = new Map([...wanted].filter(([partition]) => partitions.includes(partition)))
    const reading = { codecs, from: led, follow: true, maxWaitMs: LIVE_WAIT_MS }
    for await (const records of consume(client, topic, { ...reading, signal: end.signal })) {
      session.schemas.checkTopic(topic, client)
      // Use a new decoder for each update, so that a registry that was down is tried again.
      const decoding = new RecordDecoder(session.schemas, topic, decoders)
      const newest = newestOf(records, MAX_LIVE_ROWS)
      const rows = await decoding.complete(() =>
        newest.map((record) => rowOf({ ...record, transaction: null }, decoding)),
      )
      // The stream reads uncommitted data, so it does not learn the outcomes of transactions.
      const active = [...new Set(newest.map((one) => one.partition))]
      const stable = await listOffsets(await session.client(), topic, active, LAST_STABLE)
      const unsure = newest.filter(
        (one) => one.isTransactional || one.offset >= stable.get(one.partition)!,
      )
      const marked = await currentMarks(unsure, (of) =>
        transactionOutcomes(session, { topic, ...of }),
      )
      const next = Object.fromEntries(records.map((one) => [one.partition, one.offset + 1]))
      yield { rows: rows.map(marked), skipped: records.length - rows.length, next }
    }
  })
}

/**
 * Returns the `count` newest records in their given order. They are the last ones of each
 * partition, even if its timestamps are out of order. Partitions share equal timestamps evenly.
 */
function newestOf(records: readonly ConsumedRecord[], count: number): readonly ConsumedRecord[] {
  if (records.length <= count) return records
  const lastOffsets = new Map(records.map(({ partition, offset }) => [partition, offset]))
  const times = new Map<number, number>()
  const ranked = records.map((record) => {
    const { partition, offset, timestamp } = record
    const time = Math.max(timestamp, times.get(partition) ?? timestamp)
    times.set(partition, time)
    return { record, time, fromEnd: lastOffsets.get(partition)! - offset }
  })
  ranked.sort((one, other) => other.time - one.time || one.fromEnd - other.fromEnd)
  const kept = new Set(ranked.slice(0, count).map(({ record }) => record))
  return records.filter((record) => kept.has(record))
}

export function mapOf(offsets: Offsets): Map<number, number> {
  return new Map(Object.entries(offsets).map(([partition, at]) => [Number(partition), at]))
}
