// Keeps a consumer in its group, in any protocol: sends heartbeats, watches the topics, and
// joins when the consumer has given up its partitions. It runs beside the consumer's caller, on a
// connection of its own. Knows nothing of records and offsets.
import { errors } from '../../protocol/errors.ts'
import type { Assignment, Assignor } from './assignor.ts'
import { Backoff } from './backoff.ts'
import { Bell } from './bell.ts'
import type { Client } from './client.ts'
import { ConsumerProtocolMember } from './consumer-protocol-member.ts'
import { asError, isPassing, KafkaError } from './errors.ts'
import { GroupMember } from './group-member.ts'
import type { Committer } from './group-offsets.ts'
import { StreamsGroupMember, type StreamsProtocolOptions } from './streams-group-member.ts'

/** Names, or a test for all topics of the cluster. */
export type Topics = readonly string[] | ((name: string, isInternal: boolean) => boolean)

export type GroupProtocol =
  | {
      readonly name: 'classic'
      /** Default: range. */
      readonly assignor?: Assignor
      /** Default 45,000. */
      readonly sessionTimeoutMs?: number
    }
  | {
      readonly name: 'consumer'
      /** A UUID, for the life of the consumer. */
      readonly memberId: string
      /** `uniform` or `range`; default: the first of the broker. */
      readonly assignor?: string | undefined
    }
  | ({ readonly name: 'streams' } & StreamsProtocolOptions)

export interface MembershipOptions {
  /** Default: classic. */
  readonly protocol?: GroupProtocol
  /** Default: 3,000, or in the consumer protocol what the coordinator says. */
  readonly heartbeatIntervalMs?: number
  /** How long the group waits for the next poll in a rebalance. Default 300,000. */
  readonly rebalanceTimeoutMs?: number
  /** Without a poll for so long the member leaves, and joins with the next one. Default 300,000. */
  readonly maxPollIntervalMs?: number
  /** New topics, partitions and leaders are found within this time. Default 300,000. */
  readonly metadataMaxAgeMs?: number
  /** allow.auto.create.topics, for topics that are subscribed by name. Default: false. */
  readonly createsTopics?: boolean
  /** Told when the cluster has failed for a while, in a way that may pass. */
  readonly trouble?: (error: Error) => void
  /** Told when a coordinator has renewed the session, with the time of the request. */
  readonly heard?: (sentAt: number, coordinator: number) => void
}

/** What the consumer has to do next. */
export type GroupNews =
  /** Give up all partitions but these, then call `join`. */
  | { readonly kind: 'revoke'; readonly keeps: Assignment }
  | { readonly kind: 'assign'; readonly assignment: Assignment }
  | { readonly kind: 'fail'; readonly error: Error }

export const METADATA_MAX_AGE_MS = 300_000
const HEARTBEAT_MS = 3000
const MAX_POLL_INTERVAL_MS = 300_000
/** A topic that is being created is waited for so many times before the member joins without it. */
const CREATION_WAITS = 20
const CREATION_MS = 50

export class Membership {
  readonly #client: Client
  /** JoinGroup waits for the other members, and holds up what is behind it. */
  readonly #own: Client
  readonly #options: MembershipOptions
  readonly #member: GroupMember | ConsumerProtocolMember | StreamsGroupMember
  readonly #changed: () => void
  readonly #bell: Bell
  readonly #backoff: Backoff
  #topics: Topics
  #names: readonly string[] = []
  /** 'outside' and 'due' wait for the consumer's call of `join`; only 'due' sends heartbeats. */
  #state: 'outside' | 'joining' | 'stable' | 'due' | 'closed' = 'outside'
  /** What the consumer goes on reading during the join. */
  #keeps: Assignment = new Map()
  /** The next join is to begin without partitions, whatever the protocol allows. */
  #givesUpAll = false
  #news: GroupNews | undefined
  #lookAt = 0
  /** Infinity during a poll. */
  #polledAt = Infinity

