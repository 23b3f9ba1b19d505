// Recognizes the copies of one message that an MQTT broker sends if several subscriptions of the
// bridge match it (MQTT 5, section 3.3.4). The copies arrive one after the other, with the same
// content and different Subscription Identifiers. A message is skipped only if the same content has
// just been accepted, and never because its subscription is old: a message that was queued before
// a route changed has no other copy.
//
// Without identifiers, as in MQTT 3.1.1, every copy becomes a record. Mosquitto 2.0 sends only one
// copy in that version, unless allow_duplicate_messages is set.
import type { Clock } from '../../../../base/clock.ts'
import { murmur2 } from '../../../client/partitioner.ts'
import { headersOf } from '../headers.ts'
import type { Publish } from '../protocol/publish.ts'

const MAX_SUBSCRIPTION_ID = 268_435_455
/** Stands for a subscription that was made without an identifier. */
const NO_IDS: readonly number[] = [0]
const MAX_FIRST_COPY_DELAY_MS = 1000

/** Returns a filter's Subscription Identifier, which is the same in every run of the bridge. */
export function subscriptionIdOf(filter: string): number {
  return ((murmur2(Buffer.from(filter)) >>> 0) % MAX_SUBSCRIPTION_ID) + 1
}

interface Accepted {
  readonly topic: string
  readonly payload: Buffer
  readonly qos: Publish['qos']
  readonly ofFive: Publish['ofFive']
  /** The subscriptions that have delivered this message. */
  ids: readonly number[]
  /** The time of arrival, or -Infinity if the current filters were not subscribed yet. */
  readonly atMs: number
}

/** Compares the messages of one connection. */
export class MessageCopies {
  /** Whether the broker has confirmed a subscription for the current filters. */
  isSubscribed = false
  readonly #clock: Clock
  readonly #currentIds: ReadonlySet<number>
  /**
   * The current subscriptions that have not delivered a message yet, for each QoS. A message with
   * QoS 0 can overtake the queued messages.
   */
  readonly #unusedIds: Readonly<Record<Publish['qos'], Set<number>>>
  /** The subscriptions that may have ended. SUBSCRIBE may have replaced one without identifier. */
  readonly #endedIds = new Set(NO_IDS)
  #last: Accepted | undefined
  #hasRepeats = false

  constructor(filters: readonly string[], clock: Clock) {
    this.#clock = clock
    this.#currentIds = new Set(filters.map(subscriptionIdOf))
    const all = (): Set<number> => new Set(this.#currentIds)
    this.#unusedIds = [all(), all(), all()]
  }

  /** Called when the broker has removed an old subscription. */
  unsubscribed(filter: string): void {
    this.#endedIds.add(subscriptionIdOf(filter))
  }

  /** Whether a subscription that is not among the current ones has matched the message. */
  hasOldId({ ofFive: { subscriptionIds } }: Publish): boolean {
    return (subscriptionIds ?? NO_IDS).some((id) => !this.#currentIds.has(id))
  }

  /** A 'repeat' has the content of the previous message, but may have been published again. */
  classify({ topic, payload, qos, ofFive }: Publish): 'new' | 'copy' | 'repeat' {
    const ids = ofFive.subscriptionIds ?? NO_IDS
    const last = this.#last
    const isSame = last?.topic === topic && last.qos === qos && last.payload.equals(payload)
    const isCopy = isSame && this.#isCopy(last, ids) && hasSameProperties(last.ofFive, ofFive)
    for (const id of ids) this.#unusedIds[qos].delete(id)
    if (isCopy) {
      last.ids = [...last.ids, ...ids]
      return 'copy'
    }
    const atMs = this.isSubscribed ? this.#clock.monotonic() : -Infinity
    this.#last = { topic, payload: Buffer.from(payload), qos, ofFive, ids, atMs }
    this.#hasRepeats ||= isSame
    return isSame ? 'repeat' : 'new'
  }

  #isCopy(last: Accepted, ids: readonly number[]): boolean {
    if (ids.some((id) => last.ids.includes(id))) return false
    if (!ids.some((id) => this.#unusedIds[last.qos].has(id))) return true
    if (last.ids.some((id) => this.#currentIds.has(id))) return true
    // The first message of a new subscription may only happen to equal the last queued message. If
    // that is plausible, keep both, because a duplicate does less harm than a loss. While the old
    // subscription exists, a wrong guess loses nothing, because it delivers the new message too.
    if (this.#hasRepeats || last.ids.every((id) => this.#endedIds.has(id))) return false
    return !this.isSubscribed || this.#clock.monotonic() - last.atMs <= MAX_FIRST_COPY_DELAY_MS
  }
}

/** Ignores the Message Expiry Interval, which the broker counts down for each copy. */
function hasSameProperties(one: Publish['ofFive'], other: Publish['ofFive']): boolean {
  const textOf = (properties: Publish['ofFive']): string =>
    JSON.stringify(headersOf({ ...properties, messageExpirySeconds: undefined }))
  return textOf(one) === textOf(other)
}
