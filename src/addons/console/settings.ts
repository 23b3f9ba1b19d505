// Describes and changes the settings of nodes and topics, including the source of each value.
import { CONFIG_SOURCE, RESOURCE_BROKER, RESOURCE_TOPIC } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import { alterConfigs, describeConfigs } from '../../client/admin/configs.ts'
import { topicKeys } from '../../config/keys/topic.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { SeenSettingChange, Setting, SettingsOf, SettingSource, TopicKey } from './contract.ts'
import { kafkaFailure, requireSeen } from './errors.ts'
import { requireSeenTopic } from './topics.ts'
import { settingVersion } from './versions.ts'

/** Maps Kafka's ConfigSource IDs to the sources that the page shows. */
const SOURCES: Readonly<Record<number, SettingSource>> = {
  [CONFIG_SOURCE.topic]: 'topic',
  [CONFIG_SOURCE.broker]: 'node',
  [CONFIG_SOURCE.clusterDefault]: 'cluster',
  [CONFIG_SOURCE.static]: 'file',
}

function resourceOf({ node, topic }: SettingsOf): [type: number, name: string] {
  return topic === undefined ? [RESOURCE_BROKER, `${node ?? ''}`] : [RESOURCE_TOPIC, topic]
}

export async function settingsOf(session: ClusterSession, of: SettingsOf): Promise<Setting[]> {
  const client = await session.client()
  const [type, resource] = resourceOf(of)
  const details = { includeSynonyms: true, includeDocumentation: true }
  const results = await describeConfigs(client, type, [resource], details)
  const { errorCode, errorMessage, configs } = results[0]!
  if (errorCode !== errors.NONE)
    throw kafkaFailure('Could not read the settings', errorCode, errorMessage)
  return configs
    .map(({ name, value, readOnly, configSource, isSensitive, synonyms, documentation }) => ({
      name,
      value,
      isSecret: isSensitive,
      isReadOnly: readOnly,
      source: SOURCES[configSource] ?? 'default',
      inherited: synonyms.find(({ source }) => source !== configSource)?.value ?? null,
      documentation: htmlToText(documentation ?? ''),
    }))
    .toSorted((one, other) => (one.name < other.name ? -1 : 1))
}

/**
 * Returns Samsa's topic configuration keys as suggestions for a new topic, because DescribeConfigs
 * works only for existing topics. Other clusters may support other keys.
 */
export function keysOfTopics(): Promise<TopicKey[]> {
  const keys = Object.entries(topicKeys)
  return Promise.resolve(keys.map(([name, { doc }]) => ({ name, documentation: doc })))
}

/** Converts Apache Kafka's HTML documentation to plain text. */
function htmlToText(html: string): string {
  const text = html.replace(/<[^>]*>/g, ' ').replace(/\s+/g, ' ')
  const signs = { lt: '<', gt: '>', quot: '"', amp: '&' } as const
  return text.replace(/&(lt|gt|quot|amp);/g, (_, name: keyof typeof signs) => signs[name]).trim()
}

export async function changeSetting(
  session: ClusterSession,
  { name, value, seen, seenOn, seenTopic, ...of }: SeenSettingChange,
): Promise<void> {
  await requireSeen(`The setting ${name}`, seen, async () => {
    const all = await settingsOf(session, seenOn ?? of)
    return settingVersion(all.find((setting) => setting.name === name))
  })
  const client = await session.client()
  if (of.topic !== undefined) await requireSeenTopic(client, of.topic, seenTopic)
  const { errorCode, errorMessage } = await alterConfigs(client, resourceOf(of), [{ name, value }])
  if (errorCode !== errors.NONE)
    throw kafkaFailure(`Could not change ${name}`, errorCode, errorMessage)
}
