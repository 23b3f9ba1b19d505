// Counts the records that groups receive, so that a chaos run can say how few of them 'redeliver'
// has tried. A record counts once for each group.
import { setRecent } from '../../../base/maps.ts'
import { MAX_TRACKED } from './behavior.ts'
import type { PartitionRead } from './partition-read.ts'

export class ReceivedRecords {
  /** The offset after the last counted record, by group and partition. */
  readonly #ends = new Map<string, number>()

  /** Returns the number of records in the response that are new to the group. */
  add(group: string, read: PartitionRead): number {
    const key = `${read.partition} ${read.topic} ${group}`
    let end = Math.max(this.#ends.get(key) ?? 0, read.source.fetchOffset)
    let count = 0
    for (const { lastOffset, recordCount, isControl } of read.batches()) {
      if (lastOffset < end) continue
      if (!isControl) count += Math.min(recordCount, lastOffset + 1 - end)
      end = lastOffset + 1
    }
    setRecent(this.#ends, key, end, MAX_TRACKED)
    return count
  }
}
