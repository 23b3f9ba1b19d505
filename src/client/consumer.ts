// A consumer with the verbs of Java's: subscribe or assign, poll, commit, seek. Partitions change
// hands only during a poll, so the caller's work on records never overlaps with their next owner's.
// It outlives brokers that go away. Knows nothing of what becomes of the records.
import { errors } from '../../protocol/errors.ts'
import { Coordinator } from './admin.ts'
import type { Assignment } from './assignor.ts'
import { Bell } from './bell.ts'
import type { Client } from './client.ts'
import type { StartingPoint } from './consume.ts'
import { asError, ClientError, hasCode, KafkaError } from './errors.ts'
import { Fetcher, type FetcherOptions, type Polled, type Position } from './fetcher.ts'
import {
  commitPlaces,
  type Committer,
  type KnownGroup,
  NO_EPOCH,
  stablePlaces,
} from './group-offsets.ts'
import { type GroupNews, Membership, type MembershipOptions, type Topics } from './membership.ts'
import { byTopic, nameOf, numbersByTopic, type TopicPartition } from './topic-partition.ts'

export interface ConsumerOptions extends FetcherOptions, MembershipOptions {
  /** Stays open when the consumer is closed, and may serve many: requests that wait go over
   * connections of the consumer's own. */
  readonly client: Client
  /** Needed to subscribe and to commit. */
  readonly groupId?: string
  /** Commits the positions behind what earlier polls have returned: at this interval during polls,
   * before partitions are given up, and at the close. Default: never. */
  readonly autoCommitIntervalMs?: number | undefined
  /** Told of an automatic commit that failed. It costs no record, so the reading goes on. */
  readonly uncommitted?: (error: Error) => void
}

/** Both are called during a poll, which waits for them and rejects if they do. */
export interface RebalanceListener {
  /** Before the consumer joins, also with no partitions. They are still assigned, but a commit may
   * be refused: the group can have gone on without this member. */
  revoked?(partitions: readonly TopicPartition[]): Promise<void> | void
  /** After it has joined, with the partitions that are new to it. They may be sought. */
  assigned?(partitions: readonly TopicPartition[]): Promise<void> | void
}

export interface PollOptions {
  /** How long to wait when there is nothing to return. */
  readonly timeoutMs: number
  /** Of keys, values and headers. A first record that is larger comes alone. Default 8 MiB. */
  readonly maxBytes?: number | undefined
  readonly maxRecords?: number | undefined
  /** Ends the wait. */
  readonly signal?: AbortSignal
}

/** The offset of the next record to read. */
export interface TopicPartitionOffset extends TopicPartition {
  readonly offset: number
  readonly leaderEpoch?: number
  readonly metadata?: string
  /** Keeps the offset from being committed for a recreated topic of the same name. */
  readonly topicId?: string | undefined
}

const POLL_BYTES = 8 * 1024 * 1024
/** A commit is repeated so often while the member learns its new epoch. */
const STALE_COMMITS = 10
const STALE_COMMIT_MS = 50

export class Consumer {
  readonly #client: Client
  readonly #options: ConsumerOptions
  readonly #group: KnownGroup | undefined
  readonly #fetcher: Fetcher
  readonly #bell: Bell
  #membership: Membership | undefined
  #listener: RebalanceListener = {}
  /** By name: the positions in the partitions that were given up for the join under way. */
  #earlier = new Map<string, Position | undefined>()
  #state: 'idle' | 'polling' | 'closed' = 'idle'
  /** Commits follow each other, so that a repeated one never overwrites a later one. */
  #commits: Promise<unknown> = Promise.resolve()
  #commitAt: number
  /** New partitions are committed as soon as their positions are known: a process that is killed
   * then must not begin at a later end next time. */
  #hasNewPartitions = false

  constructor(options: ConsumerOptions) {
    const { client, groupId } = options
    this.#client = client
    this.#options = options
    if (groupId !== undefined) {
      this.#group = { groupId, coordinator: new Coordinator(client, 'group', groupId) }
    }
    this.#bell = new Bell(client.clock)
    this.#commitAt = client.clock.monotonic() + (options.autoCommitIntervalMs ?? Infinity)
    const owner = {
      committed: async (partitions: readonly TopicPartition[]) =>
        this.#group ? stablePlaces(client, this.#group, numbersByTopic(partitions)) : new Map(),
      changed: () => this.#bell.ring(),
    }
    this.#fetcher = new Fetcher(client, owner, options)
  }

