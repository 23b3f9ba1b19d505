// General broker keys: sockets, threads, topic defaults and metrics.
import { boolean, int, javaClass, list, long, string } from './key.ts'

export const processKeys = {
  'advertised.listeners': list(null, {
    holds: 'listeners',
    inTests: 'none',
    distinct: true,
    notEmpty: true,
    doc:
      'Addresses that the broker advertises to clients, if they differ from those in ' +
      '`listeners`.',
  }),
  'alter.config.policy.class.name': javaClass(null, {
    used: false,
    doc: 'Java class that can reject configuration changes.',
  }),
  'auto.create.topics.enable': boolean(true, {
    doc: 'Whether to create a topic automatically when a client requests one that does not exist.',
  }),
  'background.threads': int(10, {
    min: 1,
    dynamic: 'cluster-wide',
    used: false,
    doc: 'Number of threads for background tasks (Samsa runs them in small steps on one thread).',
  }),
  'broker.id': int(-1, {
    inTests: 'none',
    doc: 'Older name of `node.id`.',
  }),
  'broker.rack': string(null, {
    doc: 'Rack of this broker, reported to clients so that they can prefer nearby replicas.',
  }),
  'config.providers': list('', {
    distinct: true,
    dynamic: 'cluster-wide',
    used: false,
    doc: 'Names of the providers that resolve variables in configuration values.',
  }),
  'connections.max.idle.ms': long(600000, {
    doc: 'Idle time after which the broker closes a connection (-1 means never).',
  }),
  'create.topic.policy.class.name': javaClass(null, {
    used: false,
    doc: 'Java class that can reject topic creation requests.',
  }),
  'delete.records.purgatory.purge.interval.requests': int(1, {
    used: false,
    doc: 'Number of delayed DeleteRecords requests between purges of the completed ones.',
  }),
  'delete.topic.enable': boolean(true, { doc: 'Whether clients may delete topics.' }),
  'fetch.max.bytes': int(57671680, {
    min: 1024,
    doc: 'Maximum number of bytes in a Fetch response, regardless of what the client requests.',
  }),
  'fetch.purgatory.purge.interval.requests': int(1000, {
    used: false,
    doc: 'Number of delayed Fetch requests between purges of the completed ones.',
  }),
  'inter.broker.listener.name': string(null, {
    inTests: 'none',
    doc: 'Name of the listener used for communication between brokers.',
  }),
  'kafka.metrics.polling.interval.secs': int(10, {
    min: 1,
    used: false,
    doc: 'Polling interval of the reporters in `kafka.metrics.reporters`.',
  }),
  'kafka.metrics.reporters': list('', {
    distinct: true,
    used: false,
    doc: "Java classes that report Kafka's legacy (Yammer) metrics.",
  }),
  'listener.security.protocol.map': string(
    'SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT',
    {
      inTests: 'none',
      dynamic: 'per-broker',
      doc: 'Security protocol of each listener name, as NAME:PROTOCOL pairs.',
    },
  ),
  listeners: list('PLAINTEXT://:9092', {
    holds: 'listeners',
    inTests: 'none',
    distinct: true,
    notEmpty: true,
    dynamic: 'per-broker',
    doc:
      'Comma-separated addresses that the broker listens on, each as `NAME://host:port` (port ' +
      '0 picks a free port).',
  }),
  'max.connection.creation.rate': int(2147483647, {
    min: 0,
    dynamic: 'cluster-wide',
    doc:
      'Maximum number of new connections per second (use ' +
      '`listener.name.NAME.max.connection.creation.rate` to limit one listener).',
  }),
  'max.connections': int(2147483647, {
    min: 0,
    dynamic: 'cluster-wide',
    doc:
      'Maximum number of open connections, beyond which new clients wait (use ' +
      '`listener.name.NAME.max.connections` to limit one listener).',
  }),
  'max.connections.per.ip': int(2147483647, {
    min: 0,
    dynamic: 'cluster-wide',
    doc: 'Maximum number of open connections from one IP address.',
  }),
  'max.connections.per.ip.overrides': string('', {
    dynamic: 'cluster-wide',
    doc:
      'Per-address overrides of `max.connections.per.ip`, as comma-separated `address:count` ' +
      'pairs.',
  }),
  'max.incremental.fetch.session.cache.slots': int(1000, {
    min: 0,
    doc: 'Maximum number of incremental fetch sessions that the broker caches.',
  }),
  'max.request.partition.size.limit': int(2000, {
    min: 1,
    doc: 'Maximum number of partitions in one DescribeTopicPartitions response.',
  }),
  'metric.reporters': list('org.apache.kafka.common.metrics.JmxReporter', {
    distinct: true,
    dynamic: 'cluster-wide',
    used: false,
    doc: 'Java classes that report metrics.',
  }),
  'metrics.num.samples': int(2, {
    min: 1,
    used: false,
    doc: 'Number of samples kept for each metric.',
  }),
  'metrics.recording.level': string('INFO', {
    used: false,
    doc: 'Level of detail of recorded metrics.',
  }),
  'metrics.sample.window.ms': long(30000, {
    min: 1,
    used: false,
    doc: 'Duration of each metrics sample.',
  }),
  'node.id': int(null, {
    inTests: 'none',
    min: 0,
    required: true,
    doc: 'Id of this node, which must be unique in the cluster (default: 1).',
  }),
  'num.io.threads': int(8, {
    min: 1,
    dynamic: 'cluster-wide',
    used: false,
    doc: 'Number of threads that process requests (Samsa uses one thread).',
  }),
  'num.network.threads': int(3, {
    min: 1,
    dynamic: 'cluster-wide',
    used: false,
    doc: 'Number of threads that read from and write to sockets (Samsa uses one thread).',
  }),
  'num.partitions': int(1, {
    min: 1,
    doc: 'Default number of partitions for new topics.',
  }),
  'process.roles': list(null, {
    notInFile: true,
    distinct: true,
    notEmpty: true,
    oneOf: ['broker', 'controller'],
    required: true,
    doc: 'Roles of this node: `broker`, `controller`, or both.',
  }),
  'producer.purgatory.purge.interval.requests': int(1000, {
    used: false,
    doc: 'Number of delayed Produce requests between purges of the completed ones.',
  }),
  'queued.max.request.bytes': long(-1, {
    used: false,
    doc:
      'Total size of queued requests at which the broker stops reading (Samsa uses ' +
      '`samsa.in.flight.bytes` instead).',
  }),
  'queued.max.requests': int(500, {
    min: 1,
    used: false,
    doc:
      'Number of queued requests at which the broker stops reading (Samsa uses ' +
      '`samsa.in.flight.bytes` instead).',
  }),
  'request.timeout.ms': int(30000, {
    doc: 'Timeout for requests that this broker sends to other nodes.',
  }),
  'socket.connection.setup.timeout.max.ms': long(30000, {
    used: false,
    doc: 'Maximum timeout for connecting to another node.',
  }),
  'socket.connection.setup.timeout.ms': long(10000, {
    used: false,
    doc: 'Initial timeout for connecting to another node.',
  }),
  'socket.listen.backlog.size': int(50, {
    min: 1,
    doc: 'Maximum number of connections that can wait while the broker is at `max.connections`.',
  }),
  'socket.receive.buffer.bytes': int(102400, {
    used: false,
    doc: "Receive buffer size of client sockets (Samsa uses the operating system's default).",
  }),
  'socket.request.max.bytes': int(104857600, {
    min: 1,
    doc: 'Maximum size of a request (the broker closes a connection that sends a larger one).',
  }),
  'socket.send.buffer.bytes': int(102400, {
    used: false,
    doc: "Send buffer size of client sockets (Samsa uses the operating system's default).",
  }),
  'telemetry.max.bytes': int(1048576, {
    min: 1,
    doc: 'Maximum size of the metrics that a client can push in one telemetry request.',
  }),
  'unstable.api.versions.enable': boolean(false, {
    internal: true,
    used: false,
    doc: 'Whether to enable API versions that are still in development.',
  }),
  'unstable.feature.versions.enable': boolean(false, {
    internal: true,
    used: false,
    doc: 'Whether to enable feature levels that are still in development.',
  }),
} as const
