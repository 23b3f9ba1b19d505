// Finds and streams the newest committed records of each partition, without keeping them in memory.
import { EARLIEST } from '../../../protocol/codes.ts'
import type { Client } from '../../client/client.ts'
import type { ConsumedRecord } from '../../client/readers/consume.ts'
import { type OffsetRange, RangeReader } from '../../client/readers/range-reader.ts'
import { finishAll } from '../../client/admin/topic-batches.ts'
import type { TopicRequests } from '../../client/admin/topic-requests.ts'
import { tooLarge } from './export-files.ts'
import { endsOf, openPlaces, type TopicEnds, waitForTransactions } from './export-transactions.ts'
import { MAX_SEED_RECORDS } from './seed.ts'

export interface ExportRange extends OffsetRange {
  /** Whether older records are left out. */
  readonly isTruncated: boolean
}

/**
 * Retention and compaction can remove the records of a range while earlier topics are read. After
 * this many records, the ranges of the remaining topics are therefore looked up again.
 */
const MAX_RECORDS_PER_LOOKUP = 20_000

/**
 * Returns the ranges of the newest `maxRecords` committed records of each partition, for one or
 * more of the first topics. Only the first one waits for open transactions, because the ranges of
 * the others would become outdated during the wait.
 */
export async function nextRanges(
  requests: TopicRequests,
  topics: readonly string[],
  { maxRecords, warn }: { readonly maxRecords: number; readonly warn: (message: string) => void },
): Promise<ExportRange[][]> {
  const ends = await finishAll(topics.map((topic) => endsOf(requests, topic)))
  const firstOpen = ends.findIndex((ofTopic) => openPlaces(ofTopic).length > 0)
  const ready =
    firstOpen === 0
      ? [await waitForTransactions(requests, ends[0]!, warn)]
      : ends.slice(0, firstOpen === -1 ? undefined : firstOpen)
  const next: ExportRange[][] = []
  let count = 0
  for (const wholes of await finishAll(ready.map((ofTopic) => wholeRanges(requests, ofTopic)))) {
    if (count >= MAX_RECORDS_PER_LOOKUP) break
    const ranges: ExportRange[] = []
    for (const whole of wholes) ranges.push(await narrowRange(requests.client, whole, maxRecords))
    for (const { start, end } of ranges) count += end - start
    next.push(ranges)
  }
  return next
}

/** Returns the range of all committed records of each partition. */
async function wholeRanges(
  requests: TopicRequests,
  { topic, metadata, stable }: TopicEnds,
): Promise<ExportRange[]> {
  const starts = await requests.offsets(topic, EARLIEST)
  return stable.map((end, partition) => {
    return { topic, partition, metadata, start: starts[partition]!, end, isTruncated: false }
  })
}

/**
 * Returns the range of the newest `max` records. Compaction and transactions leave gaps, so this
 * counts backwards in growing windows. One record more than `max` shows that the export is truncated.
 */
async function narrowRange(client: Client, whole: ExportRange, max: number): Promise<ExportRange> {
  if (whole.end - whole.start <= max) return whole
  let start = whole.end
  let count = 0
  for (let size = max + 1; count <= max && start > whole.start; size *= 2) {
    const end = start
    start = Math.max(whole.start, end - size)
    for await (const records of recordsIn(client, { ...whole, start, end })) {
      count += records.length
      if (Math.min(count, max) > MAX_SEED_RECORDS) throw tooLarge(`${MAX_SEED_RECORDS} records`)
    }
  }
  if (count <= max) return whole
  // The range must not depend on the count, because retention may delete records before it is read.
  start = await offsetAfter(client, { ...whole, start }, count - max)
  return { ...whole, start, isTruncated: true }
}

/** Returns the offset after the first `count` records of the range. */
async function offsetAfter(client: Client, range: ExportRange, count: number): Promise<number> {
  let left = count
  for await (const records of recordsIn(client, range)) {
    if (left <= records.length) return records[left - 1]!.offset + 1
    left -= records.length
  }
  return range.end
}

export function recordsIn(
  client: Client,
  range: ExportRange,
): AsyncIterable<readonly ConsumedRecord[]> {
  return readerOf(client, [range]).read(range)
}

export function readerOf(client: Client, ranges: readonly ExportRange[]): RangeReader {
  return new RangeReader(client, ranges, { onlyCommitted: true })
}
