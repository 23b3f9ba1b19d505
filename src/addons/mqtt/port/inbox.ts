// The queue of messages for one subscriber. The oldest messages are held in memory. When the queue
// is full, later QoS 1 and QoS 2 messages are reread from Kafka once it has room, so only their
// starting offset in each partition is kept. Messages with QoS 0, or that cannot be reread, are
// dropped.
import type { TopicPartition } from '../../../client/index.ts'
import { HEADER_WEIGHT } from '../headers.ts'
import { MAX_INBOXES_BYTES, MAX_QUEUED_BYTES, MAX_QUEUED_MESSAGES } from '../limits.ts'
import type { Properties } from '../protocol/properties.ts'
import type { Qos } from '../protocol/publish.ts'
import type { Channel } from './channel.ts'
import type { RecordPosition } from './retained.ts'
import type { Share } from './share.ts'

/** The position of a channel in one partition. */
export interface FeedPartition extends TopicPartition {
  readonly channel: Channel
  /** The offset of the next record that the feed offers to subscribers. */
  next: number
  /**
   * Records below this offset were written before this process started reading the topic. Only
   * subscriptions restored from before the restart receive them.
   */
  liveFrom: number
  /** True if the topic was deleted or is no longer being read. */
  isGone: boolean
}

/** Maps partitions to offsets. */
export type PartitionOffsets = ReadonlyMap<FeedPartition, number>

export interface OutgoingMessage {
  readonly topic: string
  readonly payload: Buffer
  /**
   * The highest QoS with which the message is delivered. This is usually the QoS with which it was
   * published.
   */
  readonly qos: Qos
  /**
   * True if the message counts as retained, because of its publisher's retain flag or its outward
   * route's retain option, or because it carries statistics.
   */
  readonly isRetained: boolean
  readonly properties: Readonly<Properties>
  /** The time from which the Message Expiry Interval is measured. */
  readonly timestamp: number
  /** The publisher's client ID, if the publisher has a No Local subscription. */
  readonly publisher?: string | undefined
  /** The Kafka topic whose ACLs apply to the message. Null for the statistics under $SYS. */
  readonly kafkaTopic: string | null
  /**
   * True if the message's MQTT topic is not routed to `kafkaTopic` first. With authorization
   * enabled, such a message is not delivered. Otherwise, write permission on one Kafka topic would
   * allow publishing under any MQTT topic.
   */
  readonly isForged: boolean
  /**
   * The partition of the message's record. Null for a retained message and for a message without a
   * record.
   */
  readonly source: FeedPartition | null
  readonly offset: number
}

/** A message together with the options with which one subscriber receives it. */
export interface Delivery {
  readonly message: OutgoingMessage
  /** The lower of the message's QoS and the subscription's QoS [MQTT-3.8.4-6]. */
  readonly qos: Qos
  readonly retain: boolean
  /** The Subscription Identifiers of the matching subscriptions. */
  readonly ids?: number[] | undefined
  /** The shared subscription through which the message is delivered, if any. */
  readonly share?: Share
}

export interface SubscriptionOptions {
  readonly qos: Qos
  /** The No Local option: the client does not receive its own messages. */
  readonly noLocal: boolean
  readonly retainAsPublished: boolean
  /** The Subscription Identifier, or 0 if there is none. */
  readonly id: number
}

export interface Subscription extends SubscriptionOptions {
  readonly subscriber: Subscriber
  readonly filter: string
  /**
   * The offsets at which the subscription started. Only lists partitions in which the subscriber
   * still had older records to receive at that time.
   */
  readonly since: PartitionOffsets
  /** The retained messages that were sent before the feed reached their records, by MQTT topic. */
  readonly replayed: Map<string, RecordPosition>
  /** True if the subscription was restored after a restart. */
  readonly isRestored: boolean
}

export interface Subscriber {
  readonly inbox: Inbox
  /**
   * Offers a message to the subscriber. `matching` lists its subscriptions that match the message.
   */
  offer(message: OutgoingMessage, matching: readonly Subscription[]): void
  /** Sends as many queued messages as possible. */
  progress(): void
}

/** The total memory used by all subscriber queues of the MQTT server. */
export interface InboxMemory {
  bytes: number
}

/** The estimated memory overhead of one queued message, in addition to its content. */
const MESSAGE_BYTES = 300

export class Inbox {
  readonly #memory: InboxMemory
  readonly #isConnected: () => boolean
  readonly #waiting: Delivery[] = []
  #bytes = 0
  /**
   * For each partition, the offset from which QoS 1 and QoS 2 messages have not been queued and
   * must be reread from Kafka.
   */
  readonly unread = new Map<FeedPartition, number>()

