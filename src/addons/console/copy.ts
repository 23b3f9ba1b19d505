// Copies the records of a topic into its clone.
import { type Client, consume, type ConsumedRecord } from '../../client/index.ts'
import { type Partitioner, partitionOfKey } from '../../client/partitioner.ts'
import { KeyHashes } from '../record-files/key-hashes.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { CopyLine } from './contract.ts'
import { ConsoleError } from './errors.ts'
import { partitionsByLeader } from './leaders.ts'
import { writeInOrder } from './write-in-order.ts'

const DEFAULT_HASH = 'murmur2'

/**
 * Copies the records that a read_committed consumer can currently read from topic `from`. They keep
 * their partitions, unless the partition counts differ: keys are then hashed as in the source.
 */
export async function* copyRecords(
  session: ClusterSession,
  { from, to }: { readonly from: string; readonly to: string },
  signal: AbortSignal,
): AsyncGenerator<CopyLine> {
  const { codecs } = session
  yield* session.stream(async function* (client: Client): AsyncGenerator<CopyLine> {
    const { length: count } = (await client.topic(to)).partitions
    const { count: sourceCount } = await partitionsByLeader(client, from, null)
    const read = () => consume(client, from, { codecs, committed: true, signal })
    const hash = sourceCount === count ? undefined : await hashOf(read, sourceCount)
    let copied = 0
    for await (const records of read()) {
      const kept = records.map(({ key, value, headers, timestamp, partition: old }) => {
        const partition = hash && key !== null ? partitionOfKey(key, count, hash) : old % count
        return { key, value, headers, timestamp, partition }
      })
      const { left, failure } = await writeInOrder(client, to, kept)
      copied += kept.length - left.length
      if (failure !== null)
        throw new ConsoleError(`Copying stopped after ${copied} records. ${failure.error}`)
      yield { copied, isDone: false }
    }
    yield { copied, isDone: true }
  })
}

/** Returns the hash that explains the partitions of all keys, or the default if none does. */
async function hashOf(
  read: () => AsyncIterable<readonly ConsumedRecord[]>,
  partitions: number,
): Promise<Partitioner> {
  // One partition fits every hash.
  if (partitions === 1) return DEFAULT_HASH
  const hashes = new KeyHashes()
  for await (const records of read()) {
    for (const { key, partition } of records)
      if (key !== null) hashes.add(key, partition, partitions)
    // No further key can change the result.
    if (hashes.fitting.every((hash) => hash === DEFAULT_HASH)) break
  }
  return hashes.fitting[0] ?? DEFAULT_HASH
}