  /** Replaces the subscription. The consumer joins its group with the next poll. */
  subscribe(topics: Topics, listener: RebalanceListener = {}): void {
    const { groupId } = this.#needGroup()
    if (this.#membership === undefined && this.assignment().length > 0) throw exclusive()
    this.#listener = listener
    this.#membership?.rejoin(topics)
    const wish = { groupId, topics, changed: () => this.#bell.ring() }
    this.#membership ??= new Membership(this.#client, wish, this.#options)
    this.#bell.ring()
  }

  /** Reads these partitions without joining a group. Those that it had keep their positions. */
  assign(partitions: readonly TopicPartition[]): void {
    this.#needOpen()
    if (this.#membership !== undefined) throw exclusive()
    this.#own(partitions)
    this.#bell.ring()
  }

  /** Gives up all partitions, also assigned ones, and leaves the group. */
  async unsubscribe(): Promise<void> {
    const membership = this.#membership
    const committing = this.#autoCommit()
    this.#membership = undefined
    this.#earlier.clear()
    this.#own([])
    await committing
    await membership?.close()
  }

  assignment(): TopicPartition[] {
    return this.#fetcher.partitions()
  }

  /** False from the moment when it is known that partitions may change hands, until a poll has
   * taken the next assignment. */
  isSettled(): boolean {
    return this.#membership?.isSettled() ?? true
  }

  /** Has the next poll give up all partitions and ask the group for them again. */
  rejoin(): void {
    this.#membership?.rejoin()
  }

  /** Leaves the group as after `maxPollIntervalMs`: commits fail, and the next poll joins. */
  async stepOut(): Promise<void> {
    await this.#membership?.stepOut()
  }

  /** For offsets that a transaction commits in the name of this member. */
  committer(): Committer {
    return this.#membership?.committer() ?? { memberId: '', generationId: -1 }
  }

  /**
   * Resolves when a position has moved; with nothing after the timeout, the signal or a close.
   * One poll at a time. Rejects with what trying again does not mend (KafkaError, ClientError,
   * NoOffset); no record is lost by that, and the next poll tries again.
   */
  async poll(options: PollOptions): Promise<Polled[]> {
    this.#needOpen()
    if (this.#state === 'polling') throw new RangeError('the consumer is being polled already')
    this.#state = 'polling'
    try {
      return await this.#poll(options)
    } finally {
      if (this.#state === 'polling') this.#state = 'idle'
      this.#membership?.polling(false)
    }
  }

  async #poll(options: PollOptions): Promise<Polled[]> {
    const { timeoutMs, maxBytes = POLL_BYTES, maxRecords = Infinity } = options
    const { clock } = this.#client
    const deadline = clock.monotonic() + timeoutMs
    while (this.#state === 'polling' && options.signal?.aborted !== true) {
      this.#membership?.polling(true)
      const news = this.#membership?.news()
      if (news !== undefined) {
        await this.#follow(this.#membership!, news)
        continue
      }
      this.#fetcher.check()
      this.#commitIfDue()
      const polled = this.#fetcher.take({ bytes: maxBytes, records: maxRecords, isEmpty: true })
      if (polled.length === 0) this.#fetcher.check()
      this.#fetcher.locate()
      // The next records travel while the caller works on these.
      this.#fetcher.fetch()
      if (polled.length > 0 || clock.monotonic() >= deadline) return polled
      await this.#bell.wait(Math.min(deadline, this.#commitAt), options.signal)
    }
    return []
  }

  async #follow(membership: Membership, news: GroupNews): Promise<void> {
    if (news.kind === 'fail') throw news.error
    if (news.kind === 'assign') {
      const added = this.#own(listOf(news.assignment))
      this.#earlier.clear()
      await this.#listener.assigned?.(added)
      return
    }
    const isKept = ({ topic, partition }: TopicPartition): boolean =>
      news.keeps.get(topic)?.includes(partition) === true
    const revoked = this.assignment().filter((one) => !isKept(one))
    try {
      if (revoked.length > 0) await this.#autoCommit()
      await this.#listener.revoked?.(revoked)
    } finally {
      for (const one of revoked.filter((each) => this.#fetcher.has(each))) {
        this.#earlier.set(nameOf(one), this.#fetcher.position(one))
        this.#fetcher.remove(one)
      }
      membership.join(numbersByTopic(this.assignment()))
    }
  }

  /** Returns the partitions that are new. */
  #own(partitions: readonly TopicPartition[]): TopicPartition[] {
    const names = new Set(partitions.map(nameOf))
    for (const one of this.assignment()) if (!names.has(nameOf(one))) this.#fetcher.remove(one)
    const added = partitions.filter((one) => !this.#fetcher.has(one))
    // The member's own position is ahead where it does not commit, or could not.
    for (const one of added) this.#fetcher.add(one, this.#earlier.get(nameOf(one)))
    this.#hasNewPartitions ||= added.length > 0
    return added
  }

  /** The next poll goes on from there. Throws RangeError for a partition that is not assigned. */
  seek(partition: TopicPartition, to: number | StartingPoint): void {
    if (typeof to === 'number' && !(Number.isSafeInteger(to) && to >= 0)) {
      throw new RangeError(`${to} is not an offset`)
    }
    this.#fetcher.seek(partition, to)
    this.#bell.ring()
  }

  /** The offset of the next record that a poll returns; it is looked up if need be. Rejects as
   * `poll`, and with REQUEST_TIMED_OUT after the client's request timeout. */
  async position(partition: TopicPartition): Promise<number> {
    const { clock, requestTimeoutMs } = this.#client
    const deadline = clock.monotonic() + requestTimeoutMs
    for (;;) {
      this.#needOpen()
      const place = this.#fetcher.place(partition)
      if (place !== undefined) return place.offset
      this.#fetcher.check()
      if (clock.monotonic() >= deadline) {
        throw new KafkaError(errors.REQUEST_TIMED_OUT, `position in ${nameOf(partition)}`)
      }
      this.#fetcher.locate()
      await this.#bell.wait(deadline)
    }
  }

  /** Polls leave the partition out until it is resumed or assigned anew. */
  pause(partition: TopicPartition): void {
    this.#fetcher.pause(partition, true)
  }

  resume(partition: TopicPartition): void {
    this.#fetcher.pause(partition, false)
    this.#bell.ring()
  }

  /** Default: the positions in all partitions. Rejects with KafkaError, PeerError, ClientError. */
  async commit(offsets: readonly TopicPartitionOffset[] = this.#positions()): Promise<void> {
    const group = this.#needGroup()
    if (offsets.length > 0) await this.#commit(group, offsets)
  }

  /** The group's offsets; partitions without one are left out. Rejects as `commit`. */
  async committed(partitions: readonly TopicPartition[]): Promise<TopicPartitionOffset[]> {
    const places = await stablePlaces(this.#client, this.#needGroup(), numbersByTopic(partitions))
    return partitions.flatMap(({ topic, partition }) => {
      const place = places.get(topic)?.get(partition)
      return place === undefined ? [] : [{ topic, partition, ...place }]
    })
  }

  /** Commits if that is automatic, leaves the group, and closes its own connections. */
  async close(): Promise<void> {
    if (this.#state === 'closed') return
    this.#state = 'closed'
    this.#bell.ring()
    await Promise.all([this.unsubscribe(), this.#fetcher.close()])
  }

  #positions(): TopicPartitionOffset[] {
    return this.assignment().flatMap((one) => {
      const place = this.#fetcher.place(one)
      return place === undefined
        ? []
        : [{ ...one, ...place, topicId: this.#fetcher.position(one)?.topicId }]
    })
  }

  #commit(group: KnownGroup, offsets: readonly TopicPartitionOffset[]): Promise<void> {
    const places = new Map(
      Array.from(byTopic(offsets), ([topic, all]) => [
        topic,
        new Map(all.map((one) => [one.partition, { leaderEpoch: NO_EPOCH, ...one }])),
      ]),
    )
    const topicIds = new Map<string, string>()
    for (const { topic, topicId } of offsets)
      if (topicId !== undefined) topicIds.set(topic, topicId)
    const membership = this.#membership
    // A commit that has to wait must not pass for one of a later generation.
    let committer = this.committer()
    const commit = this.#commits.then(async () => {
      for (let attempt = 1; ; attempt++) {
        try {
          return await commitPlaces(this.#client, { ...group, topicIds }, places, committer)
        } catch (error) {
          if (!hasCode(error, errors.STALE_MEMBER_EPOCH) || attempt === STALE_COMMITS) throw error
          await this.#client.sleep(STALE_COMMIT_MS)
          const isOwner =
            membership === this.#membership && offsets.every((one) => this.#fetcher.has(one))
          if (!isOwner) throw error
          committer = this.committer()
        }
      }
    })
    this.#commits = commit.catch(() => undefined)
    return commit
  }

  #commitIfDue(): void {
    const { autoCommitIntervalMs } = this.#options
    const { clock } = this.#client
    if (autoCommitIntervalMs === undefined) return
    if (this.#hasNewPartitions && this.#positions().length === this.assignment().length) {
      this.#hasNewPartitions = false
    } else if (clock.monotonic() < this.#commitAt) return
    // None is begun while this one waits for a coordinator.
    this.#commitAt = Infinity
    void this.#autoCommit().then(() => {
      this.#commitAt = clock.monotonic() + autoCommitIntervalMs
      this.#bell.ring()
    })
  }

  /** Never rejects. */
  async #autoCommit(): Promise<void> {
    const { autoCommitIntervalMs, uncommitted } = this.#options
    if (autoCommitIntervalMs === undefined || this.#group === undefined) return
    const offsets = this.#positions()
    if (offsets.length === 0) return
    await this.#commit(this.#group, offsets).catch((error: unknown) =>
      uncommitted?.(asError(error)),
    )
  }

  #needOpen(): void {
    if (this.#state === 'closed') throw new ClientError('CLOSED', 'the consumer is closed')
  }

  #needGroup(): KnownGroup {
    this.#needOpen()
    if (this.#group === undefined) throw new RangeError('the consumer has no group id')
    return this.#group
  }
}

function listOf(assignment: Assignment): TopicPartition[] {
  return [...assignment].flatMap(([topic, all]) => all.map((partition) => ({ topic, partition })))
}

function exclusive(): RangeError {
  return new RangeError('a consumer subscribes to topics or is assigned partitions, not both')
}
