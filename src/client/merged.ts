// Some records of a topic in the order of their time, from any place on and in either direction.
// Partitions are merged by timestamp (merge-times.ts) and keep their own order, so that the same
// place always gives the same records. Brokers read forwards only: towards older records this reads
// small windows.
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

/** undecided: readers of committed records do not see it yet. */
export type Outcome = 'committed' | 'aborted' | 'undecided'

/** A record with what its batch says of it. */
export interface PlacedRecord extends DecodedRecord {
  readonly partition: number
  /** -1: the producer is not idempotent. */
  readonly producerId: number
  /** null: outside of transactions. */
  readonly transaction: Outcome | null
}

export interface MergeOptions<Row> {
  readonly codecs: Codecs
  readonly towards: 'older' | 'newer'
  /** Towards older records: those before these offsets. Towards newer ones: from these on. */
  readonly from: ReadonlyMap<number, number>
  /** The last place to go to: log start, or log end. */
  readonly until: ReadonlyMap<number, number>
  readonly count: number
  /** Takes from a record what is kept of it; the bytes are lent. */
  readonly row: (record: PlacedRecord) => Row
  readonly signal?: AbortSignal
}

export interface Merged<Row> {
  readonly rows: Row[]
  /** Where the next call goes on. */
  readonly next: Map<number, number>
  readonly isAll: boolean
}

interface Kept<Row> extends Stamped {
  readonly row: () => Row
}

/** One partition: what was read and not given out yet, and the range that is being read. */
interface Lane<Row> {
  readonly partition: number
  /** Older: the offset before which nothing was read yet. Newer: the next offset to read. */
  at: number
  until: number
  /** In the order of the offsets. */
  kept: Kept<Row>[]
  /** Records already given out of `kept`, towards newer records. */
  given: number
  /** How many offsets the next window has. */
  span: number
  /** The time at which its next record takes its turn, once that is known. */
  turn: number | undefined
}

const SMALL_SPAN = 16
const GROWTH = 4
const MOST_SPAN = 100_000
const MAX_BYTES = 32 * 1024 * 1024
const LEAST_PARTITION_BYTES = 64 * 1024
const MOST_PARTITION_BYTES = 4 * 1024 * 1024
const LARGE_BYTES = 64 * 1024

/** Rejects with KafkaError, PeerError, ClientError. */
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

/** The lane whose next record has its turn; of the same time, that of the lowest partition. */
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
  /** Beyond the last stable offset, which readers of committed records do not pass. */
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

/** Most of what was decoded is not given out, but large records must not wait in memory. */
function rowOf<Row>(record: PlacedRecord, row: (record: PlacedRecord) => Row): () => Row {
  if ((record.value?.length ?? 0) < LARGE_BYTES) return () => row(record)
  const made = row(record)
  return () => made
}

/** The first batch of a window may begin before it: what it has is decoded anyway. */
function firstWanted<Row>(
  { lane, at }: Window<Row>,
  baseOffset: number,
  { towards }: MergeOptions<Row>,
): number {
  if (towards === 'newer' || lane.kept.length > 0 || baseOffset >= lane.at) return at
  lane.at = Math.max(lane.until, baseOffset)
  return lane.at
}

/** Retention may take what is being read; leaders may move. Rejects with KafkaError. */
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
  const error = new KafkaError(errorCode, `fetch ${topic}-${partition}`)
  const now = client.clock.monotonic()
  window.failingSince ??= now
  if (!error.isRetriable || now - window.failingSince >= client.requestTimeoutMs) throw error
  client.forget(topic)
  await client.sleep(RETRY_MS)
}

const RETRY_MS = 100
