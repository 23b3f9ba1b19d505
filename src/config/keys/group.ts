// Group keys, and the broker keys of the group, share and transaction coordinators.
import { boolean, int, javaClass, list, long, short, string } from './key.ts'

export const groupKeys = {
  'consumer.assignment.interval.ms': int(1000, {
    min: 0,
    from: [{ name: 'group.consumer.assignment.interval.ms', times: 1 }],
    doc:
      'Minimum interval between assignment computations for a group that uses the consumer ' +
      'protocol (KIP-848).',
  }),
  'consumer.assignor.offload.enable': boolean(true, {
    from: [{ name: 'group.consumer.assignor.offload.enable', times: 1 }],
    internal: true,
    used: false,
    doc: 'Whether consumer group assignments are computed on a background thread.',
  }),
  'consumer.heartbeat.interval.ms': int(5000, {
    min: 1,
    from: [{ name: 'group.consumer.heartbeat.interval.ms', times: 1 }],
    doc: 'Heartbeat interval for members that use the consumer protocol (KIP-848).',
  }),
  'consumer.session.timeout.ms': int(45000, {
    min: 1,
    from: [{ name: 'group.consumer.session.timeout.ms', times: 1 }],
    doc:
      'Time without a heartbeat after which a member that uses the consumer protocol ' +
      '(KIP-848) is removed from the group.',
  }),
  'errors.deadletterqueue.copy.record.enable': boolean(false, {
    doc: 'Whether records in the dead letter topic include the key and value of the failed record.',
  }),
  'errors.deadletterqueue.topic.name': string('', {
    doc: 'Dead letter topic for records that a share group could not process (empty means none).',
  }),
  'share.assignment.interval.ms': int(1000, {
    min: 0,
    from: [{ name: 'group.share.assignment.interval.ms', times: 1 }],
    doc: 'Minimum interval between assignment computations for a share group.',
  }),
  'share.assignor.offload.enable': boolean(true, {
    from: [{ name: 'group.share.assignor.offload.enable', times: 1 }],
    internal: true,
    used: false,
    doc: 'Whether share group assignments are computed on a background thread.',
  }),
  'share.auto.offset.reset': string('latest', {
    pattern: /^(latest|earliest|by_duration:P(?!$)(\d+D)?(T(?=\d)(\d+H)?(\d+M)?(\d+(\.\d+)?S)?)?)$/,
    shape: 'latest, earliest or by_duration:PnDTnHnMn.nS',
    doc:
      'Position at which a new share group starts reading: `latest`, `earliest` or ' +
      '`by_duration:<ISO 8601 duration>`.',
  }),
  'share.delivery.count.limit': int(5, {
    min: 2,
    from: [{ name: 'group.share.delivery.count.limit', times: 1 }],
    doc: 'Maximum number of delivery attempts for a record in a share group.',
  }),
  'share.heartbeat.interval.ms': int(5000, {
    min: 1,
    from: [{ name: 'group.share.heartbeat.interval.ms', times: 1 }],
    doc: 'Heartbeat interval for share group members.',
  }),
  'share.isolation.level': string('read_uncommitted', {
    oneOf: ['read_committed', 'read_uncommitted'],
    doc:
      'Whether a share group also reads records of open and aborted transactions ' +
      '(`read_uncommitted`) or not (`read_committed`).',
  }),
  'share.partition.max.record.locks': int(2000, {
    min: 100,
    from: [{ name: 'group.share.partition.max.record.locks', times: 1 }],
    doc: 'Maximum number of record locks that a share group can hold in one partition.',
  }),
  'share.record.lock.duration.ms': int(30000, {
    min: 1000,
    from: [{ name: 'group.share.record.lock.duration.ms', times: 1 }],
    doc: 'How long a record stays locked to the share group member that acquired it.',
  }),
  'share.renew.acknowledge.enable': boolean(true, {
    doc: 'Whether share group members can renew the lock on a record.',
  }),
  'share.session.timeout.ms': int(45000, {
    min: 1,
    from: [{ name: 'group.share.session.timeout.ms', times: 1 }],
    doc: 'Time without a heartbeat after which a member is removed from a share group.',
  }),
  'streams.acceptable.recovery.lag': long(10000, {
    min: 0,
    from: [{ name: 'group.streams.acceptable.recovery.lag', times: 1 }],
    internal: true,
    doc: 'Maximum lag at which a standby task counts as caught up.',
  }),
  'streams.assignment.interval.ms': int(1000, {
    min: 0,
    from: [{ name: 'group.streams.assignment.interval.ms', times: 1 }],
    doc: 'Minimum interval between assignment computations for a streams group.',
  }),
  'streams.assignor.name': string(null, {
    from: [{ name: 'group.streams.assignors', times: 1 }],
    used: false,
    doc: 'Task assignor of a streams group.',
  }),
  'streams.assignor.offload.enable': boolean(true, {
    from: [{ name: 'group.streams.assignor.offload.enable', times: 1 }],
    internal: true,
    used: false,
    doc: 'Whether streams group assignments are computed on a background thread.',
  }),
  'streams.heartbeat.interval.ms': int(5000, {
    min: 1,
    from: [{ name: 'group.streams.heartbeat.interval.ms', times: 1 }],
    doc: 'Heartbeat interval for streams group members.',
  }),
  'streams.initial.rebalance.delay.ms': int(3000, {
    min: 0,
    from: [{ name: 'group.streams.initial.rebalance.delay.ms', times: 1 }],
    doc: 'How long an empty streams group waits for more members before its first assignment.',
  }),
  'streams.num.standby.replicas': int(0, {
    min: 0,
    from: [{ name: 'group.streams.num.standby.replicas', times: 1 }],
    doc: 'Number of standby replicas of each task.',
  }),
  'streams.num.warmup.replicas': int(2, {
    min: 0,
    from: [{ name: 'group.streams.num.warmup.replicas', times: 1 }],
    internal: true,
    used: false,
    doc: 'Maximum number of task replicas that can warm up at the same time.',
  }),
  'streams.rack.aware.assignment.tags': list('', {
    distinct: true,
    from: [{ name: 'group.streams.rack.aware.assignment.tags', times: 1 }],
    doc:
      'Client tags that every member should have (a member that lacks one gets the status ' +
      'MISSING_CLIENT_TAGS, but tags do not affect task placement).',
  }),
  'streams.session.timeout.ms': int(45000, {
    min: 1,
    from: [{ name: 'group.streams.session.timeout.ms', times: 1 }],
    doc: 'Time without a heartbeat after which a member is removed from a streams group.',
  }),
  'streams.task.offset.interval.ms': int(60000, {
    min: 1,
    from: [{ name: 'group.streams.task.offset.interval.ms', times: 1 }],
    internal: true,
    doc: 'Interval at which members report their task offsets.',
  }),
} as const

