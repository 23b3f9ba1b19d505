// Reads a page of a topic's records in timestamp order, starting at any offsets and in either
// direction. Partitions are merged by timestamp (see merge-times.ts) and each stays in offset
// order, so one start offset per partition identifies a page. Brokers can only read forwards, so
// reading backwards fetches small windows of offsets.
import { errors } from '../../../protocol/errors.ts'
import type { Codecs, DecodedRecord } from '../../../protocol/records/index.ts'
import { createAbortedFilter, outcomeOf, type TransactionOutcome } from '../fetch/aborted.ts'
import type { Client } from '../client.ts'
import { decodedParts } from '../fetch/completed-fetch.ts'
import { fetchBatches } from '../fetch/fetch-batches.ts'
import type { FetchedBatches } from '../fetch/fetch-request.ts'
import {
  latestRecords,
  NEIGHBORS,
  type OffsetAndTimestamp,
  forwardSortTimestamp,
  backwardSortTimestamp,
} from './merge-times.ts'

/** A record with its partition and the producer information from its batch. */
export interface PlacedRecord extends DecodedRecord {
  readonly partition: number
  /** The producer id, or -1 if the producer is not idempotent. */
  readonly producerId: number
  readonly transaction: TransactionOutcome
}

export interface MergeOptions<Row> {
  readonly codecs: Codecs
  readonly towards: 'older' | 'newer'
  /**
   * The start offset of each partition. It is exclusive when reading towards older records, and
   * inclusive when reading towards newer ones.
   */
  readonly from: ReadonlyMap<number, number>
  /**
   * The offset at which to stop in each partition. It is inclusive when reading backwards (such as
   * the log start offset), and exclusive when reading forwards (such as the log end offset).
   */
  readonly until: ReadonlyMap<number, number>
  readonly count: number
  /**
   * Converts a record to a result row. The record's bytes are borrowed, so copy any that the row
   * keeps.
   */
  readonly row: (record: PlacedRecord) => Row
  readonly signal?: AbortSignal
}

export interface MergeResult<Row> {
  readonly rows: Row[]
  /** The offsets to pass as `from` to read the next page. */
  readonly next: Map<number, number>
  readonly isAll: boolean
}

interface BufferedRecord<Row> extends OffsetAndTimestamp {
  readonly row: () => Row
}

/** The read state of one partition: its buffered records and the range that remains to be read. */
interface PartitionCursor<Row> {
  readonly partition: number
  /**
   * When reading backwards, the lowest offset fetched so far. When reading forwards, the next
   * offset to fetch.
   */
  at: number
  until: number
  /** The buffered records, in offset order. */
  kept: BufferedRecord<Row>[]
  /** How many of the buffered records have been returned. Used only when reading forwards. */
  given: number
  /** The number of offsets in the next window. Used only when reading backwards. */
  span: number
  /** The sort timestamp of the partition's next record, once it has been computed. */
  sortTimestamp: number | undefined
}

const SMALL_SPAN = 16
const GROWTH = 4
const MAX_SPAN = 100_000
const MAX_BYTES = 32 * 1024 * 1024
const MIN_PARTITION_BYTES = 64 * 1024
const MAX_PARTITION_BYTES = 4 * 1024 * 1024
const LARGE_BYTES = 64 * 1024

/**
 * Reads up to `count` records from a topic, merging its partitions by timestamp. Rejects with
 * KafkaError, PeerError or ClientError.
 */
