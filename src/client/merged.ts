// Reads a page of a topic's records in timestamp order, starting at any offsets and in either
// direction. Partitions are merged by timestamp (see merge-times.ts) and each stays in offset
// order, so the same start offsets always return the same records. Brokers can only read forwards,
// so reading backwards fetches small windows of offsets.
import { errors } from '../../protocol/errors.ts'
import type { Codecs, DecodedRecord } from '../../protocol/records/index.ts'
import { abortedAmong } from './aborted.ts'
import type { Client } from './client.ts'
import { byLeader, decodedParts, EARLIEST, listOffsets } from './consume.ts'
import { KafkaError } from './errors.ts'
import { type FetchedBatches, fetchBatches } from './fetch-batches.ts'
import {
  latestRecords,
  NEIGHBOURS,
  type Stamped,
  turnTowardsNewer,
  turnTowardsOlder,
} from './merge-times.ts'

/**
 * The outcome of a record's transaction. 'undecided' means that read_committed consumers cannot see
 * the record yet.
 */
export type Outcome = 'committed' | 'aborted' | 'undecided'

/** A record with its partition and the producer information from its batch. */
export interface PlacedRecord extends DecodedRecord {
  readonly partition: number
  /** The producer id, or -1 if the producer is not idempotent. */
  readonly producerId: number
  /** The outcome of the record's transaction, or null if the record is not transactional. */
  readonly transaction: Outcome | null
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
   * The offset at which to stop in each partition: the log start offset when reading backwards, or
   * the log end offset when reading forwards.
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

export interface Merged<Row> {
  readonly rows: Row[]
  /** The offsets to pass as `from` to read the next page. */
  readonly next: Map<number, number>
  readonly isAll: boolean
}

interface Kept<Row> extends Stamped {
  readonly row: () => Row
}

/** The read state of one partition: its buffered records and the range that remains to be read. */
interface Lane<Row> {
  readonly partition: number
  /**
   * When reading backwards, the lowest offset fetched so far. When reading forwards, the next
   * offset to fetch.
   */
  at: number
  until: number
  /** The buffered records, in offset order. */
  kept: Kept<Row>[]
  /** How many of the buffered records have been returned. Used only when reading forwards. */
  given: number
  /** The number of offsets in the next window. */
  span: number
  /** The sort timestamp of the partition's next record, once it has been computed. */
  turn: number | undefined
}

const SMALL_SPAN = 16
const GROWTH = 4
const MOST_SPAN = 100_000
const MAX_BYTES = 32 * 1024 * 1024
const LEAST_PARTITION_BYTES = 64 * 1024
const MOST_PARTITION_BYTES = 4 * 1024 * 1024
const LARGE_BYTES = 64 * 1024

/**
 * Reads up to `count` records from a topic, merging its partitions by timestamp. Rejects with
 * KafkaError, PeerError or ClientError.
 */
export async function readMerged<Row>(
  client: Client,
  topic: string,
  options: MergeOptions<Row>,
): Promise<Merged<Row>> {
  const isOlder = options.towards === 'older'
  const most = Math.min(MOST_SPAN, 2 * options.count)
  const span = Math.max(SMALL_SPAN, Math.ceil(most / options.from.size))
  const lanes = Array.from(options.from, ([partition, at]): Lane<Row> => {
    const until = options.until.get(partition) ?? at
    return { partition, at, until, kept: [], given: 0, span: Math.min(span, most), turn: undefined }
  })
  const next = new Map(options.from)
  const rows: Row[] = []
  const open = lanes.filter((lane) => !isAtEnd(lane, isOlder)).map(({ partition }) => partition)
  const isMerge = open.length > 1
  const latest = isMerge && isOlder ? await latestRecords(client, topic, open) : undefined
  const now = client.clock.now()
  const turnOf = ({ partition, kept, given }: Lane<Row>): number => {
    if (!isOlder)
      return turnTowardsNewer(kept[given]!, kept.slice(given + 1, given + 1 + NEIGHBOURS))
    const older = kept.slice(-1 - NEIGHBOURS, -1).toReversed()
    return turnTowardsOlder(kept.at(-1)!, older, latest?.get(partition), now)
  }
  const isLow = (lane: Lane<Row>): boolean => {
    return lane.kept.length - lane.given <= (isMerge ? NEIGHBOURS : 0) && !isAtEnd(lane, isOlder)
  }
  while (rows.length < options.count && options.signal?.aborted !== true) {
    const low = lanes.filter(isLow)
    if (low.length > 0) {
      await fill(client, topic, low, options)
      continue
    }
    for (const lane of lanes) if (!isDry(lane)) lane.turn ??= turnOf(lane)
    const lane = nextLane(lanes, isOlder)
    if (lane === undefined) break
    lane.turn = undefined
    const { row, offset } = isOlder ? lane.kept.pop()! : lane.kept[lane.given++]!
    rows.push(row())
    next.set(lane.partition, isOlder ? offset : offset + 1)
  }
  for (const lane of lanes) if (isDry(lane)) next.set(lane.partition, lane.at)
  return { rows, next, isAll: lanes.every((lane) => isDry(lane) && isAtEnd(lane, isOlder)) }
}

function isDry({ kept, given }: Lane<unknown>): boolean {
  return kept.length === given
}

function isAtEnd({ at, until }: Lane<unknown>, isOlder: boolean): boolean {
  return isOlder ? at <= until : at >= until
}

/**
 * Returns the partition whose next record comes first in the read direction. On a tie, the first
 * partition in the list wins.
 */
function nextLane<Row>(lanes: readonly Lane<Row>[], isOlder: boolean): Lane<Row> | undefined {
  let best: Lane<Row> | undefined
  let time = 0
  for (const lane of lanes) {
    const { turn } = lane
    if (turn === undefined) continue
    if (best === undefined || (isOlder ? turn > time : turn < time)) {
      best = lane
      time = turn
    }
  }
  return best
}

/** Offsets [at, to) of a partition that are still to be read. */
interface Window<Row> {
  readonly lane: Lane<Row>
  at: number
  to: number
  /**
   * Whether the window has reached the last stable offset, so that the rest must be fetched with
   * read_uncommitted.
   */
  isUndecided: boolean
  /** Monotonic time of the first retriable error since the last successful fetch. */
  failingSince?: number | undefined
}

async function fill<Row>(
  client: Client,
  topic: string,
  lanes: readonly Lane<Row>[],
  options: MergeOptions<Row>,
): Promise<void> {
  const isOlder = options.towards === 'older'
  const rests = lanes.map(({ kept, given }) => kept.slice(given))
  const open = lanes.map((lane): Window<Row> => {
    const at = isOlder ? Math.max(lane.until, lane.at - lane.span) : lane.at
    const to = isOlder ? lane.at : lane.until
    lane.kept = []
    lane.given = 0
    lane.span = Math.min(MOST_SPAN, lane.span * GROWTH)
    if (isOlder) lane.at = at
    return { lane, at, to, isUndecided: false }
  })
  let partitionMaxBytes = LEAST_PARTITION_BYTES
  const isOpen = ({ lane, at, to }: Window<Row>): boolean => {
    return at < to && (isOlder || lane.kept.length === 0)
  }
  for (let left = open; left.length > 0; left = left.filter(isOpen)) {
    if (options.signal?.aborted === true) break
    const { isUndecided } = left[0]!
    const group = left.filter((window) => window.isUndecided === isUndecided)
    await readWindows(client, topic, group, { options, partitionMaxBytes })
    partitionMaxBytes = Math.min(MOST_PARTITION_BYTES, 2 * partitionMaxBytes)
    if (!isOlder) for (const { lane, at } of group) lane.at = at
  }
  for (const [i, lane] of lanes.entries()) {
    lane.kept = isOlder ? [...lane.kept, ...rests[i]!] : [...rests[i]!, ...lane.kept]
  }
}

async function readWindows<Row>(
  client: Client,
  topic: string,
  windows: readonly Window<Row>[],
  how: { readonly options: MergeOptions<Row>; readonly partitionMaxBytes: number },
): Promise<void> {
  const found = await client.topic(topic)
  const byPartition = new Map(windows.map((window) => [window.lane.partition, window]))
  const committed = !windows[0]!.isUndecided
  const { partitionMaxBytes, options } = how
  const limits = { maxWaitMs: 0, maxBytes: MAX_BYTES, partitionMaxBytes, committed }
  await Promise.all(
    Array.from(byLeader(found, [...byPartition.keys()]), async ([leader, partitions]) => {
      const wanted = new Map(partitions.map((each) => [each, byPartition.get(each)!.at]))
      const answers = await fetchBatches(client, { leader, topic: found, wanted }, limits)
      for (const answer of answers) {
        const window = byPartition.get(answer.partition)!
        if (answer.errorCode === errors.NONE) await take(client, window, answer, options)
        else await recover(client, topic, window, answer)
      }
    }),
  )
}

async function take<Row>(
  client: Client,
  window: Window<Row>,
  answer: FetchedBatches,
  options: MergeOptions<Row>,
): Promise<void> {
  const { bytes, aborted, highWatermark, lastStableOffset } = answer
  const { lane, isUndecided } = window
  window.failingSince = undefined
  const isAborted = abortedAmong(bytes, aborted)
  let first: number | undefined
  let isEmpty = true
  for (const { batch, records, hasMore: goesOn } of decodedParts(bytes, options.codecs)) {
    isEmpty = false
    const { producerId, isTransactional, nextOffset } = batch
    if (!batch.isControl) first ??= firstWanted(window, batch.baseOffset, options)
    const decided = isAborted(batch.baseOffset) ? 'aborted' : 'committed'
    const outcome: Outcome = isUndecided ? 'undecided' : decided
    const transaction = isTransactional ? outcome : null
    const facts = { partition: lane.partition, producerId }
    for (const record of records) {
      const { offset, timestamp } = record
      if (offset < first! || offset >= window.to) continue
      const placed = { ...record, ...facts, transaction }
      lane.kept.push({ offset, timestamp, row: rowOf(placed, options.row) })
    }
    if (goesOn) {
      await client.pause()
      continue
    }
    first = undefined
    window.at = Math.max(window.at, nextOffset)
    if (window.at >= window.to) break
  }
  if (!isEmpty) return
  if (window.at >= highWatermark) {
    window.to = window.at
    if (options.towards === 'newer') lane.until = window.at
  } else if (!isUndecided && window.at >= lastStableOffset) window.isUndecided = true
}

/**
 * Returns a function that creates the row. Most decoded records are never returned, so rows are
 * created lazily. Large records are converted immediately so that their bytes can be freed.
 */
function rowOf<Row>(record: PlacedRecord, row: (record: PlacedRecord) => Row): () => Row {
  if ((record.value?.length ?? 0) < LARGE_BYTES) return () => row(record)
  const made = row(record)
  return () => made
}

/**
 * Returns the first offset to keep. When reading backwards, the window is extended to the start of
 * its first batch, because those records are decoded anyway.
 */
function firstWanted<Row>(
  { lane, at }: Window<Row>,
  baseOffset: number,
  { towards }: MergeOptions<Row>,
): number {
  if (towards === 'newer' || lane.kept.length > 0 || baseOffset >= lane.at) return at
  lane.at = Math.max(lane.until, baseOffset)
  return lane.at
}

/**
 * Handles a fetch error by skipping offsets that retention has deleted, or by retrying after a
 * leader change. Rejects with KafkaError.
 */
async function recover<Row>(
  client: Client,
  topic: string,
  window: Window<Row>,
  { partition, errorCode }: FetchedBatches,
): Promise<void> {
  if (errorCode === errors.OFFSET_OUT_OF_RANGE) {
    const start = (await listOffsets(client, topic, [partition], EARLIEST)).get(partition)!
    if (start > window.at) {
      window.at = start
      window.lane.until = Math.max(window.lane.until, start)
      return
    }
  }
  const error = new KafkaError(errorCode, `Failed to fetch ${topic}-${partition}`)
  const now = client.clock.monotonic()
  window.failingSince ??= now
  if (!error.isRetriable || now - window.failingSince >= client.requestTimeoutMs) throw error
  client.forget(topic)
  await client.sleep(RETRY_MS)
}

const RETRY_MS = 100
