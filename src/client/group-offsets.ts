// Offsets that a consumer group has committed.
import { ZERO_UUID } from '../../base/uuid.ts'
import { OffsetCommit } from '../../protocol/api/08-offset-commit.ts'
import { OffsetFetch } from '../../protocol/api/09-offset-fetch.ts'
import { errors } from '../../protocol/errors.ts'
import type { ResponseOf } from '../../protocol/schema/message.ts'
import { askGroupCoordinator, Coordinator } from './admin.ts'
import type { Client } from './client.ts'
import { KafkaError } from './errors.ts'

/** OffsetCommit: 9 adds the epoch of a member, and 10 takes topic ids instead of names. */
const COMMIT_VERSIONS = { classic: 8, withEpoch: 9, byId: 10 } as const
/** The first versions of OffsetFetch with `requireStable` and with a list of groups. */
const FIRST_STABLE = 7
const FIRST_MANY_GROUPS = 8

/** Offsets by topic and partition. */
export type GroupOffsets = Map<string, Map<number, number>>

export const NO_EPOCH = -1

/** A place in a partition as the group has committed it. */
export interface CommittedPlace {
  readonly offset: number
  /** Of the last record before it, or -1. */
  readonly leaderEpoch: number
  /** Text of the committer's choice. */
  readonly metadata?: string
}

/** A group and its coordinator, which is remembered between requests. */
export interface KnownGroup {
  readonly groupId: string
  readonly coordinator: Coordinator
}

/** What the group has committed, of all topics. Rejects with KafkaError. */
export async function committedOffsets(client: Client, groupId: string): Promise<GroupOffsets> {
  const places = await committedPlaces(client, groupId)
  return new Map(
    Array.from(places, ([topic, partitions]) => [
      topic,
      new Map(Array.from(partitions, ([partition, { offset }]) => [partition, offset])),
    ]),
  )
}

/** The same with leader epochs. */
export async function committedPlaces(
  client: Client,
  groupId: string,
): Promise<Map<string, Map<number, CommittedPlace>>> {
  const found = await askGroupCoordinator(client, groupId, {
    send: (to) => fetchOffsets(client, to, { groupId, topics: null }),
    errorOf: ({ errorCode }) => errorCode,
  })
  if (found.errorCode !== errors.NONE) {
    throw new KafkaError(found.errorCode, `offsets of group ${groupId}`)
  }
  return new Map(
    found.topics.map(({ name, partitions }) => [
      name,
      new Map(
        partitions.map(({ partitionIndex, committedOffset: offset, committedLeaderEpoch }) => [
          partitionIndex,
          { offset, leaderEpoch: committedLeaderEpoch },
        ]),
      ),
    ]),
  )
}

/** What the group has committed in these partitions; those without an offset are left out. While a
 * transaction is about to change one, it rejects with UNSTABLE_OFFSET_COMMIT. */
export async function stablePlaces(
  client: Client,
  { groupId, coordinator }: KnownGroup,
  wanted: ReadonlyMap<string, readonly number[]>,
): Promise<Map<string, Map<number, CommittedPlace>>> {
  const topics = Array.from(wanted, ([name, partitionIndexes]) => ({ name, partitionIndexes }))
  const group = await coordinator.ask({
    send: (to) => fetchOffsets(client, to, { groupId, topics, requireStable: true }),
    errorOf: ({ errorCode }) => errorCode,
  })
  const check = (errorCode: number): void => {
    if (errorCode !== errors.NONE) throw new KafkaError(errorCode, `offsets of group ${groupId}`)
  }
  check(group.errorCode)
  const found = new Map<string, Map<number, CommittedPlace>>()
  for (const { name, partitions } of group.topics) {
    const places = new Map<number, CommittedPlace>()
    found.set(name, places)
    for (const one of partitions) {
      check(one.errorCode)
      const { partitionIndex, committedOffset: offset, committedLeaderEpoch: leaderEpoch } = one
      const metadata = one.metadata ?? ''
      if (offset >= 0) places.set(partitionIndex, { offset, leaderEpoch, metadata })
    }
  }
  return found
}

