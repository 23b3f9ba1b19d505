// An MQTT session: the state that the server keeps for a client ID, across connections if the
// session is persistent. It holds the subscriptions and the unacknowledged QoS 1 and QoS 2
// messages, and sends messages as fast as the client accepts them.
import type { Alarm, Clock } from '../../../../base/clock.ts'
import { ALL_PERMISSIONS, type QuotaMeter, type TopicPermissions } from './guard.ts'
import { withReducedExpiry, isExpired } from '../headers.ts'
import { type Delivery, Inbox, type OutgoingMessage, type PartitionOffsets } from './inbox.ts'
import type { InboxMemory, Subscriber, Subscription } from './inbox.ts'
import { MAX_UNSENT_BYTES } from '../limits.ts'
import type { PacketLink } from '../protocol/packet-link.ts'
import { lowerQos, type Qos } from '../protocol/publish.ts'
import { Qos2Sender } from './qos2-sender.ts'
import { isFailure, REASONS } from '../protocol/reasons.ts'
import { type RetainedReplay, wasReplayed } from './replay.ts'
import { ReplayQueue } from './replay-queue.ts'
import { QOS_2_IDS, SendWindow } from '../protocol/send-window.ts'
import type { Share } from './share.ts'

export interface SessionOptions {
  readonly clock: Clock
  readonly memory: InboxMemory
  /** Called when the session becomes full, and when it has room again. */
  readonly fullness: (session: Session, isFull: boolean) => void
  /** Called when the session has room for skipped records, which must be reread from Kafka. */
  readonly onNeedsCatchUp: (session: Session) => void
  /**
   * Called when a message is dropped because the subscriber is too slow or the message exceeds its
   * Maximum Packet Size.
   */
  readonly dropped: () => void
  readonly warn: (line: string) => void
}

/** How long a full subscriber may block the feed for all other subscribers. */
const MAX_FEED_BLOCK_MS = 2000

export class Session implements Subscriber {
  readonly clientId: string
  /** The name of the user who owns the session. */
  readonly user: string
  /** The permissions of the most recent connection. */
  permissions: TopicPermissions = ALL_PERMISSIONS
  /** The client address of the most recent connection. ACLs can depend on it. */
  host: string | undefined
  /** The session's subscriptions, by topic filter. */
  readonly subscriptions = new Map<string, Subscription>()
  /** The shared subscriptions that the session is a member of. */
  readonly shares = new Set<Share>()
  readonly inbox: Inbox
  /** The Session Expiry Interval: how long the session is kept without a connection. */
  expirySeconds = 0
  /**
   * The wall-clock time at which the last connection closed. Null while connected, or if the
   * session never expires.
   */
  leftAt: number | null = null
  /**
   * The cached JSON form of the session. Reset to undefined whenever the session may have changed.
   */
  stored: string | undefined
  /**
   * Incoming QoS 2 messages for which the device has not yet sent PUBREL. While a message is being
   * written to Kafka, its entry lists the callbacks that wait for it, because the device may resend
   * it on another connection.
   */
  readonly unreleased = new Map<number, 'in Kafka' | (() => void)[]>()
  /**
   * True if the session was restored and the QoS 2 identifiers from before the restart have not
   * been marked as stale yet.
   */
  mayHoldOldIds = false
  readonly #options: SessionOptions
  #link: PacketLink | null = null
  readonly #window = new SendWindow<Delivery>()
  /** The messages that were in flight during a reset. They are never sent again. */
  #discarded: WeakSet<Delivery> | undefined
  readonly #qos2: Qos2Sender
  #hasWarnedOfQos1 = false
  /** Retained messages that new subscriptions still have to get. Created on first use. */
  #replays: ReplayQueue | undefined
  #noLocalCount = 0
  #isFull = false
  /**
   * True if the session was full for too long or has records to reread from Kafka. It does not
   * block the feed again until it has caught up.
   */
  #isLagging = false
  #alarm: Alarm | null = null
  #meter: QuotaMeter | undefined
  /** Set while the quota is exceeded. No new messages are delivered during that time. */
  #throttle: Alarm | null = null
  /** The number of QoS 0 messages in the queue. They are queued only because of throttling. */
  #queuedAtMostOnce = 0

  constructor(clientId: string, user: string, options: SessionOptions) {
    this.#options = options
    this.clientId = clientId
    this.user = user
    this.inbox = new Inbox(options.memory, () => this.isConnected())
    this.#qos2 = new Qos2Sender(options.clock, this.#window.items, () => this.progress())
  }

