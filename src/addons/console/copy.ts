// Copies the records of a topic into its clone.
import { type Client, consume } from '../../client/index.ts'
import { type Partitioner, PARTITIONERS } from '../../client/partitioner.ts'
import { partitionOfCopy } from '../record-files/copies.ts'
import { KeyPlacement } from '../record-files/key-placement.ts'
import type { ClusterSession } from './cluster-session.ts'
import { ConsoleError } from './errors.ts'
import { partitionsByLeader } from './leaders.ts'
import type { CopyLine, CopyPlan, CopyRequest } from './record-contract.ts'
import { writeInOrder } from './write-in-order.ts'

/** The label of the field with which the clone and the import declare a hash. */
export const HASH_OPTION = '"Key hash"'

/**
 * Copies the records that a read_committed consumer can currently read from topic `from`. They keep
 * their partitions, unless the partition counts differ: keys are then hashed as in the source.
 */
export async function* copyRecords(
  session: ClusterSession,
  { from, to, partitioner }: CopyRequest,
  signal: AbortSignal,
): AsyncGenerator<CopyLine> {
  const { codecs } = session
  yield* session.stream(async function* (client: Client): AsyncGenerator<CopyLine> {
    const { length: partitions } = (await client.topic(to)).partitions
    const { count: sourcePartitions } = await partitionsByLeader(client, from, null)
    const hash =
      declaredHash(partitioner) ?? (await findKeyHash(session, { from, partitions }, signal)).hash
    const placement = new KeyPlacement(hash)
    // A key can be in several of the source's partitions, and its newest record must come last.
    const byTime = sourcePartitions !== partitions
    let copied = 0
    for await (const records of consume(client, from, {
      codecs,
      committed: true,
      byTime,
      signal,
    })) {
      const kept = records.map(({ key, value, headers, timestamp, partition: old }) => {
        const move = { sourcePartitions, partitions, key: key === null ? 'none' : 'same' } as const
        const partition = partitionOfCopy(old, move) ?? placement.place(key!, partitions)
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

/**
 * Returns the hash that the keys of topic `from` show, unless a copy needs none. Rejects if the
 * user must choose one.
 */
export async function findKeyHash(
  session: ClusterSession,
  { from, partitions }: CopyPlan,
  signal: AbortSignal,
): Promise<{ hash?: Partitioner | undefined }> {
  const { codecs } = session
  const found = session.stream(async function* (client: Client) {
    const { count } = await partitionsByLeader(client, from, null)
    // One partition fits every hash.
    if (count === partitions || count === 1 || partitions === 1) return
    const placement = new KeyPlacement()
    for await (const records of consume(client, from, { codecs, committed: true, signal })) {
      for (const { key, partition } of records)
        if (key !== null) placement.add(key, partition, count)
      const problem = placement.problem(partitions ?? count, HASH_OPTION)
      if (problem !== undefined) throw new ConsoleError(problem, 400)
    }
    yield placement.hashFor(count)
  })
  for await (const hash of found) return { hash }
  return {}
}

/** Throws ConsoleError if a request names an unknown hash. */
export function declaredHash(name: Partitioner | undefined): Partitioner | undefined {
  if (name === undefined || PARTITIONERS.includes(name)) return name
  throw new ConsoleError(`The key hash must be one of ${PARTITIONERS.join(', ')}.`, 400)
}
