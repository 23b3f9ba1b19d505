// Handles the admin requests for share group offsets, AlterShareGroupOffsets (API 91) and
// DeleteShareGroupOffsets (API 92), and prepares the deletion of a share group. The offsets
// themselves are part of the state that the share coordinator stores.
import { ZERO_UUID } from '../../../../../base/uuid.ts'
import { errors } from '../../../../../protocol/errors.ts'
import { attempt } from '../modern/attempt.ts'
import { draftOf } from '../modern/draft.ts'
import { isRefusal, type Refusal, refuse } from '../modern/refusal.ts'
import { hasGroup, type Turn } from '../shard-state.ts'
import type {
  AlterOffsetsRequest,
  AlterOffsetsResponse,
  DeleteOffsetsRequest,
  DeleteOffsetsResponse,
  PartitionsOfTopic,
  ShareGroupExchange,
  StatesToMake,
} from './messages.ts'
import { type Draft, newDraft, shareGroupOf, write } from './share-group.ts'
import { startDeletion, watchAttempts, writeInitializing } from './states.ts'

type Reply<Kind extends keyof ShareGroupExchange> = ShareGroupExchange[Kind]['reply']

const WELL = { errorCode: errors.NONE, errorMessage: null }
const UNKNOWN = {
  errorCode: errors.UNKNOWN_TOPIC_OR_PARTITION,
  errorMessage: 'This server does not host this topic-partition.',
}
const NOT_EMPTY = refuse(errors.NON_EMPTY_GROUP, 'The group is not empty.')

/** Handles AlterShareGroupOffsets. Creates the group if it does not exist. */
export function alterOffsets(
  turn: Turn,
  request: AlterOffsetsRequest,
): Reply<'share-offsets-alter'> {
  const { groupId } = request
  const result = attempt(turn, () => {
    const draft = emptyGroup(turn, groupId, 'made')
    return isRefusal(draft) ? draft : (negativePartition(turn, request) ?? alter(draft, request))
  })
  if (isRefusal(result)) {
    return { response: { throttleTimeMs: 0, ...result, responses: [] }, toMake: [] }
  }
  watchAttempts(turn, groupId, result.toMake)
  const response = { throttleTimeMs: 0, ...WELL, responses: result.responses }
  return { response, toMake: result.toMake }
}

/**
 * Fails the whole request if it names a negative partition, with the same error code as Apache
 * Kafka.
 */
function negativePartition(turn: Turn, { topics }: AlterOffsetsRequest): Refusal | undefined {
  const { topicsByName } = turn.around.image.cluster
  const found = topics.find(
    ({ topicName, partitions }) =>
      topicsByName.has(topicName) && partitions.some(({ partitionIndex }) => partitionIndex < 0),
  )
  if (found === undefined) return undefined
  return refuse(
    errors.UNKNOWN_SERVER_ERROR,
    `Invalid partition index for topic ${found.topicName}: the index must not be negative.`,
  )
}

function alter(
  draft: Draft,
  { topics }: AlterOffsetsRequest,
): { readonly responses: AlterOffsetsResponse['responses']; readonly toMake: StatesToMake } {
  const { topicsByName } = draft.turn.around.image.cluster
  const stateEpoch = draft.group.epoch
  const toMake: StatesToMake[number][] = []
  const named: Parameters<typeof writeInitializing>[1][number][] = []
  const responses = topics.map(({ topicName, partitions }) => {
    const topic = topicsByName.get(topicName)
    const exists = (index: number): boolean => topic?.partitions[index] !== undefined
    const states = partitions
      .filter(({ partitionIndex }) => exists(partitionIndex))
      .map(({ partitionIndex: partition, startOffset }) => ({ partition, stateEpoch, startOffset }))
    if (topic !== undefined && states.length > 0) {
      toMake.push({ topicId: topic.id, partitions: states })
      named.push({
        topicId: topic.id,
        topicName,
        partitions: states.map(({ partition }) => partition),
      })
    }
    return {
      topicName,
      topicId: topic?.id ?? ZERO_UUID,
      partitions: partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        ...(exists(partitionIndex) ? WELL : UNKNOWN),
      })),
    }
  })
  writeInitializing(draft, named)
  // Naming a topic that exists creates the group, even if none of the named partitions exists.
  const isNew = shareGroupOf(draft.turn.state, draft.groupId) === undefined
  if (isNew && named.length === 0 && responses.some(({ topicId }) => topicId !== ZERO_UUID)) {
    write(draft, 'ShareGroupStatePartitionMetadata', {}, draft.group.states)
  }
  return { responses, toMake }
}

export function deleteOffsets(
  turn: Turn,
  { groupId, topics }: DeleteOffsetsRequest,
): Reply<'share-offsets-delete'> {
  const { topicsByName } = turn.around.image.cluster
  const result = attempt(turn, () => {
    const draft = emptyGroup(turn, groupId, 'refused')
    if (isRefusal(draft)) return draft
    const ids = topics.flatMap(({ topicName }) => topicsByName.get(topicName)?.id ?? [])
    return { toDelete: startDeletion(draft, new Set(ids)) }
  })
  if (isRefusal(result)) {
    return { response: { throttleTimeMs: 0, ...result, responses: [] }, toDelete: [] }
  }
  const going = new Set(result.toDelete.map(({ topicId }) => topicId))
  const responses: DeleteOffsetsResponse['responses'] = topics.flatMap(({ topicName }) => {
    const topic = topicsByName.get(topicName)
    if (topic === undefined) return [{ topicName, topicId: ZERO_UUID, ...UNKNOWN }]
    if (going.has(topic.id)) return []
    const errorMessage = 'There is no offset information to delete.'
    return [{ topicName, topicId: ZERO_UUID, errorCode: UNKNOWN.errorCode, errorMessage }]
  })
  return { response: { throttleTimeMs: 0, ...WELL, responses }, toDelete: result.toDelete }
}

/**
 * Lists the states to delete before a share group is deleted. Other group types have none, so their
 * deletion simply proceeds.
 */
export function prepareDeletion(turn: Turn, groupId: string): Reply<'share-group-delete'> {
  const group = shareGroupOf(turn.state, groupId)
  if (group === undefined) return { errorCode: errors.NONE, toDelete: [] }
  if (group.members.size > 0) return { errorCode: errors.NON_EMPTY_GROUP, toDelete: [] }
  return { errorCode: errors.NONE, toDelete: startDeletion(draftOf(turn, group)) }
}

export function partitionsWithState(turn: Turn, groupId: string): readonly PartitionsOfTopic[] {
  return shareGroupOf(turn.state, groupId)?.states.initializedTopics ?? []
}

function emptyGroup(turn: Turn, groupId: string, missing: 'made' | 'refused'): Draft | Refusal {
  const group = shareGroupOf(turn.state, groupId)
  if (group !== undefined) return group.members.size > 0 ? NOT_EMPTY : draftOf(turn, group)
  if (hasGroup(turn, groupId)) {
    return refuse(errors.GROUP_ID_NOT_FOUND, `Group ${groupId} is not a share group.`)
  }
  if (missing === 'made') return newDraft(turn, groupId)
  return refuse(errors.GROUP_ID_NOT_FOUND, `Group ${groupId} not found.`)
}
