// Reads the records that show what an earlier run of an application has done.
import { binaryString } from '../../../../protocol/records/binary.ts'
import { Codecs } from '../../../../protocol/records/index.ts'
import { type Client, consume, type ConsumedRecord } from '../../../client/index.ts'
import { partitionOfKey } from '../../../client/partitioner.ts'
import { describeKey } from '../failure-policy.ts'

/**
 * Keys move from the time when partitions are added, so a partition's last records show it. This
 * many processed offsets of each partition are read, if the topic still has them.
 */
const CHECKED_RECORDS = 10_000
/** A store that has had this many entries at once counts as not empty. */
const MAX_TRACKED_KEYS = 1_000_000

/** Returns the first committed record that matches. `from` has the offsets to start at. */
export async function findRecord(
  client: Client,
  topic: string,
  matches: (record: ConsumedRecord) => boolean = () => true,
  from: Map<number, number> | 'earliest' = 'earliest',
): Promise<ConsumedRecord | undefined> {
  const options = { codecs: new Codecs(), committed: true, from, reset: () => 'earliest' as const }
  for await (const records of consume(client, topic, options))
    for (const record of records) if (matches(record)) return record
  return undefined
}

/** Returns true if a changelog exists, and has a key whose last record is not a tombstone. */
export async function hasEntries(client: Client, changelog: string): Promise<boolean> {
  const { partitions } = (await client.metadata([changelog])).topics[0]!
  for (const { partitionIndex } of partitions) {
    const keys = new Set<string>()
    const apply = ({ key, value }: ConsumedRecord): boolean => {
      if (key !== null) keys[value === null ? 'delete' : 'add'](binaryString(key))
      return keys.size >= MAX_TRACKED_KEYS
    }
    await findRecord(client, changelog, apply, new Map([[partitionIndex, 0]]))
    if (keys.size > 0) return true
  }
  return false
}

/**
 * Describes a processed record whose key a repartition topic with `count` partitions sends to
 * another task than the one that has processed it. Returns null if there is none.
 */
export async function describeMovedKey(
  client: Client,
  topic: string,
  commits: readonly (readonly [partition: number, offset: number])[],
  count: number,
): Promise<string | null> {
  for (const [partition, end] of commits) {
    const from = new Map([[partition, Math.max(0, end - CHECKED_RECORDS)]])
    const isMovedOrUnread = ({ offset, key }: ConsumedRecord) =>
      offset >= end || (key !== null && partitionOfKey(key, count) !== partition)
    const found = await findRecord(client, topic, isMovedOrUnread, from)
    if (found === undefined || found.offset >= end) continue
    return (
      `the key ${describeKey(found.key!)} was processed from ${topic}-${partition}, which is not its ` +
      `murmur2 partition among ${count}. Either the application ran after partitions were added, or ` +
      'the producer uses another partitioner'
    )
  }
  return null
}
