// Retained messages: the last one of each MQTT topic, for whoever subscribes later. They are kept
// in a compacted topic, from which the next start reads them, and in memory.
import type { Alarm, Clock } from '../../base/clock.ts'
import type { RecordHeader } from '../../protocol/records/index.ts'
import type { Client, Producer } from '../client/index.ts'
import { createCompacted, readCompacted } from './compacted-topic.ts'
import { headersOf, headerText, isExpired, propertiesOf } from './headers.ts'
import { hasExpiry, qosOf, SOURCE_HEADER, weightOf, withQos } from './headers.ts'
import type { OutgoingMessage } from './inbox.ts'
import { MAX_RETAINED_BYTES, MAX_RETAINED_MESSAGES } from './limits.ts'
import { RETAINED_TOPIC } from './routes.ts'
import { matchTopic, textOf } from './topic-filter.ts'

export interface RetainedOptions {
  readonly clock: Clock
  readonly client: Client
  readonly producer: Producer
  readonly warn: (line: string) => void
  /** Whose ACLs count for a message that a device has published. */
  readonly originOf: (topic: string) => Pick<OutgoingMessage, 'kafkaTopic' | 'isForged'>
}

export interface RetainedMessage {
  readonly topic: string
  readonly payload: Buffer
  readonly qos: 0 | 1 | 2
  /** Its properties. */
  readonly headers: readonly RecordHeader[]
  readonly timestamp: number
  /** Of a record that a route has published: where it is from. */
  readonly kafkaTopic?: string | undefined
}

interface Kept {
  readonly message: RetainedMessage
  /** Counts the topics as they came: the order of the map. */
  readonly number: number
}

/** Expired messages are removed so often. Until then they only take room. */
const SWEEP_MS = 60_000

export class RetainedMessages {
  readonly #options: RetainedOptions
  readonly #messages = new Map<string, Kept>()
  #lastNumber = 0
  #bytes = 0
  #hasWarned = false
  /** Set while a message has an expiry. */
  #sweep: Alarm | null = null

  constructor(options: RetainedOptions) {
    this.#options = options
  }

  /** Makes the topic, or reads what it holds. Rejects with KafkaError, PeerError, ClientError. */
  async load(): Promise<void> {
    const { client } = this.#options
    if (await createCompacted(client, RETAINED_TOPIC)) return
    await readCompacted(client, RETAINED_TOPIC, ({ key, value, headers, timestamp }) => {
      if (key === null) return
      this.#set({
        topic: textOf(key),
        payload: Buffer.from(value ?? []),
        qos: qosOf(headers),
        headers: headersOf(propertiesOf(headers)),
        timestamp,
        kafkaTopic: headerText(headers, SOURCE_HEADER),
      })
    })
  }

  count(): number {
    return this.#messages.size
  }

  /** The Kafka topic from which a route has made the retained message of an MQTT topic. */
  sourceOf(topic: string): string | undefined {
    return this.#messages.get(topic)?.message.kafkaTopic
  }

  close(): void {
    this.#sweep?.cancel()
  }

  /** Keeps a message; an empty one ends what its topic had. `done` is called when Kafka has it. */
  keep(message: RetainedMessage, done: () => void): void {
    const { topic, payload: value, qos, headers, timestamp, kafkaTopic } = message
    if (!this.#hasRoomFor(message)) {
      this.#warnOnce()
      done()
      return
    }
    this.#set({ topic, payload: value, qos, headers, timestamp, kafkaTopic })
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
      mayCreate: this.#makeAgain,
    }
    if (kafkaTopic) record.headers.push({ key: SOURCE_HEADER, value: Buffer.from(kafkaTopic) })
    producer.send(RETAINED_TOPIC, record, (error) => {
      if (error !== null) warn(`${topic} is retained until the next start only: ${error.message}`)
      done()
    })
  }

  /** The topic was deleted. Made by its first record, it would not be compacted, and retention
   * would delete the messages. */
  readonly #makeAgain = async (): Promise<boolean> => {
    if (await createCompacted(this.#options.client, RETAINED_TOPIC)) {
      this.#options.warn(`${RETAINED_TOPIC} was deleted, and is written anew`)
      for (const { message } of this.#messages.values()) this.#write(message, () => undefined)
    }
    return true
  }

  /** Those that a new subscription gets. */
  replay(filter: string): Replay {
    const { originOf } = this.#options
    return new Replay(this.#messages, { filter, originOf }, this.#lastNumber)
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
    if (payload.length === 0) this.#messages.delete(topic)
    else this.#messages.set(topic, { message, number: old?.number ?? ++this.#lastNumber })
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
      for (const [topic, { message }] of this.#messages) {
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
    this.#options.warn(`${limits} are retained already: further topics are not`)
  }
}

/** A topic's name may be far longer than its payload. */
function sizeOf(message: RetainedMessage | undefined): number {
  if (message === undefined || message.payload.length === 0) return 0
  return message.topic.length + message.payload.length + weightOf(message.headers)
}

/** The retained messages that a subscription still has to get. They are looked up when the
 * subscriber can take them, so a slow one costs no memory. */
export class Replay {
  readonly #messages: ReadonlyMap<string, Kept>
  readonly #levels: readonly string[]
  readonly #originOf: RetainedOptions['originOf']
  readonly #topics: Iterator<string>
  /** Topics with a higher number came after the subscription, which gets them live. */
  readonly #lastNumber: number
  #number = 0
  /** Topics that were taken before their turn. */
  readonly #taken = new Set<string>()

  constructor(
    messages: ReadonlyMap<string, Kept>,
    { filter, originOf }: { filter: string; originOf: RetainedOptions['originOf'] },
    lastNumber: number,
  ) {
    this.#originOf = originOf
    this.#messages = messages
    this.#levels = filter.split('/')
    const isWide = this.#levels.some((level) => level === '+' || level === '#')
    this.#topics = isWide ? messages.keys() : [filter].values()
    this.#lastNumber = lastNumber
  }

  next(): OutgoingMessage | undefined {
    for (;;) {
      const { value: topic, done } = this.#topics.next()
      if (done === true) return undefined
      const message = this.#find(topic)
      this.#number = this.#messages.get(topic)?.number ?? this.#number
      if (message !== undefined && !this.#taken.delete(topic)) return message
    }
  }

  /** The message of one topic, before a newer one of that topic goes out. */
  take(topic: string): OutgoingMessage | undefined {
    const message = this.#taken.has(topic) ? undefined : this.#find(topic)
    if (message !== undefined) this.#taken.add(topic)
    return message
  }

  /** Undefined for a topic that has had its turn. */
  #find(topic: string): OutgoingMessage | undefined {
    const kept = this.#messages.get(topic)
    if (kept === undefined || kept.number <= this.#number || kept.number > this.#lastNumber) {
      return undefined
    }
    if (matchTopic(this.#levels, topic.split('/')) === undefined) return undefined
    const { payload, qos, headers, timestamp, kafkaTopic } = kept.message
    const origin =
      kafkaTopic === undefined ? this.#originOf(topic) : { kafkaTopic, isForged: false }
    const content = {
      topic,
      payload,
      properties: propertiesOf(headers),
      timestamp,
      isRetained: true,
    }
    return { ...content, qos, ...origin, source: null, offset: -1 }
  }
}
