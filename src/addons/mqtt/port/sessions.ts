// Manages all sessions of the MQTT port, by client ID. Creates and ends sessions and their
// subscriptions, and saves persistent sessions so that they survive a restart. It does not handle
// connections.
//
// Another user can replace a session only if it was created without authentication, or if its user
// was deleted. A deleted user's session also expires after 10 to 20 minutes without a connection.
import type { Clock } from '../../../../base/clock.ts'
import type { Deadline, Deadlines } from '../../../../base/deadlines.ts'
import type { Feed } from './feed.ts'
import type { Grant } from './grants.ts'
import type { TopicPermissions } from './guard.ts'
import type { PartitionOffsets, Subscriber, Subscription } from './inbox.ts'
import { MAX_KEPT_SESSIONS } from '../limits.ts'
import { NEVER_EXPIRES } from '../protocol/properties.ts'
import type { ReplayRequest, RetainedReplay } from './replay.ts'
import { Session, type SessionOptions } from './session.ts'
import { Share } from './share.ts'
import { StateTopic, type StateTopicOptions } from './state-topic.ts'
import type { ClientCounts } from './statistics.ts'
import { readProgress, readSession, fromStoredOffsets, SESSION_KEY } from './stored-sessions.ts'
import {
  readRoutes,
  readShare,
  ROUTES_KEY,
  SHARE_KEY,
  type StoredSession,
  toStoredOffsets,
  TOPIC_KEY,
} from './stored-sessions.ts'
import type { SubscriptionTree } from './subscription-tree.ts'
import type { TopicMapper } from './topic-mapper.ts'
import { isShared, withoutShare } from '../protocol/topic-filter.ts'

export interface SessionsOptions extends Omit<StateTopicOptions, 'snapshot'> {
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly feed: Feed
  readonly topicMapper: TopicMapper
  /** Returns the retained messages to send to a new subscription. */
  readonly replay: (request: ReplayRequest) => RetainedReplay
  readonly subscriptions: SubscriptionTree<Subscription>
  /** Returns the permissions of a restored session whose client has not reconnected yet. */
  readonly permissionsOf: (user: string, host: string) => TopicPermissions
  /**
   * Returns true if the user is known to have been removed. Undefined if users cannot be listed.
   */
  readonly isRemoved: ((user: string) => boolean) | undefined
  readonly onNeedsCatchUp: (subscriber: Subscriber) => void
  /** Called when a message is dropped because a subscriber cannot accept it. */
  readonly dropped: () => void
}

export interface OpenedSession {
  readonly session: Session
  /** The Session Present flag: true if an existing session was resumed. */
  readonly isPresent: boolean
}

/** The session settings that a CONNECT packet requests. */
export interface SessionRequest {
  /** The Clean Start flag: any existing session is discarded. */
  readonly isClean: boolean
  /** The Session Expiry Interval: how long to keep the session without a connection. */
  readonly expirySeconds: number
}

export interface Will {
  readonly delaySeconds: number
  readonly publish: () => void
}

/**
 * The interval between checks for sessions of removed users. A session ends only if two consecutive
 * checks find its user missing, so it survives if the user is recreated or is briefly missing from
 * the configuration.
 */
const REMOVED_USER_MS = 600_000
const NO_OFFSETS: PartitionOffsets = new Map()

export class Sessions {
  readonly #options: SessionsOptions
  readonly #sessionOptions: SessionOptions
  readonly #state: StateTopic
  /** The persistent sessions by client ID. A session moves to the end when its client connects. */
  readonly #persistent = new Map<string, Session>()
  /** The shared subscriptions, by their full filter including `$share/NAME/`. */
  readonly #shares = new Map<string, Share>()
  readonly #expiries = new Map<Session, Deadline>()
  /** Will messages that wait for their Will Delay Interval to pass or for their session to end. */
  readonly #wills = new Map<Session, { readonly will: Will; readonly due: Deadline }>()
  readonly #counts = { expired: 0, subscriptions: 0, sharedSubscriptions: 0 }
  /**
   * New subscriptions whose topics are not being read yet. They are not saved, because after a
   * restart those topics would be read from the beginning.
   */
  readonly #pendingSubscriptions = new Set<Subscription>()
  #isClosing = false

