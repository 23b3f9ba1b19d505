// Warns once about each kind of request that succeeds only because of Samsa's lenient defaults. It
// needs no history of requests, so it also runs on brokers without a request observer.
//
// There is no future-timestamp warning with --like and a 3.x release, or for a topic that sets
// message.timestamp.after.max.ms or uses LogAppendTime. A broker that goes by timestamps lists
// old-timestamp as a notice, or as a warning for timestamps in 1970.
import { type Clock, isoTime } from '../../../base/clock.ts'
import { startOf } from '../../../base/printable.ts'
import type { LENIENCY_KINDS } from '../../../base/finding-kinds.ts'
import { BatchView } from '../../../protocol/records/index.ts'
import { isAcceptedBy, LENIENCY_KEYS } from '../../config/leniencies.ts'
import { topicConfig } from '../../config/topic.ts'
import { MAX_FINDINGS, type Warning } from '../../telemetry/finding.ts'
import { MAX_NAME_LENGTH, TOOLS } from '../consumers/peer.ts'
import { RESOURCE_TOPIC } from '../../broker/controller/image.ts'
import type {
  AppendedBatch,
  Exchange,
  JoinFields,
  LeniencyObserver,
  LeniencyWatch,
  WatchedBroker,
} from '../../broker/handlers/dispatch/observer.ts'
import { ignoredBy, type Subject } from '../../telemetry/ignored.ts'
import { UnreadyTopics } from './unready-topics.ts'

type Leniency = (typeof LENIENCY_KINDS)[number]

const HOUR_MS = 3_600_000
const KAFKA_MIN_SESSION_MS = 6000
/** A timestamp in seconds falls in 1970. A later one may be a deliberate replay. */
const END_OF_1970 = 365 * 24 * HOUR_MS

/** `clientClock` is the machine's clock, which a test cannot advance. */
export function watchLeniencies(
  clientClock: Pick<Clock, 'now'>,
  warn: (warning: Warning) => void,
): LeniencyWatch {
  return (broker) => new Leniencies({ ...broker, clientClock }, warn)
}

interface Environment extends WatchedBroker {
  readonly clientClock: Pick<Clock, 'now'>
}

