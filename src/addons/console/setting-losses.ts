// Finds the existing records that a change of the retention or of the cleanup policy would delete.
import { formatCount, plural } from '../../../base/number-text.ts'
import { CONFIG_SOURCE, RESOURCE_BROKER } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import {
  type DescribedConfigs,
  describeConfigs,
  describeTopicConfigs,
} from '../../client/configs.ts'
import {
  type Client,
  EARLIEST,
  LATEST,
  type TopicMetadata,
  topicOffsets,
} from '../../client/index.ts'
import { topicKeys } from '../../config/keys/topic.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { SettingChange, SettingLoss } from './contract.ts'
import { liveMetadata } from './leaders.ts'
import { sizesOf } from './topics.ts'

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

/**
 * Returns what a change can delete, by topic. A node's setting affects the topics that do not
 * override it. The numbers are upper bounds, because Kafka deletes whole segments.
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
  const node = change.node ?? brokers.find(({ nodeId }) => !silent.includes(nodeId))?.nodeId
  const value = change.value ?? (await inheritedValue(client, node, key, change))
  if (value === undefined) {
    const message = 'Records may be deleted. The console cannot read the value that applies next.'
    return [{ topic: change.topic ?? 'All topics', message }]
  }
  const names = topics.flatMap(({ name }) => name ?? [])
  const changes = new Map<string, CleanupChange>()
  for (const { resourceName, configs } of await describeTopicConfigs(client, names, KEYS)) {
    const isAffected = ({ name, configSource }: Config): boolean =>
      name === key && (change.topic !== undefined || configSource !== CONFIG_SOURCE.topic)
    const after = configs.map((config) => (isAffected(config) ? { ...config, value } : config))
    changes.set(resourceName, { before: cleanupOf(configs), after: cleanupOf(after) })
  }
  const stricter = topics.filter(({ name }) => isStricter(changes.get(name!)!))
  return lossesIn(client, stricter, changes, session.options.clock.now())
}

/**
 * Returns the value of a topic's key once an override is removed, or undefined if the broker does
 * not report it. A topic's own synonyms omit keys with another unit, such as log.retention.hours.
 */
async function inheritedValue(
  client: Client,
  node: number | undefined,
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

function cleanupOf(configs: readonly Config[]): Cleanup {
  const values = new Map(configs.map(({ name, value }) => [name, value]))
  const policy = values.get('cleanup.policy') ?? ''
  // The broker rejects a value that is not a number.
  const limit = (key: string): number => {
    const text = values.get(key)?.trim() ?? ''
    return policy.includes('delete') && /^\+?\d+$/.test(text) ? Number(text) : Infinity
  }
  const isCompacted = policy.includes('compact')
  return { isCompacted, ms: limit('retention.ms'), bytes: limit('retention.bytes') }
}

function isStricter({ before, after }: CleanupChange): boolean {
  const startsCompacting = after.isCompacted && !before.isCompacted
  return startsCompacting || after.ms < before.ms || after.bytes < before.bytes
}

async function lossesIn(
  client: Client,
  topics: readonly TopicMetadata[],
  changes: ReadonlyMap<string, CleanupChange>,
  now: number,
): Promise<SettingLoss[]> {
  const [starts, ends, sizes] = await Promise.all([
    topicOffsets(client, topics, EARLIEST),
    topicOffsets(client, topics, LATEST),
    sizesOf(client, topics),
  ])
  const losses: SettingLoss[] = []
  for (const metadata of topics) {
    const topic = metadata.name!
    const change = changes.get(topic)!
    const cutoff = Math.max(0, now + SOON_MS - change.after.ms)
    const isShorter = change.after.ms < change.before.ms
    const kept = isShorter ? await topicOffsets(client, [metadata], cutoff) : starts
    const logs = metadata.partitions.map(({ partitionIndex: at, replicaNodes }): Log => {
      const start = starts.get(topic)?.get(at) ?? NaN
      const end = ends.get(topic)?.get(at) ?? NaN
      const firstKept = kept.get(topic)?.get(at) ?? NaN
      return {
        records: end - start,
        expired: (firstKept < 0 ? end : firstKept) - start,
        bytes: (sizes.get(topic)?.get(at) ?? Infinity) / replicaNodes.length,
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
      `Up to ${formatCount(expired)} of ${plural(records, 'record')} will be deleted. ` +
        `They are older than the retention time, or will be within ${SOON_MS / 60_000} minutes.`,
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