  constructor(options: SessionsOptions) {
    this.#options = options
    const { clock, feed, onNeedsCatchUp, dropped, warn } = options
    const fullness = (one: Session, isFull: boolean): void => feed.fullness(one, isFull)
    this.#sessionOptions = {
      clock,
      memory: { bytes: 0 },
      onNeedsCatchUp,
      dropped,
      warn,
      fullness,
    }
    this.#state = new StateTopic({ ...options, snapshot: () => this.#snapshot() })
  }

  /**
   * Restores the sessions that were saved before the restart. Rejects with KafkaError, PeerError or
   * ClientError.
   */
  async load(): Promise<void> {
    const { feed, warn, topicMapper } = this.#options
    const texts = await this.#state.load()
    const restore = <Stored>(
      prefix: string,
      read: (text: string, name: string) => Stored | undefined,
      take: (name: string, stored: Stored) => void,
    ): void => {
      for (const [key, text] of texts) {
        if (!key.startsWith(prefix)) continue
        const stored = read(text, key.slice(prefix.length))
        if (stored === undefined)
          warn(`Discarding the saved MQTT session state '${key}' because it cannot be parsed`)
        else take(key.slice(prefix.length), stored)
      }
    }
    restore(ROUTES_KEY, readRoutes, (_, routes) => feed.restoreRoutes(routes))
    restore(
      TOPIC_KEY,
      (text, topic) => readProgress(text, topic, topicMapper.routesFrom(topic)),
      (topic, progress) => feed.restore(topic, progress),
    )
    restore(SESSION_KEY, readSession, (clientId, stored) => this.#restore(clientId, stored))
    restore(SHARE_KEY, readShare, (filter, { owed, since }) => {
      const share = this.#shares.get(filter)
      if (share === undefined) return
      this.#restoreQueue(share, [withoutShare(filter)], owed)
      for (const [source, offset] of this.#restoreOffsets(since, []))
        share.since.set(source, offset)
    })
    const subscribers = [...this.#persistent.values(), ...this.#shares.values()]
    const isEdited = feed.isEdited()
    await feed.start(subscribers)
    for (const subscriber of subscribers) subscriber.progress()
    // The position of a retaining route must be saved even without persistent sessions.
    if (texts.size > 0 || topicMapper.retainedTopics().size > 0) {
      const saved = this.#state.save()
      // An edit of the routes must be saved, and packet identifiers gone, before clients connect.
      const sessions = [...this.#persistent.values()]
      if (isEdited || sessions.some(({ unreleased }) => unreleased.size > 0)) await saved
    }
    this.#endSessionsOfRemovedUsers(new Set())
  }

  /**
   * Ends a disconnected session if its user is missing at two consecutive checks, and schedules the
   * next check. `before` holds the sessions whose users were missing at the previous check.
   */
  #endSessionsOfRemovedUsers(before: ReadonlySet<Session>): void {
    const { clock, deadlines, isRemoved, warn } = this.#options
    if (isRemoved === undefined) return
    const found = [...this.#persistent.values()].filter(
      (one) => !one.isConnected() && isRemoved(one.user),
    )
    for (const session of found.filter((one) => before.has(one))) {
      warn(`Ended the session of ${session.clientId} because its user ${session.user} was removed`)
      this.#end(session)
    }
    const again = (): void => this.#endSessionsOfRemovedUsers(new Set(found))
    deadlines.set(clock.monotonic() + REMOVED_USER_MS, again)
  }

  /** Publishes the wills that wait for their delay, because a stopped broker cannot. */
  publishDelayedWills(): void {
    for (const session of this.#wills.keys()) this.#stopWaiting(session)!.publish()
  }

  /**
   * Saves the sessions a final time. Resolves when the write to Kafka succeeds, fails or times out.
   */
  close(): Promise<void> {
    this.#isClosing = true
    for (const session of this.#persistent.values()) {
      if (session.unreleased.size > 0) session.stored = undefined
    }
    return this.#state.close()
  }

  /**
   * Prepares for a reset: discards all queued messages, and the disconnected sessions with their
   * delayed wills. Nothing is saved until `resume`.
   */
  suspend(connected: readonly Session[]): Promise<void> {
    for (const share of this.#shares.values()) share.inbox.clear()
    for (const session of connected) session.discardMessages()
    for (const session of this.#persistent.values()) {
      if (session.isConnected()) continue
      this.#stopWaiting(session)
      this.#end(session)
    }
    return this.#state.suspend()
  }

  resume(): void {
    this.#state.resume()
  }

  census(): Omit<ClientCounts, 'connected' | 'retained'> {
    let disconnected = 0
    for (const session of this.#persistent.values()) if (!session.isConnected()) disconnected++
    return { ...this.#counts, disconnected }
  }

  /** Returns the user who owns the persistent session with this client ID. */
  userOf(clientId: string): string | undefined {
    return this.#persistent.get(clientId)?.user
  }

  /**
   * Resumes or creates a session. The client ID must have no other connection. An existing session
   * of another user is ended.
   */
  open(
    clientId: string,
    { user, host }: { user: string; host: string },
    { isClean, expirySeconds }: SessionRequest,
  ): OpenedSession {
    const old = this.#persistent.get(clientId)
    const isPresent = old?.user === user && !isClean
    if (old !== undefined && !isPresent) this.#end(old)
    const session = isPresent ? old : new Session(clientId, user, this.#sessionOptions)
    // The client has reconnected in time, so cancel the expiry and any delayed will message
    // [MQTT-3.1.3-9].
    this.#stopWaiting(session)
    const isChanged = isPresent ? old.expirySeconds !== NEVER_EXPIRES : old !== undefined
    session.expirySeconds = expirySeconds
    session.host = host
    session.leftAt = null
    session.stored = undefined
    this.#persistent.delete(clientId)
    if (expirySeconds > 0) this.#addPersistent(session)
    if (isChanged || isPresent !== this.#isPersistent(session)) void this.#state.save()
    return { session, isPresent }
  }

  /** Handles the end of a session's connection. */
  leave(session: Session, will: Will | undefined): void {
    const { clock, deadlines } = this.#options
    if (!this.#isPersistent(session) || session.expirySeconds === 0) {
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

  /** Adds subscriptions. Resolves once no matching message can be missed, even across a restart. */
  async subscribe(session: Session, grants: ReadonlyMap<string, Grant>): Promise<void> {
    const { feed, replay } = this.#options
    const { clientId } = session
    const filters = [...grants.keys()].map(withoutShare)
    const undelivered = [...session.undeliveredOffsets().keys()]
    const here = new Map(undelivered.map((source) => [source, source.next]))
    const newShares = [...grants.keys()].filter((filter) => !this.#shares.has(filter))
    const startReplays: (() => void)[] = []
    const subscriptions = Array.from(grants, ([filter, { retainHandling, ...options }]) => {
      const old = session.subscriptions.get(filter)
      const { since = here, isRestored = false, replayed = new Map() } = old ?? {}
      const subscription = { ...options, subscriber: session, filter, since, isRestored, replayed }
      if (old === undefined) this.#pendingSubscriptions.add(subscription)
      this.#add(session, subscription)
      const getsRetained = retainHandling === 0 || (retainHandling === 1 && old === undefined)
      if (getsRetained && !isShared(filter)) {
        const retained = replay({ subscription, clientId, isNew: old === undefined })
        startReplays.push(session.replay(subscription, retained))
      }
      return subscription
    })
    await feed.subscribed(filters)
    if (this.#isPersistent(session)) {
      const starts = [here, ...this.sharesOf(newShares).map(({ since }) => since)]
      for (const [source, end] of await feed.endsOfRemovedRoutes(filters))
        for (const since of starts) since.set(source, end)
    }
    for (const start of startReplays) start()
    for (const subscription of subscriptions) this.#pendingSubscriptions.delete(subscription)
    await this.#saveIfPersistent(session)
  }

  /**
   * Removes subscriptions. For a persistent session it then saves the state, so that a restart does
   * not restore them, and resolves when the save succeeds, fails or times out.
   */
  unsubscribe(session: Session, filters: readonly string[]): Promise<void> {
    for (const filter of filters) this.#remove(session, filter)
    return this.#saveIfPersistent(session)
  }

  /** Returns the shared subscriptions among these filters. */
  sharesOf(filters: Iterable<string>): Share[] {
    return [...filters].flatMap((filter) => this.#shares.get(filter) ?? [])
  }

  async #saveIfPersistent(session: Session): Promise<void> {
    session.stored = undefined
    if (this.#isPersistent(session)) await this.#state.save()
  }

  #isPersistent(session: Session): boolean {
    return this.#persistent.get(session.clientId) === session
  }

  #addPersistent(session: Session): void {
    this.#persistent.set(session.clientId, session)
    if (this.#persistent.size <= MAX_KEPT_SESSIONS) return
    for (const other of this.#persistent.values()) {
      if (other.isConnected() || other === session) continue
      this.#end(other)
      return
    }
  }

  #awaitExpiry(session: Session, leftAt: number): void {
    if (session.expirySeconds === NEVER_EXPIRES) return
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

  /**
   * Cancels the session's expiry timer and will timer. Returns the pending will message, if any.
   */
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
    if (this.#isPersistent(session)) this.#persistent.delete(session.clientId)
    session.end()
    for (const filter of session.subscriptions.keys()) this.#remove(session, filter)
    this.#stopWaiting(session)?.publish()
  }

  /** Adds a subscription, replacing any subscription with the same filter. */
  #add(session: Session, subscription: Subscription): void {
    const { subscriptions } = this.#options
    const { filter, qos, isRestored } = subscription
    const old = session.subscriptions.get(filter)
    session.subscribe(subscription)
    if (old === undefined) this.#countSubscription(filter, 1)
    if (!isShared(filter)) {
      if (old !== undefined) subscriptions.remove(filter, old)
      subscriptions.add(filter, subscription, qos)
      return
    }
    const { memory } = this.#sessionOptions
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
    this.#countSubscription(filter, -1)
    const share = this.#shares.get(filter)
    if (share === undefined) return subscriptions.remove(filter, subscription)
    share.members.delete(session)
    session.shares.delete(share)
    // Messages that only this member was authorized to receive must not block the other members.
    if (share.members.size > 0) return share.progress()
    this.#shares.delete(filter)
    share.inbox.clear()
    subscriptions.remove(share.subscription.filter, share.subscription)
  }

  #countSubscription(filter: string, change: 1 | -1): void {
    this.#counts[isShared(filter) ? 'sharedSubscriptions' : 'subscriptions'] += change
  }

  #restoreOffsets(stored: StoredSession['owed'], filters: string[]): PartitionOffsets {
    if (stored.length === 0) return NO_OFFSETS
    return fromStoredOffsets(stored, filters, (topic) => this.#options.feed.channelsOf(topic))
  }

  #restoreQueue({ inbox }: Subscriber, filters: string[], owed: StoredSession['owed']): void {
    for (const [source, offset] of this.#restoreOffsets(owed, filters)) {
      if (source.channel.isWanted(filters)) inbox.unread.set(source, offset)
    }
  }

  #restore(clientId: string, stored: StoredSession): void {
    const now = this.#options.clock.now()
    const { user, host, owed: undelivered, expirySeconds = NEVER_EXPIRES, leftAt = now } = stored
    if (leftAt + expirySeconds * 1000 <= now) return
    const session = new Session(clientId, user, this.#sessionOptions)
    session.mayHoldOldIds = true
    session.expirySeconds = expirySeconds
    session.host = host
    for (const messageId of stored.unreleased ?? []) session.unreleased.set(messageId, 'in Kafka')
    if (host !== undefined) session.permissions = this.#options.permissionsOf(user, host)
    for (const subscription of stored.subscriptions) {
      const { filter, qos, noLocal = false, retainAsPublished = false, id = 0 } = subscription
      const options = { filter, qos, noLocal, retainAsPublished, id, replayed: new Map() }
      const since = this.#restoreOffsets(subscription.since, [filter])
      this.#add(session, { ...options, subscriber: session, since, isRestored: true })
    }
    this.#restoreQueue(session, [...session.subscriptions.keys()].map(withoutShare), undelivered)
    for (const topic of new Set(Array.from(session.inbox.unread.keys(), (one) => one.topic))) {
      if (session.permissions.mayRead(topic)) continue
      this.#options.warn(`Discarding queued messages of ${clientId}: ${user} may not read ${topic}`)
    }
    this.#persistent.set(clientId, session)
    this.#awaitExpiry(session, leftAt)
  }

  #snapshot(): Map<string, string> {
    const texts = new Map<string, string>()
    const filters = new Set<string>()
    for (const [clientId, session] of this.#persistent) {
      for (const filter of session.subscriptions.keys()) filters.add(withoutShare(filter))
      texts.set(
        SESSION_KEY + clientId,
        (session.stored ??= JSON.stringify(this.#toStoredSession(session))),
      )
    }
    for (const [filter, share] of this.#shares) {
      if (![...share.members.keys()].some((member) => this.#isPersistent(member))) continue
      const [owed, since] = [share.undeliveredOffsets(), share.since].map(toStoredOffsets)
      texts.set(SHARE_KEY + filter, JSON.stringify({ owed, since }))
    }
    for (const [topic, progress] of this.#options.feed.progress(filters)) {
      texts.set(TOPIC_KEY + topic, JSON.stringify(progress))
    }
    if (texts.size > 0) texts.set(ROUTES_KEY, JSON.stringify(this.#options.feed.routes()))
    return texts
  }

  #toStoredSession(session: Session): StoredSession {
    const { user, host, expirySeconds, leftAt } = session
    const subscriptions = [...session.subscriptions.values()]
      .filter((subscription) => !this.#pendingSubscriptions.has(subscription))
      .map(({ filter, qos, noLocal, retainAsPublished, id, since }) => ({
        filter,
        qos,
        since: toStoredOffsets(since),
        ...(noLocal && { noLocal }),
        ...(retainAsPublished && { retainAsPublished }),
        ...(id !== 0 && { id }),
      }))
    const unreleased = [...session.unreleased].flatMap(([id, state]) =>
      state === 'in Kafka' ? id : [],
    )
    return {
      user,
      host,
      subscriptions,
      owed: toStoredOffsets(session.undeliveredOffsets()),
      ...(this.#isClosing && unreleased.length > 0 && { unreleased }),
      ...(expirySeconds !== NEVER_EXPIRES && { expirySeconds }),
      ...(leftAt !== null && { leftAt }),
    }
  }
}
