// Counts the records that a consumer can still read in a range of offsets, for the lag in the
// console and in samsa/testing. The difference of two offsets is only an upper bound: it includes
// transaction markers, aborted records and the gaps that compaction leaves.
import { errors } from '../../../protocol/errors.ts'
import { BatchView, type Codecs, nextBatch } from '../../../protocol/records/index.ts'
import { createAbortedFilter } from '../fetch/aborted.ts'
import type { Client, TopicMetadata } from '../client.ts'
import { decodedParts } from '../fetch/completed-fetch.ts'
import { type FetchedBatches, sendFetch } from '../fetch/fetch-request.ts'
import { formatTopicPartition } from '../topic-partition.ts'
import { sendForPartitions } from './retries.ts'

export interface UnreadRange {
  readonly partition: number
  /** Must not be below the log start offset. */
  readonly from: number
  /** The high watermark. */
  readonly end: number
  /** True for consumers with isolation.level=read_uncommitted. */
  readonly readsAborted: boolean
}

export interface CountOptions {
  readonly codecs: Codecs
  /** Size of each fetch, per partition. */
  readonly fetchBytes: number
  /**
   * Called after each fetch of a partition. If it returns true, the scan of that partition stops,
   * and each remaining offset counts as one record.
   */
  readonly isEnough: (soFar: { readonly records: number; readonly bytes: number }) => boolean
}

interface Scan extends UnreadRange {
  next: number
  records: number
  bytes: number
  /**
   * The offset at which the scan switches from read_committed to read_uncommitted fetches. Only a
   * read_committed fetch lists aborted transactions, but it stops at the last stable offset.
   */
  lastStable: number
  isDone: boolean
}

const MAX_FETCH_BYTES = 16 * 1024 * 1024

/**
 * Returns the count for each partition. Records of open transactions count, and so does every
 * offset that the leader does not serve. Rejects if a Fetch request fails as a whole.
 */
export async function countReadable(
  client: Client,
  topic: TopicMetadata,
  ranges: readonly UnreadRange[],
  options: CountOptions,
): Promise<Map<number, number>> {
  const scans = new Map<number, Scan>()
  for (const range of ranges) {
    const { partition, from, end, readsAborted } = range
    const lastStable = readsAborted ? 0 : end
    const isDone = from >= end
    scans.set(partition, { ...range, next: from, records: 0, bytes: 0, lastStable, isDone })
  }
  const limits = { maxWaitMs: 0, maxBytes: MAX_FETCH_BYTES, partitionMaxBytes: options.fetchBytes }
  const leaders = new Map(topic.partitions.map((one) => [one.partitionIndex, one.leaderId]))
  for (const committed of [true, false]) {
    for (;;) {
      const open = [...scans.values()].filter(
        ({ isDone, next, lastStable }) => !isDone && (!committed || next < lastStable),
      )
      if (open.length === 0) break
      const places = open.map(({ partition, next: offset }) => {
        const leaderId = leaders.get(partition) ?? -1
        return { topic: topic.name!, topicId: topic.topicId, partition, offset, leaderId }
      })
      const fetched = await sendForPartitions(client, places, async (to, own) => {
        return (await sendFetch(client, to, own, { ...limits, committed })).partitions
      })
      for (const place of places)
        advance(
          scans.get(place.partition)!,
          fetched.get(formatTopicPartition(place)),
          committed,
          options,
        )
    }
  }
  const countOf = ({ records, next, end }: Scan): number => records + Math.max(0, end - next)
  return new Map(Array.from(scans, ([partition, scan]) => [partition, countOf(scan)]))
}

/**
 * Every call advances the scan, finishes its read_committed phase, or finishes the whole scan, so
 * the caller's loop always terminates.
 */
function advance(
  scan: Scan,
  response: FetchedBatches | undefined,
  committed: boolean,
  { codecs, isEnough }: CountOptions,
): void {
  if (response?.errorCode !== errors.NONE) {
    scan.isDone = true
    return
  }
  const { bytes } = response
  const from = scan.next
  const isAborted = createAbortedFilter(bytes, response.aborted)
  const batch = new BatchView(bytes)
  for (let at = 0, size = nextBatch(bytes, 0, bytes.length); size > 0;) {
    batch.at(bytes, at)
    if (batch.baseOffset >= scan.end) {
      scan.next = scan.end
      break
    }
    if (!batch.isControl && !isAborted(batch.baseOffset)) {
      scan.records += recordsFrom(batch, scan.next, codecs)
    }
    scan.next = Math.max(scan.next, batch.lastOffset + 1)
    at += size
    size = nextBatch(bytes, at, bytes.length)
  }
  scan.bytes += bytes.length
  if (committed) scan.lastStable = response.lastStableOffset
  const isAtOpenTransaction = committed && scan.next >= scan.lastStable
  const isStalled = scan.next === from && !isAtOpenTransaction
  scan.isDone = scan.next >= scan.end || isStalled || isEnough(scan)
}

function recordsFrom(batch: BatchView, from: number, codecs: Codecs): number {
  const { baseOffset, lastOffset, recordCount } = batch
  if (from <= baseOffset) return recordCount
  if (recordCount === lastOffset - baseOffset + 1) return Math.max(0, lastOffset + 1 - from)
  // Compaction has removed some records from this batch, so it must be decoded to see which ones
  // remain.
  let count = 0
  for (const { records } of decodedParts(batch.buffer.subarray(batch.start, batch.end), codecs)) {
    count += records.filter(({ offset }) => offset >= from).length
  }
  return count
}
