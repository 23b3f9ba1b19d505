// Finds and streams the newest committed records of each partition, without keeping them in memory.
import { Codecs } from '../../../protocol/records/index.ts'
import type { Client } from '../../client/client.ts'
import { consume, type ConsumedRecord, EARLIEST, listOffsets } from '../../client/consume.ts'
import { tooLarge } from './export-files.ts'
import { stableEnds } from './export-transactions.ts'
import { MAX_SEED_RECORDS } from './seed.ts'

export interface ExportRange {
  readonly topic: string
  readonly partition: number
  readonly start: number
  readonly end: number
  /** Whether older records are left out. */
  readonly isTruncated: boolean
}

/** A decoded record takes many times its size in memory, so each fetch is small. */
const MAX_FETCH_BYTES = 256 * 1024
const MAX_RECORDS_PER_WRITE = 500

/** Returns the range of the newest `max` committed records of each partition. */
export async function newestRanges(
  client: Client,
  topic: string,
  max: number,
  warn: (message: string) => void,
): Promise<ExportRange[]> {
  const partitions = (await client.topic(topic)).partitions.map((_, partition) => partition)
  const ends = await stableEnds(client, topic, partitions, warn)
  const starts = await listOffsets(client, topic, partitions, EARLIEST)
  const ranges: ExportRange[] = []
  for (const partition of partitions) {
    const start = starts.get(partition)!
    const end = ends.get(partition)!
    const whole = { topic, partition, start, end, isTruncated: false }
    ranges.push(end - start <= max ? whole : await narrowRange(client, whole, max))
  }
  return ranges
}

/**
 * Compaction and transactions leave gaps, so this counts backwards in growing windows. One record
 * more than `max` shows that the export is truncated.
 */
async function narrowRange(client: Client, whole: ExportRange, max: number): Promise<ExportRange> {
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

export async function* recordsIn(
  client: Client,
  { topic, partition, start, end }: ExportRange,
): AsyncGenerator<ConsumedRecord[]> {
  if (start >= end) return
  for await (const fetched of consume(client, topic, {
    codecs: new Codecs(),
    committed: true,
    reset: () => 'earliest',
    from: new Map([[partition, start]]),
    partitions: [partition],
    maxBytes: MAX_FETCH_BYTES,
  })) {
    const records = fetched.filter(({ offset }) => offset < end)
    for (let at = 0; at < records.length; at += MAX_RECORDS_PER_WRITE) {
      yield records.slice(at, at + MAX_RECORDS_PER_WRITE)
    }
    if ((fetched.at(-1)?.offset ?? -1) >= end - 1) return
  }
}
