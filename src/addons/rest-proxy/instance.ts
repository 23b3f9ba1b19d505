// A consumer instance: a Kafka consumer that is controlled through HTTP requests, which it handles
// one at a time. Its positions advance only past records that were included in a response, so a
// commit never skips records.
//
// One response has at most 4 MiB of keys and values or 10,000 records, and waits for up to 60
// seconds. The next request returns the remaining records.
import { JavaPattern, MatchTooCostly, PatternError } from '../../../base/java-pattern.ts'
import type { Codecs } from '../../../protocol/records/index.ts'
import type { Client } from '../../client/client.ts'
import {
  type ConsumedRecord,
  type StartingPoint,
  startingOffsets,
} from '../../client/readers/consume.ts'
import { Consumer, type TopicPartitionOffset } from '../../client/consumer/consumer.ts'
import { asError } from '../../client/errors.ts'
import type { PolledPartition } from '../../client/fetch/fetcher.ts'
import { formatTopicPartition, type TopicPartition } from '../../client/topic-partition.ts'
import { schemaHeader } from '../registry/serde/wire.ts'
import { RestError } from '../../net/rest/exchange.ts'
import type { Logger } from '../../../base/logger.ts'
import { reject } from './call.ts'
import { type Format, hasSchema, plainJson } from './payloads.ts'
import { isRegistryUnavailable } from './schemas.ts'
import type { Session } from './sessions.ts'

interface InstanceParts {
  readonly session: Session
  readonly codecs: Codecs
  readonly log: Logger
  readonly onlyCommitted: boolean
}

export interface InstanceSettings {
  readonly group: string
  readonly format: Exclude<Format, 'STRING'>
  readonly reset: 'earliest' | 'latest' | 'none'
  readonly autoCommit: boolean
  readonly fetchMinBytes: number
  /** The value of consumer.request.timeout.ms. */
  readonly waitMs: number | undefined
}

export interface ReadOptions {
  readonly timeoutMs: number
  readonly maxBytes: number | undefined
  /** Aborted when the HTTP client disconnects. */
  readonly gone: AbortSignal | undefined
}

/** Further requests to the same instance get status 429. */
export const MAX_PENDING_CALLS = 16
/** The fetch.max.bytes of an instance's consumer, which limits how much it buffers per broker. */
const FETCH_BYTES = 1024 * 1024
const MAX_POLL_BYTES = 4 * 1024 * 1024
const MAX_POLL_RECORDS = 10_000
/**
 * The response length is limited separately, because decoded records can be much longer than their
 * bytes.
 */
const MAX_RESPONSE_LENGTH = 8 * 1024 * 1024
const RECORDS_PER_TICK = 500
const AUTO_COMMIT_MS = 5000
const METADATA_MS = 10_000
/** The time allowed for the final commit and for leaving the group. */
const CLOSE_MS = 5000
/** How long a poll or a close waits for the offsets of pending seeks. */
const LOOKUP_MS = 2000
const WRONG_STATE = 40903

interface SeekTarget extends TopicPartition {
  readonly to: number | StartingPoint
}

interface BlockingRecord {
  readonly partition: TopicPartition & { readonly topicId: string }
  readonly record: ConsumedRecord
}

type Subscription =
  | { readonly kind: 'none' | 'assigned' }
  | { readonly kind: 'names'; readonly topics: readonly string[] }
  | { readonly kind: 'pattern'; readonly fits: (name: string) => boolean; isTooCostly: boolean }

/**
 * A consumer instance. Its methods throw or reject with RestError or with the consumer's errors.
 */
export class Instance {
  readonly name: string
  readonly settings: InstanceSettings
  readonly consumer: Consumer
  /** The session of the latest request, because the user's password may have changed. */
  session: Session
  readonly #client: Client
  readonly #onlyCommitted: boolean
  #subscription: Subscription = { kind: 'none' }
  #calls: Promise<unknown> = Promise.resolve()
  #pendingCalls = 0
  #usedAt: number
  /** Aborts the poll in progress. */
  #interruption: AbortController | undefined
  /** A record that could not be decoded in a poll that returned other records. */
  #unreported: BlockingRecord | undefined
  /**
   * The seeks to the beginning or to a time since the last poll, by partition name. Their offsets
   * change if records are written or deleted, so a commit and the next poll look them up again.
   */
  readonly #pendingSeeks = new Map<string, SeekTarget>()
  /**
   * The pending seeks after which the client has committed an offset of its own. The next poll
   * follows them, but an automatic commit before it must not undo that offset.
   */
  #overriddenSeeks = new WeakSet<SeekTarget>()
  #isClosed = false

