// Describes and changes the settings of nodes and topics, including the source of each value.
import { DescribeConfigs } from '../../../protocol/api/32-describe-configs.ts'
import { IncrementalAlterConfigs } from '../../../protocol/api/44-incremental-alter-configs.ts'
import { errors } from '../../../protocol/errors.ts'
import { topicKeys } from '../../config/keys/topic.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { Setting, SettingChange, SettingsOf, SettingSource, TopicKey } from './contract.ts'
import { kafkaFailure } from './errors.ts'

const TOPIC = 2
const BROKER = 4

/** Maps Kafka's ConfigSource IDs to the sources that the page shows. */
const SOURCES: Readonly<Record<number, SettingSource>> = {
  1: 'topic',
  2: 'node',
  3: 'cluster',
  4: 'file',
}
const SET = 0
const DELETE = 1

function resourceOf({ node, topic }: SettingsOf) {
  if (topic !== undefined) return { resourceType: TOPIC, resourceName: topic }
  return { resourceType: BROKER, resourceName: node === undefined ? '' : `${node}` }
}

/** Returns the routing option for a request. A node's settings must be requested from that node. */
function toNode({ node }: SettingsOf): { readonly to?: number } {
  return node === undefined ? {} : { to: node }
}

export async function settingsOf(session: ClusterSession, of: SettingsOf): Promise<Setting[]> {
  const client = await session.client()
  const resources = [{ ...resourceOf(of), configurationKeys: null }]
  const request = { resources, includeSynonyms: true, includeDocumentation: true }
  const { results } = await client.send(DescribeConfigs, request, toNode(of))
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
  { name, value, ...of }: SettingChange,
): Promise<void> {
  const client = await session.client()
  const configs = [{ name, configOperation: value === null ? DELETE : SET, value }]
  const resources = [{ ...resourceOf(of), configs }]
  const draft = { resources, validateOnly: false }
  const { responses } = await client.send(IncrementalAlterConfigs, draft, toNode(of))
  const { errorCode, errorMessage } = responses[0]!
  if (errorCode !== errors.NONE)
    throw kafkaFailure(`Could not change ${name}`, errorCode, errorMessage)
}