  /** Whether any subscription has the No Local option. */
  get hasNoLocal(): boolean {
    return this.#noLocalCount > 0
  }

  isConnected(): boolean {
    return this.#link !== null
  }

  /**
   * Returns the offset of the first unacknowledged message in each partition that has one. Messages
   * sent for shared subscriptions are not counted.
   */
  undeliveredOffsets(): PartitionOffsets {
    const sent = [...this.#window.items].flatMap(([id, delivery]) =>
      delivery.share === undefined && !this.#qos2.isReleased(id) ? delivery : [],
    )
    return this.inbox.unacknowledgedOffsets(sent)
  }

  /** Returns true if the current permissions allow the session to receive the message. */
  mayGet({ kafkaTopic, isForged }: OutgoingMessage): boolean {
    if (kafkaTopic === null) return this.permissions.maySeeStatistics?.() ?? true
    return (
      this.permissions === ALL_PERMISSIONS || (!isForged && this.permissions.mayRead(kafkaTopic))
    )
  }

  /** Attaches the client's new connection and resends the unacknowledged messages. */
  connect(link: PacketLink, permissions: TopicPermissions, meter: QuotaMeter | undefined): void {
    this.#link = link
    this.permissions = permissions
    this.#meter = meter
    this.#chargeQuota(0)
    this.#window.reopen(link.receiveMaximum)
    for (const id of this.#window.items.keys()) {
      if (this.#qos2.isReleased(id)) this.#window.skipResend(id)
    }
    this.progress()
  }

  disconnect(): void {
    this.#link = null
    this.#throttle?.cancel()
    this.#throttle = null
    this.#qos2.disconnect()
    // Return unacknowledged QoS 1 messages to their shared subscriptions. A QoS 2 message stays
    // with the member that it was sent to [MQTT-4.8.2-4].
    const shared = [...this.#window.items].filter(([, { share, qos }]) => share && qos === 1)
    for (const [messageId, delivery] of shared.toReversed()) {
      this.#window.remove(messageId)
      if (this.#discarded?.has(delivery) === true) delivery.share!.settled(delivery)
      else delivery.share!.giveBack(delivery)
    }
    for (const share of new Set(shared.map(([, delivery]) => delivery.share!))) share.progress()
    this.inbox.spill()
    this.#updateFullness()
  }

  /**
   * Discards the session's messages. In-flight QoS 1 messages of a shared subscription are returned
   * to it, but a QoS 2 message is not passed to another member [MQTT-4.8.2-5].
   */
  end(): void {
    this.disconnect()
    for (const messageId of this.#window.items.keys()) this.#removeInFlight(messageId)
    this.inbox.clear()
  }

  /**
   * Discards the messages of a session that stays connected. In-flight messages keep their packet
   * identifiers, because the client may still acknowledge them.
   */
  discardMessages(): void {
    this.#discarded = new WeakSet(this.#window.items.values())
    this.inbox.clear()
    this.#queuedAtMostOnce = 0
    this.#replays?.clear()
    for (const { replayed } of this.subscriptions.values()) replayed.clear()
    this.stored = undefined
    this.#updateFullness()
  }

  /** Adds a subscription, or replaces the one with the same filter. */
  subscribe(subscription: Subscription): void {
    if (this.subscriptions.get(subscription.filter)?.noLocal === true) this.#noLocalCount--
    if (subscription.noLocal) this.#noLocalCount++
    this.subscriptions.set(subscription.filter, subscription)
    if (subscription.qos !== 2 || !this.mayHoldOldIds) return
    this.mayHoldOldIds = false
    for (const id of QOS_2_IDS) this.#qos2.markStale(id)
  }

  /**
   * Registers the retained messages of a subscription. After the returned function has been called,
   * `progress` sends them as fast as the client accepts them.
   */
  replay(subscription: Subscription, replay: RetainedReplay): () => void {
    this.#replays ??= new ReplayQueue(this.#options.clock, () => this.progress())
    return this.#replays.add(subscription, replay)
  }

  unsubscribe(filter: string): void {
    if (this.subscriptions.get(filter)?.noLocal === true) this.#noLocalCount--
    this.subscriptions.delete(filter)
    this.#replays?.delete(filter)
  }

  offer(message: OutgoingMessage, matching: readonly Subscription[]): void {
    if (!this.mayGet(message)) return
    const isOwn = message.publisher === this.clientId
    let wanting = isOwn ? matching.filter(({ noLocal }) => !noLocal) : matching
    if (wanting.length === 0) return
    for (const { filter } of matching) {
      const pending = this.#replays?.get(filter)
      const older = pending?.replay.take(message)
      if (older !== undefined && this.mayGet(older))
        this.#deliver(deliveryOf(older, [pending!.subscription], true))
    }
    if (wanting.some(({ replayed }) => replayed.size > 0)) {
      wanting = wanting.filter((subscription) => !wasReplayed(subscription, message))
      if (wanting.length === 0) return
    }
    const retain = message.isRetained && wanting.some((one) => one.retainAsPublished)
    this.#deliver(deliveryOf(message, wanting, retain))
  }

  /** Whether a message with this QoS can be sent at once. */
  hasRoom(qos: Qos): boolean {
    if (this.#link === null || this.#throttle !== null) return false
    if (qos === 2 && this.#qos2.freeId() === undefined && !this.#qos2.isUnavailable()) return false
    return this.#link.unsent() < MAX_UNSENT_BYTES && (qos === 0 || this.#window.hasRoom())
  }

  /** Returns the QoS to send a message with now: 1 instead of 2 while QoS 2 is unavailable. */
  usableQos(qos: Qos): Qos {
    if (qos !== 2 || !this.#qos2.isUnavailable()) return qos
    if (!this.#hasWarnedOfQos1) {
      this.#hasWarnedOfQos1 = true
      this.#options.warn(
        `Client ${this.clientId} has not completed a QoS 2 delivery (no PUBCOMP after ` +
          'PUBREL). Until it does, its QoS 2 messages are downgraded to QoS 1',
      )
    }
    return 1
  }

  #deliver(delivery: Delivery): void {
    const isAtMostOnce = delivery.qos === 0
    if (isAtMostOnce && this.#link === null) return
    if (isAtMostOnce && this.#throttle === null && this.#queuedAtMostOnce === 0) {
      if (this.#link!.unsent() < MAX_UNSENT_BYTES) this.transmit(delivery)
      else this.#options.dropped()
    } else if (this.inbox.add(delivery)) {
      if (isAtMostOnce) this.#queuedAtMostOnce++
      this.stored = undefined
      this.#sendQueued()
    } else this.#options.dropped()
    this.#updateFullness()
  }

  /** Handles PUBACK. Returns false if the message was sent with QoS 2. */
  acknowledged(messageId: number): boolean {
    const qos = this.#window.items.get(messageId)?.qos
    if (qos === 1) {
      this.#removeInFlight(messageId)
      this.progress()
    }
    return qos !== 2
  }

  /** Handles PUBREC. Returns false if the message was sent with QoS 1. */
  received(messageId: number, reasonCode: number): boolean {
    const delivery = this.#window.items.get(messageId)
    if (delivery?.qos === 1) return false
    if (isFailure(reasonCode)) {
      this.#qos2.completed(messageId)
      this.#removeInFlight(messageId)
    } else if (delivery === undefined) {
      const notFound = REASONS.PACKET_IDENTIFIER_NOT_FOUND
      this.#link?.send({ cmd: 'pubrel', messageId, reasonCode: notFound })
    } else {
      this.#window.skipResend(messageId)
      this.#qos2.received(messageId)
      delivery.share?.settled(delivery)
    }
    this.progress()
    return true
  }

  /** Handles PUBCOMP. */
  completed(messageId: number): void {
    if (this.#qos2.completed(messageId)) this.#removeInFlight(messageId)
    this.progress()
  }

  #removeInFlight(messageId: number): void {
    const delivery = this.#window.remove(messageId)
    delivery?.share?.settled(delivery)
  }

  /**
   * Discards an in-flight message that cannot be resent. The client may already have received it,
   * so a QoS 2 identifier is released with PUBREL.
   */
  #discardInFlight(messageId: number, qos: Qos): void {
    this.#removeInFlight(messageId)
    if (qos !== 2) return
    this.#qos2.markStale(messageId)
    this.#qos2.flush(this.#link!)
  }

  /** Sends more messages. Called when the client may have room for them, or has joined `shares`. */
  progress(shares: Iterable<Share> = this.shares): void {
    this.stored = undefined
    this.#sendQueued()
    this.#updateFullness()
    if (this.inbox.needsCatchUp()) this.#options.onNeedsCatchUp(this)
    for (const share of shares) share.progress()
  }

  #sendQueued(): void {
    if (this.#link === null) return
    this.#qos2.flush(this.#link)
    this.#window.resend((delivery, messageId) => {
      const isDiscarded = this.#discarded?.has(delivery) === true
      if (!isDiscarded && this.mayGet(delivery.message)) this.#send(delivery, messageId, true)
      else this.#discardInFlight(messageId, delivery.qos)
    })
    const { waiting } = this.inbox
    let count = 0
    while (count < waiting.length && this.hasRoom(waiting[count]!.qos)) {
      const delivery = waiting[count++]!
      if (delivery.qos === 0) this.#queuedAtMostOnce--
      this.transmit(delivery)
    }
    this.inbox.removeFirst(count)
    if (waiting.length === 0) this.#sendRetained(this.#link)
  }

  /**
   * Sends retained messages. They fill only half of the send buffer, so that only live messages can
   * make a subscriber count as slow.
   */
  #sendRetained(link: PacketLink): void {
    this.#replays?.drain(
      (qos) => link.unsent() < MAX_UNSENT_BYTES / 2 && this.hasRoom(qos),
      (message, subscription) => this.transmit(deliveryOf(message, [subscription], true)),
    )
  }

  /**
   * Sends a message, unless it has expired or the client is no longer authorized to read it. The
   * caller must have checked that there is room.
   */
  transmit(delivery: Delivery): void {
    const { message, qos, share } = delivery
    const ageMs = this.#options.clock.now() - message.timestamp
    if (!this.mayGet(message) || isExpired(message.properties, ageMs)) share?.settled(delivery)
    else if (qos === 0) this.#send(delivery, 0, false)
    else if (qos === 1) this.#send(delivery, this.#window.add(delivery), false)
    else if (this.usableQos(qos) === 1) this.transmit({ ...delivery, qos: 1 })
    else this.#send(delivery, this.#window.add(delivery, this.#qos2.freeId()), false)
  }

  #send({ message, qos, retain, ids }: Delivery, messageId: number, dup: boolean): void {
    const { topic, payload, timestamp } = message
    let ofFive = withReducedExpiry(message.properties, this.#options.clock.now() - timestamp)
    if (ids !== undefined) ofFive = { ...ofFive, subscriptionIds: ids }
    const link = this.#link!
    const before = link.unsent()
    if (link.publish({ topic, payload, qos, retain, dup, messageId, ofFive })) {
      this.#chargeQuota(link.version === 5 ? link.unsent() - before : topic.length + payload.length)
    } else {
      // An oversized message is discarded as if it had been sent [MQTT-3.1.2-25].
      if (dup) this.#discardInFlight(messageId, qos)
      else this.#removeInFlight(messageId)
      this.#options.dropped()
    }
  }

  /** Counts bytes against the quota of the subscriber. */
  #chargeQuota(bytes: number): void {
    const waitMs = this.#meter?.fetched(bytes) ?? 0
    if (waitMs === 0) return
    const { clock } = this.#options
    this.#throttle?.cancel()
    this.#throttle = clock.at(clock.monotonic() + waitMs, () => {
      this.#throttle = null
      this.progress()
    })
  }

  /**
   * Updates whether the session is full. A connected client that falls behind pauses the feed from
   * Kafka, but only for a limited time.
   */
  #updateFullness(): void {
    const { inbox } = this
    const isBehind = inbox.isFull() || (this.#link?.unsent() ?? 0) >= MAX_UNSENT_BYTES
    if (inbox.unread.size > 0) this.#isLagging = true
    else if (!isBehind && inbox.waiting.length === 0) this.#isLagging = false
    const isFull = isBehind && this.#link !== null && !this.#isLagging
    if (isFull === this.#isFull) return
    this.#isFull = isFull
    this.#alarm?.cancel()
    this.#alarm = null
    if (isFull) {
      const { clock } = this.#options
      this.#alarm = clock.at(clock.monotonic() + MAX_FEED_BLOCK_MS, () => {
        this.#isLagging = true
        this.#updateFullness()
      })
    }
    this.#options.fullness(this, isFull)
  }
}

function deliveryOf(
  message: OutgoingMessage,
  matching: readonly Subscription[],
  retain: boolean,
): Delivery {
  let qos: Qos = 0
  let ids: number[] | undefined
  for (const subscription of matching) {
    if (subscription.qos > qos) qos = lowerQos(subscription.qos, message.qos)
    if (subscription.id !== 0) (ids ??= []).push(subscription.id)
  }
  return { message, qos, retain, ids }
}
