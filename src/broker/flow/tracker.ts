// Follows who writes and reads each partition, for the console's map and for a record's way.
// FlowObserver passes it the requests that it observes.
import type { Clock } from '../../../base/clock.ts'
import type { Fetch } from '../../../protocol/api/01-fetch.ts'
import type { OffsetCommit } from '../../../protocol/api/08-offset-commit.ts'
import type { OffsetFetch } from '../../../protocol/api/09-offset-fetch.ts'
import type { SyncGroup } from '../../../protocol/api/14-sync-group.ts'
import type { TxnOffsetCommit } from '../../../protocol/api/28-txn-offset-commit.ts'
import type { ConsumerGroupHeartbeat } from '../../../protocol/api/68-consumer-group-heartbeat.ts'
import type { ShareFetch } from '../../../protocol/api/78-share-fetch.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Api, RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { assignedTopics } from '../../../protocol/state/subscription.ts'
import type { Connection } from '../../net/connection.ts'
import { type MetadataImage, type TopicImage, topicByNameOrId } from '../controller/image.ts'
import type { AppendedBatch, Exchange } from '../handlers/observer.ts'
import type { Claimant, PartitionReaders } from './attribution.ts'
import { isDefaultId, Link, MAX_NAME_LENGTH } from './link.ts'
import { Session } from './session.ts'
import { Traffic } from './traffic.ts'

/** The APIs other than Fetch whose responses are needed. */
const GROUP_APIS: ReadonlySet<string> = new Set([
  'SyncGroup',
  'ConsumerGroupHeartbeat',
  'OffsetFetch',
  'OffsetCommit',
  'TxnOffsetCommit',
  'ShareFetch',
])

const MEMBER_APIS: ReadonlySet<string> = new Set([
  'SyncGroup',
  'Heartbeat',
  'ConsumerGroupHeartbeat',
  'ShareGroupHeartbeat',
  'StreamsGroupHeartbeat',
])
/** A member ID is a client ID with a UUID. */
const MAX_MEMBER_ID_LENGTH = 2 * MAX_NAME_LENGTH
const WRITE_TIME_PRECISION_MS = 1

interface TopicEntry<Partition> {
  readonly name?: string | undefined
  readonly topic?: string | undefined
  readonly topicId?: string | undefined
  readonly partitions: readonly Partition[]
}

export class FlowTracker {
  readonly traffic: Traffic
  readonly clock: Clock
  readonly #sessions = new WeakMap<Connection, Session>()
  #lastConnection: Connection | undefined
  #lastSession: Session | undefined
  #lastImage: MetadataImage | undefined
  #lastTopic: TopicImage | undefined
  #clockReadAt = -Infinity
  #writeTime = 0

  /** `clock` must be the real clock, even if a test advances the broker's. */
  constructor(clock: Clock, since: number) {
    this.clock = clock
    this.traffic = new Traffic(since)
  }

  clear(): void {
    this.traffic.clear(this.clock.now())
  }

  /** Returns whether `answered` should be called for the request. */
  arrived(exchange: Exchange, { name }: Api, request: unknown): boolean {
    if (name === 'Produce') return false
    if (MEMBER_APIS.has(name)) {
      const { memberId } = request as RequestOf<typeof SyncGroup>
      if (memberId.length <= MAX_MEMBER_ID_LENGTH) this.#sessionOf(exchange).heartbeats(memberId)
    }
    if (name !== 'Fetch') return GROUP_APIS.has(name)
    const { replicaId, replicaState, topics } = request as RequestOf<typeof Fetch>
    if (replicaId >= 0 || replicaState.replicaId >= 0) return false
    const session = this.#sessionOf(exchange)
    if (session.link.isOwn) return false
    const image = exchange.node.metadata.image()
    const now = this.clock.now()
    for (const asked of topics) {
      const topic = topicByNameOrId(image, asked.topic, asked.topicId)
      if (topic === undefined) continue
      for (const { partition, fetchOffset } of asked.partitions) {
        const readers = this.traffic.partition(image, topic, partition)?.readers
        if (readers !== undefined) session.fetches(topic, readers, fetchOffset, now)
      }
    }
    return true
  }

  answered(exchange: Exchange, { name }: Api, request: unknown, reply: unknown): void {
    if (name !== 'Fetch' && !GROUP_APIS.has(name)) return
    const session = this.#sessionOf(exchange)
    const { link } = session
    if (link.isOwn) return
    const image = exchange.node.metadata.image()
    if (name === 'Fetch') return this.#fetched(session, image, reply as never)
    const { groupId, memberId } = request as Partial<RequestOf<typeof ShareFetch>>
    const by = { group: groupId ?? '', memberId: memberId ?? '', link }
    if (by.group.length > MAX_NAME_LENGTH || by.memberId.length > MAX_MEMBER_ID_LENGTH) return
    switch (name) {
      case 'ShareFetch':
        return this.#shared(session, by.group, image, reply as never)
      case 'SyncGroup': {
        const { assignment } = reply as ResponseDraft<typeof SyncGroup>
        return this.#assigned(by, image, assignment ? assignedTopics(assignment) : [])
      }
      case 'ConsumerGroupHeartbeat': {
        const { assignment } = reply as ResponseDraft<typeof ConsumerGroupHeartbeat>
        return this.#assigned(by, image, assignment?.topicPartitions ?? [])
      }
      case 'OffsetFetch': {
        const { topics, groups } = request as RequestOf<typeof OffsetFetch>
        // Only admin clients ask for all offsets of a group.
        if (topics === null || groups[0]?.topics === null) return
        return this.#lookedUp(by, image, reply as never)
      }
      case 'OffsetCommit':
        return this.#committed(by, image, request as never)
      default:
        return this.#committedInTransaction(by, image, request as never)
    }
  }

