// Stores retained messages: the last retained message of each MQTT topic, for clients that
// subscribe later. They are kept in memory and in a compacted topic, from which they are loaded at
// startup.
import type { Alarm, Clock } from '../../../../base/clock.ts'
import { copyUnpooled } from '../../../../base/unpooled.ts'
import type { RecordHeader } from '../../../../protocol/records/index.ts'
import type { Client, Producer, TopicPartition } from '../../../client/index.ts'
import { createCompacted, readCompacted } from '../compacted-topic.ts'
import { headersOf, headerText, isExpired, propertiesOf } from '../headers.ts'
import { hasExpiry, qosOf, SOURCE_HEADER, weightOf, withQos } from '../headers.ts'
import type { FeedPartition } from './inbox.ts'
import { MAX_RETAINED_BYTES, MAX_RETAINED_MESSAGES } from '../limits.ts'
import { Replay, type ReplayRequest, type ReplayStore } from './replay.ts'
import { RETAINED_TOPIC } from '../own-topics.ts'
import { textOf } from '../protocol/topic-filter.ts'
import { TopicMap } from './topic-map.ts'

export interface RetainedOptions {
  readonly clock: Clock
  readonly client: Client
  readonly producer: Pick<Producer, 'send'>
  readonly warn: (line: string) => void
  /** Returns the fields that decide who may get a message. */
  readonly originOf: ReplayStore['originOf']
  /** Returns the feed's state of a partition, or undefined if the feed does not read it. */
  readonly feedSource: ReplayStore['feedSource']
}

export interface RetainedMessage {
  readonly topic: string
  readonly payload: Buffer
  readonly qos: 0 | 1 | 2
  /** The message's MQTT 5 properties, as record headers. */
  readonly headers: readonly RecordHeader[]
  readonly timestamp: number
  /** The source Kafka topic, if an outbound route created the message or it is a dead letter. */
  readonly kafkaTopic?: string | undefined
  /**
   * The position of the message's record in Kafka. It is kept only in memory, as is `publisher`.
   */
  readonly position?: RecordPosition | undefined
  /** The client id of a publisher that has a subscription with No Local. */
  readonly publisher?: string | undefined
}

export interface RecordPosition extends TopicPartition {
  readonly offset: number
  /**
   * The time at which the record was written or read here, but never earlier than its timestamp. It
   * distinguishes the record from the records of a recreated topic.
   */
  readonly writtenAt: number
  /**
   * The feed partition that the record was read from. Absent if the position comes from the MQTT
   * server's own write to Kafka.
   */
  readonly source?: FeedPartition
}

export interface RetainedEntry {
  readonly message: RetainedMessage
  /**
   * The `version` that this entry had when it was added to the map of messages. The map is ordered
   * by this number.
   */
  readonly number: number
  /**
   * The value of a counter when this message was stored. The counter is shared by all topics and
   * increases with every retained message.
   */
  readonly version: number
}

/** Counts the retained messages of one MQTT topic while any of them is on its way to Kafka. */
export interface RetainedWrites {
  started: number
  settled: number
  /** The value of `started` for the newest message that was kept. */
  newestKept: number
}

/**
 * Retains a message, unless it is null. Calls `done` once the write to Kafka has finished, failed
 * or been skipped.
 */
export type FinishRetain = (message: RetainedMessage | null, done: () => void) => void

/**
 * The interval at which expired messages are removed. Until then they use memory but are not
 * delivered.
 */
const SWEEP_MS = 60_000

export class RetainedMessages {
  readonly #options: RetainedOptions
  readonly #messages = new TopicMap<RetainedEntry>()
  readonly #writes = new TopicMap<RetainedWrites>()
  #version = 0
  #bytes = 0
  #hasWarned = false
  #isClosed = false
  /** The cleanup timer. Set while any retained message has an expiry interval. */
  #sweep: Alarm | null = null

  constructor(options: RetainedOptions) {
    this.#options = options
  }