  /** `changed` is called when there is news. */
  constructor(
    client: Client,
    wish: { readonly groupId: string; readonly topics: Topics; readonly changed: () => void },
    options: MembershipOptions,
  ) {
    const { protocol = { name: 'classic' }, rebalanceTimeoutMs, trouble } = options
    this.#client = client
    this.#own = client.fork()
    this.#options = options
    this.#topics = wish.topics
    this.#changed = wish.changed
    this.#bell = new Bell(client.clock)
    this.#backoff = new Backoff(client, trouble)
    const timed = { ...protocol, rebalanceTimeoutMs, topics: [] }
    this.#member =
      timed.name === 'classic'
        ? new GroupMember(this.#own, wish.groupId, [], timed)
        : timed.name === 'consumer'
          ? new ConsumerProtocolMember(this.#own, wish.groupId, timed)
          : new StreamsGroupMember(this.#own, wish.groupId, timed)
    void this.#live()
  }

  committer(): Committer {
    return this.#member.committer()
  }

  /** False from the moment when it is known that partitions may change hands. */
  isSettled(): boolean {
    return this.#state === 'stable' && this.#news === undefined && !this.#givesUpAll
  }

  /** 'revoke' is repeated until the consumer calls `join`; the others are told once. */
  news(): GroupNews | undefined {
    const news = this.#news
    this.#news = undefined
    if (news?.kind === 'fail') return news
    const state = this.#state
    const isDue = state === 'due' || state === 'outside' || (state === 'stable' && this.#givesUpAll)
    // An assignment that is outdated already is passed over.
    if (!isDue) return news
    const member = this.#member
    const keepsSome = 'kept' in member && state === 'due' && !this.#givesUpAll
    return { kind: 'revoke', keeps: keepsSome ? member.kept() : new Map() }
  }

  /** The consumer reads nothing any more but `keeps`. */
  join(keeps: Assignment): void {
    if (this.#state === 'closed') return
    this.#keeps = keeps
    if (keeps.size === 0) this.#givesUpAll = false
    this.#state = 'joining'
    this.#bell.ring()
  }

  /** Has the consumer give up all partitions and join again, also after a join under way. */
  rejoin(topics = this.#topics): void {
    this.#topics = topics
    this.#givesUpAll = true
    this.#changed()
  }

  polling(isPolling: boolean): void {
    this.#polledAt = isPolling ? Infinity : this.#client.clock.monotonic()
  }

  /** Leaves the group until the consumer's next call of `join`. */
  stepOut(): Promise<void> {
    this.#tell('outside')
    return this.#leave()
  }

  /** Leaves the group, if a coordinator answers. */
  async close(): Promise<void> {
    this.#state = 'closed'
    this.#bell.ring()
    await Promise.all([this.#own.close(), this.#leave()])
  }

  async #leave(): Promise<void> {
    // A member that cannot say goodbye is expelled when its session ends.
    await this.#member.leave({ client: this.#client }).catch(() => undefined)
  }

  /** Sends one request at a time. Never rejects. */
  async #live(): Promise<void> {
    const { clock } = this.#client
    let dueAt = Infinity
    for (;;) {
      if (this.#state !== 'joining' && !this.#is('closed')) await this.#bell.wait(dueAt)
      if (this.#is('closed')) return
      try {
        await (this.#is('joining') ? this.#join() : this.#beat())
        this.#backoff.succeeded()
        dueAt = this.#is('outside') ? Infinity : clock.monotonic() + this.#intervalMs()
      } catch (error) {
        if (this.#is('closed')) return
        if (isPassing(error)) {
          await this.#bell.wait(clock.monotonic() + this.#backoff.failed(error))
          dueAt = 0
        } else {
          // The next poll is told, and the one after it tries again.
          this.#tell('outside', { kind: 'fail', error: asError(error) })
          dueAt = Infinity
        }
      }
    }
  }

  #is(state: 'outside' | 'joining' | 'stable' | 'closed'): boolean {
    return this.#state === state
  }

  #tell(state: 'outside' | 'stable' | 'due', news?: GroupNews): void {
    if (this.#is('closed')) return
    this.#state = state
    this.#news = news ?? this.#news
    this.#changed()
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
    const given = await this.#member.join(this.#keeps)
    // In the consumer protocol, topics of an earlier subscription are revoked a heartbeat later.
    const assignment = new Map([...given].filter(([topic]) => names.includes(topic)))
    this.#options.heard?.(sentAt, this.#member.coordinator)
    this.#lookAt = sentAt + (this.#options.metadataMaxAgeMs ?? METADATA_MAX_AGE_MS)
    this.#tell('stable', { kind: 'assign', assignment })
  }

  async #beat(): Promise<void> {
    if (this.#is('outside')) return
    const sentAt = this.#client.clock.monotonic()
    if (sentAt - this.#polledAt > (this.#options.maxPollIntervalMs ?? MAX_POLL_INTERVAL_MS)) {
      return this.stepOut()
    }
    // Heartbeats go on during a rebalance: the session must outlast the work until the next poll.
    const isCurrent = await this.#member.heartbeat()
    if (isCurrent) this.#options.heard?.(sentAt, this.#member.coordinator)
    if (!this.#is('stable')) return
    const isDue = !isCurrent || (await this.#haveTopicsChanged(sentAt))
    if (isDue && this.#is('stable')) this.#tell('due')
  }

  async #haveTopicsChanged(now: number): Promise<boolean> {
    const leader = this.#member instanceof GroupMember ? this.#member : undefined
    if (now < this.#lookAt && leader?.missesTopics() !== true) return false
    this.#lookAt = now + (this.#options.metadataMaxAgeMs ?? METADATA_MAX_AGE_MS)
    if ('isOutdated' in this.#member && (await this.#member.isOutdated())) return true
    if (typeof this.#topics !== 'function') return false
    if ((await this.#findNames()).join() === this.#names.join()) return false
    this.#givesUpAll = true
    return true
  }

  /** Rejects with KafkaError for a topic that is refused. One that is missing may come later. */
  async #findNames(): Promise<readonly string[]> {
    const wanted = this.#topics
    if (typeof wanted === 'function') {
      const { topics } = await this.#own.metadata(null)
      const found = topics.filter(({ name, isInternal }) => wanted(name!, isInternal))
      return found.map(({ name }) => name!).sort()
    }
    const { createsTopics = false, trouble } = this.#options
    for (let waits = 0; ; waits++) {
      const { topics } = await this.#own.metadata(wanted, createsTopics)
      const problems = topics
        .filter(({ errorCode }) => errorCode !== errors.NONE)
        .map(({ errorCode, name }) => new KafkaError(errorCode, `topic ${name}`))
      const refusal = problems.find(({ isRetriable }) => !isRetriable)
      if (refusal !== undefined) throw refusal
      if (problems.length === 0 || !createsTopics || waits === CREATION_WAITS) {
        for (const problem of problems) trouble?.(problem)
        return wanted
      }
      await this.#client.sleep(CREATION_MS)
    }
  }
}
