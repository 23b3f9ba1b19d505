// The internal topics and their settings. The same settings apply whether a coordinator or a
// client's Metadata request triggers the creation.
import type { BrokerConfig } from '../../../config/load.ts'

export const GROUP_METADATA_TOPIC = '__consumer_offsets'
export const TRANSACTION_STATE_TOPIC = '__transaction_state'
export const SHARE_GROUP_STATE_TOPIC = '__share_group_state'

export const INTERNAL_TOPICS: ReadonlySet<string> = new Set([
  GROUP_METADATA_TOPIC,
  TRANSACTION_STATE_TOPIC,
  SHARE_GROUP_STATE_TOPIC,
])

export interface InternalTopic {
  readonly name: string
  readonly numPartitions: number
  readonly replicationFactor: number
  readonly configs: readonly { readonly name: string; readonly value: string }[]
}

export function isInternalTopic(name: string): boolean {
  return INTERNAL_TOPICS.has(name)
}

/**
 * Returns the settings with which Apache Kafka creates this internal topic, or undefined for any
 * other topic.
 */
export function internalTopic(config: BrokerConfig, name: string): InternalTopic | undefined {
  switch (name) {
    case GROUP_METADATA_TOPIC:
      return topic(name, {
        numPartitions: config.get('offsets.topic.num.partitions'),
        replicationFactor: config.get('offsets.topic.replication.factor'),
        configs: {
          'compression.type': 'producer',
          'cleanup.policy': 'compact',
          'segment.bytes': config.get('offsets.topic.segment.bytes'),
        },
      })
    case TRANSACTION_STATE_TOPIC:
      return topic(name, {
        numPartitions: config.get('transaction.state.log.num.partitions'),
        replicationFactor: config.get('transaction.state.log.replication.factor'),
        configs: {
          'compression.type': 'uncompressed',
          'min.insync.replicas': config.get('transaction.state.log.min.isr'),
          'cleanup.policy': 'compact',
          'segment.bytes': config.get('transaction.state.log.segment.bytes'),
          'unclean.leader.election.enable': 'false',
        },
      })
    case SHARE_GROUP_STATE_TOPIC:
      return topic(name, {
        numPartitions: config.get('share.coordinator.state.topic.num.partitions'),
        replicationFactor: config.get('share.coordinator.state.topic.replication.factor'),
        configs: {
          'compression.type': 'producer',
          'min.insync.replicas': config.get('share.coordinator.state.topic.min.isr'),
          'cleanup.policy': 'delete',
          'segment.bytes': config.get('share.coordinator.state.topic.segment.bytes'),
          'retention.ms': '-1',
        },
      })
    default:
      return undefined
  }
}

function topic(
  name: string,
  settings: {
    readonly numPartitions: number
    readonly replicationFactor: number
    readonly configs: Readonly<Record<string, string | number>>
  },
): InternalTopic {
  const configs = Object.entries(settings.configs).map(([key, value]) => ({
    name: key,
    value: String(value),
  }))
  return { ...settings, name, configs }
}
