// Finds the existing records that a change of the retention or of the cleanup policy would delete.
import { formatCount, plural } from '../../../base/number-text.ts'
import { CONFIG_SOURCE, RESOURCE_BROKER, RESOURCE_TOPIC } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import { type DescribedConfigs, describeConfigs } from '../../client/admin/configs.ts'
import { logBounds } from '../../client/admin/lag.ts'
import { partitionSizes } from '../../client/admin/log-dirs.ts'
import { type Client, type TopicMetadata, topicOffsets } from '../../client/index.ts'
import type { ConfigValue } from '../../config/keys/key.ts'
import { topicKeys } from '../../config/keys/topic.ts'
import { parseLenient } from '../../config/value.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { SettingChange, SettingLoss } from './contract.ts'
import { liveMetadata } from './leaders.ts'
import { knownReplicas } from './topics.ts'

const KEYS = ['cleanup.policy', 'retention.ms', 'retention.bytes'] as const
type Config = DescribedConfigs['configs'][number]
type CleanupKey = (typeof KEYS)[number]
/** Records that expire this soon count as lost, because nobody could save them in time. */
const SOON_MS = 5 * 60_000

/** The limits are Infinity if they do not apply. */
interface Cleanup {
  readonly isCompacted: boolean
  readonly ms: number
  readonly bytes: number
}

interface CleanupChange {
  readonly before: Cleanup
  readonly after: Cleanup
}

interface AffectedTopic {
  readonly metadata: TopicMetadata
  readonly change: CleanupChange
}

/**
 * Returns what a change can delete, by topic. A node's setting affects the topics that do not
 * override it. Kafka deletes whole segments, so an expired record can stay for a while.
 */
export async function previewSetting(
  session: ClusterSession,
  change: SettingChange,
): Promise<SettingLoss[]> {
  const key = KEYS.find((each) => change.name === (change.topic ? each : `log.${each}`))
  if (key === undefined) return []
  const client = await session.client()
  const { topics, brokers, silent } = await liveMetadata(
    client,
    change.topic ? [change.topic] : null,
  )
  const listed = brokers.flatMap(({ nodeId }) => (silent.includes(nodeId) ? [] : nodeId))
  // A node that has just failed is still in the metadata.
  const links = await Promise.allSettled(listed.map((node) => client.link(node)))
  const live = listed.filter((_, index) => links[index]!.status === 'fulfilled')
  if (live.length === 0) return [unknownLoss(change)]
  // Each node applies its own defaults to its replicas, so nodes with equal values are grouped.
  const groups = new Map<string, AffectedTopic & { readonly nodes: number[] }>()
  for (const node of change.node === undefined ? live : [change.node]) {
    const value = change.value ?? (await inheritedValue(client, node, key, change))
    if (value === undefined) return [unknownLoss(change)]
    for (const one of await affectedOn(client, node, topics, { ...change, key, value })) {
      const id = JSON.stringify([one.metadata.name, one.change])
      groups.set(id, { ...one, nodes: [...(groups.get(id)?.nodes ?? []), node] })
    }
  }
  const affected = [...groups.values()].map(({ metadata, change: cleanup, nodes }) => {
    const mayBeThere = (id: number): boolean =>
      nodes.includes(id) || (!live.includes(id) && change.node === undefined)
    const partitions = metadata.partitions.filter(({ replicaNodes }) =>
      replicaNodes.some(mayBeThere),
    )
    return { metadata: { ...metadata, partitions }, change: cleanup }
  })
  return lossesIn(client, affected, session.options.clock.now())
}

function unknownLoss({ topic = 'All topics' }: SettingChange): SettingLoss {
  const message = 'Records may be deleted. The console cannot read the value that applies next.'
  return { topic, message }
}

/** Returns the topics whose cleanup on one node becomes stricter. */
async function affectedOn(
  client: Client,
  node: number,
  topics: readonly TopicMetadata[],
  change: SettingChange & { readonly key: CleanupKey; readonly value: string },
): Promise<AffectedTopic[]> {
  const { key, value } = change
  const overrides: number[] = change.topic === undefined ? [CONFIG_SOURCE.topic] : []
  if (change.topic === undefined && change.node === undefined) overrides.push(CONFIG_SOURCE.broker)
  const isAffected = ({ name, configSource }: Config): boolean =>
    name === key && !overrides.includes(configSource)
  const byName = new Map(topics.map((topic) => [topic.name!, topic]))
  const described = await describeConfigs(client, RESOURCE_TOPIC, [...byName.keys()], {
    keys: KEYS,
    node,
  })
  return described.flatMap(({ resourceName, configs }) => {
    const after = configs.map((config) => (isAffected(config) ? { ...config, value } : config))
    const cleanup = { before: cleanupOf(configs), after: cleanupOf(after) }
    return isStricter(cleanup) ? { metadata: byName.get(resourceName)!, change: cleanup } : []
  })
}

