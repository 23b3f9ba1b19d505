// Lists, describes and changes topics. Offsets, sizes and policies are requested separately from
// names, so that a list of 10,000 topics appears immediately.
import { maxOf } from '../../../base/arrays.ts'
import { Backoff } from '../../../base/retry.ts'
import { CONFIG_SOURCE } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import { describeTopicConfigs } from '../../client/admin/configs.ts'
import {
  deleteAllRecords,
  deleteRecordsAt,
  type FailedDeletion,
} from '../../client/admin/delete-all-records.ts'
import { logBounds } from '../../client/admin/lag.ts'
import { partitionSizes, replicasOn, type StoredReplica } from '../../client/admin/log-dirs.ts'
import { flatPartitions } from '../../client/admin/requests.ts'
import {
  configsOf,
  createTopics,
  deleteTopics,
  increasePartitions,
} from '../../client/admin/topics.ts'
import {
  type Client,
  EARLIEST,
  KafkaError,
  LAST_STABLE,
  LATEST,
  topicOffsets,
  type TopicMetadata,
} from '../../client/index.ts'
import type { ClusterSession } from './cluster-session.ts'
import type {
  EmptyTopic,
  NewTopic,
  TopicEntry,
  TopicInfo,
  TopicStatsResponse,
  Seen,
} from './contract.ts'
import { liveMetadata, readablePartitions, noLeaderError } from './leaders.ts'
import { ConsoleError, kafkaFailure, requireSeen } from './errors.ts'
import { topicVersion } from './versions.ts'
import { isInternalTopic } from './own-topics.ts'
import { requireWhole } from '../../client/admin/retries.ts'
import { notDone } from '../../client/temporary-errors.ts'

export async function listTopics(session: ClusterSession): Promise<TopicEntry[]> {
  const client = await session.client()
  const { topics } = await liveMetadata(client, null)
  return topics
    .filter(({ name }) => name !== null)
    .map(({ name, partitions, isInternal }) => ({
      name: name!,
      partitions: partitions.length,
      replicas: maxOf(
        partitions.map(({ replicaNodes }) => replicaNodes.length),
        0,
      ),
      isInternal: isInternalTopic({ name, isInternal }),
      leaderless: partitions.filter(({ leaderId }) => leaderId < 0).length,
      behind: partitions.filter((each) => each.isrNodes.length < each.replicaNodes.length).length,
    }))
    .toSorted((one, other) => (one.name < other.name ? -1 : 1))
}

export async function getTopicStats(
  session: ClusterSession,
  { topics: names }: { readonly topics: readonly string[] },
): Promise<TopicStatsResponse> {
  const client = await session.client()
  const { topics } = await liveMetadata(client, names)
  const [{ starts, ends }, sizes, policies] = await Promise.all([
    logBounds(client, topics),
    sizesOf(client, topics),
    policiesOf(client, names),
  ])
  const counts = new Map(topics.map(({ name, partitions }) => [name, partitions.length]))
  const totalOf = (values: ReadonlyMap<string, ReadonlyMap<number, number>>, name: string) =>
    values.get(name)?.size === counts.get(name) ? sumOf(values.get(name)) : null
  const records = names.map((name) => {
    const start = totalOf(starts, name)
    const end = totalOf(ends, name)
    return start === null || end === null ? null : end - start
  })
  return {
    at: session.options.clock.monotonic(),
    records,
    ends: names.map((name) => totalOf(ends, name)),
    bytes: names.map((name) => totalOf(sizes, name)),
    policies: names.map((name) => policies.get(name) ?? null),
  }
}

function sumOf(offsets: ReadonlyMap<number, number> | undefined): number | null {
  if (offsets === undefined || offsets.size === 0) return null
  return [...offsets.values()].reduce((sum, each) => sum + each, 0)
}

