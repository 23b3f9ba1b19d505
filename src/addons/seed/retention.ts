// Keeps the broker's default retention from deleting a seed's records, and notices if they are gone.
import type { Logger } from '../../../base/logger.ts'
import { IncrementalAlterConfigs } from '../../../protocol/api/44-incremental-alter-configs.ts'
import { CONFIG_SOURCE, EARLIEST } from '../../../protocol/codes.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import type { TopicRequests } from '../../client/admin/topic-requests.ts'
import { timestampRetentionMs } from '../../client/admin/retention.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { fitsPartitions, outlineOf, splitByPartition } from './partitioning.ts'
import { withRetries } from './retry.ts'
import type { SeedRecord, SeedTopic } from './seed.ts'

const LIMIT_KEYS = ['retention.ms', 'retention.bytes']

export interface TopicRetention {
  /** The known values of cleanup.policy, retention.ms and retention.bytes. */
  readonly config: ReadonlyMap<string, string | null>
  /** Whether the seed or the topic itself sets a limit, as opposed to inheriting the broker's. */
  readonly isChosen: boolean
}

export function declaredRetention({ config }: SeedTopic): TopicRetention {
  return { config, isChosen: LIMIT_KEYS.some((key) => config.has(key)) }
}

/** Describes a topic that exists. */
export async function currentRetention(
  requests: TopicRequests,
  topic: SeedTopic,
): Promise<TopicRetention> {
  const found = await requests.describeConfigs(topic.name, ['cleanup.policy', ...LIMIT_KEYS])
  const own = found.configs.filter(({ configSource }) => configSource === CONFIG_SOURCE.topic)
  return {
    config: new Map(found.configs.map(({ name, value }) => [name, value])),
    isChosen:
      declaredRetention(topic).isChosen || own.some(({ name }) => LIMIT_KEYS.includes(name)),
  }
}

/**
 * Sets retention.ms=-1 unless a retention was chosen. The seed does not ask for this setting, so a
 * cluster that rejects it causes only a warning, unless it would delete the records at once.
 */
export async function disableDefaultRetention(
  requests: TopicRequests,
  topic: SeedTopic,
  log: Logger,
): Promise<void> {
  const { client } = requests
  const { config, isChosen } = await currentRetention(requests, topic)
  if (isChosen || config.get('cleanup.policy')?.includes('delete') === false) return
  const { errorCode } =
    (await client.link()).version(IncrementalAlterConfigs) === undefined
      ? { errorCode: errors.UNSUPPORTED_VERSION }
      : await requests.alterConfigs(topic.name, [{ name: 'retention.ms', value: '-1' }])
  if (errorCode === errors.NONE) return
  const { length: partitions } = (await client.topic(topic.name)).partitions
  const retentionMs = await timestampRetentionMs(client, topic.name)
  rejectExpiredRecords({ ...topic, partitions }, retentionMs, client.clock.now())
  log.warn(
    `Cannot set retention.ms=-1 for topic ${topic.name} (${errorName(errorCode)}), so retention ` +
      "may delete the seed's records. Set retention.ms in the topic's config in seed.yaml",
  )
}

/** Throws StartFailure if the newest record of a partition is older than `retentionMs`. */
export function rejectExpiredRecords(
  { name, data, partitions, partitioner }: SeedTopic,
  retentionMs: number,
  nowMs: number,
): void {
  if (data === undefined || !fitsPartitions(data.records, partitions)) return
  const isExpired = ({ timestamp, isRelative }: SeedRecord): boolean =>
    (isRelative ? 0 : nowMs) - timestamp > retentionMs
  const parts = splitByPartition(data.records, partitions, partitioner)
  const index = parts.findIndex((records) => records.length > 0 && records.every(isExpired))
  if (index === -1) return
  throw new StartFailure(
    `Retention would delete the seed's records of ${name}-${index} at once, because they are ` +
      `older than the topic's retention.ms (${retentionMs}). Raise it, or set it to -1.`,
  )
}

/** Whether a partition for which the seed has records no longer starts at offset 0. */
export function hasLostRecords(requests: TopicRequests, topic: SeedTopic): Promise<boolean> {
  return withRetries(requests.client, topic.name, async () => {
    const starts = await requests.offsets(topic.name, EARLIEST)
    const truncated = [...starts.keys()].filter((partition) => starts[partition]! > 0)
    if (truncated.length === 0) return false
    const counts = outlineOf(topic)!.countsIn(starts.length)
    return counts !== undefined && truncated.some((partition) => counts[partition]! > 0)
  })
}
