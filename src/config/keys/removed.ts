// Keys from older Apache Kafka releases that may still appear in a server.properties. They are
// ignored with a warning that explains why or what to use instead. Passing such a key to `--set` is
// an error. DescribeConfigs does not list them.

/** Maps a key, or a prefix that ends in a dot, to the advice shown in the warning. */
export const REMOVED_KEYS: ReadonlyMap<string, string> = new Map([
  ['advertised.host.name', 'use advertised.listeners instead'],
  ['advertised.port', 'use advertised.listeners instead'],
  ['broker.id.generation.enable', 'node.id defaults to 1'],
  ['control.plane.listener.name', 'use controller.listener.names instead'],
  ['controlled.shutdown.max.retries', 'the controller decides when a broker can shut down'],
  ['controlled.shutdown.retry.backoff.ms', 'the controller decides when a broker can shut down'],
  ['delegation.token.master.key', 'use delegation.token.secret.key instead'],
  ['host.name', 'use listeners instead'],
  ['inter.broker.protocol.version', 'feature levels are stored in the metadata log'],
  ['kafka.logs.dir', 'use log.dirs instead'],
  ['leader.imbalance.per.broker.percentage', 'it has no effect without ZooKeeper'],
  ['log.message.downconversion.enable', 'records are never converted to an older format'],
  ['log.message.format.version', 'only record format v2 is stored'],
  [
    'log.message.timestamp.difference.max.ms',
    'use log.message.timestamp.before.max.ms and log.message.timestamp.after.max.ms instead',
  ],
  ['offsets.commit.required.acks', 'offset commits always wait for all in-sync replicas'],
  ['password.encoder.', 'secrets are kept in the configuration file'],
  ['port', 'use listeners instead'],
  ['reserved.broker.max.id', 'no node ids are reserved'],
  [
    'zookeeper.',
    'Samsa does not use ZooKeeper; brokers form a cluster through controller.quorum.voters',
  ],
])