/** Returns the total size of all replicas by topic and partition, if every replica is known. */
async function sizesOf(
  client: Client,
  topics: readonly TopicMetadata[],
): Promise<Map<string, Map<number, number>>> {
  const replicas = await knownReplicas(client, topics)
  const sizes = partitionSizes(replicas, (sum, size) => sum + size)
  const current = replicas.filter(({ isFuture }) => !isFuture)
  const counts = partitionSizes(current, (count) => count + 1)
  for (const { topic, partition, replicaNodes } of flatPartitions(topics)) {
    const count = counts.get(topic)?.get(partition) ?? 0
    if (count < replicaNodes.length) sizes.get(topic)?.delete(partition)
  }
  return sizes
}

/** Omits the replicas of brokers that do not respond. */
export async function knownReplicas(
  client: Client,
  topics: readonly TopicMetadata[],
): Promise<StoredReplica[]> {
  const nodes = new Set(
    topics.flatMap(({ partitions }) => partitions.flatMap(({ replicaNodes }) => replicaNodes)),
  )
  const found = Array.from(nodes, (to) => replicasOn(client, to, topics).catch(() => []))
  return (await Promise.all(found)).flat()
}

async function policiesOf(client: Client, names: readonly string[]): Promise<Map<string, string>> {
  const results = await describeTopicConfigs(client, names, ['cleanup.policy'])
  return new Map(
    results.flatMap(({ resourceName, configs }) => {
      const value = configs[0]?.value
      return value ? [[resourceName, value] as const] : []
    }),
  )
}

const UNKNOWN = { isUnknown: true, start: 0, lastStable: 0, end: 0 } as const

export async function describeTopic(
  session: ClusterSession,
  { topic: name }: { readonly topic: string },
): Promise<TopicInfo> {
  const client = await session.client()
  const { topics } = await liveMetadata(client, [name])
  const topic = topics[0]!
  if (topic.errorCode !== errors.NONE) throw new KafkaError(topic.errorCode, `Topic ${name}`)
  const [starts, stable, ends, sizes, described] = await Promise.all([
    topicOffsets(client, topics, EARLIEST),
    topicOffsets(client, topics, LAST_STABLE),
    topicOffsets(client, topics, LATEST),
    sizesOf(client, topics),
    describeTopicConfigs(client, [name]),
  ])
  const configs = requireWhole(described, `Topic ${name}`)[0]?.configs ?? []
  const set = configs.filter(({ configSource }) => configSource === CONFIG_SOURCE.topic)
  return {
    name,
    id: topic.topicId,
    isInternal: isInternalTopic(topic),
    partitions: topic.partitions
      .map((partition) => ({
        partition: partition.partitionIndex,
        leader: partition.leaderId,
        leaderEpoch: partition.leaderEpoch,
        replicas: partition.replicaNodes,
        inSync: partition.isrNodes,
        start: starts.get(name)?.get(partition.partitionIndex) ?? 0,
        lastStable: stable.get(name)?.get(partition.partitionIndex) ?? 0,
        end: ends.get(name)?.get(partition.partitionIndex) ?? 0,
        ...([starts, stable, ends].some((all) => !all.get(name)?.has(partition.partitionIndex)) &&
          UNKNOWN),
        bytes: sizes.get(name)?.get(partition.partitionIndex) ?? null,
      }))
      .toSorted((one, other) => one.partition - other.partition),
    settings: Object.fromEntries(set.map((each) => [each.name, each.value ?? ''])),
    policy: configs.find((each) => each.name === 'cleanup.policy')?.value ?? 'delete',
  }
}

export async function createTopic(
  session: ClusterSession,
  { topic: name, partitions, replicas, settings }: NewTopic,
): Promise<void> {
  const client = await session.client()
  const configs = configsOf(settings)
  const counts = { numPartitions: partitions ?? -1, replicationFactor: replicas ?? -1 }
  const outcomes = await createTopics(client, [{ name, ...counts, configs }])
  const { errorCode, errorMessage } = outcomes[0]!
  if (errorCode !== errors.NONE)
    throw kafkaFailure(`The topic ${notDone(errorCode, 'was', 'created')}`, errorCode, errorMessage)
  await waitForLeaders(client, name, 1)
}

