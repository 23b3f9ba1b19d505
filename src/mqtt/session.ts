// What a broker remembers of a client by its id, over connections where it asks for that: its
// subscriptions, and the messages of QoS 1 that it has not acknowledged. All of it is in memory.
import type { Alarm, Clock } from '../../base/clock.ts'
import { ALL_RIGHTS, type Meter, type TopicRights } from './guard.ts'
import { MAX_QUEUED_MESSAGES, MAX_UNACKNOWLEDGED, MAX_UNSENT_BYTES } from './limits.ts'
import type { PacketLink } from './packet-link.ts'
import type { Replay } from './retained.ts'

export interface OutgoingMessage {
  readonly topic: string
  readonly payload: Uint8Array
  /** With which it was published, at most 1. */
  readonly qos: 0 | 1
  readonly retain: boolean
}

export interface SessionOptions {
  readonly clock: Clock
  readonly clientId: string
  /** Who has logged in with it. */
  readonly user: string
  /** The session has become full, or is not any more. */
  readonly fullness: (session: Session, isFull: boolean) => void
  /** The Kafka topic whose ACLs count for an MQTT topic. */
  readonly topicBehind: (topic: string) => string
  /** A message was left out because the subscriber does not take them. */
  readonly dropped: (session: Session) => void
}

const MAX_MESSAGE_ID = 65_535
/** How long a subscriber that takes nothing holds up the others. */
const PATIENCE_MS = 2000

export class Session {
  readonly clientId: string
  readonly user: string
  /** Of the connection that it had last. */
  rights: TopicRights = ALL_RIGHTS
  /** QoS by filter. */
  readonly subscriptions = new Map<string, 0 | 1>()
  /** Messages of QoS 2 that the device has not released yet. Those on their way to Kafka have a
   * list of what waits for them: the device may send them again by another connection. */
  readonly unreleased = new Map<number, 'in Kafka' | (() => void)[]>()
  readonly #options: SessionOptions
  #link: PacketLink | null = null
  readonly #unacknowledged = new Map<number, OutgoingMessage>()
  #queue: OutgoingMessage[] = []
  /** Retained messages that new subscriptions still have to get, by filter. */
  readonly #replays = new Map<string, { readonly replay: Replay; readonly qos: 0 | 1 }>()
  #lastId = 0
  #isFull = false
  /** It was full for too long: until it has caught up it holds nobody up. */
  #isLate = false
  #alarm: Alarm | null = null
  #meter: Meter | undefined
  /** Set while its quota is exceeded: nothing is sent. */
  #throttle: Alarm | null = null
  /** Messages of QoS 0 in the queue. They wait there only for the end of a throttle. */
  #queuedAtMostOnce = 0

  constructor(options: SessionOptions) {
    this.#options = options
    this.clientId = options.clientId
    this.user = options.user
  }

  isConnected(): boolean {
    return this.#link !== null
  }

