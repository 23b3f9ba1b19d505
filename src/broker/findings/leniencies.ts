// Warns once about each kind of request that succeeds only because of Samsa's lenient defaults. It
// needs no history of requests, so it also runs on brokers without a request observer.
import { BatchView } from '../../../protocol/records/index.ts'
import { isAcceptedBy, LENIENCIES, type Leniency } from '../../config/leniencies.ts'
import { topicConfig } from '../../config/topic.ts'
import type { Warning } from '../../telemetry/finding.ts'
import { MAX_NAME_LENGTH } from '../consumers/peer.ts'
import { RESOURCE_TOPIC } from '../controller/image.ts'
import type {
  Exchange,
  LeniencyObserver,
  LeniencyWatch,
  WatchedBroker,
} from '../handlers/observer.ts'
import { ignoredBy, type Subject } from './ignored.ts'

export function watchLeniencies(warn: (warning: Warning) => void): LeniencyWatch {
  return (broker) => new Leniencies(broker, warn)
}

class Leniencies implements LeniencyObserver {
  readonly #env: WatchedBroker
  readonly #warn: (warning: Warning) => void
  readonly #isIgnored: (subject: Subject) => boolean
  /** The kinds that apply to this broker and have not been reported. */
  readonly #unreportedKinds: Set<Leniency>

  constructor(env: WatchedBroker, warn: (warning: Warning) => void) {
    const { config } = env
    this.#env = env
    this.#warn = warn
    this.#isIgnored = ignoredBy(config.get('samsa.findings.ignore'))
    const applies = (kind: Leniency): boolean =>
      config.get('samsa.findings.enable') &&
      config.sourceOf(LENIENCIES[kind].key) === 'profile' &&
      !isAcceptedBy(config.get('samsa.like'), kind)
    this.#unreportedKinds = new Set((Object.keys(LENIENCIES) as Leniency[]).filter(applies))
  }

  joins(exchange: Exchange, groupId: string, sessionTimeoutMs: number): void {
    const kind = 'short-session-timeout'
    const { key, kafkaMs } = LENIENCIES[kind]
    if (sessionTimeoutMs >= kafkaMs || !this.#unreportedKinds.has(kind)) return
    const group = groupId.slice(0, MAX_NAME_LENGTH)
    this.#report(kind, exchange, {
      group,
      message:
        `A consumer joined group ${group} with a session timeout of ${sessionTimeoutMs} ms. Samsa ` +
        'accepts this, but Apache Kafka returns INVALID_SESSION_TIMEOUT by default.',
      fix:
        `Use a session.timeout.ms of at least ${kafkaMs} in production. To silence this warning, ` +
        `set the broker key ${key}=${sessionTimeoutMs}.`,
    })
  }

  appended(exchange: Exchange, topic: string, batch: Uint8Array): void {
    const kind = 'future-timestamp'
    if (!this.#unreportedKinds.has(kind)) return
    const { key, kafkaMs } = LENIENCIES[kind]
    const aheadMs = new BatchView(batch).maxTimestamp - this.#env.clock.now()
    if (aheadMs <= kafkaMs || this.#allowsFuture(exchange, topic)) return
    this.#report(kind, exchange, {
      topic,
      message:
        `A record in topic ${topic} has a timestamp ${Math.ceil(aheadMs / 60_000)} minutes ahead ` +
        "of the broker's clock. Samsa accepts this, but beyond one hour Apache Kafka 4 returns " +
        'INVALID_TIMESTAMP by default.',
      fix:
        'Correct the timestamp, or handle that error. To silence this warning, as for a test with ' +
        `fake timers, set the broker key ${key}=9223372036854775807.`,
    })
  }

  /** Whether the user's own configuration would make Apache Kafka accept the timestamp. */
  #allowsFuture({ node }: Exchange, topic: string): boolean {
    const { key } = LENIENCIES['future-timestamp']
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
    const clientId = exchange.clientId?.slice(0, MAX_NAME_LENGTH) ?? ''
    const warning = { kind, clientId, ...details, timestamp: this.#env.clock.now() }
    if (this.#isIgnored(warning)) return
    this.#unreportedKinds.delete(kind)
    this.#warn(warning)
  }
}
