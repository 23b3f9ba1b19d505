// The messages that come by one connection: each is acknowledged when Kafka has it, in the order in
// which they came [MQTT-4.6.0-2]. While too many wait the connection is not read, so that a slow
// Kafka slows the sender.
import type { RecordHeader } from '../../../protocol/records/index.ts'
import type { Forwarder, MqttMessage } from './forwarder.ts'
import { headersOf } from './headers.ts'
import { MAX_WAITING_MESSAGES } from './limits.ts'
import type { PacketLink } from './packet-link.ts'
import type { Publish } from './publish.ts'
import { REASONS } from './reasons.ts'

interface Waiting {
  readonly messageId: number
  readonly qos: 0 | 1 | 2
  readonly acknowledging: (() => void) | undefined
  /** undefined until Kafka has it. */
  reasonCode: number | undefined
}

export class Intake {
  /** Of the sender, once it has logged in. */
  mayCreate: MqttMessage['mayCreate']
  /** The header that names the sender, while it asks not to get its own messages. */
  publisher: RecordHeader | undefined
  readonly #link: PacketLink
  readonly #ofDeadLetters: number
  readonly #forwarder: Forwarder
  /** In the order in which they came. */
  #waiting: Waiting[] = []
  /** Where the oldest stands; those before it are acknowledged. */
  #first = 0
  #isPaused = false
  /** A quota is exceeded. */
  #isThrottled = false
  /** The forwarder has been asked to say when there is room. */
  #waitsForRoom = false
  #whenEmpty: (() => void) | null = null

  /** `ofDeadLetters` is the reason code with which those are acknowledged in MQTT 5. */
  constructor(link: PacketLink, forwarder: Forwarder, ofDeadLetters: number = REASONS.SUCCESS) {
    this.#ofDeadLetters = ofDeadLetters
    this.#link = link
    this.#forwarder = forwarder
  }

  isPaused(): boolean {
    return this.#isPaused
  }

  /** While it is throttled the connection is not read; what has come is acknowledged. */
  throttle(isThrottled: boolean): void {
    this.#isThrottled = isThrottled
    if (isThrottled) {
      this.#pause()
      this.#link.hold()
      return
    }
    // What was held may exceed the quota again.
    this.#link.release()
    this.#resume()
  }

  /** `acknowledging` is called just before the acknowledgement leaves. */
  take(packet: Publish, acknowledging?: () => void): void {
    const { messageId, qos, topic, payload, retain } = packet
    const waiting: Waiting = { messageId, qos, acknowledging, reasonCode: undefined }
    this.#waiting.push(waiting)
    const { mayCreate, publisher } = this
    let headers = headersOf(packet.ofFive)
    if (publisher !== undefined) headers = [...headers, publisher]
    this.#forwarder.forward({ topic, payload, qos, retain, headers, mayCreate }, (isDeadLetter) => {
      waiting.reasonCode = isDeadLetter ? this.#ofDeadLetters : REASONS.SUCCESS
      this.#settle()
    })
    const mayRead = this.#count() < MAX_WAITING_MESSAGES && this.#forwarder.hasRoom()
    if (!mayRead) this.#pause()
  }

  /** Acknowledges a message in its turn, and makes no record of it. */
  pass({ messageId, qos }: Publish, reasonCode: number = REASONS.SUCCESS): void {
    this.#waiting.push({ messageId, qos, acknowledging: undefined, reasonCode })
    this.#settle()
    if (this.#count() >= MAX_WAITING_MESSAGES) this.#pause()
  }

  /** Calls `run` when everything is acknowledged; nothing more is read. */
  drain(run: () => void): void {
    this.#pause()
    this.#whenEmpty = run
    if (this.#count() === 0) run()
  }

  #settle(): void {
    if (this.#waiting[this.#first]!.reasonCode === undefined) return
    while (this.#waiting[this.#first]?.reasonCode !== undefined) {
      const { messageId, qos, acknowledging, reasonCode } = this.#waiting[this.#first++]!
      acknowledging?.()
      if (qos !== 0) this.#link.acknowledge(messageId, qos, reasonCode)
    }
    // Moving the rest up for each message would cost more than all else.
    if (this.#first * 2 >= this.#waiting.length) {
      this.#waiting.splice(0, this.#first)
      this.#first = 0
    }
    if (this.#whenEmpty === null) this.#resume()
    else if (this.#count() === 0) this.#whenEmpty()
  }

  #count(): number {
    return this.#waiting.length - this.#first
  }

  #pause(): void {
    if (this.#isPaused) return
    this.#isPaused = true
    this.#link.pause()
  }

  #resume(): void {
    if (!this.#isPaused || this.#isThrottled || this.#whenEmpty !== null) return
    if (this.#count() > MAX_WAITING_MESSAGES / 2) return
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
    this.#link.resume()
  }
}
