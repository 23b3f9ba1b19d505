// Lists the replicas in a broker's log directories with their sizes, and moves them.
import { getOrCreate } from '../../../base/maps.ts'
import { AlterReplicaLogDirs } from '../../../protocol/api/34-alter-replica-log-dirs.ts'
import { DescribeLogDirs } from '../../../protocol/api/35-describe-log-dirs.ts'
import { errors } from '../../../protocol/errors.ts'
import { Client, type TopicMetadata } from '../client.ts'
import type { TopicPartition } from '../topic-partition.ts'
import { sendAdmin } from './retries.ts'
import { KafkaError } from '../errors.ts'
import { temporaryErrorIn } from '../temporary-errors.ts'

export interface StoredReplica extends TopicPartition {
  readonly logDir: string
  readonly size: number
  readonly offsetLag: number
  /** Whether this is the copy in the directory to which the replica is being moved. */
  readonly isFuture: boolean
}

/** Describes the log directories of broker `to`, with the replicas of `wanted` or of all topics. */
export async function describeLogDirs(
  client: Client,
  to: number,
  wanted?: readonly TopicMetadata[],
) {
  const requested = wanted?.flatMap(({ name: topic, partitions }) =>
    topic === null ? [] : { topic, partitions: partitions.map((one) => one.partitionIndex) },
  )
  // The error of a single directory means that it is offline, which is a result.
  const options = { to, errorOf: (response: { readonly errorCode: number }) => response.errorCode }
  const { errorCode: failure, results } = await sendAdmin(
    client,
    DescribeLogDirs,
    { topics: requested ?? null },
    options,
  )
  if (failure !== errors.NONE)
    throw new KafkaError(failure, `Failed to describe the log directories of broker ${to}`)
  return results.map(({ errorCode, logDir, topics }) => {
    const replicas = topics.flatMap(({ name: topic, partitions }) =>
      partitions.map((one): StoredReplica => {
        const { partitionIndex: partition, partitionSize: size, offsetLag } = one
        return { topic, partition, logDir, size, offsetLag, isFuture: one.isFutureKey }
      }),
    )
    return { errorCode, logDir, replicas }
  })
}

/** Like `describeLogDirs`, but returns the replicas of all directories in one list. */
export async function replicasOn(
  client: Client,
  to: number,
  wanted?: readonly TopicMetadata[],
): Promise<StoredReplica[]> {
  return (await describeLogDirs(client, to, wanted)).flatMap(({ replicas }) => replicas)
}

/** Combines the sizes of each partition's replicas, and returns them by topic and partition. */
export function partitionSizes(
  replicas: readonly StoredReplica[],
  combine: (soFar: number, size: number) => number,
): Map<string, Map<number, number>> {
  const sizes = new Map<string, Map<number, number>>()
  for (const { topic, partition, size } of replicas) {
    const ofTopic = getOrCreate(sizes, topic, () => new Map<number, number>())
    ofTopic.set(partition, combine(ofTopic.get(partition) ?? 0, size))
  }
  return sizes
}

/** Starts to move a replica of broker `to` into the directory `path`. Returns the error code. */
export async function moveReplica(
  client: Client,
  to: number,
  { topic, partition }: TopicPartition,
  path: string,
): Promise<number> {
  const dirs = [{ path, topics: [{ name: topic, partitions: [partition] }] }]
  const { results } = await sendAdmin(
    client,
    AlterReplicaLogDirs,
    { dirs },
    {
      to,
      errorOf: (response) => {
        const code = temporaryErrorIn(response)
        // This means that the broker has no such replica yet.
        return code === errors.REPLICA_NOT_AVAILABLE ? errors.NONE : code
      },
    },
  )
  return results[0]?.partitions[0]?.errorCode ?? errors.UNKNOWN_SERVER_ERROR
}
