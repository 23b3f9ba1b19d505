// Fetches, commits and deletes the offsets of a consumer group.
import { ZERO_UUID } from '../../../base/uuid.ts'
import { OffsetCommit } from '../../../protocol/api/08-offset-commit.ts'
import { OffsetFetch } from '../../../protocol/api/09-offset-fetch.ts'
import { DescribeConfigs } from '../../../protocol/api/32-describe-configs.ts'
import { OffsetDelete } from '../../../protocol/api/47-offset-delete.ts'
import { EVICTION_PREVIEW, RESOURCE_BROKER } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestDraft, ResponseOf } from '../../../protocol/schema/message.ts'
import type { Client } from '../client.ts'
import { Coordinator, sendToGroupCoordinator } from '../connection/coordinator.ts'
import { KafkaError } from '../errors.ts'
import { byTopic, type TopicPartition } from '../topic-partition.ts'
import { firstFailure, flatPartitions } from './requests.ts'
import { requireWhole, sendForGroups } from './retries.ts'

/**
 * OffsetCommit versions. Version 9 adds the member epoch, and version 10 uses topic ids instead of
 * names.
 */
const COMMIT_VERSIONS = { classic: 8, withEpoch: 9, byId: 10 } as const
/** The first versions of OffsetFetch with `requireStable` and with a list of groups. */
const REQUIRE_STABLE_VERSION = 7
const BATCHED_GROUPS_VERSION = 8

/** Offsets by topic and partition. */
export type GroupOffsets = Map<string, Map<number, number>>

export const NO_EPOCH = -1

/** An offset with its leader epoch and metadata, like OffsetAndMetadata in the Java client. */
export interface OffsetAndMetadata {
  readonly offset: number
  /** The leader epoch of the last record before the offset, or -1 if it is unknown. */
  readonly leaderEpoch: number
  /** Arbitrary text that is stored with the committed offset. */
  readonly metadata?: string
}

/** A group id with its cached coordinator. */
export interface GroupWithCoordinator {
  readonly groupId: string
  readonly coordinator: Coordinator
}

/**
 * Returns the group's committed offsets for all topics. Rejects with KafkaError, PeerError or
 * ClientError.
 */
export async function committedOffsets(client: Client, groupId: string): Promise<GroupOffsets> {
  const places = await committedOffsetsAndMetadata(client, groupId)
  return new Map(
    Array.from(places, ([topic, partitions]) => [
      topic,
      new Map(Array.from(partitions, ([partition, { offset }]) => [partition, offset])),
    ]),
  )
}

/** Like `committedOffsets`, but also returns the leader epoch and metadata of each offset. */
export async function committedOffsetsAndMetadata(
  client: Client,
  groupId: string,
): Promise<Map<string, Map<number, OffsetAndMetadata>>> {
  const found = await sendToGroupCoordinator(client, groupId, {
    send: async (to) => (await sendOffsetFetch(client, to, [groupId]))[0]!,
  })
  if (found.errorCode !== errors.NONE) {
    throw new KafkaError(found.errorCode, `Failed to fetch the offsets of group ${groupId}`)
  }
  return offsetsIn(requireWhole(found, `Failed to fetch the offsets of group ${groupId}`), true)
}

/**
 * Returns the group's committed offsets for the given partitions, omitting partitions that have
 * none. Rejects with UNSTABLE_OFFSET_COMMIT while an open transaction has a pending commit for one
 * of them.
 */
export async function fetchStableOffsets(
  client: Client,
  { groupId, coordinator }: GroupWithCoordinator,
  wanted: ReadonlyMap<string, readonly number[]>,
): Promise<Map<string, Map<number, OffsetAndMetadata>>> {
  const topics = Array.from(wanted, ([name, partitionIndexes]) => ({ name, partitionIndexes }))
  const group = await coordinator.request({
    send: async (to) =>
      (await sendOffsetFetch(client, to, [groupId], { topics, requireStable: true }))[0]!,
  })
  const failed = firstFailure([group, ...flatPartitions(group.topics)])
  if (failed === undefined) return offsetsIn(group)
  throw new KafkaError(failed.errorCode, `Failed to fetch the offsets of group ${groupId}`)
}

/** Indexes a response by topic and partition. A negative offset means that the group has none. */
export function offsetsIn(
  { topics }: FetchedOffsets,
  keepsNegative = false,
): Map<string, Map<number, OffsetAndMetadata>> {
  const found = new Map(topics.map(({ name }) => [name, new Map<number, OffsetAndMetadata>()]))
  for (const { topic, partition, ...one } of flatPartitions(topics)) {
    const { committedOffset: offset, committedLeaderEpoch: leaderEpoch, metadata } = one
    if (offset >= 0 || keepsNegative)
      found.get(topic)!.set(partition, { offset, leaderEpoch, metadata: metadata ?? '' })
  }
  return found
}

interface OffsetQuery {
  /** The partitions to query. Default: those of all topics. */
  readonly topics?:
    | readonly { readonly name: string; readonly partitionIndexes: readonly number[] }[]
    | null
  /**
   * Fail if a transactional offset commit is pending. As in Java's consumer, this is ignored for
   * brokers before Apache Kafka 2.5.
   */
  readonly requireStable?: boolean
}

type FetchedOffsets = Pick<ResponseOf<typeof OffsetFetch>, 'errorCode' | 'topics'> & {
  readonly groupId: string
}

/**
 * Fetches the offsets of groups that broker `to` coordinates, in one request if the broker supports
 * that. The caller must check the results for permanent errors.
 */
