// A shared subscription ($share/NAME/FILTER): each message goes to one of its members, in turn
// among those that have room. Messages wait here and not with a member, and those that a member has
// not acknowledged when its connection ends go to another one, unless they were sent with QoS 2.
import { type Delivery, Inbox, type OutgoingMessage, type Places } from './inbox.ts'
import type { InboxMemory, Subscriber, Subscription } from './inbox.ts'
import { lowerQos } from './publish.ts'
import type { Session } from './session.ts'

export interface ShareOptions {
  readonly memory: InboxMemory
  /** It has room for records that it has left in Kafka. */
  readonly hungry: (share: Share) => void
  /** A message of QoS 0 was left out because no member takes it. */
  readonly dropped: () => void
}

export class Share implements Subscriber {
  readonly inbox: Inbox
  /** With the subscription of each. The one whose turn was last stands at the end. */
  readonly members = new Map<Session, Subscription>()
  /** What stands for all members where subscriptions are matched. */
  readonly subscription: Subscription
  readonly #options: ShareOptions
  /** Sent to members, and not acknowledged. */
  readonly #handedOut = new Set<Delivery>()

  constructor(filter: string, isRestored: boolean, options: ShareOptions) {
    this.#options = options
    this.inbox = new Inbox(options.memory, () => this.#hasConnection())
    const plain = { noLocal: false, retainAsPublished: false, id: 0, since: new Map() }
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
      this.#handOut()
    } else if (!this.#hand(message)) this.#options.dropped()
  }

  progress(): void {
    this.#handOut()
    if (this.inbox.isHungry()) this.#options.hungry(this)
  }

  owed(): Places {
    return this.inbox.places(this.#handedOut)
  }

  /** A member has acknowledged a message, or was not to get it. */
  settled(delivery: Delivery): void {
    this.#handedOut.delete(delivery)
  }

  /** A member has lost its connection. The message is the next one that is handed out. */
  giveBack(delivery: Delivery): void {
    this.#handedOut.delete(delivery)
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

  #handOut(): void {
    const { waiting } = this.inbox
    const stuck = waiting.findIndex(
      ({ message }) => !this.#hand(message) && this.#isAllowed(message),
    )
    this.inbox.removeFirst(stuck < 0 ? waiting.length : stuck)
  }

  /** False: no member takes it now. */
  #hand(message: OutgoingMessage): boolean {
    for (const [member, subscription] of this.members) {
      const wanted = lowerQos(subscription.qos, message.qos)
      if (!member.hasRoom(wanted) || !member.mayGet(message)) continue
      // Lowered here, because the member must settle the same object that is in #handedOut.
      const qos = member.usableQos(wanted)
      this.members.delete(member)
      this.members.set(member, subscription)
      const retain = message.isRetained && subscription.retainAsPublished
      const ids = subscription.id === 0 ? undefined : [subscription.id]
      const delivery: Delivery = { message, qos, retain, ids, share: this }
      if (qos !== 0) this.#handedOut.add(delivery)
      member.transmit(delivery)
      return true
    }
    return false
  }
}
