// Tracks the incoming messages of one connection. Each message is acknowledged once it is written
// to Kafka, in the order of arrival [MQTT-4.6.0-2]. While too many are pending, the connection is
// not read, so a slow Kafka cluster applies backpressure to the sender.
import type { RecordHeader } from '../../../protocol/records/index.ts'
import type { Destination } from './destinations.ts'
import type { Forwarder, MqttMessage } from './forwarder.ts'
import { headersOf } from './headers.ts'
import type { PacketLink } from './protocol/packet-link.ts'
import type { Publish } from './protocol/publish.ts'
import { REASONS } from './protocol/reasons.ts'

interface PendingMessage {
  readonly messageId: number
  readonly qos: 0 | 1 | 2
  readonly acknowledging: (() => void) | undefined
  /** The reason code for the acknowledgement. Undefined until the message is written to Kafka. */
  reasonCode: number | undefined
}

export interface IntakeOptions {
  readonly forwarder: Forwarder
  /** The number of unwritten messages at which the connection stops being read. */
  readonly maxMessages: number
  /** True if the link keeps reading during a pause, so that its packets must be held back. */
  readonly readsAhead?: boolean
  /** Returns the MQTT 5 reason code for a message that became a dead letter. Default: success. */
  readonly deadLetterCode?: (topic: string) => number
}

export class Intake {
  /** Checks whether the sender may create a topic. Set after authentication. */
  mayCreate: MqttMessage['mayCreate']
  /** The header that identifies the sender. Set while the sender has a No Local subscription. */
  publisher: RecordHeader | undefined
  readonly #link: PacketLink
  readonly #maxMessages: number
  readonly #readsAhead: boolean
  readonly #deadLetterCode: IntakeOptions['deadLetterCode']
  readonly #forwarder: Forwarder
  /** The received messages, in the order of arrival. */
  #pending: PendingMessage[] = []
  /** The index of the oldest unacknowledged message in `#pending`. */
  #oldestIndex = 0
  #isPaused = false
  /** True while a quota is exceeded. */
  #isThrottled = false
  /** True while packets are held back until the forwarder has room. */
  #isHolding = false
  /** True while a `whenRoom` callback is registered with the forwarder. */
  #waitsForRoom = false
  #onDrained: (() => void) | null = null

  constructor(
    link: PacketLink,
    { forwarder, maxMessages, deadLetterCode, readsAhead = false }: IntakeOptions,
  ) {
    this.#readsAhead = readsAhead
    this.#maxMessages = maxMessages
    this.#deadLetterCode = deadLetterCode
    this.#link = link
    this.#forwarder = forwarder
  }

  isPaused(): boolean {
    return this.#isPaused
  }

  /**
   * Starts or ends throttling. A throttled connection is not read, but the messages already
   * forwarded are still acknowledged.
   */
  throttle(isThrottled: boolean): void {
    this.#isThrottled = isThrottled
    if (isThrottled) {
      this.#pause()
      this.#link.hold()
      return
    }
    // Processing the held packets may exceed the quota again, so do it before reading resumes.
    if (!this.#isHolding) this.#link.release()
    this.#resume()
  }

  /**
   * Forwards a message to Kafka. `acknowledging` is called just before the acknowledgement is sent,
   * and also for QoS 0, which has no acknowledgement. `destinations` defaults to all of its routes.
   */
  take(packet: Publish, acknowledging?: () => void, destinations?: readonly Destination[]): void {
    const { messageId, qos, topic, payload, retain } = packet
    const waiting: PendingMessage = { messageId, qos, acknowledging, reasonCode: undefined }
    this.#pending.push(waiting)
    const { mayCreate, publisher } = this
    let headers = headersOf(packet.ofFive)
    if (publisher !== undefined) headers = [...headers, publisher]
    const written = (isDeadLetter: boolean): void => {
      waiting.reasonCode = (isDeadLetter && this.#deadLetterCode?.(topic)) || REASONS.SUCCESS
      this.#acknowledgeInOrder()
    }
    const message = { topic, payload, qos, retain, headers, mayCreate }
    this.#forwarder.forward(message, written, destinations)
    const mayRead = this.#pendingCount() < this.#maxMessages && this.#forwarder.hasRoom()
    if (!mayRead) this.#pause()
    if (this.#forwarder.isOverfull()) this.#hold()
  }

  /** Acknowledges a message, in order, without writing it to Kafka. */
  pass({ messageId, qos }: Publish, reasonCode: number = REASONS.SUCCESS): void {
    this.#pending.push({ messageId, qos, acknowledging: undefined, reasonCode })
    this.#acknowledgeInOrder()
    if (this.#pendingCount() >= this.#maxMessages) this.#pause()
  }

  /** Stops reading and calls `run` once all received messages are acknowledged. */
  drain(run: () => void): void {
    this.#pause()
    this.#onDrained = run
    if (this.#pendingCount() === 0) run()
  }

  #acknowledgeInOrder(): void {
    if (this.#pending[this.#oldestIndex]!.reasonCode === undefined) return
    while (this.#pending[this.#oldestIndex]?.reasonCode !== undefined) {
      const { messageId, qos, acknowledging, reasonCode } = this.#pending[this.#oldestIndex++]!
      acknowledging?.()
      if (qos !== 0) this.#link.acknowledge(messageId, qos, reasonCode)
    }
    // Remove acknowledged entries in bulk, because shifting the array for each message would
    // dominate the cost.
    if (this.#oldestIndex * 2 >= this.#pending.length) {
      this.#pending.splice(0, this.#oldestIndex)
      this.#oldestIndex = 0
    }
    if (this.#onDrained === null) this.#resume()
    else if (this.#pendingCount() === 0) this.#onDrained()
  }

  #pendingCount(): number {
    return this.#pending.length - this.#oldestIndex
  }

  #pause(): void {
    if (this.#isPaused) return
    this.#isPaused = true
    this.#link.pause()
    if (this.#readsAhead) this.#hold()
  }

  #hold(): void {
    this.#isHolding = true
    this.#link.hold()
  }

  #resume(): void {
    if (!this.#isPaused || this.#isThrottled || this.#onDrained !== null) return
    if (this.#pendingCount() > this.#maxMessages / 2) return
    if (!this.#forwarder.hasRoom()) {
      if (this.#waitsForRoom) return
      this.#waitsForRoom = true
      this.#forwarder.whenRoom(() => {
        this.#waitsForRoom = false
        this.#resume()
      })
      return
    }
    this.#isPaused = false
    if (this.#isHolding) {
      this.#isHolding = false
      this.#link.release()
    }
    // The released packets may have paused the connection again.
    if (!this.isPaused()) this.#link.resume()
  }
}