  constructor(
    name: string,
    settings: InstanceSettings,
    { session, codecs, log, onlyCommitted }: InstanceParts,
  ) {
    const { group: groupId, reset, autoCommit, fetchMinBytes } = settings
    this.name = name
    this.#onlyCommitted = onlyCommitted
    this.settings = settings
    this.session = session
    const client = (this.#client = session.newClient(name, () => this.session))
    this.#usedAt = client.clock.monotonic()
    const warn = (message: string) => (error: Error) =>
      log.warn(message, { group: groupId, instance: name, error: error.message })
    this.consumer = new Consumer({
      onRetriableError: warn('A REST consumer cannot read from Kafka, retrying'),
      uncommitted: warn('A REST consumer could not commit its offsets'),
      client,
      codecs,
      groupId,
      onlyCommitted,
      fetchMinBytes,
      fetchMaxBytes: FETCH_BYTES,
      metadataMaxAgeMs: METADATA_MS,
      createsTopics: true,
      reset: () => (reset === 'none' ? undefined : reset),
      autoCommitIntervalMs: autoCommit ? AUTO_COMMIT_MS : undefined,
    })
  }

  /**
   * Runs `call` after all earlier calls have finished. Every request that uses the consumer must go
   * through this method.
   */
  enqueue<Result>(call: () => Result | Promise<Result>): Promise<Result> {
    if (this.#pendingCalls >= MAX_PENDING_CALLS) {
      reject(
        429,
        `The consumer instance ${this.name} already has ${MAX_PENDING_CALLS} pending ` +
          'requests. Try again later.',
      )
    }
    this.#pendingCalls++
    const result = this.#calls.then(() =>
      this.#isClosed ? reject(40403, `The consumer instance ${this.name} was deleted.`) : call(),
    )
    const done = (): void => {
      this.#pendingCalls--
      this.#usedAt = this.#client.clock.monotonic()
    }
    this.#calls = result.then(done, done)
    return result
  }

  /** Returns the monotonic time of the last use, or Infinity during a call. */
  idleSince(): number {
    return this.#pendingCalls > 0 ? Infinity : this.#usedAt
  }

  async subscribe(topics: readonly string[]): Promise<void> {
    if (topics.length === 0) return this.unsubscribe()
    this.#checkSubscriptionKind('names')
    this.consumer.subscribe(topics)
    this.#subscription = { kind: 'names', topics }
  }

  subscribeToPattern(source: string): void {
    this.#checkSubscriptionKind('pattern')
    const pattern = compilePattern(source)
    const fits = (name: string): boolean => {
      try {
        return !subscription.isTooCostly && pattern.matches(name)
      } catch (error) {
        if (!(error instanceof MatchTooCostly)) throw error
        subscription.isTooCostly = true
        return false
      }
    }
    const subscription = { kind: 'pattern' as const, fits, isTooCostly: false }
    this.consumer.subscribe((name, isInternal) => !isInternal && fits(name))
    this.#subscription = subscription
  }

  async subscribed(): Promise<readonly string[]> {
    const subscription = this.#subscription
    if (subscription.kind === 'names') return subscription.topics
    if (subscription.kind !== 'pattern') return []
    const { topics } = await this.#client.metadata(null)
    return topics
      .flatMap(({ name, isInternal }) => (isInternal ? [] : [name!]))
      .filter(subscription.fits)
  }

  async unsubscribe(): Promise<void> {
    if (this.settings.autoCommit) await this.#resolveSeeks()
    this.#subscription = { kind: 'none' }
    this.#pendingSeeks.clear()
    return this.consumer.unsubscribe()
  }

