// Publishes Kafka records to the bridge's remote MQTT broker. Reads the topics of the outbound
// (`<=`) routes and publishes their committed records in order, with QoS 1. An offset is committed
// once the broker has acknowledged all records before it. The MQTT connection is managed by the
// caller.
//
// After a PUBACK with a temporary reason code, that message and all later ones are published again.
// This includes the later ones that the broker has accepted, because each MQTT topic must end with
// its newest value. The same follows a message that is resent because its PUBACK was lost.
import type { Alarm } from '../../../../base/clock.ts'
import { Backoff } from '../../../../base/retry.ts'
import { errors } from '../../../../protocol/errors.ts'
import { Codecs } from '../../../../protocol/records/index.ts'
import { Notifier } from '../../../client/connection/notifier.ts'
import { asError } from '../../../client/errors.ts'
import {
  type Client,
  type ConsumedRecord,
  Consumer,
  EARLIEST,
  LAST_STABLE,
  listOffsets,
  type PolledPartition,
} from '../../../client/index.ts'
import type { TopicMetadata, TopicPartition, TopicPartitionOffset } from '../../../client/index.ts'
import { formatTopicPartition, numbersByTopic } from '../../../client/topic-partition.ts'
import { topicOffsets } from '../../../client/admin/topic-offsets.ts'
import type { EchoFilter } from './echo-filter.ts'
import { BEGINNING } from './route-positions.ts'
import { PoisonMessageDetector, QUIET_MS } from './poison-message-detector.ts'
import type { Forwarder } from '../forwarder.ts'
import {
  withReducedExpiry,
  bytesOf,
  headerText,
  isExpired,
  propertiesOf,
  TOPIC_HEADER,
} from '../headers.ts'
import type { LogCallback } from '../kafka-side.ts'
import { MAX_OUTFLOW_BYTES, MAX_QUEUED_MESSAGES } from '../limits.ts'
import { type OutwardRoute, topicOfRecord } from '../outward-routes.ts'
import type { PacketLink } from '../protocol/packet-link.ts'
import { ReadProgress, type ReadProgressOptions } from './read-progress.ts'
import { isFailure, REASONS, reasonText } from '../protocol/reasons.ts'
import { isTemporary } from './rejections.ts'
import { SendWindow } from '../protocol/send-window.ts'
import type { Cause } from '../stall-causes.ts'
import type { Activity, Stalls, Wait } from '../stalls.ts'
import type { RouteCounts } from '../route-counts.ts'

export interface OutboundPublisherOptions extends Pick<
  ReadProgressOptions,
  'positions' | 'run' | 'guard'
> {
  readonly client: Client
  /** The consumer group whose committed offsets record how far the topics have been published. */
  readonly groupId: string
  readonly routes: readonly OutwardRoute[]
  readonly forwarder: Forwarder
  readonly stalls: Stalls
  readonly counts: RouteCounts
  readonly echoFilter: EchoFilter
  /** Called when the routes' start positions are committed. */
  readonly started: () => void
  readonly log: LogCallback
}

/** A record that is being published through one route. */
interface Outgoing {
  readonly route: OutwardRoute
  readonly record: ConsumedRecord
  /** The MQTT topic, or an empty string if the route cannot build one. */
  readonly topic: string
  /** The wait for the acknowledgement, from the first attempt. */
  wait?: Wait | undefined
  /** How often `isOverdue` has found it to be the oldest unacknowledged message. */
  checks?: number
  /** True once it has been sent in the current session, so that the next attempt has DUP. */
  isSent?: boolean
  /** The PUBACK of the current attempt. */
  response?: Puback | undefined
  /** True if it was accepted, but an earlier message on its MQTT topic is resent after that. */
  isOverwritten?: boolean
}

interface Puback {
  readonly reasonCode: number
  readonly reasonString: string | undefined
}

const OVERDUE_CHECKS = 4
const POLL_MS = 200
const COMMIT_MS = 200
/**
 * Unchanged offsets are committed again at this interval, because Kafka expires offsets that are
 * not committed for a week.
 */
