// Manages a consumer's group membership for every group protocol. It sends heartbeats, watches for
// topic changes and rejoins after the consumer has released its partitions. It runs in the
// background on its own connections, and does not deal with records or offsets.
import type { Backoff } from '../../../base/retry.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Assignment } from './assignor.ts'
import { Notifier } from '../connection/notifier.ts'
import type { Client } from '../client.ts'
import { ConsumerProtocolMember } from './consumer-protocol-member.ts'
import { asError, isRetriableError, KafkaError } from '../errors.ts'
import { GroupMember, type GroupMemberOptions } from './group-member.ts'
import type { ConsumerGroupMetadata } from '../admin/group-offsets.ts'
import { StreamsGroupMember, type StreamsProtocolOptions } from './streams-group-member.ts'

/**
 * A subscription, given as a list of topic names or as a predicate that is applied to every topic
 * in the cluster.
 */
export type Topics = readonly string[] | ((name: string, isInternal: boolean) => boolean)

export type GroupProtocol =
  | ({ readonly name: 'classic' } & GroupMemberOptions)
  | {
      readonly name: 'consumer'
      /** A UUID that stays the same for the lifetime of the consumer. */
      readonly memberId: string
      readonly instanceId?: string | undefined
      /**
       * The server-side assignor, `uniform` or `range`. Default: the first assignor configured on
       * the broker.
       */
      readonly assignor?: string | undefined
    }
  | ({ readonly name: 'streams' } & StreamsProtocolOptions)

export interface MembershipOptions {
  /** The group protocol and its settings. Default: classic. */
  readonly protocol?: GroupProtocol
  /**
   * The heartbeat.interval.ms. Default: 3,000 in the classic protocol, and otherwise the interval
   * set by the coordinator.
   */
  readonly heartbeatIntervalMs?: number | undefined
  /**
   * How long the group waits for this consumer's next poll during a rebalance, in milliseconds.
   * Default: 300,000.
   */
  readonly rebalanceTimeoutMs?: number
  /**
   * If no poll happens for this many milliseconds, the member leaves the group and rejoins at the
   * next poll (max.poll.interval.ms). Default: 300,000.
   */
  readonly maxPollIntervalMs?: number
  /**
   * New topics, partitions and leaders are discovered within this many milliseconds
   * (metadata.max.age.ms). Default: 300,000.
   */
  readonly metadataMaxAgeMs?: number
  /**
   * Let the broker create missing topics that are subscribed to by name (allow.auto.create.topics).
   * Default: false.
   */
  readonly createsTopics?: boolean
  /**
   * Called when a retriable error persists, or when a subscribed topic is missing. The consumer
   * keeps retrying.
   */
  readonly onRetriableError?: (error: Error) => void
  /**
   * Called when the coordinator has renewed the session, with the monotonic time at which the
   * request was sent.
   */
  readonly onSessionRenewed?: (sentAt: number, coordinator: number) => void
}

/** A membership event that the consumer must handle in its next poll. */
export type MembershipEvent =
  /** The consumer must release all partitions except `retainedPartitions` and then call `join`. */
  | { readonly kind: 'revoke'; readonly keeps: Assignment }
  | { readonly kind: 'assign'; readonly assignment: Assignment }
  | { readonly kind: 'fail'; readonly error: Error }

export const METADATA_MAX_AGE_MS = 300_000
const HEARTBEAT_MS = 3000
const MAX_POLL_INTERVAL_MS = 300_000
/**
 * How many times the member waits for a topic to be auto-created before it joins without that
 * topic.
 */
const MAX_AUTO_CREATE_WAITS = 20
const AUTO_CREATE_WAIT_MS = 50

export class Membership {
  readonly #client: Client
  /**
   * A client with separate connections, because JoinGroup waits for the other members and blocks
   * the requests after it.
   */
  readonly #own: Client
  readonly #options: MembershipOptions
  readonly #member: GroupMember | ConsumerProtocolMember | StreamsGroupMember
  readonly #onChange: () => void
  readonly #notifier: Notifier
  readonly #backoff: Backoff
  #topics: Topics
  #names: readonly string[] = []
  /**
   * In 'outside' (not in the group) and 'due' (must rejoin), the member waits for the consumer to
   * call `join`. Heartbeats continue in 'due' but not in 'outside'.
   */
  #state: 'outside' | 'joining' | 'stable' | 'due' | 'closed' = 'outside'
  /** The partitions that the consumer keeps reading during the join. */
  #retainedPartitions: Assignment = new Map()
  /**
   * Whether all partitions must be revoked before the next join, even if the protocol allows
   * keeping some.
   */
  #revokesAll = false
  #event: MembershipEvent | undefined
  #metadataCheckAt = 0
  /** When the last poll ended (monotonic time), or Infinity while a poll is running. */
  #polledAt = Infinity