  async assign(partitions: readonly TopicPartition[]): Promise<void> {
    if (partitions.length === 0) return this.unsubscribe()
    this.#checkSubscriptionKind('assigned')
    const byName = new Map(partitions.map((one) => [formatTopicPartition(one), one]))
    this.consumer.assign([...byName.values()])
    for (const name of this.#pendingSeeks.keys())
      if (!byName.has(name)) this.#pendingSeeks.delete(name)
    this.#subscription = { kind: 'assigned' }
  }

  /** Moves either all positions or none. A timestamp after the last record seeks to the end. */
  async seek(targets: readonly SeekTarget[]): Promise<void> {
    const assigned = new Set(this.consumer.assignment().map(formatTopicPartition))
    const other = targets.map(formatTopicPartition).find((name) => !assigned.has(name))
    if (other !== undefined) {
      const hint =
        'If the instance is subscribed to topics, fetch records before you seek, because ' +
        'partitions are assigned only during a fetch.'
      reject(WRONG_STATE, `The partition ${other} is not assigned to this instance. ${hint}`)
    }
    const offsets: (number | undefined)[] = []
    // Look up the end offsets now, so that records produced after this request are consumed.
    for (const target of targets)
      offsets.push(target.to === 'latest' ? await this.#offsetOf(target) : undefined)
    for (const [i, target] of targets.entries()) {
      const name = formatTopicPartition(target)
      const to = offsets[i] ?? target.to
      this.consumer.seek(target, to)
      if (typeof to === 'number') this.#pendingSeeks.delete(name)
      else this.#pendingSeeks.set(name, target)
      if (this.#unreported && formatTopicPartition(this.#unreported.partition) === name)
        this.#unreported = undefined
    }
  }

  /** Commits these offsets, or else the current positions. */
  async commit(offsets: readonly TopicPartitionOffset[] | undefined): Promise<void> {
    if (offsets === undefined) {
      this.#overriddenSeeks = new WeakSet()
      await this.#resolveSeeks()
    }
    await this.consumer.commit(offsets)
    for (const name of offsets?.map(formatTopicPartition) ?? []) {
      const target = this.#pendingSeeks.get(name)
      if (target === undefined) continue
      this.consumer.seek(target, target.to)
      this.#overriddenSeeks.add(target)
    }
  }

  /**
   * Looks up the offsets of the pending seeks, so that a commit includes them. Never rejects: after
   * an error or a timeout, a poll repeats the lookup and reports a lasting error.
   */
  async #resolveSeeks(timeoutMs = this.#client.requestTimeoutMs): Promise<void> {
    const targets = [...this.#pendingSeeks.values()].filter(
      (one) => !this.#overriddenSeeks.has(one),
    )
    if (targets.length === 0) return
    const offsets: (number | undefined)[] = []
    const lookups = targets.map(async (target, i) => (offsets[i] = await this.#offsetOf(target)))
    await this.#waitFor(Promise.allSettled(lookups), timeoutMs)
    for (const [i, target] of targets.entries()) this.consumer.seek(target, offsets[i] ?? target.to)
  }

  async #offsetOf({ topic, partition, to }: SeekTarget): Promise<number | undefined> {
    if (typeof to === 'number') return to
    const start = { from: to, committed: this.#onlyCommitted }
    return (await startingOffsets(this.#client, topic, [partition], start)).get(partition)
  }

  /** Polls for records and returns them as the text of a JSON array. */
  async read({ timeoutMs, maxBytes = Infinity, gone }: ReadOptions): Promise<string> {
    const subscription = this.#subscription
    if (subscription.kind === 'none') {
      reject(
        WRONG_STATE,
        'The consumer instance has no subscription or assignment. Subscribe to topics or ' +
          'assign partitions first.',
      )
    }
    if (subscription.kind === 'pattern' && subscription.isTooCostly) {
      reject(
        WRONG_STATE,
        'The topic_pattern is too complex to match against the topic names. Subscribe with ' +
          'a simpler pattern.',
      )
    }
    const interruption = (this.#interruption = new AbortController())
    const { signal } = interruption
    if (gone?.aborted === true) interruption.abort()
    gone?.addEventListener('abort', () => interruption.abort())
    // A poll commits the positions if the group is rebalancing.
    await this.#resolveSeeks(Math.min(timeoutMs, LOOKUP_MS))
    this.#pendingSeeks.clear()
    await this.#throwIfStillBlocked()
    const { clock } = this.#client
    const deadline = clock.monotonic() + timeoutMs
    const limits = { maxBytes: Math.min(maxBytes, MAX_POLL_BYTES), signal }
    for (;;) {
      const polled = await this.consumer.poll({
        ...limits,
        maxRecords: MAX_POLL_RECORDS,
        timeoutMs: Math.max(deadline - clock.monotonic(), 0),
      })
      const texts = await this.#deliver(polled, signal)
      const isOver = signal.aborted || clock.monotonic() >= deadline
      if (texts.length > 0 || isOver) return `[${texts.join(',')}]`
    }
  }

  /** Closes the consumer and its connections. Never rejects. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#interruption?.abort()
    // A call in progress may still need to seek back to undelivered records before the final
    // commit.
    const closing = this.#calls.then(async () => {
      if (this.settings.autoCommit) await this.#resolveSeeks(LOOKUP_MS)
      await this.consumer.close()
    })
    await this.#waitFor(closing, CLOSE_MS)
    await this.#client.close()
  }

  /** Resolves when `work` has settled, or after the timeout. */
  #waitFor(work: Promise<unknown>, timeoutMs: number): Promise<void> {
    const { clock } = this.#client
    return new Promise((resolve) => {
      const alarm = clock.at(clock.monotonic() + timeoutMs, resolve)
      const done = (): void => {
        alarm.cancel()
        resolve()
      }
      work.then(done, done)
    })
  }

  /**
   * Decodes polled records and seeks back to those that are not returned. A record that cannot be
   * decoded blocks its partition. If there are other records to return, the next poll throws its
   * error.
   */
  async #deliver(polled: readonly PolledPartition[], signal: AbortSignal): Promise<string[]> {
    const texts: string[] = []
    let length = 0
    let restError: Error | undefined
    let blocked: BlockingRecord | undefined
    for (const part of polled) {
      for (const record of part.records) {
        const text =
          length < MAX_RESPONSE_LENGTH ? await this.#textOf(part, record).catch(asError) : undefined
        if (typeof text !== 'string') {
          if (restError === undefined && text !== undefined) {
            restError = text
            blocked = {
              partition: { topic: part.topic, topicId: part.topicId, partition: part.partition },
              record,
            }
          }
          this.consumer.seek(part, record.offset)
          break
        }
        length += text.length
        if (texts.push(text) % RECORDS_PER_TICK === 0) await this.#client.yieldToEventLoop()
      }
    }
    if (signal.aborted) {
      for (const part of polled) {
        if (part.records.length > 0) this.consumer.seek(part, part.records[0]!.offset)
      }
      return []
    }
    if (restError !== undefined && texts.length === 0) throw restError
    this.#unreported = blocked
    return texts
  }

  /** Decodes the unreported record again, because the registry may be available by now. */
  async #throwIfStillBlocked(): Promise<void> {
    if (this.#unreported === undefined) return
    const { partition, record } = this.#unreported
    this.#unreported = undefined
    const assigned = this.consumer.assignment().map(formatTopicPartition)
    if (!assigned.includes(formatTopicPartition(partition))) return
    if ((await this.consumer.position(partition)) === record.offset)
      await this.#textOf(partition, record)
  }

  async #textOf(part: BlockingRecord['partition'], record: ConsumedRecord): Promise<string> {
    const { topic, topicId } = part
    const { format } = this.settings
    const { offset } = record
    const decoded = async (of: 'key' | 'value'): Promise<string> => {
      const bytes = record[of]
      try {
        if (bytes === null) return 'null'
        if (!hasSchema(format)) return plainJson(format, bytes)
        const header = schemaHeader(record.headers, of)
        return await this.session.schemas.decode(format, bytes, header, { topic, topicId, of })
      } catch (error) {
        const what = `The ${of} at offset ${offset} of ${formatTopicPartition(part)} cannot be read as ${format}`
        const why = asError(error).message.replace(/\.$/, '')
        const advice = isRegistryUnavailable(asError(error))
          ? 'The instance keeps its position, so fetch again when the registry can return the schema.'
          : `To skip the record, set the position to offset ${offset + 1}.`
        throw new RestError(40801, `${what}: ${why}. ${advice}`)
      }
    }
    const content = `"key":${await decoded('key')},"value":${await decoded('value')}`
    const place = `"partition":${part.partition},"offset":${offset}`
    return `{"topic":${JSON.stringify(part.topic)},${content},${place}}`
  }

  #checkSubscriptionKind(kind: Subscription['kind']): void {
    if (this.#subscription.kind === 'none' || this.#subscription.kind === kind) return
    const rule =
      'A consumer instance cannot combine a topic subscription, a pattern subscription and ' +
      'manual assignments'
    reject(WRONG_STATE, `${rule}. Delete its current subscription first.`)
  }
}

function compilePattern(source: string): JavaPattern {
  try {
    return new JavaPattern(source)
  } catch (error) {
    if (!(error instanceof PatternError)) throw error
    return reject(400, `The topic_pattern is not a valid regular expression: ${error.message}.`)
  }
}
