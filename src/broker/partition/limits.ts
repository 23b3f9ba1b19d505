// Derives the settings of partitions and logs from a topic's effective configuration.
import type { TopicConfig } from '../../config/topic.ts'
import { COMPRESSION_TYPES } from '../../../protocol/records/batch.ts'
import type { TopicLimits } from './replica-manager.ts'

export interface BrokerLimits {
  readonly validateRecords: boolean
  readonly decompressedMaxBytes: number
  readonly agesByArrival: boolean
}

export function topicLimits(config: TopicConfig, broker: BrokerLimits): TopicLimits {
  const policies = config['cleanup.policy']
  return {
    partition: {
      maxMessageBytes: config['max.message.bytes'],
      compacted: policies.includes('compact'),
      compaction: {
        minCleanableDirtyRatio: config['min.cleanable.dirty.ratio'],
        minCompactionLagMs: config['min.compaction.lag.ms'],
        maxCompactionLagMs: config['max.compaction.lag.ms'],
        deleteRetentionMs: config['delete.retention.ms'],
      },
      deletes: policies.includes('delete'),
      logAppendTime: config['message.timestamp.type'] === 'LogAppendTime',
      timestampBeforeMaxMs: config['message.timestamp.before.max.ms'],
      timestampAfterMaxMs: config['message.timestamp.after.max.ms'],
      targetCodec: codecOf(config['compression.type']),
      targetLevel: levelOf(config),
      minInsyncReplicas: config['min.insync.replicas'],
      segmentBytes: segmentBytes(config),
      validateRecords: broker.validateRecords,
      decompressedMaxBytes: broker.decompressedMaxBytes,
      decompressedRecordMaxBytes: config['max.decompressed.message.bytes'],
    },
    log: {
      segmentBytes: segmentBytes(config),
      segmentMs: segmentMs(config),
      segmentJitterMs: config['segment.jitter.ms'],
      segmentIndexBytes: config['segment.index.bytes'],
      indexIntervalBytes: config['index.interval.bytes'],
      flushMessages: config['flush.messages'],
      flushMs: config['flush.ms'],
      fileDeleteDelayMs: config['file.delete.delay.ms'],
      preallocate: config['preallocate'],
      deletes: policies.includes('delete'),
      retentionBytes: orNoLimit(config['retention.bytes']),
      retentionMs: orNoLimit(config['retention.ms']),
      agesByArrival: broker.agesByArrival,
    },
  }
}

/** internal.segment.bytes is Kafka's internal key for tests. It allows sizes below the minimum. */
function segmentBytes(config: TopicConfig): number {
  return config['internal.segment.bytes'] ?? config['segment.bytes']
}

/** The active segment is never compacted, so it must roll within max.compaction.lag.ms. */
function segmentMs(config: TopicConfig): number {
  return config['cleanup.policy'].includes('compact')
    ? Math.min(config['segment.ms'], config['max.compaction.lag.ms'])
    : config['segment.ms']
}

function orNoLimit(value: number): number {
  return value < 0 ? Infinity : value
}

/** Returns the codec id, or -1 for `producer`, which keeps the producer's codec. */
function codecOf(type: string): number {
  if (type === 'producer') return -1
  return type === 'uncompressed' ? 0 : COMPRESSION_TYPES.findIndex((name) => name === type)
}

/**
 * lz4 is always written at the same level (docs/reference/not-supported.md), and snappy has no
 * levels.
 */
function levelOf(config: TopicConfig): number | undefined {
  switch (config['compression.type']) {
    case 'gzip':
      return config['compression.gzip.level']
    case 'zstd':
      return config['compression.zstd.level']
    default:
      return undefined
  }
}
