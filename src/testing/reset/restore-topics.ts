// Returns topics to their layouts. A topic stays in place if possible, because
// clients handle a new topic ID badly.
import { isDeepStrictEqual } from 'node:util'
import { errors } from '../../../protocol/errors.ts'
import { RESOURCE_TOPIC, type TopicImage } from '../../broker/controller/image.ts'
import type { MetadataTarget, TopicLayout } from '../../broker/controller/restore.ts'
import { isInternalTopic } from '../../broker/handlers/metadata/internal-topics.ts'
import { configsOf, ensureTopics, removeTopics } from '../../client/admin/topics.ts'
import type { NewTopic } from '../../client/admin/topics.ts'
import type { Client } from '../../client/client.ts'
import { KafkaError } from '../../client/errors.ts'
import { imageOf, runningInternals, type StartedCluster } from '../brokers/started.ts'
import { until } from '../waits/waits.ts'
import { settingsOfTopic, type TopicDeclarations } from './declared-topics.ts'

export type Layouts = ReadonlyMap<string, TopicLayout>

const CONTROLLER_TIMEOUT_MS = 30_000
/** After this long, a topic whose followers have not caught up is recreated instead. */
const REPLICATION_TIMEOUT_MS = 5000

/**
 * Restores the partitions, leaders and configuration of these topics. Afterwards, all replicas of a
 * partition have the same records. Returns the topics that were recreated or have new leaders.
 */
export async function restoreLayouts(
  started: StartedCluster,
  client: Client,
  layouts: Layouts,
): Promise<string[]> {
  const topicOf = (name: string) => imageOf(started).topicsByName.get(name)
  const fitting = [...layouts].filter(([name, layout]) => hasReplicas(topicOf(name), layout))
  const isReady = ([name]: readonly [string, TopicLayout]) => isReplicated(started, topicOf(name))
  if (!fitting.every(isReady))
    await until(async () => fitting.every(isReady) || undefined, {
      timeoutMs: REPLICATION_TIMEOUT_MS,
    })
  const kept = new Map(fitting.filter(isReady))
  const others = [...layouts].filter(([name]) => !kept.has(name))
  const recreate = async (topics: typeof others): Promise<void> => {
    await removeTopics(
      client,
      topics.flatMap(([name]) => topicOf(name)?.name ?? []),
    )
    await ensureTopics(client, topics.map(newTopicOf))
  }
  await recreate(others)
  // An automatic creation that was already in progress may have come first.
  await recreate(others.filter(([name, layout]) => !hasReplicas(topicOf(name), layout)))
  const moved = [...kept].filter(([name, { replicas }]) =>
    topicOf(name)!.partitions.some(
      (one, i) => one.leader !== replicas[i]![0] || one.replicas.join() !== replicas[i]!.join(),
    ),
  )
  const isAltered = ([name, { config }]: readonly [string, TopicLayout]): boolean =>
    !isDeepStrictEqual(imageOf(started).config(RESOURCE_TOPIC, name), config)
  if (moved.length > 0 || [...kept].some(isAltered))
    await restoreMetadata(started, { topics: kept })
  await started.nodes?.syncMetadata()
  return [...moved, ...others].map(([name]) => name)
}

/** Deletes the topics without a layout, and restores the layouts of the others. */
export async function restoreTopics(
  started: StartedCluster,
  client: Client,
  layouts: Layouts,
): Promise<void> {
  const names = [...imageOf(started).topicsByName.keys()]
  await removeTopics(
    client,
    names.filter((name) => !layouts.has(name) && !isInternalTopic(name)),
  )
  await restoreLayouts(started, client, layouts)
}

export async function restoreMetadata(
  started: StartedCluster,
  target: MetadataTarget,
): Promise<void> {
  const attempt = async (): Promise<true | undefined> => {
    for (const { metadata } of runningInternals(started)) {
      if (await new Promise((resolve) => metadata.restore(target, resolve))) return true
    }
    return undefined
  }
  if (!(await until(attempt, { timeoutMs: CONTROLLER_TIMEOUT_MS })))
    throw new KafkaError(errors.NOT_CONTROLLER, "restore the cluster's metadata")
  await started.nodes?.syncMetadata()
}

/** Rejects with KafkaError if a topic cannot be created. */
export async function createTopics(
  { projectTopics = [], nodes }: StartedCluster,
  client: Client,
  topics: TopicDeclarations,
  { mayExist = false } = {},
): Promise<void> {
  const replicas = new Map(projectTopics.map((topic) => [topic.name, topic.replicationFactor]))
  const brokers = nodes?.running().length ?? 1
  const requested = Object.entries(topics).map(([name, given]) => {
    const { partitions, config } = settingsOfTopic(name, given)
    const replicationFactor = Math.min(replicas.get(name) ?? -1, brokers)
    return { name, numPartitions: partitions, replicationFactor, configs: configsOf(config) }
  })
  await ensureTopics(client, requested, { mayExist })
}

function hasReplicas(topic: TopicImage | undefined, { replicas }: TopicLayout): boolean {
  return (
    topic?.partitions.length === replicas.length &&
    topic.partitions.every(
      (partition, i) =>
        partition.replicas.length === replicas[i]!.length &&
        partition.replicas.every((id) => replicas[i]!.includes(id)),
    )
  )
}

/** Whether all replicas are in sync, and no records are on their way to a follower. */
function isReplicated({ instruments }: StartedCluster, topic: TopicImage | undefined): boolean {
  return (
    topic?.partitions.every(({ index, replicas, isr }) => {
      if (replicas.length === 1) return true
      const copies = replicas.map((id) =>
        instruments.internals.get(id)?.partitions.localReplica(topic.name, index, topic.id),
      )
      const end = copies.find((one) => one?.state === 'leader')?.highWatermark ?? -1
      return (
        isr.length === replicas.length &&
        copies.every((one) => one?.log.logEndOffset === end && one.state !== 'truncating')
      )
    }) === true
  )
}

function newTopicOf([name, { replicas, config }]: readonly [string, TopicLayout]): NewTopic {
  return {
    name,
    assignments: replicas.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds })),
    configs: Array.from(config, ([key, value]) => ({ name: key, value })),
  }
}
