// Topic keys, each with the broker keys that it falls back to.
import { boolean, double, int, list, long, LONG_MAX, string } from './key.ts'

export const topicKeys = {
  'cleanup.policy': list('delete', {
    distinct: true,
    oneOf: ['compact', 'delete'],
    from: [{ name: 'log.cleanup.policy', times: 1 }],
    doc:
      'How old records are removed: `delete` (by age or size), `compact` (keep the latest ' +
      'record for each key), both, or empty for neither.',
  }),
  'compression.gzip.level': int(-1, {
    min: 1,
    max: 9,
    or: -1,
    from: [{ name: 'compression.gzip.level', times: 1 }],
    doc: "Compression level for gzip (-1 uses the library's default).",
  }),
  'compression.lz4.level': int(9, {
    min: 1,
    max: 17,
    from: [{ name: 'compression.lz4.level', times: 1 }],
    used: false,
    doc: 'Compression level for lz4.',
  }),
  'compression.type': string('producer', {
    oneOf: ['uncompressed', 'zstd', 'lz4', 'snappy', 'gzip', 'producer'],
    from: [{ name: 'compression.type', times: 1 }],
    doc: 'Compression codec for stored batches (`producer` keeps the codec that the producer used).',
  }),
  'compression.zstd.level': int(3, {
    min: -131072,
    max: 22,
    from: [{ name: 'compression.zstd.level', times: 1 }],
    doc: 'Compression level for zstd.',
  }),
  'delete.retention.ms': long(86400000, {
    min: 0,
    from: [{ name: 'log.cleaner.delete.retention.ms', times: 1 }],
    doc: 'How long tombstones (delete markers) are retained in a compacted topic.',
  }),
  'errors.deadletterqueue.group.enable': boolean(false, {
    doc: 'Whether share groups can use this topic as a dead letter topic.',
  }),
  'file.delete.delay.ms': long(60000, {
    min: 0,
    from: [{ name: 'log.segment.delete.delay.ms', times: 1 }],
    doc: 'Delay before the files of a removed segment are deleted from disk.',
  }),
  'flush.messages': long(LONG_MAX, {
    min: 1,
    from: [{ name: 'log.flush.interval.messages', times: 1 }],
    doc: 'Number of appended records after which the log is flushed to disk (fsync).',
  }),
  'flush.ms': long(LONG_MAX, {
    min: 0,
    from: [
      { name: 'log.flush.interval.ms', times: 1 },
      { name: 'log.flush.scheduler.interval.ms', times: 1 },
    ],
    doc: 'Time after which the log is flushed to disk (fsync).',
  }),
  'follower.replication.throttled.replicas': list('', {
    pattern: /^(\*|\d+:\d+)?$/,
    shape: '* or partition:broker entries',
    doc:
      'Replicas that are throttled on the follower side, as `partition:broker` entries or `*` ' +
      'for all.',
  }),
  'index.interval.bytes': int(4096, {
    min: 0,
    from: [{ name: 'log.index.interval.bytes', times: 1 }],
    doc: 'Number of bytes appended between entries in the offset index.',
  }),
  'internal.segment.bytes': int(null, {
    internal: true,
    doc: 'Segment size below the usual minimum, for tests.',
  }),
  'leader.replication.throttled.replicas': list('', {
    pattern: /^(\*|\d+:\d+)?$/,
    shape: '* or partition:broker entries',
    doc:
      'Replicas that are throttled on the leader side, as `partition:broker` entries or `*` ' +
      'for all.',
  }),
  'local.retention.bytes': long(-2, {
    min: -2,
    from: [{ name: 'log.local.retention.bytes', times: 1 }],
    used: false,
    doc: 'Size retained on local disk with tiered storage (-2 uses `retention.bytes`).',
  }),
  'local.retention.ms': long(-2, {
    min: -2,
    from: [{ name: 'log.local.retention.ms', times: 1 }],
    used: false,
    doc: 'Retention time on local disk with tiered storage (-2 uses `retention.ms`).',
  }),
  'max.compaction.lag.ms': long(LONG_MAX, {
    min: 1,
    from: [{ name: 'log.cleaner.max.compaction.lag.ms', times: 1 }],
    doc: 'Maximum time before a record in a compacted topic becomes eligible for compaction.',
  }),
  'max.decompressed.message.bytes': int(2147483639, {
    min: 1,
    max: 2147483639,
    from: [{ name: 'max.decompressed.message.bytes', times: 1 }],
    doc: 'Maximum uncompressed size of one record in a compressed batch.',
  }),
  'max.message.bytes': int(1048588, {
    min: 0,
    from: [{ name: 'message.max.bytes', times: 1 }],
    doc: 'Maximum size of a record batch.',
  }),
  'message.timestamp.after.max.ms': long(3600000, {
    min: 0,
    from: [{ name: 'log.message.timestamp.after.max.ms', times: 1 }],
    doc: "Maximum time by which a record's timestamp can be ahead of the broker's clock.",
  }),
  'message.timestamp.before.max.ms': long(LONG_MAX, {
    min: 0,
    from: [{ name: 'log.message.timestamp.before.max.ms', times: 1 }],
    doc: "Maximum time by which a record's timestamp can be behind the broker's clock.",
  }),
  'message.timestamp.type': string('CreateTime', {
    oneOf: ['CreateTime', 'LogAppendTime'],
    from: [{ name: 'log.message.timestamp.type', times: 1 }],
    doc:
      "Whether a record's timestamp is set by the producer (`CreateTime`) or by the broker " +
      '(`LogAppendTime`).',
  }),
  'min.cleanable.dirty.ratio': double(0.5, {
    min: 0,
    max: 1,
    from: [{ name: 'log.cleaner.min.cleanable.ratio', times: 1 }],
    doc: 'Minimum fraction of the log that must be uncompacted before compaction runs.',
  }),
  'min.compaction.lag.ms': long(0, {
    min: 0,
    from: [{ name: 'log.cleaner.min.compaction.lag.ms', times: 1 }],
    doc: 'Minimum age of a record before it can be compacted.',
  }),
  'min.insync.replicas': int(1, {
    min: 1,
    from: [{ name: 'min.insync.replicas', times: 1 }],
    doc: 'Minimum number of in-sync replicas required for a write with `acks=all`.',
  }),
  preallocate: boolean(false, {
    from: [{ name: 'log.preallocate', times: 1 }],
    doc: 'Whether to preallocate the file of a new segment at its full size.',
  }),
  'remote.copy.lag.bytes': long(-1, {
    min: -1,
    from: [{ name: 'log.remote.copy.lag.bytes', times: 1 }],
    used: false,
    doc: 'Amount of data that stays local before segments are copied to tiered storage.',
  }),
  'remote.copy.lag.ms': long(0, {
    min: -1,
    from: [{ name: 'log.remote.copy.lag.ms', times: 1 }],
    used: false,
    doc: 'Delay before segments are copied to tiered storage.',
  }),
  'remote.log.copy.disable': boolean(false, {
    used: false,
    doc: 'Whether to stop copying segments to tiered storage.',
  }),
  'remote.log.delete.on.disable': boolean(false, {
    used: false,
    doc: 'Whether to delete the segments in tiered storage when tiered storage is disabled.',
  }),
  'remote.storage.enable': boolean(false, {
    used: false,
    doc: 'Whether this topic uses tiered storage (Samsa does not support tiered storage).',
  }),
  'retention.bytes': long(-1, {
    from: [{ name: 'log.retention.bytes', times: 1 }],
    doc: 'Size of a partition above which its oldest segments are deleted (-1 means no limit).',
  }),
  'retention.ms': long(604800000, {
    min: -1,
    from: [
      { name: 'log.retention.ms', times: 1 },
      { name: 'log.retention.minutes', times: 60000 },
      { name: 'log.retention.hours', times: 3600000 },
    ],
    doc: 'Age after which segments are deleted (-1 means no limit).',
  }),
  'segment.bytes': int(1073741824, {
    min: 1048576,
    belowMin: 'for smaller segments, set internal.segment.bytes',
    from: [{ name: 'log.segment.bytes', times: 1 }],
    doc: 'Size at which the log rolls to a new segment (below 1 MiB, use `internal.segment.bytes`).',
  }),
  'segment.index.bytes': int(10485760, {
    min: 4,
    from: [{ name: 'log.index.size.max.bytes', times: 1 }],
    doc: 'Maximum size of an index file.',
  }),
  'segment.jitter.ms': long(0, {
    min: 0,
    from: [
      { name: 'log.roll.jitter.ms', times: 1 },
      { name: 'log.roll.jitter.hours', times: 3600000 },
    ],
    doc:
      'Maximum random jitter subtracted from `segment.ms`, so that segments do not all roll ' +
      'at the same time.',
  }),
  'segment.ms': long(604800000, {
    min: 1,
    from: [
      { name: 'log.roll.ms', times: 1 },
      { name: 'log.roll.hours', times: 3600000 },
    ],
    doc: 'Age at which the log rolls to a new segment, even if the current one is not full.',
  }),
  'unclean.leader.election.enable': boolean(false, {
    from: [{ name: 'unclean.leader.election.enable', times: 1 }],
    doc: 'Whether an out-of-sync replica can be elected leader, which can lose records.',
  }),
} as const
