// All sessions of our own port, by client id: begins and ends them and their subscriptions, and has
// those that clients ask to be kept outlast a restart. It knows nothing of connections.
import type { Clock } from '../../../base/clock.ts'
import type { Deadline, Deadlines } from '../../../base/deadlines.ts'
import type { Feed } from './feed.ts'
import type { Grant } from './grants.ts'
import type { TopicRights } from './guard.ts'
import type { Places, Subscriber, Subscription } from './inbox.ts'
import { MAX_KEPT_SESSIONS } from './limits.ts'
import { FOR_EVER } from './properties.ts'
import type { ReplayRequest, RetainedReplay } from './replay.ts'
import { Session, type SessionOptions } from './session.ts'
import { Share } from './share.ts'
import { StateTopic, type StateTopicOptions } from './state-topic.ts'
import type { Census } from './statistics.ts'
import { readProgress, readSession, restoredPlaces, SESSION_KEY } from './stored-sessions.ts'
import {
  readShare,
  SHARE_KEY,
  type StoredSession,
  storedPlaces,
  TOPIC_KEY,
} from './stored-sessions.ts'
import type { SubscriptionTree } from './subscription-tree.ts'
import { isShared, withoutShare } from './topic-filter.ts'

export interface SessionsOptions extends Omit<StateTopicOptions, 'snapshot'> {
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly feed: Feed
  /** The retained messages that a new subscription gets. */
  readonly replay: (request: ReplayRequest) => RetainedReplay
  readonly subscriptions: SubscriptionTree<Subscription>
  /** Records are retained whether a session is kept or not. */
  readonly hasRetainingRoutes: boolean
  /** Of a session that has had no connection since the start. */
  readonly rightsOf: (user: string, host: string) => TopicRights
  /** The user is known not to exist any more. Absent where users cannot be listed. */
  readonly isRemoved: ((user: string) => boolean) | undefined
  readonly hungry: (subscriber: Subscriber) => void
  /** A message of QoS 0 was left out because its subscriber does not take them. */
  readonly dropped: () => void
}

export interface Opened {
  readonly session: Session
  /** It is older than the connection. */
  readonly isPresent: boolean
}

/** What a CONNECT asks of its session. */
export interface SessionWish {
  /** An older session is ended. */
  readonly isClean: boolean
  /** How long it is to last without a connection. */
  readonly expirySeconds: number
}

export interface Will {
  readonly delaySeconds: number
  readonly publish: () => void
}

/** The session of a removed user ends at the second look that finds it so: a user who is deleted
 * and made again, or missing from a configuration by mistake, keeps it for this long. */
const REMOVED_USER_MS = 600_000
const NOWHERE: Places = new Map()

export class Sessions {
  readonly #options: SessionsOptions
  readonly #around: SessionOptions
  readonly #state: StateTopic
  /** Sessions that outlast their connections, the one that was used last at the end. */
  readonly #kept = new Map<string, Session>()
  /** By their whole filter. */
  readonly #shares = new Map<string, Share>()
  readonly #expiries = new Map<Session, Deadline>()
  /** Wills that wait for their delay, or for the end of their session. */
  readonly #wills = new Map<Session, { readonly will: Will; readonly due: Deadline }>()
  readonly #counts = { expired: 0, subscriptions: 0, sharedSubscriptions: 0 }
  /** New subscriptions whose topics are not read yet. A restart would read those from their
   * beginning, so they are not stored. */
  readonly #unsettled = new Set<Subscription>()

