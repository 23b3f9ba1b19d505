// Configures topics at each start. A seed would leave the topics of an earlier run as they are.
import kafkajs, { type Kafka } from 'kafkajs'

/** The values of configuration keys, by topic. */
export type TopicConfigs = Record<string, Record<string, string | number>>

/** Sets the given keys of existing topics, and keeps their other keys. */
export async function configureTopics(kafka: Kafka, configs: TopicConfigs): Promise<void> {
  const type = kafkajs.ConfigResourceTypes.TOPIC
  const admin = kafka.admin()
  await admin.connect()
  const described = await admin.describeConfigs({
    resources: Object.keys(configs).map((name) => ({ type, name })),
    includeSynonyms: false,
  })
  // AlterConfigs resets every key that the request omits.
  const resources = described.resources.map(({ resourceName, configEntries }) => {
    const present = configEntries
      .filter(({ configSource }) => configSource === kafkajs.ConfigSource.TOPIC_CONFIG)
      .map(({ configName, configValue }) => [configName, configValue] as const)
    const merged = Object.entries({ ...Object.fromEntries(present), ...configs[resourceName] })
    const entries = merged.map(([name, value]) => ({ name, value: String(value) }))
    return { type, name: resourceName, configEntries: entries }
  })
  await admin.alterConfigs({ resources, validateOnly: false })
  await admin.disconnect()
}
