// Describes the topics of running brokers as declarations, so that another fixture can create the
// same topics.
import { CONFIG_SOURCE } from '../../../protocol/codes.ts'
import { RETAINED_TOPIC, SESSIONS_TOPIC } from '../../addons/mqtt/own-topics.ts'
import { connectClient } from '../../client/client.ts'
import { describeTopicConfigs } from '../../client/admin/configs.ts'
import type { TopicDeclaration } from '../arguments/start-options.ts'
import { isInternalTopic } from '../../broker/handlers/metadata/internal-topics.ts'
import { runningInternals, type StartedCluster } from '../brokers/started.ts'
import type { TopicEnds } from './merge-changes.ts'

export async function topicsOf({
  instruments,
  mqtt,
  nodes,
  port,
}: StartedCluster): Promise<Readonly<Record<string, TopicDeclaration>>> {
  const client = await connectClient({
    network: instruments.network.inner,
    clock: instruments.machineClock,
    bootstrap: (nodes?.ports() ?? [port]).map((one) => ({ host: '127.0.0.1', port: one })),
    clientId: 'samsa-testing',
  })
  try {
    const { topics } = await client.metadata(null)
    const ofMqtt = mqtt === undefined ? [] : [RETAINED_TOPIC, SESSIONS_TOPIC]
    const own = topics.filter(({ name, isInternal }) => !isInternal && !ofMqtt.includes(name!))
    const names = own.map(({ name }) => name!)
    const results = await describeTopicConfigs(client, names)
    return Object.fromEntries(
      own.map(({ name, partitions }) => {
        const configs = results.find((one) => one.resourceName === name)?.configs ?? []
        const config = configs
          .filter((one) => one.configSource === CONFIG_SOURCE.topic && one.value !== null)
          .map((one) => [one.name, one.value!])
        return [name!, { partitions: partitions.length, config: Object.fromEntries(config) }]
      }),
    )
  } finally {
    await client.close()
  }
}

/** Returns the end offsets of the topics that have open partitions. */
export function topicEnds(started: StartedCluster): Map<string, TopicEnds> {
  const topics = new Map<string, TopicEnds & { readonly ends: Map<number, number> }>()
  for (const { partitions } of runningInternals(started)) {
    for (const { topic, topicId: id, index, leads, log } of partitions.opened()) {
      if (!leads) continue
      const ends = topics.get(topic)?.ends ?? new Map<number, number>()
      topics.set(topic, { id, ends: ends.set(index, log.logEndOffset) })
    }
  }
  return topics
}

/** Returns the sorted names of the topics that any running broker knows, except internal ones. */
export function topicNames(started: StartedCluster): string[] {
  const images = runningInternals(started).map(({ metadata }) => metadata.image())
  const names = new Set(images.flatMap(({ topicsByName }) => [...topicsByName.keys()]))
  return [...names].filter((name) => !isInternalTopic(name)).toSorted()
}