export async function readMerged<Row>(
  client: Client,
  topic: string,
  options: MergeOptions<Row>,
): Promise<MergeResult<Row>> {
  const isOlder = options.towards === 'older'
  const maxSpan = Math.min(MAX_SPAN, 2 * options.count)
  const span = Math.max(SMALL_SPAN, Math.ceil(maxSpan / options.from.size))
  const cursors = Array.from(options.from, ([partition, at]): PartitionCursor<Row> => {
    const until = options.until.get(partition) ?? at
    return {
      partition,
      at,
      until,
      kept: [],
      given: 0,
      span: Math.min(span, maxSpan),
      sortTimestamp: undefined,
    }
  })
  const next = new Map(options.from)
  const rows: Row[] = []
  const open = cursors
    .filter((cursor) => !isAtEnd(cursor, isOlder))
    .map(({ partition }) => partition)
  const isMerge = open.length > 1
  const latest = isMerge && isOlder ? await latestRecords(client, topic, open) : undefined
  const now = client.clock.now()
  const sortTimestampOf = ({ partition, kept, given }: PartitionCursor<Row>): number => {
    if (!isOlder)
      return forwardSortTimestamp(kept[given]!, kept.slice(given + 1, given + 1 + NEIGHBORS))
    const older = kept.slice(-1 - NEIGHBORS, -1).toReversed()
    return backwardSortTimestamp(kept.at(-1)!, older, latest?.get(partition), now)
  }
  const isLow = (cursor: PartitionCursor<Row>): boolean => {
    return (
      cursor.kept.length - cursor.given <= (isMerge ? NEIGHBORS : 0) && !isAtEnd(cursor, isOlder)
    )
  }
  while (rows.length < options.count && options.signal?.aborted !== true) {
    const low = cursors.filter(isLow)
    if (low.length > 0) {
      await fill(client, topic, low, options)
      continue
    }
    for (const cursor of cursors)
      if (!isDrained(cursor)) cursor.sortTimestamp ??= sortTimestampOf(cursor)
    const cursor = nextCursor(cursors, isOlder)
    if (cursor === undefined) break
    cursor.sortTimestamp = undefined
    const { row, offset } = isOlder ? cursor.kept.pop()! : cursor.kept[cursor.given++]!
    rows.push(row())
    next.set(cursor.partition, isOlder ? offset : offset + 1)
  }
  for (const cursor of cursors) if (isDrained(cursor)) next.set(cursor.partition, cursor.at)
  return {
    rows,
    next,
    isAll: cursors.every((cursor) => isDrained(cursor) && isAtEnd(cursor, isOlder)),
  }
}

function isDrained({ kept, given }: PartitionCursor<unknown>): boolean {
  return kept.length === given
}

function isAtEnd({ at, until }: PartitionCursor<unknown>, isOlder: boolean): boolean {
  return isOlder ? at <= until : at >= until
}

/**
 * Returns the partition whose next record comes first in the read direction. On a tie, the first
 * partition in the list wins.
 */
function nextCursor<Row>(
  cursors: readonly PartitionCursor<Row>[],
  isOlder: boolean,
): PartitionCursor<Row> | undefined {
  let best: PartitionCursor<Row> | undefined
  let time = 0
  for (const cursor of cursors) {
    const { sortTimestamp } = cursor
    if (sortTimestamp === undefined) continue
    if (best === undefined || (isOlder ? sortTimestamp > time : sortTimestamp < time)) {
      best = cursor
      time = sortTimestamp
    }
  }
  return best
}

/** Offsets [at, to) of a partition that are still to be read. */
interface Window<Row> {
  readonly cursor: PartitionCursor<Row>
  at: number
  to: number
  /**
   * Whether the window has reached the last stable offset, so that the rest must be fetched with
   * read_uncommitted.
   */
  isUndecided: boolean
}

async function fill<Row>(
  client: Client,
  topic: string,
  cursors: readonly PartitionCursor<Row>[],
  options: MergeOptions<Row>,
): Promise<void> {
  const isOlder = options.towards === 'older'
  const rests = cursors.map(({ kept, given }) => kept.slice(given))
  const open = cursors.map((cursor): Window<Row> => {
    const at = isOlder ? Math.max(cursor.until, cursor.at - cursor.span) : cursor.at
    const to = isOlder ? cursor.at : cursor.until
    cursor.kept = []
    cursor.given = 0
    cursor.span = Math.min(MAX_SPAN, cursor.span * GROWTH)
    if (isOlder) cursor.at = at
    return { cursor, at, to, isUndecided: false }
  })
  let partitionMaxBytes = MIN_PARTITION_BYTES
  const isOpen = ({ cursor, at, to }: Window<Row>): boolean => {
    return at < to && (isOlder || cursor.kept.length === 0)
  }
  for (let left = open; left.length > 0; left = left.filter(isOpen)) {
    if (options.signal?.aborted === true) break
    const { isUndecided } = left[0]!
    const group = left.filter((window) => window.isUndecided === isUndecided)
    await readWindows(client, topic, group, { options, partitionMaxBytes })
    partitionMaxBytes = Math.min(MAX_PARTITION_BYTES, 2 * partitionMaxBytes)
    if (!isOlder) for (const { cursor, at } of group) cursor.at = at
  }
  for (const [i, cursor] of cursors.entries()) {
    cursor.kept = isOlder ? [...cursor.kept, ...rests[i]!] : [...rests[i]!, ...cursor.kept]
  }
}

