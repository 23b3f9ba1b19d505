// Records as the console shows them: a page of them from any place on, one as a whole, and those
// that come in. All partitions are merged by time.
import { maxOf, minOf } from '../../../base/arrays.ts'
import { DescribeProducers } from '../../../protocol/api/61-describe-producers.ts'
import {
  type Client,
  consume,
  type ConsumedRecord,
  EARLIEST,
  LATEST,
  listOffsets,
  type PlacedRecord,
  readMerged,
} from '../../client/index.ts'
import type { Around } from './around.ts'
import type {
  LiveLine,
  LiveWish,
  Offsets,
  OutcomesWish,
  Place,
  RecordPlace,
  RecordRow,
  RecordsPage,
  RecordsWish,
  TransactionOutcome,
  WholeRecord,
  WithDecoders,
} from './contract.ts'
import { Decoding } from './decoding.ts'
import { readablePartitions } from './leaders.ts'
import { Refused } from './sentences.ts'
import { contentOf, rowOf } from './shown.ts'

/** A page asks for fewer; the limit is for what is typed into an address. */
const MOST_ROWS = 1000

export async function recordsPage(around: Around, wish: RecordsWish): Promise<RecordsPage> {
  const client = await around.client()
  const { topic, place } = wish
  const { partitions, leaderless } = await readablePartitions(client, topic, wish.partitions)
  const [starts, ends] = await Promise.all([
    listOffsets(client, topic, partitions, EARLIEST),
    listOffsets(client, topic, partitions, LATEST),
  ])
  const isNewest = place.at === 'newest'
  const begin = isNewest ? ends : await beginning(client, topic, place, { starts, ends })
  const decoding = new Decoding(around.schemas, wish.decoders)
  const found = await decoding.complete(() =>
    readMerged(client, topic, {
      codecs: around.codecs,
      towards: isNewest ? 'older' : 'newer',
      from: wish.next === undefined ? begin : mapOf(wish.next),
      until: isNewest ? starts : ends,
      count: Math.min(MOST_ROWS, wish.count),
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

/** Where to begin, towards newer records. */
async function beginning(
  client: Client,
  topic: string,
  place: Exclude<Place, { readonly at: 'newest' }> | { readonly at: 'newest' | 'oldest' },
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

/** Tells open transactions from those that only wait for an earlier one. */
async function withOutcomes(
  client: Client,
  topic: string,
  rows: readonly RecordRow[],
): Promise<readonly RecordRow[]> {
  const undecided = new Set(
    rows.filter((row) => row.transaction === 'open').map((row) => row.partition),
  )
  if (undecided.size === 0) return rows
  const found = await client.topic(topic)
  const open = new Map<string, number>()
  for (const { partitionIndex, leaderId } of found.partitions) {
    if (!undecided.has(partitionIndex)) continue
    const draft = { topics: [{ name: topic, partitionIndexes: [partitionIndex] }] }
    const reply = await client.send(DescribeProducers, draft, { to: leaderId })
    for (const producer of reply.topics[0]?.partitions[0]?.activeProducers ?? []) {
      const { producerId, currentTxnStartOffset: start } = producer
      if (start >= 0) open.set(`${partitionIndex} ${producerId}`, start)
    }
  }
  return rows.map((row) => {
    const start = open.get(`${row.partition} ${row.producerId}`)
    const isWaiting = row.transaction === 'open' && (start === undefined || start > row.offset)
    return isWaiting ? { ...row, transaction: 'waiting' } : row
  })
}

export async function wholeRecord(
  around: Around,
  { topic, partition, offset, decoders }: RecordPlace & WithDecoders,
): Promise<WholeRecord> {
  const client = await around.client()
  await readablePartitions(client, topic, [partition])
  const decoding = new Decoding(around.schemas, decoders)
  const { rows } = await decoding.complete(() =>
    readMerged(client, topic, {
      codecs: around.codecs,
      towards: 'newer',
      from: new Map([[partition, offset]]),
      until: new Map([[partition, offset + 1]]),
      count: 1,
      row: (record) => ({
        ...whole(record),
        ...(decoders && { decoded: decoding.record(record) }),
      }),
    }),
  )
  const found = rows[0]
  if (found !== undefined) return found
  const why = 'Retention or compaction has deleted it, or the offset never held a data record.'
  throw new Refused(`There is no record at offset ${offset} of partition ${partition}. ${why}`, 404)
}

function whole(record: PlacedRecord): WholeRecord {
  const { partition, offset, timestamp, key, value, headers } = record
  return {
    partition,
    offset,
    timestamp,
    key: contentOf(key),
    value: contentOf(value),
    headers: headers.map((header) => [header.key, contentOf(header.value)]),
  }
}

export async function outcomes(
  around: Around,
  { topic, partition, offsets }: OutcomesWish,
): Promise<TransactionOutcome[]> {
  const client = await around.client()
  const wanted = new Set(offsets)
  const { rows } = await readMerged(client, topic, {
    codecs: around.codecs,
    towards: 'newer',
    from: new Map([[partition, minOf(offsets)]]),
    until: new Map([[partition, maxOf(offsets) + 1]]),
    count: Infinity,
    // Only what has the mark: the text is there already.
    row: (record) => rowOf({ ...record, key: null, value: null, headers: [] }),
  })
  const decided = await withOutcomes(client, topic, rows)
  return decided.flatMap(({ offset, transaction }) => {
    return transaction !== undefined && wanted.has(offset) ? [{ offset, transaction }] : []
  })
}

/** Most rows that are sent at once. Of a larger burst the newest are shown, and the rest counted.
 * */
const MOST_LIVE_ROWS = 2000
const LIVE_WAIT_MS = 1000
const LEADERLESS_MS = 5000

export async function* live(
  around: Around,
  { topic, from, decoders }: LiveWish,
  signal: AbortSignal,
): AsyncGenerator<LiveLine> {
  const { codecs } = around
  const wanted = mapOf(from)
  yield* around.stream(async function* (client: Client): AsyncGenerator<LiveLine> {
    const { partitions, leaderless } = await readablePartitions(client, topic, [...wanted.keys()])
    await listOffsets(client, topic, partitions, LATEST)
    // Says that it works, which ends an earlier error.
    yield { rows: [], skipped: 0 }
    const end = new AbortController()
    signal.addEventListener('abort', () => end.abort())
    // The page asks anew when this ends, and perhaps all have a leader then.
    if (leaderless.length > 0) {
      client.clock.at(client.clock.monotonic() + LEADERLESS_MS, () => end.abort())
    }
    const led = new Map([...wanted].filter(([partition]) => partitions.includes(partition)))
    const reading = { codecs, from: led, follow: true, maxWaitMs: LIVE_WAIT_MS }
    for await (const records of consume(client, topic, { ...reading, signal: end.signal })) {
      // A new one each time: a registry that was down is asked again.
      const decoding = new Decoding(around.schemas, decoders)
      const newest = records.slice(-MOST_LIVE_ROWS)
      const rows = await decoding.complete(() =>
        newest.map((record) => rowOf({ ...record, transaction: outcomeOf(record) }, decoding)),
      )
      yield { rows, skipped: records.length - rows.length }
    }
  })
}

/** What has just come is rarely decided yet. */
function outcomeOf({ isTransactional }: ConsumedRecord): PlacedRecord['transaction'] {
  return isTransactional ? 'undecided' : null
}

export function mapOf(offsets: Offsets): Map<number, number> {
  return new Map(Object.entries(offsets).map(([partition, at]) => [Number(partition), at]))
}