  /** The `changed` callback is called when there is a new event for the consumer. */
  constructor(
    client: Client,
    subscription: {
      readonly groupId: string
      readonly topics: Topics
      readonly changed: () => void
    },
    options: MembershipOptions,
  ) {
    const { protocol = { name: 'classic' }, rebalanceTimeoutMs, onRetriableError } = options
    this.#client = client
    this.#own = client.fork()
    this.#options = options
    this.#topics = subscription.topics
    this.#onChange = subscription.changed
    this.#notifier = new Notifier(client.clock)
    this.#backoff = client.backoff(onRetriableError)
    const timed = { ...protocol, rebalanceTimeoutMs, topics: [] }
    this.#member =
      timed.name === 'classic'
        ? new GroupMember(this.#own, subscription.groupId, [], timed)
        : timed.name === 'consumer'
          ? new ConsumerProtocolMember(this.#own, subscription.groupId, timed)
          : new StreamsGroupMember(this.#own, subscription.groupId, timed)
    void this.#run()
  }

  committer(): ConsumerGroupMetadata {
    return this.#member.committer()
  }

  /**
   * Returns false from the time a rebalance is detected until the consumer has taken the new
   * assignment.
   */
  isSettled(): boolean {
    return this.#state === 'stable' && this.#event === undefined && !this.#revokesAll
  }

  /**
   * Returns the next event, if any. 'revoke' is repeated until the consumer calls `join`, and other
   * events are returned once.
   */
  nextEvent(): MembershipEvent | undefined {
    const event = this.#event
    this.#event = undefined
    if (event?.kind === 'fail') return event
    const state = this.#state
    const needsRejoin =
      state === 'due' || state === 'outside' || (state === 'stable' && this.#revokesAll)
    // If another rebalance is already due, the pending assignment is outdated and is skipped.
    if (!needsRejoin) return event
    const member = this.#member
    const keepsSome = 'retainedPartitions' in member && state === 'due' && !this.#revokesAll
    return { kind: 'revoke', keeps: keepsSome ? member.retainedPartitions() : new Map() }
  }

  /**
   * Starts joining. The consumer must have stopped reading all partitions except
   * `retainedPartitions`.
   */
  join(keeps: Assignment): void {
    if (this.#state === 'closed') return
    this.#retainedPartitions = keeps
    if (keeps.size === 0) this.#revokesAll = false
    this.#state = 'joining'
    this.#notifier.notify()
  }

  /**
   * Makes the consumer release all partitions and rejoin, even if a join is already in progress.
   */
  rejoin(topics = this.#topics): void {
    this.#topics = topics
    this.#revokesAll = true
    this.#onChange()
  }

  setPolling(isPolling: boolean): void {
    this.#polledAt = isPolling ? Infinity : this.#client.clock.monotonic()
  }

  /** Leaves the group until the consumer calls `join` again. */
  leaveUntilRejoin(): Promise<void> {
    this.#transitionTo('outside')
    return this.#leave()
  }

  /** Stops the heartbeats and leaves the group if the coordinator is reachable. */
  async close(): Promise<void> {
    this.#state = 'closed'
    this.#notifier.notify()
    await Promise.all([this.#own.close(), this.#leave()])
  }

  async #leave(): Promise<void> {
    // If the request fails, the coordinator removes the member when its session expires.
    const { protocol } = this.#options
    const comesBack = protocol?.name === 'consumer' && protocol.instanceId !== undefined
    const how = { client: this.#client, comesBack }
    await this.#member.leave(how).catch(() => undefined)
  }

  /** The background loop that sends joins and heartbeats, one request at a time. Never rejects. */
  async #run(): Promise<void> {
    const { clock } = this.#client
    let dueAt = Infinity
    for (;;) {
      if (this.#state !== 'joining' && !this.#isInState('closed')) await this.#notifier.wait(dueAt)
      if (this.#isInState('closed')) return
      try {
        await (this.#isInState('joining') ? this.#join() : this.#sendHeartbeat())
        this.#backoff.succeeded()
        dueAt = this.#isInState('outside') ? Infinity : clock.monotonic() + this.#intervalMs()
      } catch (error) {
        if (this.#isInState('closed')) return
        if (isRetriableError(error)) {
          await this.#notifier.wait(clock.monotonic() + this.#backoff.failed(error))
          dueAt = 0
        } else {
          // The next poll throws this error, and the poll after that tries to join again.
          this.#transitionTo('outside', { kind: 'fail', error: asError(error) })
          dueAt = Infinity
        }
      }
    }
  }

  #isInState(state: 'outside' | 'joining' | 'stable' | 'closed'): boolean {
    return this.#state === state
  }

  #transitionTo(state: 'outside' | 'stable' | 'due', event?: MembershipEvent): void {
    if (this.#isInState('closed')) return
    this.#state = state
    this.#event = event ?? this.#event
    this.#onChange()
  }

  #intervalMs(): number {
    const member = this.#member
    const usual = 'intervalMs' in member ? member.intervalMs : HEARTBEAT_MS
    return this.#options.heartbeatIntervalMs ?? usual
  }

  async #join(): Promise<void> {
    const names = await this.#findNames()
    const isNew = names.join() !== this.#names.join()
    if (isNew && 'subscribe' in this.#member) this.#member.subscribe(names)
    this.#names = names
    const sentAt = this.#client.clock.monotonic()
    const given = await this.#member.join(this.#retainedPartitions)
    // In the consumer protocol, topics of an earlier subscription are revoked a heartbeat later.
    const assignment = new Map([...given].filter(([topic]) => names.includes(topic)))
    this.#options.onSessionRenewed?.(sentAt, this.#member.coordinator)
    this.#metadataCheckAt = sentAt + (this.#options.metadataMaxAgeMs ?? METADATA_MAX_AGE_MS)
    this.#transitionTo('stable', { kind: 'assign', assignment })
  }

  async #sendHeartbeat(): Promise<void> {
    if (this.#isInState('outside')) return
    const sentAt = this.#client.clock.monotonic()
    if (sentAt - this.#polledAt > (this.#options.maxPollIntervalMs ?? MAX_POLL_INTERVAL_MS)) {
      return this.leaveUntilRejoin()
    }
    // Heartbeats continue during a rebalance, because the session must stay alive until the next
    // poll.
    const isCurrent = await this.#member.heartbeat()
    if (isCurrent) this.#options.onSessionRenewed?.(sentAt, this.#member.coordinator)
    if (!this.#isInState('stable')) return
    const needsRejoin = !isCurrent || (await this.#haveTopicsChanged(sentAt))
    if (needsRejoin && this.#isInState('stable')) this.#transitionTo('due')
  }

  async #haveTopicsChanged(now: number): Promise<boolean> {
    const leader = this.#member instanceof GroupMember ? this.#member : undefined
    if (now < this.#metadataCheckAt && leader?.hasMissingTopics() !== true) return false
    this.#metadataCheckAt = now + (this.#options.metadataMaxAgeMs ?? METADATA_MAX_AGE_MS)
    if ('isOutdated' in this.#member && (await this.#member.isOutdated())) return true
    if (typeof this.#topics !== 'function') return false
    if ((await this.#findNames()).join() === this.#names.join()) return false
    this.#revokesAll = true
    return true
  }

  /**
   * Resolves the subscription to topic names. Rejects with KafkaError if a topic has a
   * non-retriable error. A missing topic stays in the list, because it may be created later.
   */
  async #findNames(): Promise<readonly string[]> {
    const wanted = this.#topics
    if (typeof wanted === 'function') {
      const { topics } = await this.#own.metadata(null)
      const found = topics.filter(({ name, isInternal }) => wanted(name!, isInternal))
      return found.map(({ name }) => name!).sort()
    }
    const { createsTopics = false, onRetriableError } = this.#options
    for (let waits = 0; ; waits++) {
      const { topics } = await this.#own.metadata(wanted, createsTopics)
      const problems = topics
        .filter(({ errorCode }) => errorCode !== errors.NONE)
        .map(({ errorCode, name }) => new KafkaError(errorCode, `topic ${name}`))
      const rejection = problems.find(({ isRetriable }) => !isRetriable)
      if (rejection !== undefined) throw rejection
      if (problems.length === 0 || !createsTopics || waits === MAX_AUTO_CREATE_WAITS) {
        for (const problem of problems) onRetriableError?.(problem)
        return wanted
      }
      await this.#client.sleep(AUTO_CREATE_WAIT_MS)
    }
  }
}