export function fetchOffsets(
  client: Client,
  to: number,
  groupIds: readonly string[],
  query: OffsetQuery = {},
): Promise<readonly FetchedOffsets[]> {
  return sendForGroups(client, to, groupIds, (node, ids) =>
    sendOffsetFetch(client, node, ids, query),
  )
}

async function sendOffsetFetch(
  client: Client,
  to: number,
  groupIds: readonly string[],
  { topics = null, requireStable: wantsStable = false }: OffsetQuery = {},
): Promise<readonly FetchedOffsets[]> {
  const link = await client.link(to)
  const version = link.version(OffsetFetch) ?? 0
  const requireStable = wantsStable && version >= REQUIRE_STABLE_VERSION
  const send = (draft: RequestDraft<typeof OffsetFetch>) =>
    link.call({ api: OffsetFetch, draft, maxVersion: BATCHED_GROUPS_VERSION })
  const groups = groupIds.map((groupId) => ({ groupId, topics }))
  if (version >= BATCHED_GROUPS_VERSION) return (await send({ groups, requireStable })).groups
  const results = []
  for (const group of groups)
    results.push({ ...(await send({ ...group, requireStable })), groupId: group.groupId })
  return results
}

/** Returns the result of each partition, which is the group's error code if it has one. */
export async function deleteGroupOffsets(
  client: Client,
  groupId: string,
  wanted: readonly TopicPartition[],
): Promise<(TopicPartition & { readonly errorCode: number })[]> {
  const topics = Array.from(byTopic(wanted), ([name, all]) => {
    return { name, partitions: all.map(({ partition }) => ({ partitionIndex: partition })) }
  })
  const response = await sendToGroupCoordinator(client, groupId, {
    send: (to) => client.send(OffsetDelete, { groupId, topics }, { to }),
  })
  if (response.errorCode === errors.NONE) return flatPartitions(response.topics)
  return wanted.map((one) => ({ ...one, errorCode: response.errorCode }))
}

export interface ConsumerGroupMetadata {
  readonly memberId: string
  /** The group generation, or the member epoch in the consumer protocol. */
  readonly generationId: number
  readonly isOfConsumerProtocol?: boolean
}

/**
 * Commits offsets on behalf of a member. Without `committer`, the group must have no members.
 * Rejects with KafkaError, PeerError or ClientError.
 */
export function commitOffsets(
  client: Client,
  groupId: string,
  offsets: GroupOffsets,
  committer: ConsumerGroupMetadata = { memberId: '', generationId: -1 },
): Promise<void> {
  const places = new Map(
    Array.from(offsets, ([topic, partitions]) => [
      topic,
      new Map(Array.from(partitions, ([one, offset]) => [one, { offset, leaderEpoch: NO_EPOCH }])),
    ]),
  )
  const coordinator = new Coordinator(client, 'group', groupId)
  return commitOffsetsAndMetadata(client, { groupId, coordinator }, places, committer)
}

/**
 * Describes a group before a reset of its offsets. An active group first gets an empty commit, at
 * which Samsa evicts members that have all disconnected. Apache Kafka ignores that commit. A dry
 * run asks instead, and returns the state that the group would have.
 */
export async function describeForReset<Group extends string | { state: string } | undefined>(
  client: Client,
  groupId: string,
  describe: () => Promise<Group>,
  isDryRun = false,
): Promise<Group> {
  const group = await describe()
  const state = typeof group === 'object' ? group.state : group
  if (state === undefined || state === 'Empty' || state === 'Dead') return group
  const preview = isDryRun ? await wouldEvictAll(client, groupId) : undefined
  if (preview === false) return group
  if (preview) return (typeof group === 'object' ? { ...group, state: 'Empty' } : 'Empty') as Group
  await commitOffsets(client, groupId, new Map())
  return describe()
}

/** Returns undefined if the broker lacks this query, as Apache Kafka does. */
async function wouldEvictAll(client: Client, groupId: string): Promise<boolean | undefined> {
  const resource = { resourceType: RESOURCE_BROKER, resourceName: EVICTION_PREVIEW + groupId }
  const draft = { resources: [{ ...resource, configurationKeys: null }] }
  const response = await sendToGroupCoordinator(client, groupId, {
    send: (to) => client.send(DescribeConfigs, draft, { to }),
    errorOf: ({ results }) => results[0]?.errorCode,
  }).catch(() => undefined)
  const value = response?.results[0]?.configs[0]?.value
  return value === undefined ? undefined : value === 'true'
}

/**
 * Like `commitOffsets`, but also commits leader epochs. If `topicIds` has the ids of all topics,
 * brokers from Apache Kafka 4.2 on reject the offsets of a topic that has been recreated.
 */
export async function commitOffsetsAndMetadata(
  client: Client,
  {
    groupId,
    coordinator,
    topicIds,
  }: GroupWithCoordinator & { readonly topicIds?: Map<string, string> },
  places: ReadonlyMap<string, ReadonlyMap<number, OffsetAndMetadata>>,
  committer: ConsumerGroupMetadata,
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
  const response = await coordinator.request({
    send: (to) => client.send(OffsetCommit, draft, { to, maxVersion }),
  })
  for (const { name: named, topicId, partitions } of response.topics) {
    const name = named || topics.find((topic) => topic.topicId === topicId)?.name
    for (const { partitionIndex, errorCode } of partitions) {
      if (errorCode === errors.NONE) continue
      throw new KafkaError(
        errorCode,
        `Failed to commit the offset of ${name}-${partitionIndex} for group ${groupId}`,
      )
    }
  }
}
