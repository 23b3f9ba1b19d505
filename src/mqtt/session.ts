// What a broker remembers of a client by its id, over connections where it asks for that: its
// subscriptions, and the messages of QoS 1 that it has not acknowledged. Sends them as fast as the
// client takes them.
import type { Alarm, Clock } from '../../base/clock.ts'
import { ALL_RIGHTS, type Meter, type TopicRights } from './guard.ts'
import { type Delivery, Inbox, type OutgoingMessage, type Places } from './inbox.ts'
import type { Subscriber, Subscription } from './inbox.ts'
import { MAX_UNACKNOWLEDGED, MAX_UNSENT_BYTES } from './limits.ts'
import type { PacketLink } from './packet-link.ts'
import { unusedId } from './packets.ts'
import type { Replay } from './retained.ts'

export interface SessionOptions {
  readonly clock: Clock
  /** The session has become full, or is not any more. */
  readonly fullness: (session: Session, isFull: boolean) => void
  /** It has room for records that it has left in Kafka. */
  readonly hungry: (session: Session) => void
  /** A message was left out because the subscriber does not take them. */
  readonly dropped: () => void
}

/** How long a subscriber that takes nothing holds up the others. */
const PATIENCE_MS = 2000

export class Session implements Subscriber {
  readonly clientId: string
  /** Who has logged in with it. */
  readonly user: string
  /** Of the connection that it had last. */
  rights: TopicRights = ALL_RIGHTS
  /** By filter. */
  readonly subscriptions = new Map<string, Subscription>()
  readonly inbox = new Inbox()
  /** The text in which it outlasts a restart; undefined when that may have changed. */
  stored: string | undefined
  /** Messages of QoS 2 that the device has not released yet. Those on their way to Kafka have a
   * list of what waits for them: the device may send them again by another connection. */
  readonly unreleased = new Map<number, 'in Kafka' | (() => void)[]>()
  readonly #options: SessionOptions
  #link: PacketLink | null = null
  readonly #unacknowledged = new Map<number, Delivery>()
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

  constructor(clientId: string, user: string, options: SessionOptions) {
    this.#options = options
    this.clientId = clientId
    this.user = user
  }

  isConnected(): boolean {
    return this.#link !== null
  }

  isHungry(): boolean {
    return this.#link !== null && this.inbox.isHungry()
  }

  /** Where its first message without an acknowledgement is, in each partition that has one. */
  owed(): Places {
    return this.inbox.places(this.#unacknowledged.values())
  }

  /** By the rights of this moment. */
  mayGet({ kafkaTopic, isForged }: OutgoingMessage): boolean {
    return this.rights === ALL_RIGHTS || (!isForged && this.rights.mayRead(kafkaTopic))
  }

  /** The connection that the client has now; what was not acknowledged is sent again. */
  connect(link: PacketLink, rights: TopicRights, meter: Meter | undefined): void {
    this.#link = link
    this.rights = rights
    this.#meter = meter
    this.#count(0)
    for (const [messageId, delivery] of this.#unacknowledged) {
      if (this.mayGet(delivery.message)) this.#send(delivery, messageId, true)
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
  replay({ filter, qos }: Subscription, replay: Replay): void {
    this.#replays.set(filter, { replay, qos })
  }

  unsubscribe(filter: string): void {
    this.subscriptions.delete(filter)
    this.#replays.delete(filter)
  }

  offer(message: OutgoingMessage, matching: readonly Subscription[]): void {
    if (!this.mayGet(message)) return
    for (const { replay, qos } of this.#replays.values()) {
      const older = replay.take(message.topic)
      if (older !== undefined && this.mayGet(older)) this.#deliver(retainedDelivery(older, qos))
    }
    const qos = matching.some((subscription) => subscription.qos === 1) ? message.qos : 0
    this.#deliver({ message, qos, retain: false })
  }

  #deliver(delivery: Delivery): void {
    const isAtMostOnce = delivery.qos === 0
    if (isAtMostOnce && this.#link === null) return
    if (isAtMostOnce && this.#throttle === null && this.#queuedAtMostOnce === 0) {
      if (this.#link!.unsent() < MAX_UNSENT_BYTES) this.#send(delivery, 0, false)
      else this.#options.dropped()
    } else if (this.inbox.add(delivery)) {
      if (isAtMostOnce) this.#queuedAtMostOnce++
      this.stored = undefined
      this.#sendQueued()
    } else this.#options.dropped()
    this.#look()
  }

  acknowledged(messageId: number): void {
    if (this.#unacknowledged.delete(messageId)) this.progress()
  }

  /** The client has taken something: more can be sent. */
  progress(): void {
    this.stored = undefined
    this.#sendQueued()
    this.#look()
    if (this.isHungry()) this.#options.hungry(this)
  }

  #sendQueued(): void {
    if (this.#link === null) return
    const { waiting } = this.inbox
    let count = 0
    while (
      count < waiting.length &&
      this.#throttle === null &&
      this.#unacknowledged.size < MAX_UNACKNOWLEDGED &&
      this.#link.unsent() < MAX_UNSENT_BYTES
    ) {
      const delivery = waiting[count++]!
      if (delivery.qos === 0) this.#queuedAtMostOnce--
      this.#transmit(delivery)
    }
    if (count > 0) waiting.splice(0, count)
    if (waiting.length === 0) this.#sendRetained(this.#link)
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
        this.#transmit(retainedDelivery(message, qos))
      }
    }
  }

  #transmit(delivery: Delivery): void {
    if (!this.mayGet(delivery.message)) return
    if (delivery.qos === 0) return this.#send(delivery, 0, false)
    this.#lastId = unusedId(this.#lastId, this.#unacknowledged)
    this.#unacknowledged.set(this.#lastId, delivery)
    this.#send(delivery, this.#lastId, false)
  }

  #send({ message, retain }: Delivery, messageId: number, dup: boolean): void {
    const { topic, payload } = message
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
    const { inbox } = this
    const isBehind = inbox.isFull() || (this.#link?.unsent() ?? 0) >= MAX_UNSENT_BYTES
    if (inbox.unread.size > 0) this.#isLate = true
    else if (!isBehind && inbox.waiting.length === 0) this.#isLate = false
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

function retainedDelivery(message: OutgoingMessage, granted: 0 | 1): Delivery {
  return { message, qos: granted === 0 ? 0 : message.qos, retain: true }
}
