// Assigns seed records to partitions and batches. The result depends only on the records, so an
// interrupted run and the run that resumes it agree on every batch.
import { RECORD_BATCH_OVERHEAD } from '../../../protocol/records/index.ts'
import { type Partitioner, partitionOfKey } from '../../client/partitioner.ts'
import type { RecordOutline, SeedRecord, SeedTopic } from './seed.ts'

const MAX_BATCH_BYTES = 512 * 1024
/** Upper bounds for the length fields and deltas of a record, and for those of a header. */
const RECORD_OVERHEAD = 36
const HEADER_OVERHEAD = 10

/** Returns the records of each partition, in their order. */
export function splitByPartition(
  records: readonly SeedRecord[],
  count: number,
  partitioner: Partitioner | undefined,
): SeedRecord[][] {
  const parts = Array.from({ length: count }, (): SeedRecord[] => [])
  let next = 0
  for (const record of records) {
    const { key, partition } = record
    const index =
      partition ?? (key === null ? next++ % count : partitionOfKey(key, count, partitioner))
    parts[index]!.push(record)
  }
  return parts
}

/** Whether a topic with `count` partitions has every partition that the records name. */
export function fitsPartitions(records: readonly SeedRecord[], count: number): boolean {
  return records.every(({ partition }) => (partition ?? 0) < count)
}

/** Returns undefined if the seed has no records for the topic. */
export function outlineOf({ data, outline, partitioner }: SeedTopic): RecordOutline | undefined {
  if (data === undefined) return outline
  const { records, hash, maxBatchBytes, generation } = data
  const generated = generation?.count === records.length ? 'all' : 'some'
  return {
    hash,
    maxBatchBytes,
    generated: generation === undefined ? 'none' : generated,
    countsIn: (partitions) =>
      fitsPartitions(records, partitions)
        ? splitByPartition(records, partitions, partitioner).map((part) => part.length)
        : undefined,
  }
}

/** Returns the index of the first record of each batch, followed by the number of records. */
export function batchBoundaries(records: readonly SeedRecord[], maxBatchBytes: number): number[] {
  const limit = Math.min(maxBatchBytes, MAX_BATCH_BYTES) - RECORD_BATCH_OVERHEAD
  const boundaries: number[] = []
  let bytes = Infinity
  for (const [i, record] of records.entries()) {
    const size = maxSizeOf(record)
    bytes += size
    if (bytes <= limit) continue
    boundaries.push(i)
    bytes = size
  }
  return [...boundaries, records.length]
}

/** Returns an upper bound for the bytes that the record takes in a batch. */
export function maxSizeOf({
  key,
  value,
  headers,
}: Pick<SeedRecord, 'key' | 'value' | 'headers'>): number {
  let size = RECORD_OVERHEAD + (key?.length ?? 0) + (value?.length ?? 0)
  for (const header of headers) {
    size += HEADER_OVERHEAD + Buffer.byteLength(header.key) + (header.value?.length ?? 0)
  }
  return size
}
