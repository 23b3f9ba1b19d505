// Looks up the partition counts of an application's input topics, and creates and purges its
// internal topics.
import { errors } from '../../../../protocol/errors.ts'
import { type Client, hasCode, KafkaError } from '../../../client/index.ts'
import { printedCommand } from '../../../client/printed-command.ts'
import { internalCountProblem } from '../checks/partition-counts.ts'
import { StreamsError, throwIfAny } from '../errors.ts'
import type { Topology } from '../topology.ts'
import { deleteRecordsAt } from '../../../client/admin/delete-all-records.ts'
import { configsOf, ensureTopics } from '../../../client/admin/topics.ts'
import type { InternalTopic, Names } from './plan.ts'

/**
 * Returns the partition count of each user topic that the topology reads. If the topology uses
 * patterns, the application's existing internal topics are included too.
 */
export async function countPartitions(
  client: Client,
  topology: Topology,
  names: Names,
): Promise<Map<string, number>> {
  const read = topology.whole().topics.filter((topic) => !topology.repartitionTopics.has(topic))
  const global = topology.globalTables.flatMap(({ source }) => source.topics)
  const { topics } = await client.metadata([...read, ...global])
  const counts = new Map<string, number>()
  const missing: string[] = []
  for (const { name, errorCode, partitions } of topics) {
    if (errorCode === errors.NONE) counts.set(name!, partitions.length)
    else if (errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION) missing.push(name!)
    else throw new KafkaError(errorCode, `topic ${name}`)
  }
  if (missing.length === 0) {
    if (!topology.hasPatterns()) return counts
    const isWanted = subscriptionOf(topology, names)
    for (const { name, isInternal, partitions } of (await client.metadata(null)).topics) {
      const isKnown = isWanted(name!, isInternal) || names.isOwn(name!)
      if (isKnown && partitions.length > 0) counts.set(name!, partitions.length)
    }
    return counts
  }
  const what = `the topology reads topics that do not exist: ${missing.join(', ')}`
  throw new StreamsError('MISSING_TOPIC', `${what}; create them before the application starts`)
}

/**
 * Resolves when an output topic is available. A broker also reports a topic as unknown while it
 * auto-creates it, so the topic counts as missing only after the request timeout.
 */
export async function requireOutputTopic(client: Client, topic: string): Promise<void> {
  try {
    await client.topic(topic, true)
  } catch (error) {
    if (!hasCode(error, errors.UNKNOWN_TOPIC_OR_PARTITION)) throw error
    const what = `cannot write to topic ${topic}: it does not exist, and the broker did not create it`
    const command = printedCommand(client.target, 'topics', 'create', topic)
    const hint = `correct the name, or create the topic: ${command}`
    throw new StreamsError('MISSING_TOPIC', `${what}; ${hint}`, error)
  }
}

/**
 * Returns a predicate for the topics that the application reads. Patterns never match Kafka's
 * internal topics.
 */
export function subscriptionOf(
  topology: Topology,
  names: Names,
): (topic: string, isInternal: boolean) => boolean {
  const sources = topology.sources()
  return (topic, isInternal) =>
    sources.some((source) =>
      isInternal ? source.topics.includes(topic) : names.isRead(source, topic),
    )
}

/**
 * Returns the names of the topics that do not exist. Rejects with StreamsError if an existing topic
 * has a different partition count than planned.
 */
export async function findMissingTopics(
  client: Client,
  topics: readonly InternalTopic[],
): Promise<Set<string>> {
  const missing = new Set<string>()
  if (topics.length === 0) return missing
  const { topics: listed } = await client.metadata(topics.map(({ name }) => name))
  for (const topic of topics) {
    const { errorCode, partitions } = listed.find(({ name }) => name === topic.name)!
    if (errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION) missing.add(topic.name)
    else if (errorCode === errors.NONE) throwIfAny(internalCountProblem(topic, partitions.length))
    else throw new KafkaError(errorCode, `topic ${topic.name}`)
  }
  return missing
}

export async function createInternalTopics(
  client: Client,
  topics: readonly InternalTopic[],
): Promise<void> {
  const wanted = topics.map(({ name, partitions, configs }) => {
    return { name, numPartitions: partitions, configs: configsOf(configs) }
  })
  await ensureTopics(client, wanted)
  // Another instance may have created a topic in the meantime.
  for (const topic of topics)
    throwIfAny(internalCountProblem(topic, (await client.topic(topic.name)).partitions.length))
}

/**
 * Deletes the processed records of a repartition topic. An error code in the response is ignored,
 * because the next purge tries again.
 */
export async function purge(
  client: Client,
  topic: string,
  partition: number,
  before: number,
): Promise<void> {
  const found = await client.topic(topic)
  const to = found.partitions.find((each) => each.partitionIndex === partition)?.leaderId ?? -1
  // The worker waits for this call, and the next purge makes up for a failure.
  await deleteRecordsAt(client, to, [{ topic, partition, offset: before }], 0)
}
