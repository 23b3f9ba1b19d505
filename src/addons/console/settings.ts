// Settings of nodes and topics, each with where its value comes from, and their changes.
import { DescribeConfigs } from '../../../protocol/api/32-describe-configs.ts'
import { IncrementalAlterConfigs } from '../../../protocol/api/44-incremental-alter-configs.ts'
import { errors } from '../../../protocol/errors.ts'
import { topicKeys } from '../../config/keys/topic.ts'
import type { Around } from './around.ts'
import type { Setting, SettingChange, SettingsOf, SettingSource, TopicKey } from './contract.ts'
import { refused } from './sentences.ts'

const TOPIC = 2
const BROKER = 4

/** Kafka's numbers. */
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

/** What has to be asked at the node itself. */
function toNode({ node }: SettingsOf): { readonly to?: number } {
  return node === undefined ? {} : { to: node }
}

export async function settingsOf(around: Around, of: SettingsOf): Promise<Setting[]> {
  const client = await around.client()
  const resources = [{ ...resourceOf(of), configurationKeys: null }]
  const wish = { resources, includeSynonyms: true, includeDocumentation: true }
  const { results } = await client.send(DescribeConfigs, wish, toNode(of))
  const { errorCode, errorMessage, configs } = results[0]!
  if (errorCode !== errors.NONE)
    throw refused('Could not read the settings', errorCode, errorMessage)
  return configs
    .map(({ name, value, readOnly, configSource, isSensitive, synonyms, documentation }) => ({
      name,
      value,
      isSecret: isSensitive,
      isReadOnly: readOnly,
      source: SOURCES[configSource] ?? 'default',
      inherited: synonyms.find(({ source }) => source !== configSource)?.value ?? null,
      documentation: plain(documentation ?? ''),
    }))
    .toSorted((one, other) => (one.name < other.name ? -1 : 1))
}

/** Offered for a new topic, which cannot be described yet. A cluster may know others. */
export function keysOfTopics(): Promise<TopicKey[]> {
  const keys = Object.entries(topicKeys)
  return Promise.resolve(keys.map(([name, { doc }]) => ({ name, documentation: doc })))
}

/** Apache Kafka writes its documentation for a web page. */
function plain(html: string): string {
  const text = html.replace(/<[^>]*>/g, ' ').replace(/\s+/g, ' ')
  const signs = { lt: '<', gt: '>', quot: '"', amp: '&' } as const
  return text.replace(/&(lt|gt|quot|amp);/g, (_, name: keyof typeof signs) => signs[name]).trim()
}

export async function changeSetting(
  around: Around,
  { name, value, ...of }: SettingChange,
): Promise<void> {
  const client = await around.client()
  const configs = [{ name, configOperation: value === null ? DELETE : SET, value }]
  const resources = [{ ...resourceOf(of), configs }]
  const draft = { resources, validateOnly: false }
  const { responses } = await client.send(IncrementalAlterConfigs, draft, toNode(of))
  const { errorCode, errorMessage } = responses[0]!
  if (errorCode !== errors.NONE) throw refused(`Could not change ${name}`, errorCode, errorMessage)
}
