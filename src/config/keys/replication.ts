// Broker keys for replication, the controller and the metadata log.
import { boolean, int, list, long, LONG_MAX, string } from './key.ts'

export const replicationKeys = {
  'auto.leader.rebalance.enable': boolean(true, {
    doc: 'Whether to move partition leadership back to the preferred replica automatically.',
  }),
  'broker.heartbeat.interval.ms': int(2000, {
    doc: 'Interval at which this broker sends heartbeats to the controller.',
  }),
  'broker.session.timeout.ms': int(9000, {
    doc: 'Time without a heartbeat after which the controller fences a broker.',
  }),
  'controlled.shutdown.enable': boolean(true, {
    doc: 'Whether the broker transfers leadership of its partitions before it shuts down.',
  }),
  'controller.listener.names': list(null, {
    inTests: 'none',
    distinct: true,
    notEmpty: true,
    required: true,
    doc: 'Comma-separated names of the listeners that controllers use.',
  }),
  'controller.performance.always.log.threshold.ms': long(2000, {
    min: 0,
    internal: true,
    used: false,
    doc: 'Controller events slower than this are always logged.',
  }),
  'controller.performance.sample.period.ms': long(60000, {
    min: 100,
    internal: true,
    used: false,
    doc: 'Period over which the controller reports its slowest event.',
  }),
  'controller.quorum.append.linger.ms': int(25, {
    min: 0,
    used: false,
    doc: 'How long the quorum leader batches records before it writes them.',
  }),
  'controller.quorum.auto.join.enable': boolean(false, {
    doc: 'Whether a controller that is not a voter automatically asks to join the quorum.',
  }),
  'controller.quorum.bootstrap.servers': list('', {
    notInFile: true,
    pattern: /^.+:\d+$/,
    shape: 'host:port entries',
    doc: 'Comma-separated `host:port` addresses used to discover the controller quorum.',
  }),
  'controller.quorum.election.backoff.max.ms': int(1000, {
    min: 0,
    doc: 'Maximum backoff before a new election after a failed one.',
  }),
  'controller.quorum.election.timeout.ms': int(1000, {
    min: 0,
    doc: 'How long a candidate waits for a majority of votes before the election is retried.',
  }),
  'controller.quorum.fetch.max.bytes': int(1048576, {
    min: 1,
    doc: 'Maximum number of bytes in one fetch from the metadata log.',
  }),
  'controller.quorum.fetch.snapshot.max.bytes': int(1048576, {
    min: 1,
    doc: 'Maximum number of bytes in one fetch of a metadata snapshot.',
  }),
  'controller.quorum.fetch.timeout.ms': int(2000, {
    min: 0,
    doc: 'Time without a successful fetch after which a voter starts an election.',
  }),
  'controller.quorum.request.timeout.ms': int(2000, {
    min: 0,
    doc: 'Timeout for requests between members of the controller quorum.',
  }),
  'controller.quorum.retry.backoff.ms': int(20, {
    min: 0,
    doc: 'Backoff before a failed request between quorum members is retried.',
  }),
  'controller.quorum.voters': list('', {
    notInFile: true,
    pattern: /^\d+@.+:\d+$/,
    shape: 'id@host:port entries',
    doc:
      'Static list of the voters in the controller quorum, as comma-separated `id@host:port` ' +
      'entries.',
  }),
  'controller.socket.timeout.ms': int(30000, {
    used: false,
    doc: 'Timeout for requests to the controller.',
  }),
  'default.replication.factor': int(1, {
    inTests: 'run',
    doc: 'Default replication factor for new topics.',
  }),
  'follower.fetch.last.tiered.offset.enable': boolean(false, {
    dynamic: 'cluster-wide',
    used: false,
    doc:
      'Whether a follower with an empty log starts replicating from the last offset in tiered ' +
      'storage.',
  }),
  'initial.broker.registration.timeout.ms': int(60000, {
    doc: 'How long a starting broker tries to register with the controller before startup fails.',
  }),
  'internal.metadata.delete.delay.millis': long(60000, {
    internal: true,
    used: false,
    doc: 'Delay before obsolete files of the metadata log are deleted.',
  }),
  'internal.metadata.log.segment.bytes': int(null, {
    internal: true,
    used: false,
    doc: 'Segment size of the metadata log, for tests.',
  }),
  'internal.metadata.max.batch.size.in.bytes': int(8388608, {
    internal: true,
    used: false,
    doc: 'Maximum batch size in the metadata log, for tests.',
  }),
  'leader.imbalance.check.interval.seconds': long(300, {
    min: 1,
    doc: 'Interval between checks for partitions that are not led by their preferred replica.',
  }),
  'metadata.log.dir': string(null, {
    holds: 'path',
    notInFile: 'Choose the directory with the key data-dir.',
    doc: 'Directory for the metadata log (default: the first directory in `log.dirs`).',
  }),
  'metadata.log.max.record.bytes.between.snapshots': long(20971520, {
    min: 1,
    doc:
      'Number of bytes of new metadata records that triggers a snapshot (a snapshot is also ' +
      'written after a startup that replayed many records).',
  }),
  'metadata.log.max.snapshot.interval.ms': long(3600000, {
    min: 0,
    doc:
      'Maximum time between metadata snapshots if the metadata has changed (0 disables ' +
      'time-based snapshots).',
  }),
  'metadata.log.segment.bytes': int(1073741824, {
    min: 8388608,
    doc: 'Size at which the metadata log rolls to a new segment.',
  }),
  'metadata.log.segment.ms': long(604800000, {
    used: false,
    doc: 'Age at which the metadata log rolls to a new segment.',
  }),
  'metadata.max.idle.interval.ms': int(500, {
    min: 0,
    used: false,
    doc: 'Idle time after which the active controller writes a no-op record (0 means never).',
  }),
  'metadata.max.retention.bytes': long(104857600, {
    used: false,
    doc: 'Total size of the metadata log and its snapshots above which old files are deleted.',
  }),
  'metadata.max.retention.ms': long(604800000, {
    used: false,
    doc: 'Age after which metadata snapshots and segments are deleted.',
  }),
  'num.replica.alter.log.dirs.threads': int(null, {
    used: false,
    doc: 'Number of threads that move replicas between log directories.',
  }),
  'num.replica.fetchers': int(1, {
    min: 1,
    dynamic: 'cluster-wide',
    used: false,
    doc: 'Number of threads that fetch from each leader (Samsa uses one thread).',
  }),
  'replica.fetch.backoff.ms': int(1000, {
    min: 0,
    doc: 'How long a follower waits after a failed fetch before it retries.',
  }),
  'replica.fetch.max.bytes': int(1048576, {
    min: 0,
    doc: 'Maximum number of bytes that a follower requests per partition.',
  }),
  'replica.fetch.min.bytes': int(1, {
    doc: "Minimum number of bytes that a follower's fetch request waits for.",
  }),
  'replica.fetch.response.max.bytes': int(10485760, {
    min: 0,
    doc: 'Maximum number of bytes that a follower requests in one fetch, across all partitions.',
  }),
  'replica.fetch.wait.max.ms': int(500, {
    doc: "Maximum time that a follower's fetch request waits for data.",
  }),
  'replica.high.watermark.checkpoint.interval.ms': long(5000, {
    doc: 'Interval at which the high watermark checkpoint file is written.',
  }),
  'replica.lag.time.max.ms': long(30000, {
    doc:
      'How long a follower can go without catching up before it is removed from the in-sync ' +
      'replicas (ISR).',
  }),
  'replica.selector.class': string(null, {
    doc:
      'Set to `org.apache.kafka.common.replica.RackAwareReplicaSelector` to let consumers ' +
      'fetch from a replica in their own rack (`client.rack`).',
  }),
  'replica.socket.receive.buffer.bytes': int(65536, {
    used: false,
    doc: "Receive buffer size of a follower's socket.",
  }),
  'replica.socket.timeout.ms': int(30000, {
    doc: "Timeout for a follower's requests to the leader.",
  }),
  'server.max.startup.time.ms': long(LONG_MAX, {
    min: 0,
    internal: true,
    used: false,
    doc: 'Maximum time that startup can take before it fails.',
  }),
  'unclean.leader.election.interval.ms': long(300000, {
    min: 1,
    internal: true,
    doc: 'Interval between checks for partitions that need an unclean leader election.',
  }),
} as const
