// Finds the newest record for each retained MQTT topic while a Kafka topic's existing records are
// read. Partitions are read in any order, and a key moves when partitions are added.
import type { DecodedRecord } from '../../../../protocol/records/index.ts'
import { MAX_RETAINED_MESSAGES } from '../limits.ts'
import type { FeedPartition } from './inbox.ts'

export class BacklogOrder {
  /** The last admitted record of each MQTT topic, which may be a tombstone. */
  readonly #newest = new Map<string, { readonly partition: number; readonly timestamp: number }>()

  /** Returns false for an existing record if another partition has had a newer one for `topic`. */
  admit(topic: string, { partition, liveFrom }: FeedPartition, record: DecodedRecord): boolean {
    const { offset, timestamp } = record
    const known = this.#newest.get(topic)
    const isOutdated =
      known !== undefined && known.partition !== partition && known.timestamp > timestamp
    if (isOutdated && offset < liveFrom) return false
    if (known !== undefined || this.#newest.size < MAX_RETAINED_MESSAGES)
      this.#newest.set(topic, { partition, timestamp })
    return true
  }
}