  /** This runs for every batch, so it reuses the last lookup and the last reading of the clock. */
  appended(exchange: Exchange, batch: AppendedBatch, monotonic: number): void {
    const image = exchange.node.metadata.image()
    if (image !== this.#lastImage || batch.topic !== this.#lastTopic?.name) {
      this.#lastImage = image
      this.#lastTopic = image.topicsByName.get(batch.topic)
    }
    if (monotonic - this.#clockReadAt >= WRITE_TIME_PRECISION_MS) {
      this.#clockReadAt = monotonic
      this.#writeTime = this.clock.now()
    }
    const topic = this.#lastTopic
    const partition = topic && this.traffic.partition(image, topic, batch.partition)
    if (topic === undefined || partition === undefined) return
    this.#sessionOf(exchange).wrote(topic, partition, batch, this.#writeTime)
  }

  #sessionOf(exchange: Exchange): Session {
    const { connection } = exchange
    // A connection's requests often arrive together.
    if (connection !== this.#lastConnection) {
      this.#lastSession = this.#sessions.get(connection) ?? this.#connect(exchange)
      this.#lastConnection = connection
    }
    return this.#lastSession!
  }

  #connect(exchange: Exchange): Session {
    const session = new Session(new Link(exchange, this.clock.now()), this.traffic)
    this.#sessions.set(exchange.connection, session)
    exchange.connection.whenClosed((connection) => {
      this.#sessions.delete(connection)
      session.close(this.clock.now())
    })
    return session
  }

  #fetched(session: Session, image: MetadataImage, reply: ResponseDraft<typeof Fetch>): void {
    for (const answered of reply.responses) {
      const topic = topicByNameOrId(image, answered.topic, answered.topicId)
      if (topic === undefined) continue
      for (const fetched of answered.partitions) {
        if (fetched.errorCode === errors.OFFSET_OUT_OF_RANGE) {
          const readers = this.traffic.ofTopic(topic).get(fetched.partitionIndex)?.readers
          if (readers !== undefined) session.outOfRange(readers)
        }
        if (fetched.errorCode !== errors.NONE || !fetched.records?.byteLength) continue
        const readers = this.traffic.partition(image, topic, fetched.partitionIndex)?.readers
        if (readers !== undefined) session.received(topic, readers, fetched, this.clock.now())
      }
    }
  }

  #shared(
    session: Session,
    group: string,
    image: MetadataImage,
    { responses }: ResponseDraft<typeof ShareFetch>,
  ): void {
    this.#each(image, responses, (readers, now, shared) => {
      if (shared.acquiredRecords.length > 0) session.acquired(readers, group, shared, now)
    })
  }

  #assigned(by: Claimant, image: MetadataImage, topics: readonly TopicEntry<number>[]): void {
    this.#each(image, topics, (readers, now) => readers.assigned(by, now))
  }

  #lookedUp(asker: Claimant, image: MetadataImage, reply: ResponseDraft<typeof OffsetFetch>): void {
    const single = { groupId: asker.group, topics: reply.topics ?? [] }
    for (const { groupId: group, topics } of [single, ...(reply.groups ?? [])]) {
      if (group === '' || group.length > MAX_NAME_LENGTH) continue
      const by = { ...asker, group }
      this.#each(image, topics, (readers, now, { errorCode, committedOffset }) => {
        if (errorCode === errors.NONE) readers.lookedUp(by, committedOffset, now)
      })
    }
  }

  #committed(by: Claimant, image: MetadataImage, { topics }: RequestOf<typeof OffsetCommit>): void {
    this.#each(image, topics, (readers, now, { committedOffset }) => {
      readers.committed(by, committedOffset, now)
    })
  }

  #committedInTransaction(
    { group, link }: Claimant,
    image: MetadataImage,
    { topics }: RequestOf<typeof TxnOffsetCommit>,
  ): void {
    if (!isDefaultId(link.clientId)) this.traffic.commitsInTransaction(link.clientId, group)
    this.#each(image, topics, (readers, _now, { committedOffset }) => {
      readers.committedInTransaction(group, committedOffset)
    })
  }

  #each<Partition extends number | { readonly partitionIndex: number }>(
    image: MetadataImage,
    topics: readonly TopicEntry<Partition>[],
    visit: (readers: PartitionReaders, now: number, partition: Partition) => void,
  ): void {
    const now = this.clock.now()
    for (const entry of topics) {
      const topic = topicByNameOrId(image, entry.name ?? entry.topic, entry.topicId)
      if (topic === undefined) continue
      for (const partition of entry.partitions) {
        const index = typeof partition === 'number' ? partition : partition.partitionIndex
        const readers = this.traffic.partition(image, topic, index)?.readers
        if (readers !== undefined) visit(readers, now, partition)
      }
    }
  }
}