  constructor(options: SessionsOptions) {
    this.#options = options
    const { clock, feed, hungry, dropped, warn } = options
    const fullness = (one: Session, isFull: boolean): void => feed.fullness(one, isFull)
    this.#around = { clock, memory: { bytes: 0 }, hungry, dropped, warn, fullness }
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
    restore(SHARE_KEY, readShare, (filter, owed) => {
      const unread = this.#shares.get(filter)?.inbox.unread
      for (const [source, offset] of this.#placesOf(owed)) unread?.set(source, offset)
    })
    feed.start()
    for (const subscriber of [...this.#kept.values(), ...this.#shares.values()])
      subscriber.progress()
    if (texts.size > 0 || hasRetainingRoutes) void this.#state.save()
    this.#endOfRemovedUsers(new Set())
  }

  /** `before`: the sessions whose users were missing at the last look. */
  #endOfRemovedUsers(before: ReadonlySet<Session>): void {
    const { clock, deadlines, isRemoved, warn } = this.#options
    if (isRemoved === undefined) return
    const found = [...this.#kept.values()].filter(
      (one) => !one.isConnected() && isRemoved(one.user),
    )
    for (const session of found.filter((one) => before.has(one))) {
      warn(`The session of ${session.clientId} has ended: its user ${session.user} was removed`)
      this.#end(session)
    }
    const again = (): void => this.#endOfRemovedUsers(new Set(found))
    deadlines.set(clock.monotonic() + REMOVED_USER_MS, again)
  }

  /** Settles when Kafka has the sessions as they are now, or takes too long. */
  close(): Promise<void> {
    return this.#state.close()
  }

  census(): Omit<Census, 'connected' | 'retained'> {
    let disconnected = 0
    for (const session of this.#kept.values()) if (!session.isConnected()) disconnected++
    return { ...this.#counts, disconnected }
  }

  /** Whose session is kept under a client id. */
  userOf(clientId: string): string | undefined {
    return this.#kept.get(clientId)?.user
  }

  /** The client id has no other connection. A session of another user is ended. */
  open(
    clientId: string,
    { user, host }: { user: string; host: string },
    { isClean, expirySeconds }: SessionWish,
  ): Opened {
    const old = this.#kept.get(clientId)
    const isPresent = old?.user === user && !isClean
    if (old !== undefined && !isPresent) this.#end(old)
    const session = isPresent ? old : new Session(clientId, user, this.#around)
    // The client is back in time [MQTT-3.1.3-9].
    this.#stopWaiting(session)
    const isChanged = isPresent ? old.expirySeconds !== FOR_EVER : old !== undefined
    session.expirySeconds = expirySeconds
    session.host = host
    session.leftAt = null
    session.stored = undefined
    this.#kept.delete(clientId)
    if (expirySeconds > 0) this.#keep(session)
    if (isChanged || isPresent !== this.#isKept(session)) void this.#state.save()
    return { session, isPresent }
  }

  /** The connection of a session has ended. */
  leave(session: Session, will: Will | undefined): void {
    const { clock, deadlines } = this.#options
    if (!this.#isKept(session) || session.expirySeconds === 0) {
      this.#end(session)
      will?.publish()
      return
    }
    session.disconnect()
    this.#awaitExpiry(session, clock.now())
    if (will === undefined || will.delaySeconds === 0) return will?.publish()
    const due = deadlines.set(clock.monotonic() + will.delaySeconds * 1000, () => {
      this.#wills.delete(session)
      will.publish()
    })
    this.#wills.set(session, { will, due })
  }

  /** Settles when nothing more is missed of what the filters match, over a restart too. */
  async subscribe(session: Session, grants: ReadonlyMap<string, Grant>): Promise<void> {
    const { feed, replay } = this.#options
    const { clientId } = session
    const owed = [...session.owed().keys()]
    const here = owed.length === 0 ? NOWHERE : new Map(owed.map((source) => [source, source.next]))
    const replays: RetainedReplay[] = []
    const made = Array.from(grants, ([filter, { retainHandling, ...options }]) => {
      const old = session.subscriptions.get(filter)
      const { since = here, isRestored = false, replayed = new Map() } = old ?? {}
      const subscription = { ...options, subscriber: session, filter, since, isRestored, replayed }
      if (old === undefined) this.#unsettled.add(subscription)
      this.#add(session, subscription)
      const getsRetained = retainHandling === 0 || (retainHandling === 1 && old === undefined)
      if (getsRetained && !isShared(filter)) {
        const retained = replay({ subscription, clientId, isNew: old === undefined })
        session.replay(subscription, retained)
        replays.push(retained)
      }
      return subscription
    })
    await feed.subscribed([...grants.keys()].map(withoutShare))
    for (const retained of replays) retained.start?.()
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
    for (const other of this.#kept.values()) {
      if (other.isConnected() || other === session) continue
      this.#end(other)
      return
    }
  }

  #awaitExpiry(session: Session, leftAt: number): void {
    if (session.expirySeconds === FOR_EVER) return
    const { clock, deadlines } = this.#options
    session.leftAt = leftAt
    session.stored = undefined
    const at = clock.monotonic() + leftAt + session.expirySeconds * 1000 - clock.now()
    this.#expiries.set(
      session,
      deadlines.set(at, () => {
        this.#counts.expired++
        this.#end(session)
      }),
    )
  }

  /** Returns the will that was waiting. */
  #stopWaiting(session: Session): Will | undefined {
    const waiting = this.#wills.get(session)
    for (const deadline of [this.#expiries.get(session), waiting?.due]) {
      if (deadline !== undefined) this.#options.deadlines.cancel(deadline)
    }
    this.#expiries.delete(session)
    this.#wills.delete(session)
    return waiting?.will
  }

  #end(session: Session): void {
    if (this.#isKept(session)) this.#kept.delete(session.clientId)
    session.end()
    for (const filter of session.subscriptions.keys()) this.#remove(session, filter)
    this.#stopWaiting(session)?.publish()
  }

  /** Replaces the subscription with the same filter. */
  #add(session: Session, subscription: Subscription): void {
    const { subscriptions } = this.#options
    const { filter, qos, isRestored } = subscription
    const old = session.subscriptions.get(filter)
    session.subscribe(subscription)
    if (old === undefined) this.#count(filter, 1)
    if (!isShared(filter)) {
      if (old !== undefined) subscriptions.remove(filter, old)
      subscriptions.add(filter, subscription, qos)
      return
    }
    const { memory } = this.#around
    const share =
      this.#shares.get(filter) ??
      new Share(withoutShare(filter), isRestored, { ...this.#options, memory })
    this.#shares.set(filter, share)
    subscriptions.add(share.subscription.filter, share.subscription, share.subscription.qos)
    share.members.set(session, subscription)
    session.shares.add(share)
  }

  #remove(session: Session, filter: string): void {
    const { subscriptions } = this.#options
    const subscription = session.subscriptions.get(filter)
    if (subscription === undefined) return
    session.unsubscribe(filter)
    this.#count(filter, -1)
    const share = this.#shares.get(filter)
    if (share === undefined) return subscriptions.remove(filter, subscription)
    share.members.delete(session)
    session.shares.delete(share)
    // What only this member was allowed to get holds up no other.
    if (share.members.size > 0) return share.progress()
    this.#shares.delete(filter)
    share.inbox.clear()
    subscriptions.remove(share.subscription.filter, share.subscription)
  }

  #count(filter: string, change: 1 | -1): void {
    this.#counts[isShared(filter) ? 'sharedSubscriptions' : 'subscriptions'] += change
  }

  #placesOf(stored: StoredSession['owed']): Places {
    const { feed } = this.#options
    return stored.length === 0 ? NOWHERE : restoredPlaces(stored, (one) => feed.source(one))
  }

  #restore(clientId: string, stored: StoredSession): void {
    const now = this.#options.clock.now()
    const { user, host, owed, expirySeconds = FOR_EVER, leftAt = now } = stored
    if (leftAt + expirySeconds * 1000 <= now) return
    const session = new Session(clientId, user, this.#around)
    session.mayHoldOldIds = true
    session.expirySeconds = expirySeconds
    session.host = host
    if (host !== undefined) session.rights = this.#options.rightsOf(user, host)
    for (const [source, offset] of this.#placesOf(owed)) session.inbox.unread.set(source, offset)
    for (const one of stored.subscriptions) {
      const { filter, qos, noLocal = false, retainAsPublished = false, id = 0 } = one
      const options = { filter, qos, noLocal, retainAsPublished, id, replayed: new Map() }
      const since = this.#placesOf(one.since)
      this.#add(session, { ...options, subscriber: session, since, isRestored: true })
    }
    this.#kept.set(clientId, session)
    this.#awaitExpiry(session, leftAt)
  }

  #snapshot(): Map<string, string> {
    const texts = new Map<string, string>()
    for (const [clientId, session] of this.#kept) {
      texts.set(SESSION_KEY + clientId, (session.stored ??= JSON.stringify(this.#stored(session))))
    }
    for (const [filter, share] of this.#shares) {
      if (![...share.members.keys()].some((member) => this.#isKept(member))) continue
      texts.set(SHARE_KEY + filter, JSON.stringify({ owed: storedPlaces(share.owed()) }))
    }
    for (const [topic, progress] of this.#options.feed.progress(texts.size > 0)) {
      texts.set(TOPIC_KEY + topic, JSON.stringify(progress))
    }
    return texts
  }

  #stored(session: Session): StoredSession {
    const { user, host, expirySeconds, leftAt } = session
    const subscriptions = [...session.subscriptions.values()]
      .filter((subscription) => !this.#unsettled.has(subscription))
      .map(({ filter, qos, noLocal, retainAsPublished, id, since }) => ({
        filter,
        qos,
        since: storedPlaces(since),
        ...(noLocal && { noLocal }),
        ...(retainAsPublished && { retainAsPublished }),
        ...(id !== 0 && { id }),
      }))
    return {
      user,
      host,
      subscriptions,
      owed: storedPlaces(session.owed()),
      ...(expirySeconds !== FOR_EVER && { expirySeconds }),
      ...(leftAt !== null && { leftAt }),
    }
  }
}