/**
 * Returns the value of a topic's key once an override is removed, or undefined if the broker does
 * not report it. A topic's own synonyms omit keys with another unit, such as log.retention.hours.
 */
async function inheritedValue(
  client: Client,
  node: number,
  key: CleanupKey,
  change: SettingChange,
): Promise<string | undefined> {
  const { from = [], defaultValue } = topicKeys[key]
  const details = { keys: from.map(({ name }) => name), includeSynonyms: true }
  const [broker] = await describeConfigs(client, RESOURCE_BROKER, [`${node}`], details)
  if (broker?.errorCode !== errors.NONE) return undefined
  const removed = change.node === undefined ? CONFIG_SOURCE.clusterDefault : CONFIG_SOURCE.broker
  const synonyms = broker.configs
    .flatMap((config) => config.synonyms)
    .filter(({ name, source }) => name !== change.name || source !== removed)
  for (const { name, times } of from) {
    const value = synonyms.find((synonym) => synonym.name === name)?.value ?? null
    if (value !== null) return times === 1 ? value : String(Number(value) * times)
  }
  return defaultValue!
}

/** Reads the values as the broker does. It rejects an invalid value, which deletes nothing. */
function cleanupOf(configs: readonly Config[]): Cleanup {
  const valueOf = (key: CleanupKey): ConfigValue => {
    const text = configs.find(({ name }) => name === key)?.value ?? ''
    const parsed = parseLenient(topicKeys[key], text)
    return typeof parsed === 'string' ? null : parsed.value
  }
  const policy = valueOf('cleanup.policy')
  const policies = Array.isArray(policy) ? policy : []
  const limit = (key: CleanupKey): number => {
    const value = valueOf(key)
    return policies.includes('delete') && typeof value === 'number' && value >= 0 ? value : Infinity
  }
  const isCompacted = policies.includes('compact')
  return { isCompacted, ms: limit('retention.ms'), bytes: limit('retention.bytes') }
}

function isStricter({ before, after }: CleanupChange): boolean {
  const startsCompacting = after.isCompacted && !before.isCompacted
  return startsCompacting || after.ms < before.ms || after.bytes < before.bytes
}

async function lossesIn(
  client: Client,
  affected: readonly AffectedTopic[],
  now: number,
): Promise<SettingLoss[]> {
  const topics = affected.map(({ metadata }) => metadata)
  const [{ starts, ends }, sizes] = await Promise.all([
    logBounds(client, topics),
    knownReplicas(client, topics).then((replicas) => partitionSizes(replicas, Math.max)),
  ])
  const losses: SettingLoss[] = []
  for (const { metadata, change } of affected) {
    const topic = metadata.name!
    const cutoff = Math.max(0, now + SOON_MS - change.after.ms)
    const isShorter = change.after.ms < change.before.ms
    let kept = starts
    // A broker that goes by the time of arrival also deletes records with a future timestamp.
    if (isShorter) kept = cutoff >= now ? ends : await topicOffsets(client, [metadata], cutoff)
    const logs = metadata.partitions.map(({ partitionIndex: at }): Log => {
      const start = starts.get(topic)?.get(at) ?? NaN
      const end = ends.get(topic)?.get(at) ?? NaN
      const firstKept = kept.get(topic)?.get(at) ?? NaN
      return {
        records: end - start,
        expired: (firstKept < 0 ? end : firstKept) - start,
        bytes: sizes.get(topic)?.get(at) ?? Infinity,
      }
    })
    for (const message of describeLosses(logs, change)) losses.push({ topic, message })
  }
  return losses
}

/** One partition. The counts are NaN if its leader did not respond. */
interface Log {
  readonly records: number
  readonly expired: number
  readonly bytes: number
}

function describeLosses(logs: readonly Log[], { before, after }: CleanupChange): string[] {
  const records = logs.reduce((sum, log) => sum + log.records, 0)
  const expired = logs.reduce((sum, log) => sum + log.expired, 0)
  if (Number.isNaN(records + expired)) {
    return ['Records may be deleted. They cannot be counted, because a partition has no leader.']
  }
  const messages: string[] = []
  if (expired > 0) {
    messages.push(
      `${formatCount(expired)} of ${plural(records, 'record')} will expire now or within ` +
        `${SOON_MS / 60_000} minutes, by their timestamps. Later records expire too, including ` +
        'those that arrive before you confirm.',
    )
  }
  const tooLarge = logs.filter((log) => log.records > 0 && log.bytes > after.bytes).length
  if (after.bytes < before.bytes && tooLarge > 0) {
    const partitions = plural(tooLarge, 'partition')
    messages.push(`The oldest records of ${partitions} above the size limit will be deleted.`)
  }
  if (after.isCompacted && !before.isCompacted && records > 0) {
    messages.push(
      'Compaction will keep only the newest record of each key, and delete records without a key.',
    )
  }
  return messages
}
