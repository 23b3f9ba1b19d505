// The messages that wait for one subscriber. The first ones are in memory; of the rest only the
// offsets are kept at which they begin, and they are read from Kafka again when there is room.
import type { TopicPartition } from '../../client/index.ts'
import { HEADER_WEIGHT } from './headers.ts'
import { MAX_INBOXES_BYTES, MAX_QUEUED_BYTES, MAX_QUEUED_MESSAGES } from './limits.ts'
import type { Properties } from './properties.ts'
import type { Qos } from './publish.ts'
import type { RecordPosition } from './retained.ts'
import type { Share } from './share.ts'

/** A partition that is read for subscribers. */
export interface Source extends TopicPartition {
  /** The offset of the next record that subscribers are offered. */
  next: number
  /** Records below it were written before this process read the topic: only subscriptions of an
   * earlier run get them. */
  liveFrom: number
  /** Its topic was deleted, or is not read any more. */
  isGone: boolean
}

/** An offset in each of some partitions. */
export type Places = ReadonlyMap<Source, number>

export interface OutgoingMessage {
  readonly topic: string
  readonly payload: Buffer
  /** The QoS with which it was published. */
  readonly qos: Qos
  /** It was published with the retain flag. */
  readonly isRetained: boolean
  readonly properties: Readonly<Properties>
  /** From when its expiry interval counts. */
  readonly timestamp: number
  /** The client id of a publisher that may not want it back. */
  readonly publisher?: string | undefined
  /** The Kafka topic whose ACLs count; null for the port's own numbers. */
  readonly kafkaTopic: string | null
  /** Its MQTT topic is not one that leads to `kafkaTopic`. Where rights count nobody gets it: the
   * right to one Kafka topic would be enough to publish under any MQTT topic. */
  readonly isForged: boolean
  /** Where its record is; null for a retained message, and for one without a record. */
  readonly source: Source | null
  readonly offset: number
}

/** A message as one subscriber gets it. */
export interface Delivery {
  readonly message: OutgoingMessage
  /** The lower one of message and subscription [MQTT-3.8.4-6]. */
  readonly qos: Qos
  readonly retain: boolean
  /** The identifiers of the subscriptions that it matches. */
  readonly ids?: number[] | undefined
  /** The shared subscription by which it comes. */
  readonly share?: Share
}

export interface SubscriptionOptions {
  readonly qos: Qos
  /** The messages of its own client are left out. */
  readonly noLocal: boolean
  readonly retainAsPublished: boolean
  /** 0: it has no subscription identifier. */
  readonly id: number
}

export interface Subscription extends SubscriptionOptions {
  readonly subscriber: Subscriber
  readonly filter: string
  /** Where it began, in the partitions of which its subscriber had older records to get then. */
  readonly since: Places
  /** Retained messages that it got before the feed reached their records, by MQTT topic. */
  readonly replayed: Map<string, RecordPosition>
  /** It was made in an earlier run. */
  readonly isRestored: boolean
}

export interface Subscriber {
  readonly inbox: Inbox
  /** Takes a message that these subscriptions of it match. */
  offer(message: OutgoingMessage, matching: readonly Subscription[]): void
  /** Sends what can be sent. */
  progress(): void
}

/** The memory that all inboxes of a port take. */
export interface InboxMemory {
  bytes: number
}

/** What a message takes in memory besides its text. */
const MESSAGE_BYTES = 300

export class Inbox {
  readonly #memory: InboxMemory
  readonly #isConnected: () => boolean
  readonly #waiting: Delivery[] = []
  #bytes = 0
  /** The last message that left `waiting` to be sent. Only its position is kept. */
  #lastSent: Position | undefined
  /** From these offsets on no message of QoS 1 or 2 has been put into `waiting`. */
  readonly unread = new Map<Source, number>()

  constructor(memory: InboxMemory, isConnected: () => boolean) {
    this.#memory = memory
    this.#isConnected = isConnected
  }

  /** In their order. */
  get waiting(): readonly Delivery[] {
    return this.#waiting
  }

