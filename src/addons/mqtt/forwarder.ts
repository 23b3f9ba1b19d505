// Writes MQTT messages to Kafka. Finds the route, builds the key and value, and reports when Kafka
// has acknowledged the record. A message that cannot become a record goes to the dead-letter topic
// together with the reason. Also counts received, delivered, rejected and pending messages.
import type { Clock } from '../../../base/clock.ts'
import { copyUnpooled } from '../../../base/unpooled.ts'
import type { DecodedRecord, RecordHeader } from '../../../protocol/records/index.ts'
import type { Producer, ProducerRecord } from '../../client/index.ts'
import { type DeadLetter, DeadLetters, isClosed, type WrittenRecord } from './dead-letters.ts'
import { type Destination, Destinations, NO_ROUTE, readPayload } from './destinations.ts'
import { DELIVERED, headerText, PUBLISHER_HEADER, RETAINED } from './headers.ts'
import { HEADER_WEIGHT, weightOf, withQos } from './headers.ts'
import { MAX_FORWARDED_BYTES, MAX_WAITING_BYTES } from './limits.ts'
import type { FinishRetain, RecordPosition, RetainedMessage } from './port/retained.ts'
import type { Route } from './routes.ts'
import type { Stalls } from './stalls.ts'
import type { RouteCounts } from './route-counts.ts'

export interface MqttMessage {
  readonly topic: string
  /** The payload. `forward` copies it, so it needs to stay valid only during that call. */
  readonly payload: Uint8Array
  readonly qos: 0 | 1 | 2
  readonly retain: boolean
  /**
   * The message's properties and any other headers. They are appended after the standard headers of
   * the record.
   */
  readonly headers: readonly RecordHeader[]
  /** Decides whether a missing Kafka topic may be created for the message. If omitted, it may. */
  readonly mayCreate?: ProducerRecord['mayCreate']
}

export interface ForwarderOptions {
  readonly clock: Clock
  readonly producer: Pick<Producer, 'send'>
  readonly stalls: Stalls
  readonly counts: RouteCounts
  readonly routes: readonly Route[]
  readonly deadLetterTopic: string
  readonly warnOfMistake?: (message: string) => void
  /** Called for each message that goes to the dead-letter topic. `topic` is its origin. */
  readonly rejected: (topic: string, reason: string) => void
  /** Returns true if subscribers get the messages of an MQTT topic even as dead letters. */
  readonly delivers?: ((topic: string) => boolean) | undefined
  /** Called with the MQTT topic of each message that matches no route. */
  readonly unrouted?: ((topic: string) => void) | undefined
  /**
   * Called when a message with the retain flag arrives. The returned function is called after the
   * write to Kafka, to store the message for later subscribers. Returns undefined if messages on
   * this topic are not retained.
   */
  readonly retain?: ((topic: string) => FinishRetain | undefined) | undefined
  /** Called with the Kafka topic after each write of a message that subscribers may get. */
  readonly written?: ((topic: string) => void) | undefined
}

export interface Traffic {
  readonly received: number
  readonly delivered: number
  readonly rejected: number
  /**
   * Messages that were received but are not yet written to their topic or to the dead-letter topic.
   */
  readonly waiting: number
}

export class Forwarder {
  readonly destinations: Destinations
  readonly #options: ForwarderOptions
  #received = 0
  #delivered = 0
  #rejected = 0
  #waitingBytes = 0
  /** Callbacks of paused connections, which resume reading when buffer space is free. */
  #roomWaiters: (() => void)[] = []
  /** The writes that wait for the end of a reset. They count toward MAX_WAITING_BYTES. */
  #heldWrites: (() => void)[] | null = null
  readonly #deadLetters: DeadLetters

