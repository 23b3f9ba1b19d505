// Offsets that a consumer group has committed.
import { OffsetCommit } from '../../protocol/api/08-offset-commit.ts'
import { OffsetFetch } from '../../protocol/api/09-offset-fetch.ts'
import { errors } from '../../protocol/errors.ts'
import { askGroupCoordinator, Coordinator } from './admin.ts'
import type { Client } from './client.ts'
import { KafkaError } from './errors.ts'

/** Versions that name topics, not their ids. */
const BY_NAME = { version: 8 }
/** The first that takes the epoch of a member, and the newest that names topics. */
const WITH_EPOCH = { version: 9 }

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
  const draft = { groups: [{ groupId, topics: null }] }
  const reply = await askGroupCoordinator(client, groupId, {
    send: (to) => client.send(OffsetFetch, draft, { to, ...BY_NAME }),
    errorOf: ({ groups }) => groups[0]!.errorCode,
  })
  const found = reply.groups[0]!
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
  const draft = { groups: [{ groupId, topics }], requireStable: true }
  const { groups } = await coordinator.ask({
    send: (to) => client.send(OffsetFetch, draft, { to, ...BY_NAME }),
    errorOf: (reply) => reply.groups[0]!.errorCode,
  })
  const check = (errorCode: number): void => {
    if (errorCode !== errors.NONE) throw new KafkaError(errorCode, `offsets of group ${groupId}`)
  }
  check(groups[0]!.errorCode)
  const found = new Map<string, Map<number, CommittedPlace>>()
  for (const { name, partitions } of groups[0]!.topics) {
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

/** The same with leader epochs. */
export async function commitPlaces(
  client: Client,
  { groupId, coordinator }: KnownGroup,
  places: ReadonlyMap<string, ReadonlyMap<number, CommittedPlace>>,
  committer: Committer,
): Promise<void> {
  const topics = Array.from(places, ([name, partitions]) => ({
    name,
    partitions: Array.from(partitions, ([partitionIndex, { offset, leaderEpoch, metadata }]) => ({
      partitionIndex,
      committedOffset: offset,
      committedLeaderEpoch: leaderEpoch,
      committedMetadata: metadata ?? '',
    })),
  }))
  const { memberId, generationId: generationIdOrMemberEpoch, isOfConsumerProtocol } = committer
  const draft = { groupId, memberId, generationIdOrMemberEpoch, topics }
  const version = isOfConsumerProtocol === true ? WITH_EPOCH : BY_NAME
  const reply = await coordinator.ask({
    send: (to) => client.send(OffsetCommit, draft, { to, ...version }),
    errorOf: (answer) => answer.topics[0]?.partitions[0]?.errorCode,
  })
  for (const { name, partitions } of reply.topics) {
    for (const { partitionIndex, errorCode } of partitions) {
      if (errorCode === errors.NONE) continue
      throw new KafkaError(errorCode, `commit of ${name}-${partitionIndex} by group ${groupId}`)
    }
  }
}