export async function addPartitions(
  session: ClusterSession,
  { topic: name, partitions, seen }: { readonly topic: string; readonly partitions: number } & Seen,
): Promise<void> {
  if (!Number.isInteger(partitions) || partitions >= 2 ** 31) {
    throw new ConsoleError(
      `Invalid value '${partitions}' for partitions: expected an integer below 2^31.`,
      400,
    )
  }
  const client = await session.client()
  await requireSeenTopic(client, name, seen)
  const { errorCode, errorMessage } = (await increasePartitions(client, [name], partitions))[0]!
  if (errorCode !== errors.NONE)
    throw kafkaFailure(
      `The partitions ${notDone(errorCode, 'were', 'added')}`,
      errorCode,
      errorMessage,
    )
  await waitForLeaders(client, name, partitions)
}

export function requireSeenTopic(
  client: Client,
  name: string,
  seen: string | undefined,
): Promise<void> {
  return requireSeen(`Topic ${name}`, seen, async () => {
    const { errorCode, topicId } = (await liveMetadata(client, [name])).topics[0]!
    if (errorCode !== errors.NONE) throw new KafkaError(errorCode, `Topic ${name}`)
    return topicVersion({ id: topicId })
  })
}

const LEADER_WAIT_MS = 5000

/**
 * Waits a limited time until the new partitions have leaders. Brokers learn of them shortly after
 * the controller creates them.
 */
async function waitForLeaders(client: Client, name: string, minPartitions: number): Promise<void> {
  const backoff = new Backoff(client.clock, { timeoutMs: LEADER_WAIT_MS })
  do {
    const { topics } = await client.metadata([name])
    const partitions = topics[0]?.partitions ?? []
    if (partitions.length >= minPartitions && partitions.every(({ leaderId }) => leaderId >= 0))
      return
  } while (await backoff.wait())
}

export async function deleteTopic(
  session: ClusterSession,
  { topic: name, seen }: { readonly topic: string } & Seen,
): Promise<void> {
  const client = await session.client()
  await requireSeenTopic(client, name, seen)
  const { errorCode, errorMessage } = (await deleteTopics(client, [name]))[0]!
  if (errorCode !== errors.NONE)
    throw kafkaFailure(`The topic ${notDone(errorCode, 'was', 'deleted')}`, errorCode, errorMessage)
}

/** Deletes the records of a topic. New records continue from the current end offsets. */
export async function emptyTopic(
  session: ClusterSession,
  { topic: name, ends, seen }: EmptyTopic & Seen,
): Promise<void> {
  const client = await session.client()
  const { leaderless } = await readablePartitions(client, name, null)
  if (leaderless.length > 0) throw noLeaderError(name, leaderless)
  await requireSeenTopic(client, name, seen)
  const failed = await (ends ? deleteBefore(client, name, ends) : deleteAllRecords(client, name))
  if (failed !== undefined) {
    const outcome = notDone(failed.errorCode, 'were', 'deleted')
    const what = `The records of partition ${failed.partition} ${outcome}`
    throw kafkaFailure(what, failed.errorCode, null)
  }
}

async function deleteBefore(
  client: Client,
  topic: string,
  ends: Readonly<Record<number, number>>,
): Promise<FailedDeletion | undefined> {
  const { partitions } = (await liveMetadata(client, [topic])).topics[0]!
  const deletions = partitions.flatMap(({ partitionIndex: partition, leaderId }) => {
    const offset = ends[partition]
    return offset === undefined ? [] : { topic, partition, offset, leaderId }
  })
  for (const [leaderId, led] of Map.groupBy(deletions, (one) => one.leaderId)) {
    for (const [index, { errorCode }] of (await deleteRecordsAt(client, leaderId, led)).entries()) {
      if (errorCode !== errors.NONE) return { partition: led[index]!.partition, errorCode }
    }
  }
  return undefined
}