  /** By the rights of this moment. */
  mayGet(topic: string): boolean {
    return this.rights === ALL_RIGHTS || this.rights.mayRead(this.#options.topicBehind(topic))
  }

  /** The connection that the client has now; what was not acknowledged is sent again. */
  connect(link: PacketLink, rights: TopicRights, meter: Meter | undefined): void {
    this.#link = link
    this.rights = rights
    this.#meter = meter
    this.#count(0)
    for (const [messageId, message] of this.#unacknowledged) {
      if (this.mayGet(message.topic)) this.#send(message, messageId, true)
      else this.#unacknowledged.delete(messageId)
    }
    this.progress()
  }

  disconnect(): void {
    this.#link = null
    this.#throttle?.cancel()
    this.#throttle = null
    this.#look()
  }

  /** `replay` is sent as the client takes it, from the next call of `progress` on. */
  subscribe(filter: string, qos: 0 | 1, replay: Replay): void {
    this.subscriptions.set(filter, qos)
    this.#replays.set(filter, { replay, qos })
  }

  unsubscribe(filter: string): void {
    this.subscriptions.delete(filter)
    this.#replays.delete(filter)
  }

  deliver(message: OutgoingMessage, qos: 0 | 1): void {
    for (const { replay, qos } of this.#replays.values()) {
      const older = replay.take(message.topic)
      if (older !== undefined) this.#deliver(older, qos)
    }
    this.#deliver(message, qos)
  }

  /** With the lower QoS of message and subscription [MQTT-3.8.4-6]. */
  #deliver(message: OutgoingMessage, granted: 0 | 1): void {
    const isAtMostOnce = granted === 0 || message.qos === 0
    if (isAtMostOnce && this.#link === null) return
    if (isAtMostOnce && this.#throttle === null && this.#queuedAtMostOnce === 0) {
      if (this.#link!.unsent() < MAX_UNSENT_BYTES) this.#send(message, 0, false)
      else this.#options.dropped(this)
    } else if (this.#queue.length < MAX_QUEUED_MESSAGES) {
      this.#queue.push(isAtMostOnce ? { ...message, qos: 0 } : message)
      if (isAtMostOnce) this.#queuedAtMostOnce++
      this.#sendQueued()
    } else this.#options.dropped(this)
    this.#look()
  }

  acknowledged(messageId: number): void {
    if (this.#unacknowledged.delete(messageId)) this.progress()
  }

  /** The client has taken something: more can be sent. */
  progress(): void {
    this.#sendQueued()
    this.#look()
  }

  #sendQueued(): void {
    if (this.#link === null) return
    let count = 0
    while (
      count < this.#queue.length &&
      this.#throttle === null &&
      this.#unacknowledged.size < MAX_UNACKNOWLEDGED &&
      this.#link.unsent() < MAX_UNSENT_BYTES
    ) {
      const message = this.#queue[count++]!
      if (message.qos === 0) this.#queuedAtMostOnce--
      if (this.mayGet(message.topic)) this.#transmit(message, message.qos)
    }
    if (count > 0) this.#queue.splice(0, count)
    if (this.#queue.length === 0) this.#sendRetained(this.#link)
  }

  /** Leaves room for live messages: a subscriber counts as slow for those alone. */
  #sendRetained(link: PacketLink): void {
    for (const [filter, { replay, qos }] of this.#replays) {
      while (this.#throttle === null && link.unsent() < MAX_UNSENT_BYTES / 2) {
        if (qos === 1 && this.#unacknowledged.size >= MAX_UNACKNOWLEDGED) break
        const message = replay.next()
        if (message === undefined) {
          this.#replays.delete(filter)
          break
        }
        this.#transmit(message, qos === 0 ? 0 : message.qos)
      }
    }
  }

  #transmit(message: OutgoingMessage, qos: 0 | 1): void {
    const messageId = qos === 0 ? 0 : this.#nextId()
    if (qos === 1) this.#unacknowledged.set(messageId, message)
    this.#send(message, messageId, false)
  }

  #nextId(): number {
    do this.#lastId = (this.#lastId % MAX_MESSAGE_ID) + 1
    while (this.#unacknowledged.has(this.#lastId))
    return this.#lastId
  }

  #send({ topic, payload, retain }: OutgoingMessage, messageId: number, dup: boolean): void {
    const content = { cmd: 'publish' as const, topic, payload: payload as Buffer, retain, dup }
    if (messageId === 0) this.#link!.send({ ...content, qos: 0 })
    else this.#link!.send({ ...content, qos: 1, messageId })
    this.#count(topic.length + payload.length)
  }

  /** Counts bytes against the quota of the subscriber. */
  #count(bytes: number): void {
    const waitMs = this.#meter?.fetched(bytes) ?? 0
    if (waitMs === 0) return
    const { clock } = this.#options
    this.#throttle?.cancel()
    this.#throttle = clock.at(clock.monotonic() + waitMs, () => {
      this.#throttle = null
      this.progress()
    })
  }

  /** A connected client that falls behind holds up the reading from Kafka, for a while. */
  #look(): void {
    const isBehind =
      this.#queue.length >= MAX_QUEUED_MESSAGES ||
      (this.#link !== null && this.#link.unsent() >= MAX_UNSENT_BYTES)
    if (!isBehind && this.#queue.length === 0) this.#isLate = false
    const isFull = isBehind && this.#link !== null && !this.#isLate
    if (isFull === this.#isFull) return
    this.#isFull = isFull
    this.#alarm?.cancel()
    this.#alarm = null
    if (isFull) {
      const { clock } = this.#options
      this.#alarm = clock.at(clock.monotonic() + PATIENCE_MS, () => {
        this.#isLate = true
        this.#look()
      })
    }
    this.#options.fullness(this, isFull)
  }
}
