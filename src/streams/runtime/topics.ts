// The topics of an application on the cluster: how many partitions those of the user have, and
// those that the application makes for itself.
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { errors } from '../../../protocol/errors.ts'
import { createTopics } from '../../client/admin.ts'
import { type Client, KafkaError } from '../../client/index.ts'
import { StreamsError } from '../errors.ts'
import type { Topology } from '../topology.ts'
import type { InternalTopic, Names } from './plan.ts'

/** Partitions by topic, of all that the topology reads and did not make. With patterns, those
 * that it has made are there too. */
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

/** A test for the topics that the application reads. Patterns leave out those of Kafka itself. */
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

/** Makes what is not there. A topic with other partitions than planned belongs to an older
 * topology. */
export async function createInternalTopics(
  client: Client,
  topics: readonly InternalTopic[],
): Promise<void> {
  if (topics.length === 0) return
  const draft = topics.map(({ name, partitions, configs }) => ({
    name,
    numPartitions: partitions,
    configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
  }))
  for (const { name, errorCode, errorMessage } of await createTopics(client, draft)) {
    if (errorCode === errors.NONE || errorCode === errors.TOPIC_ALREADY_EXISTS) continue
    throw new KafkaError(errorCode, `create topic ${name} ${errorMessage ?? ''}`)
  }
  for (const { name, partitions } of topics) {
    const found = await client.topic(name)
    if (found.partitions.length === partitions) continue
    const what = `${name} has ${found.partitions.length} partitions, the topology needs ${partitions}`
    const hint = 'delete it, or give the application another id'
    throw new StreamsError('NOT_COPARTITIONED', `${what}; ${hint}`)
  }
}

/** Deletes what was processed. It is tried again with the next round, so a refusal is no failure.
 * */
export async function purge(
  client: Client,
  topic: string,
  partition: number,
  before: number,
): Promise<void> {
  const found = await client.topic(topic)
  const to = found.partitions.find((each) => each.partitionIndex === partition)?.leaderId ?? 'any'
  const partitions = [{ partitionIndex: partition, offset: before }]
  const draft = { topics: [{ name: topic, partitions }], timeoutMs: client.requestTimeoutMs }
  await client.send(DeleteRecords, draft, { to })
}
