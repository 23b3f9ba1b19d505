// Every default with which Samsa is faster or more lenient than Apache Kafka. The values are
// applied from this table, docs/reference/shortcuts.md is generated from it, and test/e2e/defaults
// compares each entry with Apache Kafka. A shortcut must never make a correct application wrong.
import type { BrokerKeyName } from './keys/index.ts'

export type Scope =
  | 'development'
  | 'fixture'
  | 'fixture-cluster'
  | 'control-port'
  | 'testcontainers'
  | 'cluster'
  | 'every-broker'

export type BrokerValues = Partial<Record<BrokerKeyName, string>>

export interface Shortcut {
  readonly name: string
  readonly scopes: readonly Scope[]
  readonly gain: string
  readonly kafka: string
  /** The defaults that it changes. */
  readonly values?: BrokerValues
  /** The key that controls a shortcut without `values`. */
  readonly key?: BrokerKeyName
  readonly scenario: string
  /** The kind of warning for an application that relies on it. */
  readonly warning?: string
  /** Set if Samsa needs it, so that it also applies with samsa.shortcuts=false. */
  readonly isKept?: true
}

const TESTS: readonly Scope[] = ['fixture', 'control-port', 'testcontainers']

export const SHORTCUTS: readonly Shortcut[] = [
  {
    name: 'early-eviction',
    scopes: ['development'],
    gain: 'A single broker removes a consumer that has exited without leaving its group.',
    kafka: 'Waits for the session timeout.',
    key: 'samsa.group.ghost.eviction',
    scenario: 'consumer-restart',
  },
  {
    name: 'topic-creation-wait',
    scopes: ['development'],
    gain:
      'The request that automatically creates a topic succeeds. In a cluster, that is certain ' +
      'only on the node of the active controller.',
    kafka: 'Returns an error until the topic has a leader.',
    values: { 'samsa.auto.create.wait': 'true' },
    scenario: 'first-send',
    warning: 'topic-not-ready',
  },
  {
    name: 'immediate-assignment',
    scopes: ['development'],
    gain: 'A new member gets its partitions at once. kafka-python 3 waits 150 ms for metadata.',
    kafka:
      'Waits up to 3 s, so that members that start together share one rebalance. In a second ' +
      'rebalance, kafka-go can repeat an uncommitted record.',
    values: {
      'group.initial.rebalance.delay.ms': '0',
      'group.streams.initial.rebalance.delay.ms': '0',
      'group.consumer.assignment.interval.ms': '0',
      'group.share.assignment.interval.ms': '0',
      'group.streams.assignment.interval.ms': '0',
    },
    scenario: 'two-consumers',
  },
  {
    name: 'short-heartbeats',
    scopes: ['development'],
    gain: 'Consumer, share and streams groups hand partitions over within about a second.',
    kafka: 'Asks for a heartbeat every 5 s.',
    values: {
      'group.consumer.heartbeat.interval.ms': '500',
      'group.consumer.min.heartbeat.interval.ms': '500',
      'group.share.heartbeat.interval.ms': '500',
      'group.share.min.heartbeat.interval.ms': '500',
      'group.streams.heartbeat.interval.ms': '500',
      'group.streams.min.heartbeat.interval.ms': '500',
    },
    scenario: 'delay',
  },
  {
    name: 'short-sessions',
    scopes: ['development'],
    gain: 'A test can let a session expire quickly.',
    kafka: 'Rejects a session timeout below 6 s.',
    values: { 'group.min.session.timeout.ms': '100' },
    scenario: 'short-session',
    warning: 'short-session-timeout',
  },
  {
    name: 'transaction-wait',
    scopes: ['every-broker'],
    gain: "A producer's request waits until its previous transaction has ended.",
    kafka: 'Returns `CONCURRENT_TRANSACTIONS`, and the client retries.',
    scenario: 'producer-restart',
  },
  {
    name: 'client-telemetry',
    scopes: ['development'],
    gain: 'The console shows client metrics, once a subscription exists.',
    kafka: 'Needs a plugin to offer the telemetry APIs.',
    scenario: 'describe-cluster',
  },
  {
    name: 'short-fetch-wait',
    scopes: TESTS,
    gain: 'A consumer closes quickly, because its last Fetch returns early.',
    kafka: "Waits for the consumer's `fetch.min.bytes` or `fetch.max.wait.ms`.",
    values: { 'samsa.test.fetch.max.wait.ms': '100' },
    scenario: 'batching',
    warning: 'shortened-fetch-wait',
  },
  {
    name: 'age-by-arrival',
    scopes: ['development', 'fixture', 'control-port'],
    gain:
      "Retention, rolling and compaction count from a record's arrival, which the data directory " +
      'stores, so records with old timestamps are kept, also after a test advances the clock.',
    kafka: 'Deletes records by their timestamps.',
    values: { 'samsa.record.age': 'arrival' },
    scenario: 'old-timestamps',
    warning: 'old-timestamp',
  },
  {
    name: 'future-timestamps',
    scopes: ['fixture'],
    gain: 'Producers work under fake timers.',
    kafka: 'Rejects a timestamp that is more than an hour ahead.',
    values: { 'log.message.timestamp.after.max.ms': '9223372036854775807' },
    scenario: 'future-timestamps',
    warning: 'future-timestamp',
  },
  {
    name: 'small-internal-topics',
    scopes: ['fixture', 'testcontainers'],
    gain: 'The first group or transaction starts sooner.',
    kafka: 'Spreads the coordinators over 50 partitions.',
    values: {
      'offsets.topic.num.partitions': '1',
      'transaction.state.log.num.partitions': '1',
      'share.coordinator.state.topic.num.partitions': '1',
    },
    scenario: 'describe-cluster',
  },
  {
    name: 'fast-elections',
    scopes: ['fixture-cluster'],
    gain:
      'The cluster starts and replaces its controller sooner. Unless you set them, the timeout ' +
      'and the backoff double after each failed election, up to 1 s.',
    kafka: 'Has an election timeout of 1 s.',
    values: {
      'controller.quorum.election.timeout.ms': '100',
      'controller.quorum.election.backoff.max.ms': '50',
    },
    scenario: 'broker-restart',
  },
  {
    name: 'fast-leader-balancing',
    scopes: ['cluster'],
    gain: 'A restarted broker soon leads its partitions again.',
    kafka: 'Balances the leaders every 300 s.',
    values: { 'leader.imbalance.check.interval.seconds': '10' },
    scenario: 'broker-restart',
  },
  {
    name: 'immediate-registration',
    scopes: ['every-broker'],
    gain: 'After a clean shutdown of a whole cluster, its brokers register again at once if all of them return with their own data.',
    kafka: 'Lets a broker that was not fenced wait until its old session has expired.',
    scenario: 'broker-restart',
  },
  {
    name: 'replica-counts',
    scopes: ['development'],
    gain:
      'Internal topics have one replica on a single broker. In a local cluster, all topics have ' +
      'up to three, and `samsa cluster` requires up to two in sync.',
    kafka: 'Needs three brokers for internal topics, and gives other topics one replica.',
    key: 'default.replication.factor',
    scenario: 'describe-cluster',
    isKept: true,
  },
  {
    name: 'no-fetch-sessions',
    scopes: TESTS,
    gain: 'Resets, faults and hazards see all partitions in every Fetch.',
    kafka: 'Lets a Fetch omit unchanged partitions.',
    values: { 'max.incremental.fetch.session.cache.slots': '0' },
    scenario: 'describe-cluster',
    isKept: true,
  },
  {
    name: 'immediate-deletion',
    scopes: ['fixture'],
    gain: 'Deleted segments free their memory at once.',
    kafka: 'Removes their files after a minute.',
    values: { 'log.segment.delete.delay.ms': '0' },
    scenario: 'old-timestamps',
    isKept: true,
  },
  {
    name: 'extended-sessions',
    scopes: ['every-broker'],
    gain: "Groups survive a laptop's sleep, and a test that blocks the broker's event loop.",
    kafka: 'Lets sessions expire while it is paused.',
    scenario: 'pause',
    isKept: true,
  },
]

/** Returns the defaults of the given scopes. `isEnabled` is the value of samsa.shortcuts. */
export function shortcutValues(scopes: readonly Scope[], isEnabled = true): BrokerValues {
  const applied = SHORTCUTS.filter(
    (one) => (isEnabled || one.isKept) && one.scopes.some((scope) => scopes.includes(scope)),
  )
  return Object.fromEntries(applied.flatMap(({ values = {} }) => Object.entries(values)))
}
