// Reassigns the replicas of partitions, and elects their leaders.
import { ElectLeaders } from '../../../protocol/api/43-elect-leaders.ts'
import { AlterPartitionReassignments } from '../../../protocol/api/45-alter-partition-reassignments.ts'
import { ListPartitionReassignments } from '../../../protocol/api/46-list-partition-reassignments.ts'
import { DescribeTopicPartitions } from '../../../protocol/api/75-describe-topic-partitions.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import { Client } from '../client.ts'
import { byTopic, numbersByTopic, type TopicPartition } from '../topic-partition.ts'
import { type AdminResult, flatPartitions, toController } from './requests.ts'
import { sendAdmin, topicError } from './retries.ts'
import { errors } from '../../../protocol/errors.ts'
import { KafkaError } from '../errors.ts'

export const ELECTION_TYPES = ['preferred', 'unclean'] as const

export interface Reassignment extends TopicPartition {
  /** Null cancels the partition's reassignment. */
  readonly replicas: readonly number[] | null
}

/** The error code of the whole request, and the result of each partition. */
export interface PartitionResults extends AdminResult {
  readonly partitions: readonly (TopicPartition & AdminResult)[]
}

export async function alterReassignments(
  client: Client,
  moves: readonly Reassignment[],
  allowReplicationFactorChange = true,
): Promise<PartitionResults> {
  const topics = Array.from(byTopic(moves), ([name, all]) => ({
    name,
    partitions: all.map(({ partition, replicas }) => ({ partitionIndex: partition, replicas })),
  }))
  const draft = { topics, allowReplicationFactorChange, timeoutMs: client.requestTimeoutMs }
  const response = await sendAdmin(client, AlterPartitionReassignments, draft, {
    ...(await toController(client)),
    isOnce: moves.some(({ replicas }) => replicas === null),
  })
  return { ...response, partitions: flatPartitions(response.responses) }
}

/** Lists the reassignments in progress. In ZooKeeper mode, only the controller knows them. */
export async function listReassignments(client: Client, to?: 'controller') {
  const draft = { timeoutMs: client.requestTimeoutMs, topics: null }
  const options = to === undefined ? await toController(client) : { to }
  const { topics, ...result } = await sendAdmin(client, ListPartitionReassignments, draft, options)
  return { ...result, reassignments: flatPartitions(topics) }
}

/** Runs elections for `wanted`, or for all partitions if it is null. */
export async function electLeaders(
  client: Client,
  type: (typeof ELECTION_TYPES)[number],
  wanted: readonly TopicPartition[] | null,
): Promise<PartitionResults> {
  const topicPartitions =
    wanted && Array.from(numbersByTopic(wanted), ([topic, partitions]) => ({ topic, partitions }))
  const electionType = ELECTION_TYPES.indexOf(type)
  const draft = { electionType, topicPartitions, timeoutMs: client.requestTimeoutMs }
  const { errorCode, replicaElectionResults } = await sendAdmin(client, ElectLeaders, draft)
  const partitions = replicaElectionResults.flatMap(({ topic, partitionResult }) =>
    partitionResult.map((one) => ({ ...one, topic, partition: one.partitionId })),
  )
  return { errorCode, errorMessage: null, partitions }
}

/**
 * Lists the partitions with their eligible leader replicas (KIP-966), which may become leader even
 * though they are not in the ISR. The list is empty if the broker is too old to report them.
 */
export async function describePartitions(client: Client, names: readonly string[]) {
  const pages = []
  const topics = names.map((name) => ({ name }))
  const link = await client.link()
  let cursor: ResponseOf<typeof DescribeTopicPartitions>['nextCursor'] = null
  while (topics.length > 0 && link.version(DescribeTopicPartitions) !== undefined) {
    const page: ResponseOf<typeof DescribeTopicPartitions> = await sendAdmin(
      client,
      DescribeTopicPartitions,
      { topics, cursor },
      { errorOf: topicError },
    )
    const errorCode = topicError(page)
    if (errorCode !== errors.NONE) throw new KafkaError(errorCode, 'Failed to describe partitions')
    pages.push(flatPartitions(page.topics))
    cursor = page.nextCursor
    if (cursor === null) break
  }
  return pages.flat()
}
