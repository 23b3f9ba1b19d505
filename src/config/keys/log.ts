// Broker keys for logs: segments, retention, compaction and tiered storage.
import { boolean, double, int, list, long, LONG_MAX, string } from './key.ts'

export const logKeys = {
  'compression.gzip.level': int(-1, {
    min: 1,
    max: 9,
    or: -1,
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `compression.gzip.level`.',
  }),
  'compression.lz4.level': int(9, {
    min: 1,
    max: 17,
    dynamic: 'cluster-wide',
    used: false,
    doc: 'Default for the topic key `compression.lz4.level`.',
  }),
  'compression.type': string('producer', {
    oneOf: ['uncompressed', 'zstd', 'lz4', 'snappy', 'gzip', 'producer'],
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `compression.type`.',
  }),
  'compression.zstd.level': int(3, {
    min: -131072,
    max: 22,
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `compression.zstd.level`.',
  }),
  'cordoned.log.dirs': list('', {
    directories: true,
    distinct: true,
    dynamic: 'per-broker',
    doc:
      'Log directories that accept no new partitions, or `*` for all (requires ' +
      'metadata.version 30 or later; replicas cannot be assigned to a broker whose ' +
      'directories are all cordoned).',
  }),
  'log.cleaner.backoff.ms': long(15000, {
    min: 0,
    dynamic: 'cluster-wide',
    doc: 'How long the log cleaner sleeps when there is nothing to compact.',
  }),
  'log.cleaner.dedupe.buffer.size': long(134217728, {
    dynamic: 'cluster-wide',
    doc: 'Memory for the map that the log cleaner uses to deduplicate keys.',
  }),
  'log.cleaner.delete.retention.ms': long(86400000, {
    min: 0,
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `delete.retention.ms`.',
  }),
  'log.cleaner.enable': boolean(true, {
    doc: 'Whether to run the log cleaner, which compacts topics with `cleanup.policy=compact`.',
  }),
  'log.cleaner.io.buffer.load.factor': double(0.9, {
    dynamic: 'cluster-wide',
    doc: "Maximum fill ratio of the log cleaner's deduplication map.",
  }),
  'log.cleaner.io.buffer.size': int(524288, {
    min: 0,
    dynamic: 'cluster-wide',
    doc: "Size of the log cleaner's I/O buffers.",
  }),
  'log.cleaner.io.max.bytes.per.second': double('1.7976931348623157E308', {
    dynamic: 'cluster-wide',
    doc: 'Maximum number of bytes per second that the log cleaner reads and writes.',
  }),
  'log.cleaner.max.compaction.lag.ms': long(LONG_MAX, {
    min: 1,
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `max.compaction.lag.ms`.',
  }),
  'log.cleaner.min.cleanable.ratio': double(0.5, {
    min: 0,
    max: 1,
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `min.cleanable.dirty.ratio`.',
  }),
  'log.cleaner.min.compaction.lag.ms': long(0, {
    min: 0,
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `min.compaction.lag.ms`.',
  }),
  'log.cleaner.threads': int(1, {
    min: 0,
    dynamic: 'cluster-wide',
    used: false,
    doc: 'Number of log cleaner threads (Samsa uses one thread).',
  }),
  'log.cleanup.policy': list('delete', {
    distinct: true,
    oneOf: ['compact', 'delete'],
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `cleanup.policy`.',
  }),
  'log.dir': list('/tmp/kafka-logs', {
    holds: 'path',
    notInFile: 'Choose the directory with the key data-dir.',
    directories: true,
    distinct: true,
    notEmpty: true,
    doc: 'Directory for topics and metadata, used when `log.dirs` is not set.',
  }),
  'log.dir.failure.timeout.ms': long(30000, {
    min: 1,
    doc:
      'How long the broker tries to report a failed log directory to the controller before it ' +
      'shuts down.',
  }),
  'log.dirs': list(null, {
    holds: 'path',
    notInFile: 'Choose the directory with the key data-dir.',
    directories: true,
    distinct: true,
    notEmpty: true,
    doc:
      'Comma-separated directories for topic data (by default, the first also holds the ' +
      'metadata log).',
  }),
  'log.flush.interval.messages': long(LONG_MAX, {
    min: 1,
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `flush.messages`.',
  }),
  'log.flush.interval.ms': long(null, {
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `flush.ms`.',
  }),
  'log.flush.offset.checkpoint.interval.ms': int(60000, {
    min: 0,
    doc: 'Interval at which the recovery point checkpoint file is written.',
  }),
  'log.flush.scheduler.interval.ms': long(LONG_MAX, {
    doc:
      'Interval between checks for logs to flush, and the default for `flush.ms` if ' +
      '`log.flush.interval.ms` is not set.',
  }),
  'log.flush.start.offset.checkpoint.interval.ms': int(60000, {
    min: 0,
    doc: 'Interval at which the log start offset checkpoint file is written.',
  }),
  'log.index.interval.bytes': int(4096, {
    min: 0,
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `index.interval.bytes`.',
  }),
  'log.index.size.max.bytes': int(10485760, {
    min: 4,
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `segment.index.bytes`.',
  }),
  'log.initial.task.delay.ms': long(30000, {
    min: 0,
    internal: true,
    doc: 'Delay after startup before retention and compaction first run (for tests).',
  }),
  'log.local.retention.bytes': long(-2, {
    min: -2,
    dynamic: 'cluster-wide',
    used: false,
    doc: 'Default for the topic key `local.retention.bytes`.',
  }),
  'log.local.retention.ms': long(-2, {
    min: -2,
    dynamic: 'cluster-wide',
    used: false,
    doc: 'Default for the topic key `local.retention.ms`.',
  }),
  'log.message.timestamp.after.max.ms': long(3600000, {
    min: 0,
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `message.timestamp.after.max.ms`.',
  }),
  'log.message.timestamp.before.max.ms': long(LONG_MAX, {
    min: 0,
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `message.timestamp.before.max.ms`.',
  }),
  'log.message.timestamp.type': string('CreateTime', {
    oneOf: ['CreateTime', 'LogAppendTime'],
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `message.timestamp.type`.',
  }),
  'log.preallocate': boolean(false, {
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `preallocate`.',
  }),
  'log.remote.copy.lag.bytes': long(-1, {
    min: -1,
    dynamic: 'cluster-wide',
    used: false,
    doc: 'Default for the topic key `remote.copy.lag.bytes`.',
  }),
  'log.remote.copy.lag.ms': long(0, {
    min: -1,
    dynamic: 'cluster-wide',
    used: false,
    doc: 'Default for the topic key `remote.copy.lag.ms`.',
  }),
  'log.retention.bytes': long(-1, {
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `retention.bytes`.',
  }),
  'log.retention.check.interval.ms': long(300000, {
    min: 1,
    doc: 'Interval between checks for segments that are past their retention limit.',
  }),
  'log.retention.hours': int(168, {
    notZero: true,
    doc:
      'Default for the topic key `retention.ms`, in hours, used if neither `log.retention.ms` ' +
      'nor `log.retention.minutes` is set.',
  }),
  'log.retention.minutes': int(null, {
    notZero: true,
    doc:
      'Default for the topic key `retention.ms`, in minutes, used if `log.retention.ms` is ' +
      'not set.',
  }),
  'log.retention.ms': long(null, {
    notZero: true,
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `retention.ms`.',
  }),
  'log.roll.hours': int(168, {
    min: 1,
    doc: 'Default for the topic key `segment.ms`, in hours, used if `log.roll.ms` is not set.',
  }),
  'log.roll.jitter.hours': int(0, {
    min: 0,
    doc:
      'Default for the topic key `segment.jitter.ms`, in hours, used if `log.roll.jitter.ms` ' +
      'is not set.',
  }),
  'log.roll.jitter.ms': long(null, {
    min: 0,
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `segment.jitter.ms`.',
  }),
  'log.roll.ms': long(null, {
    min: 1,
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `segment.ms`.',
  }),
  'log.segment.bytes': int(1073741824, {
    min: 1048576,
    belowMin: 'for smaller segments, set internal.segment.bytes on a topic',
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `segment.bytes`.',
  }),
  'log.segment.delete.delay.ms': long(60000, {
    min: 0,
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `file.delete.delay.ms`.',
  }),
  'max.decompressed.message.bytes': int(2147483639, {
    min: 1,
    max: 2147483639,
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `max.decompressed.message.bytes`.',
  }),
  'message.max.bytes': int(1048588, {
    min: 0,
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `max.message.bytes`.',
  }),
  'min.insync.replicas': int(1, {
    inTests: 'run',
    min: 1,
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `min.insync.replicas`.',
  }),
  'num.recovery.threads.per.data.dir': int(2, {
    min: 1,
    dynamic: 'cluster-wide',
    used: false,
    doc:
      'Number of threads per data directory that recover logs at startup (Samsa uses one ' +
      'thread).',
  }),
  'producer.id.expiration.check.interval.ms': int(600000, {
    min: 1,
    internal: true,
    doc: 'Interval between checks for expired producer ids.',
  }),
  'producer.id.expiration.ms': int(86400000, {
    min: 1,
    dynamic: 'cluster-wide',
    doc: "How long a partition keeps a producer's sequence numbers after the producer's last write.",
  }),
  'remote.fetch.max.wait.ms': int(500, {
    min: 1,
    dynamic: 'cluster-wide',
    used: false,
    doc: 'Maximum time to wait for a read from tiered storage.',
  }),
  'remote.list.offsets.request.timeout.ms': long(30000, {
    min: 1,
    dynamic: 'cluster-wide',
    used: false,
    doc: 'Timeout for ListOffsets requests that read from tiered storage.',
  }),
  'remote.log.index.file.cache.total.size.bytes': long(1073741824, {
    min: 1,
    dynamic: 'cluster-wide',
    used: false,
    doc: 'Disk space for caching indexes fetched from tiered storage.',
  }),
  'remote.log.index.file.cache.ttl.ms': long(900000, {
    min: -1,
    internal: true,
    used: false,
    doc: 'How long unused indexes from tiered storage stay in the cache.',
  }),
  'remote.log.manager.copier.thread.pool.size': int(10, {
    min: 1,
    dynamic: 'cluster-wide',
    used: false,
    doc: 'Number of threads that copy segments to tiered storage.',
  }),
  'remote.log.manager.copy.max.bytes.per.second': long(LONG_MAX, {
    min: 1,
    dynamic: 'cluster-wide',
    used: false,
    doc: 'Maximum number of bytes per second copied to tiered storage.',
  }),
  'remote.log.manager.copy.quota.window.num': int(11, {
    min: 1,
    used: false,
    doc: 'Number of samples kept for the tiered storage copy quota.',
  }),
  'remote.log.manager.copy.quota.window.size.seconds': int(1, {
    min: 1,
    used: false,
    doc: 'Duration of each sample for the tiered storage copy quota.',
  }),
  'remote.log.manager.expiration.thread.pool.size': int(10, {
    min: 1,
    dynamic: 'cluster-wide',
    used: false,
    doc: 'Number of threads that delete expired segments from tiered storage.',
  }),
  'remote.log.manager.fetch.max.bytes.per.second': long(LONG_MAX, {
    min: 1,
    dynamic: 'cluster-wide',
    used: false,
    doc: 'Maximum number of bytes per second fetched from tiered storage.',
  }),
  'remote.log.manager.fetch.quota.window.num': int(11, {
    min: 1,
    used: false,
    doc: 'Number of samples kept for the tiered storage fetch quota.',
  }),
  'remote.log.manager.fetch.quota.window.size.seconds': int(1, {
    min: 1,
    used: false,
    doc: 'Duration of each sample for the tiered storage fetch quota.',
  }),
  'remote.log.manager.follower.thread.pool.size': int(2, {
    min: 1,
    dynamic: 'cluster-wide',
    used: false,
    doc: 'Number of threads that run tiered storage tasks for follower partitions.',
  }),
  'remote.log.manager.task.interval.ms': long(30000, {
    min: 1,
    used: false,
    doc: 'Interval at which tiered storage tasks run.',
  }),
  'remote.log.manager.task.retry.backoff.max.ms': long(30000, {
    min: 1,
    internal: true,
    used: false,
    doc: 'Maximum backoff before a tiered storage task is retried.',
  }),
  'remote.log.manager.task.retry.backoff.ms': long(500, {
    min: 1,
    internal: true,
    used: false,
    doc: 'Initial backoff before a tiered storage task is retried.',
  }),
  'remote.log.manager.task.retry.jitter': double(0.2, {
    min: 0,
    max: 0.5,
    internal: true,
    used: false,
    doc: 'Random jitter applied to the retry backoff of tiered storage tasks.',
  }),
  'remote.log.manager.thread.pool.size': int(2, {
    min: 1,
    used: false,
    doc: 'Number of threads that schedule tiered storage tasks.',
  }),
  'remote.log.metadata.custom.metadata.max.bytes': int(128, {
    min: 0,
    used: false,
    doc: 'Maximum size of the custom metadata that a tiered storage plugin can attach to a segment.',
  }),
  'remote.log.metadata.manager.class.name': string(
    'org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager',
    {
      notEmpty: true,
      used: false,
      doc: 'Java class that stores the metadata of segments in tiered storage.',
    },
  ),
  'remote.log.metadata.manager.class.path': string(null, {
    used: false,
    doc: 'Class path of the remote log metadata plugin.',
  }),
  'remote.log.metadata.manager.impl.prefix': string('rlmm.config.', {
    notEmpty: true,
    used: false,
    doc: 'Prefix of the keys that are passed to the remote log metadata plugin.',
  }),
  'remote.log.metadata.manager.listener.name': string(null, {
    notEmpty: true,
    used: false,
    doc: 'Listener that the remote log metadata plugin connects to.',
  }),
  'remote.log.reader.max.pending.tasks': int(100, {
    min: 1,
    used: false,
    doc: 'Maximum number of queued reads from tiered storage.',
  }),
  'remote.log.reader.threads': int(10, {
    min: 1,
    dynamic: 'cluster-wide',
    used: false,
    doc: 'Number of threads that read from tiered storage.',
  }),
  'remote.log.storage.manager.class.name': string(null, {
    notEmpty: true,
    used: false,
    doc: 'Java class that stores segments in tiered storage.',
  }),
  'remote.log.storage.manager.class.path': string(null, {
    used: false,
    doc: 'Class path of the tiered storage plugin.',
  }),
  'remote.log.storage.manager.impl.prefix': string('rsm.config.', {
    notEmpty: true,
    used: false,
    doc: 'Prefix of the keys that are passed to the tiered storage plugin.',
  }),
  'remote.log.storage.system.enable': boolean(false, {
    used: false,
    doc: 'Whether tiered storage is enabled (Samsa does not support tiered storage).',
  }),
  'unclean.leader.election.enable': boolean(false, {
    dynamic: 'cluster-wide',
    doc: 'Default for the topic key `unclean.leader.election.enable`.',
  }),
} as const