  constructor(options: ForwarderOptions) {
    this.#options = options
    this.#deadLetters = new DeadLetters({
      ...options,
      isResetting: () => this.#heldWrites !== null,
    })
    this.destinations = new Destinations(
      options.routes,
      options.deadLetterTopic,
      options.warnOfMistake,
    )
  }

  traffic(): Traffic {
    const received = this.#received
    const delivered = this.#delivered
    const rejected = this.#rejected
    return { received, delivered, rejected, waiting: received - delivered - rejected }
  }

  isDeadLetterTopic(topic: string): boolean {
    return topic === this.#options.deadLetterTopic
  }

  /** Returns true if every message is written, and retained if it is to be. */
  isIdle(): boolean {
    return this.#waitingBytes === 0
  }

  /**
   * Returns false if the buffer is full. The caller must then stop reading until its `whenRoom`
   * callback runs.
   */
  hasRoom(): boolean {
    return this.#waitingBytes < MAX_WAITING_BYTES
  }

  /** Returns true if the caller must also hold back the messages that it has already read. */
  isOverfull(): boolean {
    return this.#waitingBytes >= MAX_FORWARDED_BYTES
  }

  whenRoom(run: () => void): void {
    this.#roomWaiters.push(run)
  }

  /**
   * Holds back new messages during a reset. Earlier messages that cannot be written are discarded,
   * because the reset would delete them.
   */
  hold(): void {
    this.#heldWrites ??= []
    this.#deadLetters.retryNow()
  }

  release(): void {
    const held = this.#heldWrites ?? []
    this.#heldWrites = null
    for (const write of held) write()
  }

  /**
   * Writes a message to Kafka. `done` is called once each of its records is in its topic or in the
   * dead-letter topic.
   */
  forward(
    message: MqttMessage,
    done: (isDeadLetter: boolean) => void,
    destinations = this.destinations.of(message.topic),
  ): void {
    const payload = copyUnpooled(message.payload)
    // Each record has the MQTT topic in a header, and by default also as its key.
    const topicBytes = HEADER_WEIGHT + 2 * Buffer.byteLength(message.topic)
    const bytes = destinations.length * (payload.length + weightOf(message.headers) + topicBytes)
    this.#waitingBytes += bytes
    let left = destinations.length
    let isDeadLetter = false
    const finish = (): void => {
      if (--left > 0) return
      this.#waitingBytes -= bytes
      done(isDeadLetter)
      if (this.#roomWaiters.length > 0 && this.#waitingBytes <= MAX_WAITING_BYTES / 2) {
        for (const run of this.#roomWaiters.splice(0)) run()
      }
    }
    const write = (): void => {
      const finishRetain = message.retain ? this.#options.retain?.(message.topic) : undefined
      for (const destination of destinations) {
        this.#write(message, payload, destination, (record, isRejected) => {
          isDeadLetter ||= isRejected
          // Retain the record of the first route, because that is the record that live subscribers
          // get.
          if (finishRetain === undefined || destination !== destinations[0]) finish()
          else finishRetain(this.#retainedOf(message, payload, record), finish)
        })
      }
    }
    if (this.#heldWrites === null) write()
    else this.#heldWrites.push(write)
  }

  /**
   * Returns the message to retain, in the form that live subscribers get, or null if it has no
   * record. An empty message always clears the retained message of its MQTT topic.
   */
  #retainedOf(
    { topic, qos, headers }: MqttMessage,
    payload: Buffer,
    record: WrittenRecord | null,
  ): RetainedMessage | null {
    const now = this.#options.clock.now()
    if (record === null) {
      return payload.length === 0 ? { topic, qos, headers, payload, timestamp: now } : null
    }
    const { value, timestamp, ...written } = record
    const position: RecordPosition = { ...written, writtenAt: Math.max(now, timestamp) }
    const publisher = headerText(headers, PUBLISHER_HEADER)
    const kafkaTopic = this.isDeadLetterTopic(written.topic) ? written.topic : undefined
    const content = { topic, qos, headers, payload: value ?? payload, timestamp }
    return { ...content, position, publisher, kafkaTopic }
  }

  /**
   * Writes the record for one destination. Calls `finish` once Kafka has acknowledged it or its
   * dead letter. The record is null if the dead letter was split or discarded.
   */
  #write(
    message: MqttMessage,
    payload: Buffer,
    destination: Destination,
    finish: (record: WrittenRecord | null, isRejected: boolean) => void,
  ): void {
    this.#received++
    const count = destination.route && this.#options.counts.of(destination.route)
    if (count) count.in++
    let { headers } = destination
    if (message.retain) headers = [...headers, RETAINED]
    headers = withQos(headers, message.qos)
    if (message.headers.length > 0) headers = [...headers, ...message.headers]
    const record = readPayload(payload, destination)
    const { topic: mqttTopic, mayCreate } = message
    if (typeof record === 'string') {
      if (record === NO_ROUTE) this.#options.unrouted?.(mqttTopic)
      return this.#reject({ topic: mqttTopic, payload, headers }, record, finish)
    }
    const topic = destination.topic!
    const timestamp = this.#options.clock.now()
    const sent = { timestamp, ...record, headers, mayCreate }
    const { producer, stalls } = this.#options
    const wait = stalls.begin('write', topic, mqttTopic)
    producer.send(topic, sent, (error, offset = -1, partition = 0) => {
      stalls.end(wait, error === null)
      if (error === null) {
        this.#delivered++
        count!.out++
        count!.last = { topic, key: record.key }
        this.#options.written?.(topic)
        finish({ topic, partition, offset, value: record.value, timestamp }, false)
      } else if (this.#heldWrites !== null) {
        this.#rejected++
        finish(null, true)
      } else if (!isClosed(error)) {
        this.#reject({ topic: mqttTopic, payload, headers }, error.message, finish)
      }
    })
  }

  #reject(
    letter: DeadLetter,
    reason: string,
    finish: (record: WrittenRecord | null, isRejected: boolean) => void,
  ): void {
    const { delivers, written } = this.#options
    const headers = delivers?.(letter.topic) ? [...letter.headers, DELIVERED] : letter.headers
    void this.#sendToDeadLetterTopic({ ...letter, headers }, reason, (record) => {
      if (record !== null) written?.(record.topic)
      finish(record, true)
    })
  }

  /**
   * Writes a Kafka record that cannot be published over MQTT to the dead-letter topic, then calls
   * `done`.
   */
  deadLetterRecord(
    { kafkaTopic, place, record }: { kafkaTopic: string; place: string; record: DecodedRecord },
    reason: string,
    done: () => void,
  ): void {
    // The record is already a dead letter. Writing it to that topic again would loop forever.
    if (this.isDeadLetterTopic(kafkaTopic)) return done()
    this.#received++
    const { key, value, headers } = record
    const letter = { topic: place, key, payload: Buffer.from(value ?? []), headers }
    void this.#sendToDeadLetterTopic(letter, `${reason} (${place})`, done)
  }

  async #sendToDeadLetterTopic(
    letter: DeadLetter,
    reason: string,
    finish: (record: WrittenRecord | null) => void,
  ): Promise<void> {
    this.#options.rejected(letter.topic, reason)
    const record = await this.#deadLetters.write(letter, reason)
    this.#rejected++
    finish(record)
  }
}
