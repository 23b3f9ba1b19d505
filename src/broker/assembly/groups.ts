// The group coordinator of a broker, with the keys that it obeys.
import type { Clock } from '../../../base/clock.ts'
import type { Deadlines } from '../../../base/deadlines.ts'
import type { Random } from '../../../base/random.ts'
import type { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { type GroupConfig, groupConfig } from '../../config/group.ts'
import { type ConfigLayers, effectiveValue } from '../../config/layers.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { topicConfig } from '../../config/topic.ts'
import { type MetadataImage, RESOURCE_GROUP, RESOURCE_TOPIC } from '../controller/image.ts'
import { knownAssignors } from '../coordinator/group/consumer/epoch.ts'
import type { ConsumerLimits, GroupLimits } from '../coordinator/group/limits.ts'
import { GroupCoordinator } from '../coordinator/registry.ts'
import { GROUP_METADATA_TOPIC } from '../handlers/internal-topics.ts'

export interface GroupParts {
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly random: Random
  readonly codecs: Codecs
  readonly config: BrokerConfig
  image(): MetadataImage
  layers(): ConfigLayers
  /** A shard has stopped and resigned. */
  failed(partition: number, error: unknown): void
  unexpected(error: unknown): void
}

/** Requests that wait in one shard, parked joins and syncs included. */
const MAX_REQUESTS_PER_SHARD = 10_000
const MINUTE_MS = 60_000

export function groupCoordinator(parts: GroupParts): GroupCoordinator {
  const { clock, deadlines, random, codecs, config } = parts
  // Read at every decision, so they are made anew only when the metadata changed.
  let known: { readonly image: MetadataImage; readonly limits: GroupLimits } | undefined
  return new GroupCoordinator({
    clock,
    deadlines,
    random,
    codecs,
    decompressedMaxBytes: config.get('samsa.decompressed.max.bytes'),
    limits: () => {
      const image = parts.image()
      if (known?.image !== image) {
        known = { image, limits: groupLimits(parts.layers(), image) }
      }
      return known.limits
    },
    cluster: () => parts.image(),
    configOf: groupConfigs(parts),
    partitionCount: () =>
      parts.image().topicsByName.get(GROUP_METADATA_TOPIC)?.partitions.length ??
      config.get('offsets.topic.num.partitions'),
    maxOpenRequestsPerShard: MAX_REQUESTS_PER_SHARD,
    commitTimeoutMs: config.get('offsets.commit.timeout.ms'),
    unexpected: (error) => parts.unexpected(error),
    failed: (partition, error) => parts.failed(partition, error),
  })
}

/** Read at every heartbeat: groups without settings of their own share what they have. */
function groupConfigs(parts: GroupParts): (groupId: string) => GroupConfig {
  const none: ReadonlyMap<string, string> = new Map()
  let shared: { readonly image: MetadataImage; readonly config: GroupConfig } | undefined
  return (groupId) => {
    const now = parts.image()
    const overrides = now.config(RESOURCE_GROUP, groupId)
    if (overrides.size > 0) return groupConfig(parts.layers(), overrides)
    if (shared?.image !== now) shared = { image: now, config: groupConfig(parts.layers(), none) }
    return shared.config
  }
}

function groupLimits(layers: ConfigLayers, image: MetadataImage): GroupLimits {
  const topic = topicConfig(layers, image.config(RESOURCE_TOPIC, GROUP_METADATA_TOPIC))
  const eviction = effectiveValue(layers, 'samsa.group.ghost.eviction')
  const profile = effectiveValue(layers, 'samsa.profile')
  return {
    groupMinSessionTimeoutMs: effectiveValue(layers, 'group.min.session.timeout.ms'),
    groupMaxSessionTimeoutMs: effectiveValue(layers, 'group.max.session.timeout.ms'),
    groupMaxSize: effectiveValue(layers, 'group.max.size'),
    initialRebalanceDelayMs: effectiveValue(layers, 'group.initial.rebalance.delay.ms'),
    offsetsRetentionMs: effectiveValue(layers, 'offsets.retention.minutes') * MINUTE_MS,
    offsetsRetentionCheckIntervalMs: effectiveValue(layers, 'offsets.retention.check.interval.ms'),
    maxBatchBytes: topic['max.message.bytes'],
    offsetMetadataMaxBytes: effectiveValue(layers, 'offset.metadata.max.bytes'),
    // Never with more than one broker: members reach the others over connections not seen here.
    ghostEviction:
      image.brokers.size === 1 &&
      (eviction === 'on' || (eviction === 'auto' && profile === 'development')),
    consumer: consumerLimits(layers),
    share: {
      maxSize: effectiveValue(layers, 'group.share.max.size'),
      initializeRetryMs: effectiveValue(layers, 'group.share.initialize.retry.interval.ms'),
    },
    streams: { maxSize: effectiveValue(layers, 'group.streams.max.size') },
  }
}

function consumerLimits(layers: ConfigLayers): ConsumerLimits {
  const policy = effectiveValue(layers, 'group.consumer.migration.policy').toUpperCase()
  return {
    maxSize: effectiveValue(layers, 'group.consumer.max.size'),
    assignors: knownAssignors(effectiveValue(layers, 'group.consumer.assignors')),
    patternIntervalMs: effectiveValue(layers, 'group.consumer.regex.refresh.interval.ms'),
    mayUpgrade: policy === 'BIDIRECTIONAL' || policy === 'UPGRADE',
    mayDowngrade: policy === 'BIDIRECTIONAL' || policy === 'DOWNGRADE',
  }
}
