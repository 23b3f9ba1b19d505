// All sessions of our own port, by client id: begins and ends them and their subscriptions, and has
// those that clients ask to be kept outlast a restart. It knows nothing of connections.
import type { Clock } from '../../base/clock.ts'
import type { Feed } from './feed.ts'
import type { Places, Subscriber, Subscription } from './inbox.ts'
import { MAX_KEPT_SESSIONS } from './limits.ts'
import type { RetainedMessages } from './retained.ts'
import { Session, type SessionOptions } from './session.ts'
import { StateTopic, type StateTopicOptions } from './state-topic.ts'
import { readProgress, readSession, restoredPlaces, SESSION_KEY } from './stored-sessions.ts'
import { type StoredSession, storedPlaces, TOPIC_KEY } from './stored-sessions.ts'
import type { SubscriptionTree } from './subscription-tree.ts'

export interface SessionsOptions extends Omit<StateTopicOptions, 'snapshot'> {
  readonly clock: Clock
  readonly feed: Feed
  readonly retained: RetainedMessages
  readonly subscriptions: SubscriptionTree<Subscription>
  /** Records are retained whether a session is kept or not. */
  readonly hasRetainingRoutes: boolean
  readonly hungry: (subscriber: Subscriber) => void
  /** A message of QoS 0 was left out because its subscriber does not take them. */
  readonly dropped: () => void
}

export interface Opened {
  readonly session: Session
  /** It is older than the connection. */
  readonly isPresent: boolean
}

const NOWHERE: Places = new Map()

export class Sessions {
  readonly #options: SessionsOptions
  readonly #around: SessionOptions
  readonly #state: StateTopic
  /** Sessions that outlast their connections, the one that was used last at the end. */
  readonly #kept = new Map<string, Session>()
  /** New subscriptions whose topics are not read yet. A restart would read those from their
   * beginning, so they are not stored. */
  readonly #unsettled = new Set<Subscription>()

  constructor(options: SessionsOptions) {
    this.#options = options
    const { clock, feed, hungry, dropped } = options
    this.#around = { clock, hungry, dropped, fullness: (one, isFull) => feed.fullness(one, isFull) }
    this.#state = new StateTopic({ ...options, snapshot: () => this.#snapshot() })
  }