  isFull(): boolean {
    const isLarge = this.waiting.length >= MAX_QUEUED_MESSAGES || this.#bytes >= MAX_QUEUED_BYTES
    return isLarge || this.#isCrowded()
  }

  /** A subscriber with a connection always has room for one message, so others cannot stop it. */
  #isCrowded(): boolean {
    const { bytes } = this.#memory
    if (bytes < MAX_INBOXES_BYTES / 2) return false
    return !this.#isConnected() || (bytes >= MAX_INBOXES_BYTES && this.waiting.length > 0)
  }

  /** Whether records should be read again for it now. Also without a connection: else each device
   * that wakes up after a restart would need a reading of its own. */
  isHungry(): boolean {
    if (this.unread.size === 0 || this.#isCrowded()) return false
    return this.waiting.length <= MAX_QUEUED_MESSAGES / 2 && this.#bytes <= MAX_QUEUED_BYTES / 2
  }

  /** False: there is no room, and it is not read again either. */
  add(delivery: Delivery): boolean {
    const { source, offset } = delivery.message
    const isOwed = delivery.qos !== 0 && source !== null
    // Behind a log that has lost its end, new records have lower offsets.
    if (isOwed && offset >= (this.unread.get(source) ?? Infinity)) return true
    // A record can have several MQTT topics. Reading it again would repeat the first of them.
    if (!this.isFull() || isSameRecord(delivery.message, this.#waiting.at(-1)?.message)) {
      this.#waiting.push(delivery)
      this.#count(delivery, 1)
    } else if (isOwed) this.unread.set(source, offset)
    else return false
    return true
  }

  /** It is the first one again, whether there is room or not. */
  putBack(delivery: Delivery): void {
    this.#waiting.unshift(delivery)
    this.#count(delivery, 1)
  }

  removeFirst(count: number): void {
    if (count === 0) return
    const { source, offset } = this.#waiting[count - 1]!.message
    this.#lastSent = { source, offset }
    for (const delivery of this.#waiting.splice(0, count)) this.#count(delivery, -1)
  }

  /** Its subscriber has lost the connection. If memory is short, messages that can be read again
   * leave it: the subscriber may stay away for good. */
  spill(): void {
    if (!this.#isCrowded()) return
    for (const delivery of this.#waiting.splice(0)) {
      const { qos, message } = delivery
      const { source, offset } = message
      if (qos === 0 || source === null || isSameRecord(message, this.#lastSent)) {
        this.#waiting.push(delivery)
        continue
      }
      if (offset < (this.unread.get(source) ?? Infinity)) this.unread.set(source, offset)
      this.#count(delivery, -1)
    }
  }

  /** Its subscriber has ended. */
  clear(): void {
    this.unread.clear()
    this.removeFirst(this.#waiting.length)
  }

  #count(delivery: Delivery, sign: 1 | -1): void {
    const bytes = sizeOf(delivery)
    this.#bytes += sign * bytes
    this.#memory.bytes += sign * (bytes + MESSAGE_BYTES)
  }

  /** The first offset that is not acknowledged, in each partition that has one. */
  places(unacknowledged: Iterable<Delivery>): Places {
    const places = new Map(this.unread)
    for (const { qos, message } of [...unacknowledged, ...this.waiting]) {
      const { source, offset } = message
      if (qos === 0 || source === null) continue
      if (offset < (places.get(source) ?? Infinity)) places.set(source, offset)
    }
    return places
  }
}

type Position = Pick<OutgoingMessage, 'source' | 'offset'>

function isSameRecord(one: Position, other: Position | undefined): boolean {
  return one.source !== null && one.source === other?.source && one.offset === other.offset
}

/** In memory, roughly. */
function sizeOf({ message: { topic, payload, properties } }: Delivery): number {
  const { contentType = '', responseTopic = '', correlationData = '', user } = properties
  let bytes = topic.length + payload.length
  bytes += contentType.length + responseTopic.length + correlationData.length
  for (const [name, value] of user ?? []) bytes += name.length + value.length + HEADER_WEIGHT
  return bytes
}