class Leniencies implements LeniencyObserver {
  readonly #env: Environment
  readonly #warn: (warning: Warning) => void
  readonly #isIgnored: (subject: Subject) => boolean
  /** The kinds that apply to this broker and have not been reported. */
  readonly #unreportedKinds: Set<string>
  readonly #topics = new UnreadyTopics((exchange, topic, consequence) =>
    this.#report('topic-not-ready', exchange, {
      topic,
      message:
        `A client used topic ${topic} before it existed. Samsa creates the topic in time, but ` +
        `Apache Kafka first returns UNKNOWN_TOPIC_OR_PARTITION, so ${consequence}.`,
      fix:
        'Create the topic before the client starts. To silence this warning, set the broker key ' +
        'samsa.auto.create.wait=true.',
    }),
  )

  constructor(env: Environment, warn: (warning: Warning) => void) {
    const { config } = env
    this.#env = env
    this.#warn = warn
    this.#isIgnored = ignoredBy(config.get('samsa.findings.ignore'))
    const applies = (kind: string, key = LENIENCY_KEYS.get(kind)): boolean =>
      config.get('samsa.findings.enable') &&
      (key === undefined || config.sourceOf(key) === 'profile') &&
      !isAcceptedBy(config.get('samsa.like'), kind)
    this.#unreportedKinds = new Set([...LENIENCY_KEYS.keys()].filter((kind) => applies(kind)))
  }

  joins(exchange: Exchange, request: JoinFields): void {
    const { groupId, sessionTimeoutMs } = request
    this.#topics.joins(exchange, request)
    if (sessionTimeoutMs >= KAFKA_MIN_SESSION_MS) return
    const group = startOf(groupId, MAX_NAME_LENGTH)
    this.#report('short-session-timeout', exchange, {
      group,
      message:
        `A consumer joined group ${group} with a session timeout of ${sessionTimeoutMs} ms. Samsa ` +
        'accepts this, but Apache Kafka returns INVALID_SESSION_TIMEOUT by default.',
      fix:
        `Use a session.timeout.ms of at least ${KAFKA_MIN_SESSION_MS} in production. To silence ` +
        `this warning, set the broker key group.min.session.timeout.ms=${sessionTimeoutMs}.`,
    })
  }

  created(exchange: Exchange, topic: string, version: number): void {
    this.#topics.created(exchange, topic, version)
  }

  fetchedEarly(exchange: Exchange, topic: string, minBytes: number, maxWaitMs: number): void {
    const key = 'samsa.test.fetch.max.wait.ms'
    const limitMs = this.#env.config.get(key)
    this.#report('shortened-fetch-wait', exchange, {
      topic,
      message:
        `A consumer of topic ${topic} asked for at least ${minBytes} bytes. Samsa sent fewer ` +
        `after ${limitMs} ms, but Apache Kafka delays such records by up to ${maxWaitMs} ms.`,
      fix:
        'Lower fetch.min.bytes if that delay is too long. To test with the delay, set the broker ' +
        `key ${key}=${maxWaitMs}. To silence this warning, set it to ${limitMs}.`,
    })
  }

  appended(exchange: Exchange, appended: AppendedBatch): void {
    const { topic, bytes: batch, isFirst, hasLinkedBlocks } = appended
    if (hasLinkedBlocks === true) this.#warnOfLinkedBlocks(exchange, topic)
    this.#topics.appended(exchange, topic)
    // A later batch may share its segment with newer records, which would keep it.
    // After a warning, each batch is checked, so that the first correct one ends the warning.
    const expired = exchange.node.telemetry?.expiredWrites
    const wasExpired = expired?.get(topic)?.severity === 'warning' && expired.delete(topic)
    if (isFirst === true || wasExpired) this.#warnIfExpired(exchange, topic, batch)
    const kind = 'future-timestamp'
    if (!this.#unreportedKinds.has(kind)) return
    const aheadMs = new BatchView(batch).maxTimestamp - this.#env.clock.now()
    if (aheadMs <= HOUR_MS || this.#allowsFuture(exchange, topic)) return
    this.#report(kind, exchange, {
      topic,
      message:
        `A record in topic ${topic} has a timestamp ${Math.ceil(aheadMs / 60_000)} minutes ahead ` +
        "of the broker's clock. Samsa accepts this, but beyond one hour Apache Kafka 4 returns " +
        'INVALID_TIMESTAMP by default.',
      fix:
        'Correct the timestamp, or handle that error. To silence this warning, as for a test with ' +
        `fake timers, set the broker key ${LENIENCY_KEYS.get(kind)}=9223372036854775807.`,
    })
  }

  #warnOfLinkedBlocks(exchange: Exchange, topic: string): void {
    this.#report('linked-lz4-blocks', exchange, {
      topic,
      message:
        `A batch in topic ${topic} is an lz4 frame with linked blocks. Samsa accepts this, but ` +
        'Apache Kafka returns UNKNOWN_SERVER_ERROR, and Java consumers cannot read such a frame.',
      fix:
        "Make the producer's lz4 library write independent blocks. To silence this warning, set " +
        'the broker key samsa.findings.ignore=linked-lz4-blocks.',
    })
  }

  #warnIfExpired(exchange: Exchange, topic: string, batch: Uint8Array): void {
    const { maxTimestamp } = new BatchView(batch)
    const ageMs = this.#env.clientClock.now() - maxTimestamp
    // Seeds and the fixture's `produce` write test data, which may be old on purpose.
    if (ageMs <= HOUR_MS || maxTimestamp < 0 || TOOLS.test(exchange.clientId ?? '')) return
    const { telemetry, metadata } = exchange.node
    const isExpired = (): boolean => {
      const config = topicConfig(this.#env.layers(), metadata.image().config(RESOURCE_TOPIC, topic))
      if (config['message.timestamp.type'] === 'LogAppendTime') return false
      const expires = config['cleanup.policy'].includes('delete') && config['retention.ms'] >= 0
      return expires && ageMs > config['retention.ms']
    }
    if (!isExpired()) return
    const kind = 'old-timestamp'
    const seen =
      `A record in topic ${topic} has the timestamp ${isoTime(maxTimestamp)}, ` +
      "which is older than the topic's retention.ms."
    const fix =
      'Give timestamps in milliseconds, or raise retention.ms. To silence this warning, as for ' +
      'old test data, set the broker key samsa.record.age=arrival.'
    if (this.#env.config.get('samsa.record.age') === 'arrival') {
      const message = `${seen} Samsa keeps it, but Apache Kafka can delete it at the next retention check.`
      this.#report(kind, exchange, { topic, message, fix })
    } else if (telemetry !== undefined && telemetry.expiredWrites.size < MAX_FINDINGS) {
      const message = `${seen} The next retention check can delete it.`
      const clientId = startOf(exchange.clientId ?? '', MAX_NAME_LENGTH)
      const facts = { topic, message, fix, clientId, timestamp: telemetry.now() }
      const severity = maxTimestamp < END_OF_1970 ? 'warning' : 'notice'
      telemetry.expiredWrites.set(topic, { kind, severity, ...facts, isExpired })
    }
  }

  /** Whether the user's own configuration would make Apache Kafka accept the timestamp. */
  #allowsFuture({ node }: Exchange, topic: string): boolean {
    const key = 'log.message.timestamp.after.max.ms'
    const layers = this.#env.layers()
    const overrides = node.metadata.image().config(RESOURCE_TOPIC, topic)
    return (
      overrides.has('message.timestamp.after.max.ms') ||
      layers.brokerOverrides.has(key) ||
      layers.clusterOverrides.has(key) ||
      topicConfig(layers, overrides)['message.timestamp.type'] === 'LogAppendTime'
    )
  }

  #report(
    kind: Leniency,
    exchange: Exchange,
    details: Pick<Warning, 'group' | 'topic' | 'message' | 'fix'>,
  ): void {
    if (!this.#unreportedKinds.has(kind)) return
    const clientId = startOf(exchange.clientId ?? '', MAX_NAME_LENGTH)
    const warning = { kind, clientId, ...details, timestamp: this.#env.clock.now() }
    if (this.#isIgnored(warning)) return
    this.#unreportedKinds.delete(kind)
    this.#warn(warning)
  }
}
