// A shared subscription ($share/NAME/FILTER). Each message goes to one member, round-robin among
// the members that have room. Messages are queued here, not in the members' sessions. If a member
// disconnects, its unacknowledged messages go to another member, unless they were sent with QoS 2.
//
// A QoS 2 message waits for its member, and is dropped with that member's session. A message that
// only disconnected members may read blocks the others, so all members need the same permissions.
import { type Delivery, Inbox, type OutgoingMessage, type PartitionOffsets } from './inbox.ts'
import type { FeedPartition, InboxMemory, Subscriber, Subscription } from './inbox.ts'
import { lowerQos } from '../protocol/publish.ts'
import type { Session } from './session.ts'

export interface ShareOptions {
  readonly memory: InboxMemory
  /** Called when the queue has room for skipped records, which must be reread from Kafka. */
  readonly onNeedsCatchUp: (share: Share) => void
  /** Called when a QoS 0 message is dropped because no member can accept it. */
  readonly dropped: () => void
}

export class Share implements Subscriber {
  readonly inbox: Inbox
  /**
   * The member sessions and their subscriptions. The member that received the last message comes
   * last.
   */
  readonly members = new Map<Session, Subscription>()
  /** The single subscription that represents all members in the subscription tree. */
  readonly subscription: Subscription
  /** The offsets at which the subscription started in the routes that were removed at that time. */
  readonly since = new Map<FeedPartition, number>()
  readonly #options: ShareOptions
  /** Messages that were sent to members and are not yet acknowledged. */
  readonly #inFlight = new Set<Delivery>()

  constructor(filter: string, isRestored: boolean, options: ShareOptions) {
    this.#options = options
    this.inbox = new Inbox(options.memory, () => this.#hasConnection())
    const plain = { noLocal: false, retainAsPublished: false, id: 0, since: this.since }
    this.subscription = {
      ...plain,
      subscriber: this,
      filter,
      qos: 2,
      isRestored,
      replayed: new Map(),
    }
  }

  offer(message: OutgoingMessage): void {
    if (!this.#isAllowed(message)) return
    if (message.qos !== 0) {
      this.inbox.add({ message, qos: message.qos, retain: false })
      this.#dispatchQueued()
    } else if (!this.#sendToNextMember(message)) this.#options.dropped()
  }

  progress(): void {
    this.#dispatchQueued()
    if (this.inbox.needsCatchUp()) this.#options.onNeedsCatchUp(this)
  }

  undeliveredOffsets(): PartitionOffsets {
    return this.inbox.unacknowledgedOffsets(this.#inFlight)
  }

  /** Called when a member has acknowledged or discarded a message. */
  settled(delivery: Delivery): void {
    this.#inFlight.delete(delivery)
  }

  /**
   * Takes back a message from a member that has disconnected. It becomes the next message to be
   * delivered.
   */
  giveBack(delivery: Delivery): void {
    this.#inFlight.delete(delivery)
    this.inbox.putBack(delivery)
  }

  #hasConnection(): boolean {
    for (const member of this.members.keys()) if (member.isConnected()) return true
    return false
  }

  #isAllowed(message: OutgoingMessage): boolean {
    for (const member of this.members.keys()) if (member.mayGet(message)) return true
    return false
  }

  #dispatchQueued(): void {
    const { waiting } = this.inbox
    const stuck = waiting.findIndex(
      ({ message }) => !this.#sendToNextMember(message) && this.#isAllowed(message),
    )
    this.inbox.removeFirst(stuck < 0 ? waiting.length : stuck)
  }

  /** Sends a message to the next available member. Returns false if no member can accept it now. */
  #sendToNextMember(message: OutgoingMessage): boolean {
    for (const [member, subscription] of this.members) {
      const wanted = lowerQos(subscription.qos, message.qos)
      if (!member.hasRoom(wanted) || !member.mayGet(message)) continue
      // Lower the QoS here rather than in `transmit`, because the member must settle the same
      // Delivery object that is in `#inFlight`.
      const qos = member.usableQos(wanted)
      this.members.delete(member)
      this.members.set(member, subscription)
      const retain = message.isRetained && subscription.retainAsPublished
      const ids = subscription.id === 0 ? undefined : [subscription.id]
      const delivery: Delivery = { message, qos, retain, ids, share: this }
      if (qos !== 0) this.#inFlight.add(delivery)
      member.transmit(delivery)
      return true
    }
    return false
  }
}