  /** Brings back the sessions of the last run. Rejects with KafkaError, PeerError, ClientError. */
  async load(): Promise<void> {
    const { feed, warn, hasRetainingRoutes } = this.#options
    const texts = await this.#state.load()
    const restore = <Stored>(
      prefix: string,
      read: (text: string) => Stored | undefined,
      take: (name: string, stored: Stored) => void,
    ): void => {
      for (const [key, text] of texts) {
        if (!key.startsWith(prefix)) continue
        const stored = read(text)
        if (stored === undefined) warn(`The record of ${key} cannot be read, and is dropped`)
        else take(key.slice(prefix.length), stored)
      }
    }
    restore(TOPIC_KEY, readProgress, (topic, progress) => feed.restore(topic, progress))
    restore(SESSION_KEY, readSession, (clientId, stored) => this.#restore(clientId, stored))
    feed.start()
    if (texts.size > 0 || hasRetainingRoutes) void this.#state.save()
  }

  /** Settles when Kafka has the sessions as they are now, or after `patienceMs`. */
  close(patienceMs: number): Promise<void> {
    return this.#state.close(patienceMs)
  }

  /** Whose session is kept under a client id. */
  userOf(clientId: string): string | undefined {
    return this.#kept.get(clientId)?.user
  }

  open(clientId: string, user: string, isClean: boolean): Opened {
    const old = this.#kept.get(clientId)
    this.#kept.delete(clientId)
    if (old !== undefined && !isClean) {
      this.#kept.set(clientId, old)
      return { session: old, isPresent: true }
    }
    if (old !== undefined) this.#end(old)
    const session = new Session(clientId, user, this.#around)
    if (!isClean) this.#keep(session)
    if (old !== undefined || !isClean) void this.#state.save()
    return { session, isPresent: false }
  }

  /** The connection of a session has closed. */
  leave(session: Session): void {
    if (this.#isKept(session)) session.disconnect()
    else this.#end(session)
  }

  /** Settles when nothing more is missed of what the filters match, over a restart too. */
  async subscribe(session: Session, filters: ReadonlyMap<string, 0 | 1>): Promise<void> {
    const { feed, retained } = this.#options
    const owed = [...session.owed().keys()]
    const here = owed.length === 0 ? NOWHERE : new Map(owed.map((source) => [source, source.next]))
    const made = Array.from(filters, ([filter, qos]) => {
      const old = session.subscriptions.get(filter)
      const { since = here, isRestored = false } = old ?? {}
      const subscription = { subscriber: session, filter, qos, since, isRestored }
      if (old === undefined) this.#unsettled.add(subscription)
      this.#add(session, subscription)
      session.replay(subscription, retained.replay(filter))
      return subscription
    })
    await feed.subscribed([...filters.keys()])
    for (const subscription of made) this.#unsettled.delete(subscription)
    await this.#changed(session)
  }

  /** Settles when a restart does not bring the subscriptions back. */
  unsubscribe(session: Session, filters: readonly string[]): Promise<void> {
    for (const filter of filters) this.#remove(session, filter)
    return this.#changed(session)
  }

  async #changed(session: Session): Promise<void> {
    session.stored = undefined
    if (this.#isKept(session)) await this.#state.save()
  }

  #isKept(session: Session): boolean {
    return this.#kept.get(session.clientId) === session
  }

  #keep(session: Session): void {
    this.#kept.set(session.clientId, session)
    if (this.#kept.size <= MAX_KEPT_SESSIONS) return
    for (const [clientId, other] of this.#kept) {
      if (other.isConnected() || other === session) continue
      this.#kept.delete(clientId)
      this.#end(other)
      return
    }
  }

  #end(session: Session): void {
    session.disconnect()
    for (const filter of session.subscriptions.keys()) this.#remove(session, filter)
  }

  #add(session: Session, subscription: Subscription): void {
    const { filter, qos } = subscription
    this.#remove(session, filter)
    session.subscriptions.set(filter, subscription)
    this.#options.subscriptions.add(filter, subscription, qos)
  }

  #remove(session: Session, filter: string): void {
    const subscription = session.subscriptions.get(filter)
    if (subscription === undefined) return
    session.unsubscribe(filter)
    this.#options.subscriptions.remove(filter, subscription)
  }

  #restore(clientId: string, { user, subscriptions, owed }: StoredSession): void {
    const { feed } = this.#options
    const placesOf = (stored: StoredSession['owed']): Places =>
      stored.length === 0 ? NOWHERE : restoredPlaces(stored, (one) => feed.source(one))
    const session = new Session(clientId, user, this.#around)
    for (const [source, offset] of placesOf(owed)) session.inbox.unread.set(source, offset)
    for (const stored of subscriptions) {
      const since = placesOf(stored.since)
      this.#add(session, { ...stored, subscriber: session, since, isRestored: true })
    }
    this.#kept.set(clientId, session)
  }

  #snapshot(): Map<string, string> {
    const texts = new Map<string, string>()
    for (const [clientId, session] of this.#kept) {
      texts.set(SESSION_KEY + clientId, (session.stored ??= JSON.stringify(this.#stored(session))))
    }
    for (const [topic, progress] of this.#options.feed.progress(texts.size > 0)) {
      texts.set(TOPIC_KEY + topic, JSON.stringify(progress))
    }
    return texts
  }

  #stored(session: Session): StoredSession {
    const subscriptions = [...session.subscriptions.values()]
      .filter((subscription) => !this.#unsettled.has(subscription))
      .map(({ filter, qos, since }) => ({ filter, qos, since: storedPlaces(since) }))
    return { user: session.user, subscriptions, owed: storedPlaces(session.owed()) }
  }
}
