// Retained messages: the last one of each MQTT topic, for whoever subscribes later. They are kept
// in a compacted topic, from which the next start reads them, and in memory.
import type { Clock } from '../../base/clock.ts'
import { errors } from '../../protocol/errors.ts'
import { Codecs } from '../../protocol/records/index.ts'
import { createTopics } from '../client/admin.ts'
import { type Client, consume, KafkaError, type Producer } from '../client/index.ts'
import { QOS_0, qosOf } from './destinations.ts'
import type { KeptMessage } from './forwarder.ts'
import { MAX_RETAINED_BYTES, MAX_RETAINED_MESSAGES } from './limits.ts'
import { RETAINED_TOPIC } from './routes.ts'
import type { OutgoingMessage } from './session.ts'
import { matchTopic } from './topic-filter.ts'

export interface RetainedOptions {
  readonly clock: Clock
  readonly client: Client
  readonly producer: Producer
  readonly warn: (line: string) => void
}

interface Kept {
  readonly payload: Buffer
  readonly qos: 0 | 1
  /** Counts the topics as they came: the order of the map. */
  readonly number: number
}

const READ_AGAIN_MS = 200

export class RetainedMessages {
  readonly #options: RetainedOptions
  readonly #messages = new Map<string, Kept>()
  #lastNumber = 0
  #bytes = 0
  #hasWarned = false

  constructor(options: RetainedOptions) {
    this.#options = options
  }

  /** Makes the topic, or reads what it holds. Rejects with KafkaError, PeerError, ClientError. */
  async load(): Promise<void> {
    const { client, clock } = this.#options
    const configs = [{ name: 'cleanup.policy', value: 'compact' }]
    const [made] = await createTopics(client, [{ name: RETAINED_TOPIC, numPartitions: 1, configs }])
    const errorCode = made?.errorCode ?? errors.UNKNOWN_SERVER_ERROR
    if (errorCode === errors.NONE) return
    if (errorCode !== errors.TOPIC_ALREADY_EXISTS) {
      throw new KafkaError(errorCode, `create ${RETAINED_TOPIC}`)
    }
    // In a cluster the topic may be a moment old, or its leader may still be starting.
    const deadline = clock.monotonic() + client.requestTimeoutMs
    for (;;) {
      try {
        return await this.#read()
      } catch (error) {
        const isFinal = error instanceof KafkaError && !error.isRetriable
        if (isFinal || clock.monotonic() > deadline) throw error
        await client.sleep(READ_AGAIN_MS)
      }
    }
  }

  async #read(): Promise<void> {
    const { client } = this.#options
    for await (const records of consume(client, RETAINED_TOPIC, { codecs: new Codecs() })) {
      for (const { key, value, headers } of records) {
        if (key === null) continue
        this.#set(Buffer.from(key).toString('utf8'), Buffer.from(value ?? []), qosOf(headers))
      }
    }
  }

  /** Keeps a message; an empty one ends what its topic had. `done` is called when Kafka has it. */
  keep({ topic, payload: value, qos }: KeptMessage, done: () => void): void {
    if (!this.#hasRoomFor(topic, value)) {
      this.#warnOnce()
      done()
      return
    }
    this.#set(topic, value, qos === 0 ? 0 : 1)
    const { producer, clock, warn } = this.#options
    const key = Buffer.from(topic)
    const record = {
      timestamp: clock.now(),
      key,
      value: value.length === 0 ? null : value,
      headers: qos === 0 ? [QOS_0] : [],
    }
    producer.send(RETAINED_TOPIC, record, (error) => {
      if (error !== null) warn(`${topic} is retained until the next start only: ${error.message}`)
      done()
    })
  }

  /** Those that a new subscription gets, of the topics that its owner may read. */
  replay(filter: string, mayRead: (topic: string) => boolean): Replay {
    return new Replay(this.#messages, { filter, mayRead }, this.#lastNumber)
  }

  #hasRoomFor(topic: string, value: Buffer): boolean {
    if (value.length === 0) return true
    const old = this.#messages.get(topic)
    if (old === undefined && this.#messages.size >= MAX_RETAINED_MESSAGES) return false
    return this.#bytes - sizeOf(topic, old?.payload) + sizeOf(topic, value) <= MAX_RETAINED_BYTES
  }

  #set(topic: string, value: Buffer, qos: 0 | 1): void {
    const old = this.#messages.get(topic)
    this.#bytes += sizeOf(topic, value) - sizeOf(topic, old?.payload)
    if (value.length === 0) this.#messages.delete(topic)
    else
      this.#messages.set(topic, { payload: value, qos, number: old?.number ?? ++this.#lastNumber })
  }

  #warnOnce(): void {
    if (this.#hasWarned) return
    this.#hasWarned = true
    const limits = `${MAX_RETAINED_MESSAGES} messages or ${MAX_RETAINED_BYTES} bytes`
    this.#options.warn(`${limits} are retained already: further topics are not`)
  }
}

/** A topic's name may be far longer than its payload. */
function sizeOf(topic: string, payload: Buffer | undefined): number {
  return payload === undefined || payload.length === 0 ? 0 : topic.length + payload.length
}

/** The retained messages that a subscription still has to get. They are looked up when the
 * subscriber can take them, so a slow one costs no memory. */
export class Replay {
  readonly #messages: ReadonlyMap<string, Kept>
  readonly #levels: readonly string[]
  readonly #mayRead: (topic: string) => boolean
  readonly #topics: Iterator<string>
  /** Topics with a higher number came after the subscription, which gets them live. */
  readonly #lastNumber: number
  #number = 0
  /** Topics that were taken before their turn. */
  readonly #taken = new Set<string>()

  constructor(
    messages: ReadonlyMap<string, Kept>,
    { filter, mayRead }: { filter: string; mayRead: (topic: string) => boolean },
    lastNumber: number,
  ) {
    this.#mayRead = mayRead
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
    if (!this.#mayRead(topic)) return undefined
    return { topic, payload: kept.payload, qos: kept.qos, retain: true }
  }
}