export interface OffsetQuery {
  readonly groupId: string
  /** null: all topics. */
  readonly topics:
    | readonly { readonly name: string; readonly partitionIndexes: readonly number[] }[]
    | null
  /** Ignored before Apache Kafka 2.5, as by Java's consumer. */
  readonly requireStable?: boolean
}

/** Sends one OffsetFetch for one group, in any version. Error codes are left in the result. */
export async function fetchOffsets(
  client: Client,
  to: number,
  { groupId, topics, requireStable: wantsStable = false }: OffsetQuery,
): Promise<Pick<ResponseOf<typeof OffsetFetch>, 'errorCode' | 'topics'>> {
  const link = await client.link(to)
  const version = link.version(OffsetFetch) ?? 0
  const requireStable = wantsStable && version >= FIRST_STABLE
  const draft =
    version >= FIRST_MANY_GROUPS
      ? { groups: [{ groupId, topics }], requireStable }
      : { groupId, topics, requireStable }
  const reply = await link.call({ api: OffsetFetch, draft, maxVersion: FIRST_MANY_GROUPS })
  return reply.groups[0] ?? reply
}

export interface Committer {
  readonly memberId: string
  /** Its epoch in the consumer protocol. */
  readonly generationId: number
  readonly isOfConsumerProtocol?: boolean
}

/** Commits for a member, or for a group without members. Rejects with KafkaError. */
export function commitOffsets(
  client: Client,
  groupId: string,
  offsets: GroupOffsets,
  committer: Committer = { memberId: '', generationId: -1 },
): Promise<void> {
  const places = new Map(
    Array.from(offsets, ([topic, partitions]) => [
      topic,
      new Map(Array.from(partitions, ([one, offset]) => [one, { offset, leaderEpoch: NO_EPOCH }])),
    ]),
  )
  const coordinator = new Coordinator(client, 'group', groupId)
  return commitPlaces(client, { groupId, coordinator }, places, committer)
}

/** The same with leader epochs. If `topicIds` has the ids of all topics, a broker of Apache Kafka
 * 4.2 or later rejects the offsets of a topic that was recreated since. */
export async function commitPlaces(
  client: Client,
  { groupId, coordinator, topicIds }: KnownGroup & { readonly topicIds?: Map<string, string> },
  places: ReadonlyMap<string, ReadonlyMap<number, CommittedPlace>>,
  committer: Committer,
): Promise<void> {
  const topics = Array.from(places, ([name, partitions]) => ({
    name,
    topicId: topicIds?.get(name) ?? ZERO_UUID,
    partitions: Array.from(partitions, ([partitionIndex, { offset, leaderEpoch, metadata }]) => ({
      partitionIndex,
      committedOffset: offset,
      committedLeaderEpoch: leaderEpoch,
      committedMetadata: metadata ?? '',
    })),
  }))
  const { memberId, generationId: generationIdOrMemberEpoch, isOfConsumerProtocol } = committer
  const draft = { groupId, memberId, generationIdOrMemberEpoch, topics }
  const { classic, withEpoch, byId } = COMMIT_VERSIONS
  const byName = isOfConsumerProtocol === true ? withEpoch : classic
  const maxVersion = topics.every(({ topicId }) => topicId !== ZERO_UUID) ? byId : byName
  const reply = await coordinator.ask({
    send: (to) => client.send(OffsetCommit, draft, { to, maxVersion }),
    errorOf: (answer) => answer.topics[0]?.partitions[0]?.errorCode,
  })
  for (const { name: named, topicId, partitions } of reply.topics) {
    const name = named || topics.find((topic) => topic.topicId === topicId)?.name
    for (const { partitionIndex, errorCode } of partitions) {
      if (errorCode === errors.NONE) continue
      throw new KafkaError(errorCode, `commit of ${name}-${partitionIndex} by group ${groupId}`)
    }
  }
}
