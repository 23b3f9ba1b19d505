// Translates the properties of Java's producer and consumer into options of Samsa's client.
import { randomBelow } from '../../../base/random.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { RANGE, ROUND_ROBIN } from '../../client/consumer/assignor.ts'
import { type GroupMemberOptions, SESSION_TIMEOUT_MS } from '../../client/consumer/group-member.ts'
import type { Client, ConsumerOptions, ProducerOptions } from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import { ToolFailure, type ToolOptions } from './options.ts'

/** The properties that both producer tools read. */
export const PRODUCER_PROPERTIES = (
  'acks batch.size client.id compression.type delivery.timeout.ms enable.idempotence ' +
  'max.block.ms max.request.size metadata.max.age.ms partitioner.class partitioner.ignore.keys ' +
  'request.timeout.ms retries'
).split(' ')

export const CONSUMER_TUNING = (
  'allow.auto.create.topics fetch.max.bytes fetch.max.wait.ms fetch.min.bytes group.instance.id ' +
  'heartbeat.interval.ms max.partition.fetch.bytes partition.assignment.strategy session.timeout.ms'
).split(' ')

/** The defaults of Java's producer. */
const BATCH_SIZE = 16_384
const DELIVERY_TIMEOUT_MS = 120_000
const HEARTBEAT_INTERVAL_MS = 3000
const MAX_INT = 2 ** 31 - 1
/** Java reads these as a long. No timer here needs more than MAX_INT milliseconds. */
const LONG_PROPERTIES = ['linger.ms', 'metadata.max.age.ms']
const ASSIGNORS = { RangeAssignor: RANGE, RoundRobinAssignor: ROUND_ROBIN }

/** Reads properties. Throws ToolFailure for a value that Java's client rejects. */
export class Tuning {
  readonly #properties: ReadonlyMap<string, string>
  readonly #options: ToolOptions

  constructor(properties: ReadonlyMap<string, string>, options: ToolOptions) {
    this.#properties = properties
    this.#options = options
  }

  integer(key: string): number | undefined {
    const text = this.#properties.get(key)?.trim()
    if (text === undefined) return undefined
    const isInRange = Number(text) <= MAX_INT || LONG_PROPERTIES.includes(key)
    if (/^\+?\d+$/.test(text) && isInRange) return Math.min(Number(text), MAX_INT)
    throw invalidValue(key, text, `expected an integer from 0 to ${MAX_INT}`)
  }

  #boolean(key: string): boolean | undefined {
    const text = this.#properties.get(key)?.trim()
    if (text === undefined) return undefined
    if (/^(true|false)$/i.test(text)) return text.toLowerCase() === 'true'
    throw invalidValue(key, text, 'expected true or false')
  }

  /**
   * Returns the supported entries of a list of Java classes, which are compared without their
   * package. Warns if there is none, because Java's client may have classes that Samsa lacks.
   */
  #classes<Value>(key: string, supported: Readonly<Record<string, Value>>): Value[] {
    const text = this.#properties.get(key)
    if (text === undefined) return []
    const names = Object.keys(supported)
    const found = text
      .toLowerCase()
      .split(',')
      .flatMap((entry) =>
        names.filter((one) => one.toLowerCase() === entry.trim().split('.').at(-1)),
      )
    if (found.length === 0)
      this.#options.warn(`Ignoring ${key}=${text}: expected ${names.join(' or ')}.`)
    return found.map((name) => supported[name]!)
  }

  #isRoundRobin(): boolean {
    const text = this.#properties.get('partitioner.class')?.trim()
    if (text === undefined) return false
    if (/(^|\.)RoundRobinPartitioner$/i.test(text)) return true
    // Tutorials for Kafka 3 name the class of the default, which Kafka 4 has removed.
    if (text === 'org.apache.kafka.clients.producer.internals.DefaultPartitioner') return false
    throw invalidValue('partitioner.class', text, 'only RoundRobinPartitioner is supported')
  }

  producer(
    context: CommandContext,
    client: Client,
    onRetry?: (error: Error) => void,
  ): ProducerOptions {
    const size = this.integer('batch.size')
    const max = this.integer('max.request.size')
    const rotates = this.#isRoundRobin()
    const timeoutMs = this.integer('delivery.timeout.ms') ?? DELIVERY_TIMEOUT_MS
    const reported = new Set<string>()
    return {
      client,
      codecs: new Codecs(),
      batchBytes: max === undefined ? size : Math.min(max, size ?? BATCH_SIZE),
      maxRecordBytes: max,
      stickyBytes: rotates ? 0 : (size ?? BATCH_SIZE),
      ignoresKeys: this.#boolean('partitioner.ignore.keys') === true || rotates,
      roundRobinStart: rotates ? 0 : randomBelow(context.random, 2 ** 20),
      isIdempotent: this.#boolean('enable.idempotence') ?? true,
      retries: this.integer('retries'),
      metadataMaxAgeMs: this.integer('metadata.max.age.ms'),
      isFatal: (error, failingMs) => failingMs >= timeoutMs || client.isMisadvertised(error),
      onRetriableError: (error) => {
        if (error === null) return reported.clear()
        if (!reported.has(error.message)) context.error(`WARN ${error.message}. Trying again.\n`)
        reported.add(error.message)
        onRetry?.(error)
      },
    }
  }

  consumer(): Partial<ConsumerOptions> {
    return {
      createsTopics: this.#boolean('allow.auto.create.topics') ?? true,
      fetchMaxBytes: this.integer('fetch.max.bytes'),
      fetchMaxWaitMs: this.integer('fetch.max.wait.ms'),
      fetchMinBytes: this.integer('fetch.min.bytes'),
      partitionMaxBytes: this.integer('max.partition.fetch.bytes'),
      heartbeatIntervalMs: this.#heartbeatIntervalMs(),
    }
  }

  #heartbeatIntervalMs(): number | undefined {
    const given = this.integer('heartbeat.interval.ms')
    const sessionMs = Number(this.#properties.get('session.timeout.ms')) || SESSION_TIMEOUT_MS
    if (given !== undefined && given < sessionMs) return given
    if (given !== undefined)
      throw invalidValue(
        'heartbeat.interval.ms',
        `${given}`,
        'expected less than session.timeout.ms',
      )
    return sessionMs > 0 && sessionMs < 3 * HEARTBEAT_INTERVAL_MS ? sessionMs / 3 : undefined
  }

  member(protocol: string): GroupMemberOptions {
    const strategy = 'partition.assignment.strategy'
    const session = 'session.timeout.ms'
    for (const key of protocol === 'classic' ? [] : [strategy, session]) {
      if (this.#properties.has(key))
        this.#options.warn(`${key} has no effect with group.protocol=${protocol}.`)
    }
    const [assignor, ...fallbackAssignors] = this.#classes(strategy, ASSIGNORS)
    return {
      instanceId: this.#properties.get('group.instance.id') || undefined,
      sessionTimeoutMs: this.integer(session),
      assignor,
      fallbackAssignors,
    }
  }
}

function invalidValue(key: string, text: string, rule: string): ToolFailure {
  return new ToolFailure(`Invalid value ${text} for configuration ${key}: ${rule}`)
}