export const coordinatorKeys = {
  'add.partitions.to.txn.retry.backoff.max.ms': int(100, {
    min: 0,
    doc:
      'Maximum time that a request waits for the previous transaction with the same ' +
      'transactional id to complete.',
  }),
  'add.partitions.to.txn.retry.backoff.ms': int(20, {
    min: 1,
    used: false,
    doc:
      'Initial backoff before AddPartitionsToTxn is retried while the previous transaction is ' +
      'still completing.',
  }),
  'errors.deadletterqueue.auto.create.topics.enable': boolean(false, {
    dynamic: 'cluster-wide',
    doc: "Whether to create a share group's dead letter topic automatically if it does not exist.",
  }),
  'errors.deadletterqueue.topic.name.prefix': string('dlq.', {
    dynamic: 'cluster-wide',
    doc: 'Required prefix for the names of dead letter topics.',
  }),
  'group.consumer.assignment.interval.ms': int(1000, {
    min: 0,
    dynamic: 'cluster-wide',
    doc: 'Default for the group key `consumer.assignment.interval.ms`.',
  }),
  'group.consumer.assignor.offload.enable': boolean(true, {
    dynamic: 'cluster-wide',
    internal: true,
    used: false,
    doc: 'Default for the group key `consumer.assignor.offload.enable`.',
  }),
  'group.consumer.assignors': list('uniform,range', {
    distinct: true,
    notEmpty: true,
    doc:
      'Server-side assignors available to groups that use the consumer protocol (the first is ' +
      'the default).',
  }),
  'group.consumer.heartbeat.interval.ms': int(5000, {
    min: 1,
    doc: 'Default for the group key `consumer.heartbeat.interval.ms`.',
  }),
  'group.consumer.max.assignment.interval.ms': int(15000, {
    min: 0,
    doc: 'Maximum value that a group can set for `consumer.assignment.interval.ms`.',
  }),
  'group.consumer.max.heartbeat.interval.ms': int(15000, {
    min: 1,
    doc: 'Maximum value that a group can set for `consumer.heartbeat.interval.ms`.',
  }),
  'group.consumer.max.session.timeout.ms': int(60000, {
    min: 1,
    doc: 'Maximum value that a group can set for `consumer.session.timeout.ms`.',
  }),
  'group.consumer.max.size': int(2147483647, {
    min: 1,
    doc: 'Maximum number of members in a group that uses the consumer protocol (KIP-848).',
  }),
  'group.consumer.migration.policy': string('bidirectional', {
    anyCaseOf: ['DISABLED', 'DOWNGRADE', 'UPGRADE', 'BIDIRECTIONAL'],
    doc:
      'Directions in which a running group can migrate between the classic and consumer ' +
      'protocols: `bidirectional`, `upgrade`, `downgrade` or `disabled`.',
  }),
  'group.consumer.min.assignment.interval.ms': int(0, {
    min: 0,
    doc: 'Minimum value that a group can set for `consumer.assignment.interval.ms`.',
  }),
  'group.consumer.min.heartbeat.interval.ms': int(5000, {
    min: 1,
    doc: 'Minimum value that a group can set for `consumer.heartbeat.interval.ms`.',
  }),
  'group.consumer.min.session.timeout.ms': int(45000, {
    min: 1,
    doc: 'Minimum value that a group can set for `consumer.session.timeout.ms`.',
  }),
  'group.consumer.regex.refresh.interval.ms': int(600000, {
    min: 10000,
    internal: true,
    doc: 'Interval at which regular expression subscriptions are re-evaluated.',
  }),
  'group.consumer.session.timeout.ms': int(45000, {
    min: 1,
    doc: 'Default for the group key `consumer.session.timeout.ms`.',
  }),
  'group.coordinator.append.linger.ms': int(-1, {
    min: -1,
    used: false,
    doc:
      'How long the group coordinator batches records before it writes them (-1 adapts to the ' +
      'load).',
  }),
  'group.coordinator.background.threads': int(2, {
    min: 1,
    used: false,
    doc: 'Number of threads that compute assignments (Samsa uses one thread).',
  }),
  'group.coordinator.cached.buffer.max.bytes': int(1048588, {
    min: 524288,
    dynamic: 'cluster-wide',
    used: false,
    doc: 'Maximum size of the write buffer that the group coordinator keeps for reuse.',
  }),
  'group.coordinator.rebalance.protocols': list('classic,consumer,streams', {
    distinct: true,
    notEmpty: true,
    oneOf: ['consumer', 'classic', 'share', 'streams'],
    doc:
      'Enabled group protocols, which must include `classic` (`share` has no effect here, ' +
      'because the `share.version` feature enables share groups).',
  }),
  'group.coordinator.threads': int(4, {
    min: 1,
    used: false,
    doc: 'Number of group coordinator threads (Samsa uses one thread).',
  }),
  'group.initial.rebalance.delay.ms': int(3000, {
    doc: 'How long an empty group waits for more members before its first rebalance.',
  }),
  'group.max.session.timeout.ms': int(1800000, {
    doc: 'Maximum session timeout that a member of a classic group can request.',
  }),
  'group.max.size': int(2147483647, {
    min: 1,
    doc: 'Maximum number of members in a classic group.',
  }),
  'group.min.session.timeout.ms': int(6000, {
    doc: 'Minimum session timeout that a member of a classic group can request.',
  }),
  'group.share.assignment.interval.ms': int(1000, {
    min: 0,
    dynamic: 'cluster-wide',
    doc: 'Default for the group key `share.assignment.interval.ms`.',
  }),
  'group.share.assignor.offload.enable': boolean(true, {
    dynamic: 'cluster-wide',
    internal: true,
    used: false,
    doc: 'Default for the group key `share.assignor.offload.enable`.',
  }),
  'group.share.assignors': list('simple', {
    distinct: true,
    notEmpty: true,
    used: false,
    doc: 'Server-side assignors for share groups.',
  }),
  'group.share.delivery.count.limit': int(5, {
    min: 2,
    max: 10,
    doc: 'Default for the group key `share.delivery.count.limit`.',
  }),
  'group.share.dlq.manager.class.name': string(
    'org.apache.kafka.server.share.dlq.DefaultShareGroupDLQManager',
    {
      internal: true,
      used: false,
      doc: 'Java class that writes to the dead letter topics of share groups.',
    },
  ),
  'group.share.heartbeat.interval.ms': int(5000, {
    min: 1,
    doc: 'Default for the group key `share.heartbeat.interval.ms`.',
  }),
  'group.share.initialize.retry.interval.ms': int(30000, {
    min: 1,
    internal: true,
    doc: 'Delay before a failed initialization of share group state is retried.',
  }),
  'group.share.max.assignment.interval.ms': int(15000, {
    min: 0,
    doc: 'Maximum value that a group can set for `share.assignment.interval.ms`.',
  }),
  'group.share.max.delivery.count.limit': int(10, {
    min: 5,
    max: 25,
    doc: 'Maximum value that a group can set for `share.delivery.count.limit`.',
  }),
  'group.share.max.heartbeat.interval.ms': int(15000, {
    min: 1,
    doc: 'Maximum value that a group can set for `share.heartbeat.interval.ms`.',
  }),
  'group.share.max.partition.max.record.locks': int(4000, {
    min: 2000,
    max: 10000,
    doc: 'Maximum value that a group can set for `share.partition.max.record.locks`.',
  }),
  'group.share.max.record.lock.duration.ms': int(60000, {
    min: 30000,
    max: 3600000,
    doc: 'Maximum value that a group can set for `share.record.lock.duration.ms`.',
  }),
  'group.share.max.session.timeout.ms': int(60000, {
    min: 1,
    doc: 'Maximum value that a group can set for `share.session.timeout.ms`.',
  }),
  'group.share.max.share.sessions': int(2000, {
    min: 1,
    doc: 'Maximum number of share sessions on this broker.',
  }),
  'group.share.max.size': int(200, {
    min: 1,
    max: 1000,
    doc: 'Maximum number of members in a share group.',
  }),
  'group.share.min.assignment.interval.ms': int(0, {
    min: 0,
    doc: 'Minimum value that a group can set for `share.assignment.interval.ms`.',
  }),
  'group.share.min.delivery.count.limit': int(2, {
    min: 2,
    max: 5,
    doc: 'Minimum value that a group can set for `share.delivery.count.limit`.',
  }),
  'group.share.min.heartbeat.interval.ms': int(5000, {
    min: 1,
    doc: 'Minimum value that a group can set for `share.heartbeat.interval.ms`.',
  }),
  'group.share.min.partition.max.record.locks': int(100, {
    min: 100,
    max: 2000,
    doc: 'Minimum value that a group can set for `share.partition.max.record.locks`.',
  }),
  'group.share.min.record.lock.duration.ms': int(15000, {
    min: 1000,
    max: 30000,
    doc: 'Minimum value that a group can set for `share.record.lock.duration.ms`.',
  }),
  'group.share.min.session.timeout.ms': int(45000, {
    min: 1,
    doc: 'Minimum value that a group can set for `share.session.timeout.ms`.',
  }),
  'group.share.partition.max.record.locks': int(2000, {
    min: 100,
    max: 10000,
    doc: 'Default for the group key `share.partition.max.record.locks`.',
  }),
  'group.share.persister.class.name': string(
    'org.apache.kafka.server.share.persister.DefaultStatePersister',
    { internal: true, used: false, doc: 'Java class that persists share group state.' },
  ),
  'group.share.record.lock.duration.ms': int(30000, {
    min: 1000,
    max: 3600000,
    doc: 'Default for the group key `share.record.lock.duration.ms`.',
  }),
  'group.share.session.timeout.ms': int(45000, {
    min: 1,
    doc: 'Default for the group key `share.session.timeout.ms`.',
  }),
  'group.streams.acceptable.recovery.lag': long(10000, {
    min: 0,
    internal: true,
    doc: 'Default for the group key `streams.acceptable.recovery.lag`.',
  }),
  'group.streams.assignment.interval.ms': int(1000, {
    min: 0,
    dynamic: 'cluster-wide',
    doc: 'Default for the group key `streams.assignment.interval.ms`.',
  }),
  'group.streams.assignor.offload.enable': boolean(true, {
    dynamic: 'cluster-wide',
    internal: true,
    used: false,
    doc: 'Default for the group key `streams.assignor.offload.enable`.',
  }),
  'group.streams.assignors': list('sticky', {
    distinct: true,
    notEmpty: true,
    used: false,
    doc: 'Task assignors for streams groups (the first is the default for `streams.assignor.name`).',
  }),
  'group.streams.heartbeat.interval.ms': int(5000, {
    min: 1,
    doc: 'Default for the group key `streams.heartbeat.interval.ms`.',
  }),
  'group.streams.initial.rebalance.delay.ms': int(3000, {
    min: 0,
    doc: 'Default for the group key `streams.initial.rebalance.delay.ms`.',
  }),
  'group.streams.max.assignment.interval.ms': int(15000, {
    min: 0,
    doc: 'Maximum value that a group can set for `streams.assignment.interval.ms`.',
  }),
  'group.streams.max.heartbeat.interval.ms': int(15000, {
    min: 1,
    doc: 'Maximum value that a group can set for `streams.heartbeat.interval.ms`.',
  }),
  'group.streams.max.session.timeout.ms': int(60000, {
    min: 1,
    doc: 'Maximum value that a group can set for `streams.session.timeout.ms`.',
  }),
  'group.streams.max.size': int(2147483647, {
    min: 1,
    doc: 'Maximum number of members in a streams group.',
  }),
  'group.streams.max.standby.replicas': int(2, {
    min: 0,
    doc: 'Maximum value that a group can set for `streams.num.standby.replicas`.',
  }),
  'group.streams.max.warmup.replicas': int(20, {
    min: 0,
    internal: true,
    used: false,
    doc: 'Maximum value that a group can set for `streams.num.warmup.replicas`.',
  }),
  'group.streams.min.assignment.interval.ms': int(0, {
    min: 0,
    doc: 'Minimum value that a group can set for `streams.assignment.interval.ms`.',
  }),
  'group.streams.min.heartbeat.interval.ms': int(5000, {
    min: 1,
    doc: 'Minimum value that a group can set for `streams.heartbeat.interval.ms`.',
  }),
  'group.streams.min.session.timeout.ms': int(45000, {
    min: 1,
    doc: 'Minimum value that a group can set for `streams.session.timeout.ms`.',
  }),
  'group.streams.min.task.offset.interval.ms': int(15000, {
    min: 1,
    internal: true,
    doc: 'Minimum value that a group can set for `streams.task.offset.interval.ms`.',
  }),
  'group.streams.num.standby.replicas': int(0, {
    min: 0,
    doc: 'Default for the group key `streams.num.standby.replicas`.',
  }),
  'group.streams.num.warmup.replicas': int(2, {
    min: 0,
    internal: true,
    used: false,
    doc: 'Default for the group key `streams.num.warmup.replicas`.',
  }),
  'group.streams.rack.aware.assignment.tags': list('', {
    distinct: true,
    doc: 'Default for the group key `streams.rack.aware.assignment.tags`.',
  }),
  'group.streams.session.timeout.ms': int(45000, {
    min: 1,
    doc: 'Default for the group key `streams.session.timeout.ms`.',
  }),
  'group.streams.task.offset.interval.ms': int(60000, {
    min: 1,
    internal: true,
    doc: 'Default for the group key `streams.task.offset.interval.ms`.',
  }),
  'group.streams.topology.description.plugin.class': javaClass(null, {
    used: false,
    doc: 'Java class that stores the topology descriptions of streams groups.',
  }),
  'offset.metadata.max.bytes': int(4096, {
    doc: 'Maximum size of the metadata string that a client can store with a committed offset.',
  }),
  'offsets.commit.timeout.ms': int(5000, {
    min: 1,
    doc: 'How long an offset commit waits for replication before it fails.',
  }),
  'offsets.load.buffer.size': int(5242880, {
    min: 1,
    used: false,
    doc: 'Read buffer size for loading group state from the offsets topic.',
  }),
  'offsets.retention.check.interval.ms': long(600000, {
    min: 1,
    doc: 'Interval between checks for expired committed offsets.',
  }),
  'offsets.retention.minutes': int(10080, {
    min: 1,
    doc: 'Number of minutes that committed offsets are retained after their group becomes empty.',
  }),
  'offsets.topic.compression.codec': int(0, {
    min: 0,
    max: 4,
    used: false,
    doc:
      'Compression codec of the offsets topic: 0 for none, 1 for gzip, 2 for snappy, 3 for ' +
      'lz4, 4 for zstd.',
  }),
  'offsets.topic.num.partitions': int(50, {
    min: 1,
    doc:
      'Number of partitions of the offsets topic, which cannot change after the topic is ' +
      'created.',
  }),
  'offsets.topic.replication.factor': short(3, {
    inTests: 'run',
    min: 1,
    doc: 'Replication factor of the offsets topic.',
  }),
  'offsets.topic.segment.bytes': int(104857600, {
    min: 1,
    doc: 'Segment size of the offsets topic.',
  }),
  'share.coordinator.append.linger.ms': int(-1, {
    min: -1,
    used: false,
    doc:
      'How long the share coordinator batches records before it writes them (-1 adapts to the ' +
      'load).',
  }),
  'share.coordinator.cached.buffer.max.bytes': int(1048588, {
    min: 524288,
    dynamic: 'cluster-wide',
    used: false,
    doc: 'Maximum size of the write buffer that the share coordinator keeps for reuse.',
  }),
  'share.coordinator.cold.partition.snapshot.interval.ms': int(300000, {
    min: 1,
    internal: true,
    doc: 'Idle time after which the state of a share partition is written as a new snapshot.',
  }),
  'share.coordinator.load.buffer.size': int(5242880, {
    min: 1,
    used: false,
    doc: 'Read buffer size for loading share group state.',
  }),
  'share.coordinator.snapshot.update.records.per.snapshot': int(500, {
    min: 0,
    max: 500,
    doc: 'Number of update records between snapshots of a share partition.',
  }),
  'share.coordinator.state.topic.compression.codec': int(0, {
    min: 0,
    max: 4,
    used: false,
    doc: 'Compression codec of the share group state topic.',
  }),
  'share.coordinator.state.topic.min.isr': short(2, {
    inTests: 'run',
    min: 1,
    doc: 'Minimum number of in-sync replicas for writes to the share group state topic.',
  }),
  'share.coordinator.state.topic.num.partitions': int(50, {
    min: 1,
    doc: 'Number of partitions of the share group state topic.',
  }),
  'share.coordinator.state.topic.prune.interval.ms': int(300000, {
    min: 1,
    internal: true,
    doc: 'Interval at which obsolete records are deleted from the share group state topic.',
  }),
  'share.coordinator.state.topic.replication.factor': short(3, {
    inTests: 'run',
    min: 1,
    doc: 'Replication factor of the share group state topic.',
  }),
  'share.coordinator.state.topic.segment.bytes': int(104857600, {
    min: 1,
    doc: 'Segment size of the share group state topic.',
  }),
  'share.coordinator.threads': int(1, {
    min: 1,
    used: false,
    doc: 'Number of share coordinator threads (Samsa uses one thread).',
  }),
  'share.coordinator.write.timeout.ms': int(5000, {
    min: 1,
    doc: 'How long a write of share group state waits for replication before it fails.',
  }),
  'share.fetch.purgatory.purge.interval.requests': int(1000, {
    used: false,
    doc: 'Number of delayed ShareFetch requests between purges of the completed ones.',
  }),
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': int(10000, {
    min: 1,
    doc: 'Interval between checks for transactions that have timed out.',
  }),
  'transaction.max.timeout.ms': int(900000, {
    min: 1,
    doc: 'Maximum transaction timeout that a producer can request.',
  }),
  'transaction.partition.verification.enable': boolean(true, {
    dynamic: 'cluster-wide',
    doc:
      'Whether the broker verifies with the transaction coordinator that a partition is part ' +
      'of the transaction before it appends transactional records.',
  }),
  'transaction.remove.expired.transaction.cleanup.interval.ms': int(3600000, {
    min: 1,
    doc: 'Interval between checks for expired transactional ids.',
  }),
  'transaction.state.log.load.buffer.size': int(5242880, {
    min: 1,
    used: false,
    doc: 'Read buffer size for loading transaction state.',
  }),
  'transaction.state.log.min.isr': int(2, {
    inTests: 'run',
    min: 1,
    doc: 'Minimum number of in-sync replicas for writes to the transaction state topic.',
  }),
  'transaction.state.log.num.partitions': int(50, {
    min: 1,
    doc: 'Number of partitions of the transaction state topic.',
  }),
  'transaction.state.log.replication.factor': short(3, {
    inTests: 'run',
    min: 1,
    doc: 'Replication factor of the transaction state topic.',
  }),
  'transaction.state.log.segment.bytes': int(104857600, {
    min: 1,
    doc: 'Segment size of the transaction state topic.',
  }),
  'transaction.two.phase.commit.enable': boolean(false, {
    used: false,
    doc: 'Whether transactions can take part in a two-phase commit run by an external coordinator.',
  }),
  'transactional.id.expiration.ms': int(604800000, {
    min: 1,
    doc: 'Idle time after which a transactional id expires.',
  }),
} as const