async function readWindows<Row>(
  client: Client,
  topic: string,
  windows: readonly Window<Row>[],
  how: { readonly options: MergeOptions<Row>; readonly partitionMaxBytes: number },
): Promise<void> {
  const found = await client.topic(topic)
  const byPartition = new Map(windows.map((window) => [window.cursor.partition, window]))
  const committed = !windows[0]!.isUndecided
  const { partitionMaxBytes, options } = how
  const limits = { maxWaitMs: 0, maxBytes: MAX_BYTES, partitionMaxBytes, committed }
  const wanted = new Map(windows.map(({ cursor, at }) => [cursor.partition, at]))
  for (const response of await fetchBatches(client, { topic: found, wanted }, limits)) {
    const window = byPartition.get(response.partition)!
    if (response.errorCode === errors.NONE) await take(client, window, response, options)
    else {
      window.at = response.logStartOffset
      window.cursor.until = Math.max(window.cursor.until, window.at)
    }
  }
}

async function take<Row>(
  client: Client,
  window: Window<Row>,
  response: FetchedBatches,
  options: MergeOptions<Row>,
): Promise<void> {
  const { bytes, aborted, highWatermark, lastStableOffset } = response
  const { cursor, isUndecided } = window
  const isAborted = createAbortedFilter(bytes, aborted)
  let first: number | undefined
  let isEmpty = true
  for (const { batch, records, hasMore: goesOn } of decodedParts(bytes, options.codecs)) {
    isEmpty = false
    const { producerId, nextOffset } = batch
    if (!batch.isControl) first ??= firstOffsetToKeep(window, batch.baseOffset, options)
    const transaction = outcomeOf(batch, { isUndecided, isAborted })
    const facts = { partition: cursor.partition, producerId }
    for (const record of records) {
      const { offset, timestamp } = record
      if (offset < first! || offset >= window.to) continue
      const placed = { ...record, ...facts, transaction }
      cursor.kept.push({ offset, timestamp, row: rowOf(placed, options.row) })
    }
    if (goesOn) {
      await client.yieldToEventLoop()
      continue
    }
    first = undefined
    window.at = Math.max(window.at, nextOffset)
    if (window.at >= window.to) break
  }
  if (!isEmpty) return
  if (window.at >= highWatermark) {
    window.to = window.at
    if (options.towards === 'newer') cursor.until = window.at
  } else if (!isUndecided && window.at >= lastStableOffset) window.isUndecided = true
}

/**
 * Returns a function that creates the row. Most decoded records are never returned, so rows are
 * created lazily. Large records are converted immediately so that their bytes can be freed.
 */
function rowOf<Row>(record: PlacedRecord, row: (record: PlacedRecord) => Row): () => Row {
  if ((record.value?.length ?? 0) < LARGE_BYTES) return () => row(record)
  const created = row(record)
  return () => created
}

/**
 * Returns the first offset to keep. When reading backwards, the window is extended to the start of
 * its first batch, because those records are decoded anyway.
 */
function firstOffsetToKeep<Row>(
  { cursor, at }: Window<Row>,
  baseOffset: number,
  { towards }: MergeOptions<Row>,
): number {
  if (towards === 'newer' || cursor.kept.length > 0 || baseOffset >= cursor.at) return at
  cursor.at = Math.max(cursor.until, baseOffset)
  return cursor.at
}