const RECOMMIT_MS = 60_000
/** New topics and partitions are found within this time. */
const REFRESH_INTERVAL_MS = 1000
const EMPTY = Buffer.alloc(0)
const UNACKNOWLEDGED: Cause = {
  key: 'unacknowledged',
  text: 'The MQTT broker has not acknowledged the message. Check its log and its limits',
}

export class OutboundPublisher {
  /** The number of messages that the MQTT broker has acknowledged. */
  sentCount = 0
  readonly #options: OutboundPublisherOptions
  readonly #consumer: Consumer
  readonly #topics: readonly string[]
  readonly #progress: ReadProgress
  readonly #notifier: Notifier
  /**
   * Records that were read but are not yet acknowledged or dead-lettered, in the order of reading.
   */
  readonly #pending = new Set<Outgoing>()
  #pendingBytes = 0
  #unsent: Outgoing[] = []
  /** The messages from the oldest one without a final PUBACK, in the order of sending. */
  readonly #sent = new Set<Outgoing>()
  readonly #window = new SendWindow<Outgoing>()
  /**
   * The number of messages that may be in flight. A temporary rejection sets it to 0, the retry to
   * 1, and each final PUBACK adds 1. Little of a quota is thus spent on repeated messages.
   */
  #allowance = Infinity
  readonly #backoff: Backoff
  #retryTimer: Alarm | undefined
  /** The offset after the last record read, by partition name. */
  readonly #readOffsets = new Map<string, TopicPartitionOffset>()
  /** Distinguishes equal offsets before and after a topic was emptied. */
  #readCount = 0
  #committed = { text: '[0]', at: 0 }
  #link: PacketLink | null = null
  readonly #poisonDetector = new PoisonMessageDetector<Outgoing>()
  /** The timer that keeps a new connection idle before a suspected poison message is sent. */
  #quietTimer: Alarm | undefined
  #sentAt = 0
  #connectedAt = 0
  #commitWait: Wait | undefined
  #isStopping = false
  /** 'assigned' means that the start positions of the existing topics are not committed yet. */
  #state: 'new' | 'assigned' | 'committed' = 'new'

