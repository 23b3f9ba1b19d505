// Handles OffsetFetch for one group (API 9, versions 1-10), for either the named partitions or all
// of the group's offsets. An unknown group is not an error, and simply has no offsets. See KIP-447
// (requireStable, v7), KIP-709 (multiple groups, v8) and KIP-848 (member epoch, v9).
import { ZERO_UUID } from '../../../../base/uuid.ts'
import { errors } from '../../../../protocol/errors.ts'
import { trackMemberConnection } from '../group/classic/ghosts.ts'
import type {
  Caller,
  OffsetFetchGroup,
  OffsetFetchResponseGroup,
  OffsetFetchResponseTopic,
} from '../group/messages.ts'
import { modernProtocolOf } from '../group/protocols.ts'
import type { GroupContext } from '../group/shard-state.ts'
import { type OffsetKey, type StoredOffset, getOffset, isPending } from './committed-offsets.ts'

export function fetchOffsets(
  context: GroupContext,
  caller: Caller,
  request: OffsetFetchGroup,
): OffsetFetchResponseGroup {
  const { groupId, memberId } = request
  if (memberId !== null) trackMemberConnection(context, caller, request, memberId)
  const other = modernProtocolOf(context.state, groupId)
  const errorCode = other?.validateFetch(context, request) ?? errors.NONE
  if (errorCode !== errors.NONE) return { groupId, topics: [], errorCode }
  const topics = request.topics === null ? fetchAll(context, request) : fetchNamed(context, request)
  return { groupId, topics, errorCode: errors.NONE }
}

type ResponsePartition = OffsetFetchResponseTopic['partitions'][number]

function fetchNamed(context: GroupContext, request: OffsetFetchGroup): OffsetFetchResponseTopic[] {
  const { offsets } = context.state.hard
  return (request.topics ?? []).map(({ name, topicId, partitionIndexes }) => ({
    name,
    topicId,
    partitions: partitionIndexes.map((partition): ResponsePartition => {
      const expectedId = topicId === ZERO_UUID ? currentId(context, name) : topicId
      const key = { group: request.groupId, topic: name, partition }
      if (isUnstable(context, request, key))
        return noOffset(partition, errors.UNSTABLE_OFFSET_COMMIT)
      const stored = getOffset(offsets.byGroup, key)
      if (stored === undefined || isOfAnotherTopic(stored, expectedId))
        return noOffset(partition, errors.NONE)
      return toResponsePartition(partition, stored)
    }),
  }))
}

function fetchAll(context: GroupContext, request: OffsetFetchGroup): OffsetFetchResponseTopic[] {
  const { groupId: group } = request
  const byTopic = context.state.hard.offsets.byGroup.get(group) ?? new Map<string, never>()
  return [...byTopic].flatMap(([topic, offsets]) => {
    const partitions = [...offsets].flatMap(([partition, stored]): ResponsePartition[] => {
      if (isUnstable(context, request, { group, topic, partition }))
        return [noOffset(partition, errors.UNSTABLE_OFFSET_COMMIT)]
      if (isOfAnotherTopic(stored, currentId(context, topic))) return []
      return [toResponsePartition(partition, stored)]
    })
    return partitions.length === 0 ? [] : [{ name: topic, topicId: ZERO_UUID, partitions }]
  })
}

function isUnstable(context: GroupContext, request: OffsetFetchGroup, key: OffsetKey): boolean {
  return request.requireStable && isPending(context.state.hard.offsets, key)
}

/**
 * Returns whether the topic was deleted and recreated after the commit. Such an offset is still
 * stored if no coordinator of the group was running when the topic was deleted.
 */
function isOfAnotherTopic(stored: StoredOffset, topicId: string): boolean {
  return stored.topicId !== ZERO_UUID && topicId !== ZERO_UUID && stored.topicId !== topicId
}

/** Returns the ID of the topic that has the name now, or ZERO_UUID if there is none. */
function currentId(context: GroupContext, topic: string): string {
  return context.environment.image.cluster.topicsByName.get(topic)?.id ?? ZERO_UUID
}

function toResponsePartition(partitionIndex: number, stored: StoredOffset): ResponsePartition {
  return {
    partitionIndex,
    committedOffset: stored.offset,
    committedLeaderEpoch: stored.leaderEpoch,
    metadata: stored.metadata,
    errorCode: errors.NONE,
  }
}

function noOffset(partitionIndex: number, errorCode: number): ResponsePartition {
  return {
    partitionIndex,
    committedOffset: -1,
    committedLeaderEpoch: -1,
    metadata: '',
    errorCode,
  }
}