  constructor(memory: InboxMemory, isConnected: () => boolean) {
    this.#memory = memory
    this.#isConnected = isConnected
  }

  /** The queued messages, oldest first. */
  get waiting(): readonly Delivery[] {
    return this.#waiting
  }

  isFull(): boolean {
    const isLarge = this.waiting.length >= MAX_QUEUED_MESSAGES || this.#bytes >= MAX_QUEUED_BYTES
    return isLarge || this.#isMemoryLow()
  }

  /**
   * Returns true if too little of the memory shared by all queues is left for this queue to grow. A
   * connected subscriber can always queue one message, so other subscribers cannot block it.
   */
  #isMemoryLow(): boolean {
    const { bytes } = this.#memory
    if (bytes < MAX_INBOXES_BYTES / 2) return false
    return !this.#isConnected() || (bytes >= MAX_INBOXES_BYTES && this.waiting.length > 0)
  }

  /**
   * Returns true if skipped records should be reread from Kafka now. This also applies to a
   * disconnected subscriber. Otherwise, each device that reconnects after a restart would need its
   * own fetch.
   */
  needsCatchUp(): boolean {
    if (this.unread.size === 0 || this.#isMemoryLow()) return false
    return this.waiting.length <= MAX_QUEUED_MESSAGES / 2 && this.#bytes <= MAX_QUEUED_BYTES / 2
  }

  /**
   * Queues a message, or notes its offset for rereading. Returns false if the message is dropped
   * because the queue is full and the message cannot be reread.
   */
  add(delivery: Delivery): boolean {
    const { source, offset } = delivery.message
    const needsAcknowledgement = delivery.qos !== 0 && source !== null
    // Skip a message that will be reread anyway. An entry in `unread` is not enough to tell,
    // because new records can have lower offsets after the log was truncated.
    if (needsAcknowledgement && offset >= (this.unread.get(source) ?? Infinity)) return true
    if (!this.isFull()) {
      this.#waiting.push(delivery)
      this.#trackBytes(delivery, 1)
    } else if (needsAcknowledgement) this.unread.set(source, offset)
    else return false
    return true
  }

  /** Returns a message to the front of the queue, even if the queue is full. */
  putBack(delivery: Delivery): void {
    this.#waiting.unshift(delivery)
    this.#trackBytes(delivery, 1)
  }

  removeFirst(count: number): void {
    if (count === 0) return
    for (const delivery of this.#waiting.splice(0, count)) this.#trackBytes(delivery, -1)
  }

  /**
   * Called when the subscriber disconnects. If memory is low, evicts the messages that can be
   * reread from Kafka, because the subscriber may never return.
   */
  spill(): void {
    if (!this.#isMemoryLow()) return
    for (const delivery of this.#waiting.splice(0)) {
      const { qos, message } = delivery
      const { source, offset } = message
      if (qos === 0 || source === null) {
        this.#waiting.push(delivery)
        continue
      }
      if (offset < (this.unread.get(source) ?? Infinity)) this.unread.set(source, offset)
      this.#trackBytes(delivery, -1)
    }
  }

  /** Discards all messages. Called when the subscriber ends. */
  clear(): void {
    this.unread.clear()
    this.removeFirst(this.#waiting.length)
  }

  #trackBytes(delivery: Delivery, sign: 1 | -1): void {
    const bytes = sizeOf(delivery)
    this.#bytes += sign * bytes
    this.#memory.bytes += sign * (bytes + MESSAGE_BYTES)
  }

  /** Returns the first unacknowledged offset in each partition that has one. */
  unacknowledgedOffsets(unacknowledged: Iterable<Delivery>): PartitionOffsets {
    const unacknowledgedOffsets = new Map(this.unread)
    for (const { qos, message } of [...unacknowledged, ...this.waiting]) {
      const { source, offset } = message
      if (qos === 0 || source === null) continue
      if (offset < (unacknowledgedOffsets.get(source) ?? Infinity))
        unacknowledgedOffsets.set(source, offset)
    }
    return unacknowledgedOffsets
  }
}

/** Estimates the memory that a message's content uses, in bytes. */
function sizeOf({ message: { topic, payload, properties } }: Delivery): number {
  const { contentType = '', responseTopic = '', correlationData = '', user } = properties
  let bytes = topic.length + payload.length
  bytes += contentType.length + responseTopic.length + correlationData.length
  for (const [name, value] of user ?? []) bytes += name.length + value.length + HEADER_WEIGHT
  return bytes
}