  /**
   * Creates the compacted topic, or loads its messages if it exists. Rejects with KafkaError,
   * PeerError or ClientError.
   */
  async load(): Promise<void> {
    const { client } = this.#options
    if (await createCompacted(client, RETAINED_TOPIC)) return
    await readCompacted(client, RETAINED_TOPIC, ({ key, value, headers, timestamp }) => {
      if (key === null) return
      this.#set({
        topic: textOf(key),
        payload: copyUnpooled(value ?? ''),
        qos: qosOf(headers),
        headers: headersOf(propertiesOf(headers)),
        timestamp,
        kafkaTopic: headerText(headers, SOURCE_HEADER),
      })
    })
  }

  /** Forgets all messages, without writing to Kafka. */
  clear(): void {
    this.#messages.clear()
    this.#bytes = 0
    this.#hasWarned = false
  }

  count(): number {
    return this.#messages.size
  }

  /**
   * Returns the source Kafka topic of an MQTT topic's retained message, if an outbound route
   * created that message.
   */
  sourceOf(topic: string): string | undefined {
    return this.#messages.get(topic)?.message.kafkaTopic
  }

  close(): void {
    this.#isClosed = true
    this.#sweep?.cancel()
  }

  /**
   * Registers a retained message whose record is being written to Kafka. Writes to different
   * partitions finish in any order, so the message is discarded if a later message for the same
   * MQTT topic has already been retained.
   */
  begin(topic: string): FinishRetain {
    const writes = this.#writes.get(topic) ?? { started: 0, settled: 0, newestKept: 0 }
    this.#writes.set(topic, writes)
    const number = ++writes.started
    return (message, done) => {
      if (++writes.settled === writes.started) this.#writes.delete(topic)
      if (message === null || number < writes.newestKept) return done()
      writes.newestKept = number
      this.keep(message, done)
    }
  }

  /**
   * Retains a message, unless that would exceed the limits. An empty payload deletes the topic's
   * retained message. `done` is called once the write to Kafka has finished or was skipped.
   */
  keep(message: RetainedMessage, done: () => void): void {
    if (!this.#hasRoomFor(message)) {
      this.#warnOnce()
      // The topic's earlier message is outdated now.
      if (this.#messages.get(message.topic) === undefined) return done()
      return this.keep({ ...message, payload: Buffer.alloc(0) }, done)
    }
    this.#set(message)
    this.#write(message, done)
  }

  #write(message: RetainedMessage, done: () => void): void {
    const { topic, payload: value, qos, headers, timestamp, kafkaTopic } = message
    const { producer, warn } = this.#options
    const key = Buffer.from(topic)
    const record = {
      timestamp,
      key,
      value: value.length === 0 ? null : value,
      headers: [...withQos(headers, qos)],
      mayCreate: this.#recreateTopic,
    }
    if (kafkaTopic) record.headers.push({ key: SOURCE_HEADER, value: Buffer.from(kafkaTopic) })
    producer.send(RETAINED_TOPIC, record, (error) => {
      if (error !== null && !this.#isReadAfterRestart(message))
        warn(
          `Cannot store the retained message of ${topic}, so it will be lost on restart: ` +
            error.message,
        )
      done()
    })
  }

  /** A stopped feed resumes at the first record that it has not offered, and retains it again. */
  #isReadAfterRestart({ position }: RetainedMessage): boolean {
    if (!this.#isClosed || position?.source === undefined) return false
    return position.offset >= position.source.next
  }

  /**
   * Recreates the compacted topic after it was deleted. An automatically created topic would not be
   * compacted, and retention would delete the messages.
   */
  readonly #recreateTopic = async (): Promise<boolean> => {
    if (await createCompacted(this.#options.client, RETAINED_TOPIC)) {
      this.#options.warn(
        `Topic ${RETAINED_TOPIC} was deleted. Recreating it with the retained messages ` +
          'that are held in memory',
      )
      for (const [, { message }] of this.#messages.entries()) this.#write(message, () => undefined)
    }
    return true
  }

  /** Returns the retained messages to send to a new subscription. */
  replay(request: ReplayRequest): Replay {
    const { originOf, feedSource } = this.#options
    const state = { messages: this.#messages, writes: this.#writes, version: this.#version }
    return new Replay({ ...state, originOf, feedSource }, request)
  }

  #hasRoomFor(message: RetainedMessage): boolean {
    if (message.payload.length === 0) return true
    const old = this.#messages.get(message.topic)
    if (old === undefined && this.#messages.size >= MAX_RETAINED_MESSAGES) return false
    return this.#bytes - sizeOf(old?.message) + sizeOf(message) <= MAX_RETAINED_BYTES
  }

  #set(message: RetainedMessage): void {
    const { topic, payload } = message
    const old = this.#messages.get(topic)
    this.#bytes += sizeOf(message) - sizeOf(old?.message)
    const version = ++this.#version
    if (payload.length === 0) this.#messages.delete(topic)
    else this.#messages.set(topic, { message, number: old?.number ?? version, version })
    if (hasExpiry(message.headers)) this.#sweepLater()
  }

  #sweepLater(): void {
    const { clock } = this.#options
    this.#sweep ??= clock.at(clock.monotonic() + SWEEP_MS, () => {
      this.#sweep = null
      const ending = {
        payload: Buffer.alloc(0),
        qos: 1,
        headers: [],
        timestamp: clock.now(),
      } as const
      for (const [topic, { message }] of this.#messages.entries()) {
        if (!hasExpiry(message.headers)) continue
        const ageMs = ending.timestamp - message.timestamp
        if (isExpired(propertiesOf(message.headers), ageMs))
          this.keep({ ...ending, topic }, () => undefined)
        else this.#sweepLater()
      }
    })
  }

  #warnOnce(): void {
    if (this.#hasWarned) return
    this.#hasWarned = true
    const limits = `${MAX_RETAINED_MESSAGES} messages or ${MAX_RETAINED_BYTES} bytes`
    this.#options.warn(
      `Reached the limit for retained messages (${limits}). A message that would exceed ` +
        'this limit is not retained',
    )
  }
}

/**
 * Estimates the memory of a retained message. The topic name is included, because it can be much
 * longer than the payload.
 */
function sizeOf(message: RetainedMessage | undefined): number {
  if (message === undefined || message.payload.length === 0) return 0
  return message.topic.length + message.payload.length + weightOf(message.headers)
}