  /** Starts reading from Kafka immediately. */
  constructor(options: OutboundPublisherOptions) {
    this.#options = options
    const { client, groupId, routes, stalls, log } = options
    this.#notifier = new Notifier(client.clock)
    this.#backoff = new Backoff(client.clock)
    const reading = { onlyCommitted: true, reset: () => 'earliest' as const, codecs: new Codecs() }
    // The consumer does not join the group. Only one bridge uses the client ID, and a restart after
    // a crash should not wait for the old member's session to time out.
    const consumer = (this.#consumer = new Consumer({ client, groupId, ...reading }))
    const topics = (this.#topics = [...new Set(routes.map((one) => one.kafkaTopic))])
    this.#progress = new ReadProgress({
      ...options,
      topics,
      consumer,
      warn: log.bind(null, 'warn'),
    })
    void this.#runUntilStopped('read', REFRESH_INTERVAL_MS, () => this.#assign())
    void this.#runUntilStopped('read', 0, () => this.#read())
    void this.#runUntilStopped('read', REFRESH_INTERVAL_MS, () =>
      this.#progress.check(this.#hasRoom()),
    )
    void this.#runUntilStopped('commit', COMMIT_MS, async () => {
      this.#commitWait ??= stalls.begin('commit', groupId)
      await this.#commit()
      stalls.end(this.#commitWait)
      this.#commitWait = undefined
    })
  }

  /**
   * Starts publishing on a new connection. Unacknowledged messages are resent first [MQTT-4.4.0-1].
   */
  connect(link: PacketLink): void {
    const { clock } = this.#options.client
    const use = (windowSize: number): void => {
      this.#link = link
      this.#connectedAt = clock.monotonic()
      this.#window.reopen(windowSize)
      this.#noteLostResponses()
      this.#sendUnsent()
    }
    if (this.#poisonDetector.isOnTrial())
      this.#quietTimer = clock.at(clock.monotonic() + QUIET_MS, () => use(1))
    else use(link.receiveMaximum)
  }

  /** Finds the messages that are about to be resent after later ones have had their PUBACKs. */
  #noteLostResponses(): void {
    const resentTopics = new Set<string>()
    let lastAnswered = -1
    const sent = [...this.#sent]
    for (const [index, outgoing] of sent.entries()) {
      if (outgoing.response === undefined) {
        resentTopics.add(outgoing.topic)
        continue
      }
      lastAnswered = index
      if (!resentTopics.has(outgoing.topic) || isFailure(outgoing.response.reasonCode)) continue
      outgoing.isOverwritten = true
      this.#allowance = 0
    }
    // These hold back the later ones, and their PUBACKs can be lost again.
    for (const outgoing of sent.slice(0, lastAnswered + 1)) outgoing.checks = 0
  }

  hasUnacknowledged(): boolean {
    return this.#window.items.size > 0
  }

  usesPacketId(messageId: number): boolean {
    return this.#window.items.has(messageId)
  }

  /** The unacknowledged messages are new messages to a new session [MQTT-3.2.2-5]. */
  sessionLost(): void {
    for (const outgoing of this.#window.items.values()) outgoing.isSent = false
  }

  /**
   * Called at intervals while the broker responds. Returns true if a PUBACK is overdue: once for
   * each message, or for each attempt if a later message has had its PUBACK. Mosquitto discards a
   * PUBACK like any other packet for a slow reader.
   */
  isOverdue(): boolean {
    const [oldest] = this.#window.items.values()
    if (oldest === undefined) return false
    oldest.checks = (oldest.checks ?? 0) + 1
    return oldest.checks === OVERDUE_CHECKS
  }

  /** `mayBlameMessage` is false if the broker has given a reason that no single message causes. */
  disconnect(mayBlameMessage: boolean): void {
    this.#quietTimer?.cancel()
    const hasSuspect = mayBlameMessage && this.#link !== null && !this.#isStopping
    const [oldest] = hasSuspect ? this.#window.items : []
    const ageMs = this.#options.client.clock.monotonic() - this.#sentAt
    if (oldest !== undefined && this.#poisonDetector.isCausedBy(oldest[1], ageMs)) {
      this.#window.remove(oldest[0])
      this.#sendToDeadLetterTopic(
        oldest[1],
        'the MQTT broker closes the connection whenever it receives this message',
      )
    }
    this.#link = null
    this.#notifier.notify()
  }

  acknowledged(messageId: number, reasonCode = 0, reasonString?: string): void {
    const outgoing = this.#window.remove(messageId)
    if (outgoing === undefined) return
    outgoing.response = { reasonCode, reasonString }
    if (isTemporary(reasonCode)) this.#allowance = 0
    else if (!isFailure(reasonCode)) {
      this.#options.stalls.end(outgoing.wait)
      outgoing.wait = undefined
    }
    this.#settleResponses()
    if (this.#isStopping) this.#notifier.notify()
    if (this.#link !== null && this.#window.items.size === 0) {
      this.#poisonDetector.endTrial()
      this.#window.reopen(this.#link.receiveMaximum)
    }
    this.#sendUnsent()
  }

  /** Acts on PUBACKs in the order of sending, even if they have arrived in another order. */
  #settleResponses(): void {
    for (const outgoing of this.#sent) {
      const { response } = outgoing
      if (response === undefined) return
      if (isTemporary(response.reasonCode) || outgoing.isOverwritten === true) {
        if (this.#window.items.size === 0) this.#retryLater(response)
        return
      }
      this.#backoff.succeeded()
      if (this.#allowance > 0) this.#allowance++
      if (isFailure(response.reasonCode)) {
        const reason = reasonText(response.reasonCode, response)
        this.#sendToDeadLetterTopic(outgoing, `the MQTT broker rejected the message: ${reason}`)
      } else this.#accepted(outgoing, response)
    }
  }

  #accepted(outgoing: Outgoing, { reasonCode }: Puback): void {
    this.sentCount++
    const count = this.#options.counts.of(outgoing.route)
    count.out++
    count.last = { topic: outgoing.topic }
    if (reasonCode === REASONS.NO_MATCHING_SUBSCRIBERS)
      count.noSubscribers = (count.noSubscribers ?? 0) + 1
    this.#finish(outgoing)
  }

  /** Queues the sent messages as new ones, because a PUBACK ends a delivery [MQTT-4.4.0-2]. */
  #retryLater(rejection: Puback): void {
    const { clock } = this.#options.client
    const reason = reasonText(rejection.reasonCode, rejection)
    const cause = {
      key: String(rejection.reasonCode),
      text: `The MQTT broker responds with ${reason}. Check its limits for this client`,
    }
    for (const outgoing of this.#sent) {
      outgoing.response = undefined
      outgoing.isSent = false
      outgoing.isOverwritten = false
      outgoing.checks = 0
      if (outgoing.wait !== undefined && isFailure(rejection.reasonCode))
        outgoing.wait.cause = cause
    }
    this.#unsent = [...this.#sent, ...this.#unsent]
    this.#sent.clear()
    if (this.#isStopping) return
    this.#retryTimer = clock.at(clock.monotonic() + this.#backoff.failed(), () => {
      this.#allowance = 1
      this.#sendUnsent()
    })
  }

  /**
   * Stops publishing, waits for the outstanding acknowledgements and commits the offsets. Each of
   * the two waits is limited to `timeoutMs`.
   */
  async stop(timeoutMs: number): Promise<void> {
    const { clock } = this.#options.client
    const deadline = clock.monotonic() + timeoutMs
    this.#isStopping = true
    this.#retryTimer?.cancel()
    while (this.#link && this.#window.items.size > 0 && clock.monotonic() < deadline) {
      await this.#notifier.wait(deadline)
    }
    const late = new Notifier(clock)
    const commit = this.#commit().catch((error: unknown) =>
      this.#options.log(
        'warn',
        `Cannot commit, so the next start will repeat messages: ${asError(error).message}`,
      ),
    )
    await Promise.race([commit, late.wait(clock.monotonic() + timeoutMs)])
    late.notify()
    await this.#consumer.close()
  }

  /** Runs `step` repeatedly until the publisher stops. Never rejects. */
  async #runUntilStopped(
    activity: Activity,
    pauseMs: number,
    step: () => Promise<void> | void,
  ): Promise<void> {
    const { client, stalls } = this.#options
    while (!this.#isStopping) {
      try {
        await step()
        if (pauseMs > 0) await client.sleep(pauseMs)
      } catch (error) {
        stalls.retrying(activity, asError(error))
        await client.sleep(REFRESH_INTERVAL_MS)
      }
    }
  }

  async #assign(): Promise<void> {
    const { topics } = await this.#options.client.metadata(this.#topics)
    for (const topic of topics) this.#progress.described(topic)
    const assigned = this.#consumer.assignment()
    const partitions = topics.flatMap(({ name, errorCode, partitions }): TopicPartition[] => {
      const topic = name!
      if (errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION) return []
      if (errorCode !== errors.NONE) return assigned.filter((one) => one.topic === topic)
      return partitions.map(({ partitionIndex }) => ({ topic, partition: partitionIndex }))
    })
    const known = new Set(assigned.map(formatTopicPartition))
    const added = partitions.filter((one) => !known.has(formatTopicPartition(one)))
    const starts = added.length === 0 ? [] : await this.#startsOf(added, topics)
    if (this.#options.guard.hasFailed) return
    const names = new Set(partitions.map(formatTopicPartition))
    for (const name of this.#readOffsets.keys())
      if (!names.has(name)) this.#readOffsets.delete(name)
    this.#consumer.assign(partitions)
    for (const start of starts) {
      this.#consumer.seek(start, start.offset === BEGINNING ? 'earliest' : start.offset)
      if (start.offset !== BEGINNING) this.#readOffsets.set(formatTopicPartition(start), start)
    }
    if (this.#state === 'new') this.#state = 'assigned'
  }

  /** Returns the offsets at which partitions are read. Rejects with KafkaError or PeerError. */
  async #startsOf(
    partitions: readonly TopicPartition[],
    topics: readonly TopicMetadata[],
  ): Promise<TopicPartitionOffset[]> {
    const { client, positions, guard } = this.#options
    const commits = await this.#consumer.committed(partitions)
    guard.checkStart(commits)
    positions.noteCommits(commits)
    const committed = new Map(commits.map((one) => [formatTopicPartition(one), one]))
    const beginnings = await topicOffsets(client, topics, EARLIEST)
    const ends = new Map<string, ReadonlyMap<number, number>>()
    for (const [topic, numbers] of this.#state === 'new' ? numbersByTopic(partitions) : []) {
      if (positions.hasNewRoute(topic))
        ends.set(topic, await listOffsets(client, topic, numbers, LAST_STABLE))
    }
    return partitions.map(({ topic, partition }) => {
      const commit = committed.get(formatTopicPartition({ topic, partition }))
      const lowest = positions.resume({ topic, partition }, commit, ends.get(topic)?.get(partition))
      const offset =
        lowest === BEGINNING ? (beginnings.get(topic)?.get(partition) ?? lowest) : lowest
      const start = { topic, partition, offset }
      if (offset !== BEGINNING) this.#progress.resumeAt(start, commit?.offset)
      return start
    })
  }

  async #read(): Promise<void> {
    const { clock } = this.#options.client
    if (!this.#hasRoom()) return this.#notifier.wait(clock.monotonic() + POLL_MS)
    const limits = { maxRecords: MAX_QUEUED_MESSAGES / 2, maxBytes: MAX_OUTFLOW_BYTES / 2 }
    const all = await this.#consumer
      .poll({ timeoutMs: POLL_MS, ...limits })
      .catch((error: unknown) => {
        this.#progress.pollFailed()
        throw error
      })
    for (const polled of all) {
      this.#progress.polled(polled)
      this.#enqueueRecords(polled)
    }
    this.#sendUnsent()
  }

  #hasRoom(): boolean {
    return (
      this.#pending.size <= MAX_QUEUED_MESSAGES / 2 && this.#pendingBytes <= MAX_OUTFLOW_BYTES / 2
    )
  }

  #enqueueRecords({ topic: kafkaTopic, partition, records, nextOffset }: PolledPartition): void {
    const routes = this.#options.routes.filter((route) => route.kafkaTopic === kafkaTopic)
    const place = { topic: kafkaTopic, partition }
    const starts = routes.map((route) => this.#options.positions.startOf(place, route))
    for (const record of records) {
      for (const [index, route] of routes.entries()) {
        if (record.offset < starts[index]!) continue
        this.#options.counts.of(route).in++
        const topic = topicOfRecord(route, record)
        if (typeof topic === 'string' && this.#wasPublishedTo(topic, record, kafkaTopic)) continue
        const outgoing = { route, record, topic: typeof topic === 'string' ? topic : '' }
        this.#pending.add(outgoing)
        this.#pendingBytes += sizeOf(record)
        if (typeof topic === 'string') this.#unsent.push(outgoing)
        else this.#sendToDeadLetterTopic(outgoing, topic.reason)
      }
    }
    this.#readCount += records.length
    const reached = { ...place, offset: nextOffset }
    this.#readOffsets.set(formatTopicPartition(reached), reached)
  }

  /**
   * Returns true if the record was originally published to this same MQTT topic, whose subscribers
   * have therefore already received it.
   */
  #wasPublishedTo(topic: string, { headers }: ConsumedRecord, kafkaTopic: string): boolean {
    if (headerText(headers, TOPIC_HEADER) !== topic) return false
    return this.#options.forwarder.destinations.topicsOf(topic).includes(kafkaTopic)
  }

  #sendUnsent(): void {
    if (this.#link === null || this.#isStopping) return
    this.#window.resend((outgoing, messageId) => this.#send(outgoing, messageId))
    // The messages that blocked the responses may have expired or become dead letters.
    this.#settleResponses()
    let count = 0
    while (count < this.#unsent.length && this.#maySend()) {
      const outgoing = this.#unsent[count++]!
      this.#sent.add(outgoing)
      this.#send(outgoing, this.#window.add(outgoing))
    }
    if (count > 0) this.#unsent.splice(0, count)
  }

  #maySend(): boolean {
    return this.#window.hasRoom() && this.#window.items.size < this.#allowance
  }

  #send(outgoing: Outgoing, messageId: number): void {
    const { route, record, topic, isSent: dup = false } = outgoing
    const { client, echoFilter, stalls, forwarder, counts, log } = this.#options
    const { buffer, byteOffset, length } = record.value ?? EMPTY
    const payload = Buffer.from(buffer, byteOffset, length)
    const headers = forwarder.destinations.deliveryHeaders(route.kafkaTopic, record.headers)
    const properties = propertiesOf(headers)
    const ageMs = client.clock.now() - record.timestamp
    if (isExpired(properties, ageMs)) {
      const count = counts.of(route)
      count.expired = (count.expired ?? 0) + 1
      const skipped = `Route '${route.text}' skipped ${positionText(outgoing)}`
      if (count.expired === 1) log('warn', `${skipped}, because its mqtt.message-expiry has passed`)
      this.#window.remove(messageId)
      return this.#finish(outgoing)
    }
    let ofFive = withReducedExpiry(properties, ageMs)
    const { retain } = route
    const mark = echoFilter.markOf(topic, retain)
    if (mark !== undefined) ofFive = { ...ofFive, user: [...(ofFive.user ?? []), mark] }
    if (this.#link!.version === 4) echoFilter.sent(topic, payload)
    outgoing.wait ??= stalls.begin(
      'publish',
      route.kafkaTopic,
      positionText(outgoing),
      UNACKNOWLEDGED,
    )
    outgoing.isSent = true
    this.#sentAt = client.clock.monotonic()
    if (this.#link!.publish({ topic, payload, qos: 1, retain, dup, messageId, ofFive })) return
    this.#window.remove(messageId)
    this.#sendToDeadLetterTopic(
      outgoing,
      "the message exceeds the MQTT broker's maximum packet size",
    )
  }

  #sendToDeadLetterTopic(outgoing: Outgoing, reason: string): void {
    const { route, record } = outgoing
    this.#sent.delete(outgoing)
    this.#options.stalls.end(outgoing.wait, false)
    const letter = { kafkaTopic: route.kafkaTopic, place: positionText(outgoing), record }
    this.#options.forwarder.deadLetterRecord(letter, reason, () => this.#finish(outgoing))
  }

  #finish(outgoing: Outgoing): void {
    this.#options.stalls.end(outgoing.wait)
    this.#sent.delete(outgoing)
    this.#pending.delete(outgoing)
    this.#pendingBytes -= sizeOf(outgoing.record)
    if (this.#hasRoom() || this.#isStopping) this.#notifier.notify()
  }

  async #commit(): Promise<void> {
    const now = this.#options.client.clock.monotonic()
    const places = new Map(this.#readOffsets)
    for (const { route, record } of this.#pending) {
      const place = { topic: route.kafkaTopic, partition: record.partition, offset: record.offset }
      const name = formatTopicPartition(place)
      if (place.offset < (places.get(name)?.offset ?? 0)) places.set(name, place)
    }
    const isOld = now - this.#committed.at >= RECOMMIT_MS
    const text = JSON.stringify([this.#readCount, ...places.values()])
    const isFirst = this.#state === 'assigned'
    if (text === this.#committed.text && !isOld && !isFirst) return
    await this.#progress.commit([...places.values()], this.#link ? now - this.#connectedAt : 0)
    this.#committed = { text, at: isOld ? now : this.#committed.at }
    if (!isFirst) return
    this.#state = 'committed'
    this.#options.started()
  }
}

function positionText({ route, record }: Outgoing): string {
  return `${route.kafkaTopic}-${record.partition} at offset ${record.offset}`
}

function sizeOf({ key, value, headers }: ConsumedRecord): number {
  return (key?.length ?? 0) + (value?.length ?? 0) + bytesOf(headers)
}
