// Reads the batch headers that the reports need from the logs.
import type { Node } from '../../handlers/node.ts'
import type { Partition } from '../../partition/partition.ts'
import { batchesIn, type SentBatch } from '../../share/log-batches.ts'
import type { Position } from './groups.ts'

/** In a lag up to this size, transaction markers and aborted records do not count. */
const MAX_COUNTED_LAG = 100
const MAX_COUNTED_BYTES = 64 * 1024

export function lagAt(
  node: Node,
  { topic, partition: index, offset, completed }: Position,
): number {
  const partition = node.partitions.get(topic, index)
  if (partition === undefined) return 0
  const from = Math.max(offset, partition.log.logStartOffset)
  let lag = Math.max(0, partition.highWatermark - from - (completed ?? 0))
  if (lag === 0 || lag > MAX_COUNTED_LAG || completed) return lag
  for (const batch of batchesBetween(partition, from, partition.highWatermark)) {
    if (batch.isControl || batch.isAborted) {
      lag -= batch.lastOffset + 1 - Math.max(from, batch.baseOffset)
    }
  }
  return lag
}

/** Returns the first batches with offsets from `from` up to `to`, or none if the read fails. */
export function batchesBetween(partition: Partition, from: number, to: number): SentBatch[] {
  const { records } = partition.read({
    offset: from,
    maxBytes: MAX_COUNTED_BYTES,
    minOneMessage: true,
    isolation: 'read_uncommitted',
  })
  if (records === null) return []
  try {
    const read = (): SentBatch[] => batchesIn(records, to - 1, partition.log.abortedTxns(from, to))
    return partition.reading(read, () => [])
  } finally {
    records.release()
  }
}
