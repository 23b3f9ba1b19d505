// Handles the admin requests for share group offsets, AlterShareGroupOffsets (API 91) and
// DeleteShareGroupOffsets (API 92), and prepares the deletion of a share group. The offsets
// themselves are part of the state that the share coordinator stores.
import { ZERO_UUID } from '../../../../../base/uuid.ts'
import { defaultError, defaultMessages, errors } from '../../../../../protocol/errors.ts'
import { runOrRollBack } from '../modern/attempt.ts'
import { draftOf } from '../modern/draft.ts'
import { isGroupError, type GroupError, groupError } from '../modern/group-error.ts'
import { hasGroup, type GroupContext } from '../shard-state.ts'
import type {
  AlterOffsetsRequest,
  AlterOffsetsResponse,
  DeleteOffsetsRequest,
  DeleteOffsetsResponse,
  PartitionsOfTopic,
  ShareGroupExchange,
  StatesToInitialize,
} from './messages.ts'
import { type Draft, newDraft, shareGroupOf, write } from './share-group.ts'
import { startDeletion, startInitializeTimers, writeInitializing } from './states.ts'

type Response<Kind extends keyof ShareGroupExchange> = ShareGroupExchange[Kind]['response']

const SUCCESS = { errorCode: errors.NONE, errorMessage: null }
const UNKNOWN = defaultError('UNKNOWN_TOPIC_OR_PARTITION')
const NOT_EMPTY = groupError(errors.NON_EMPTY_GROUP, defaultMessages.NON_EMPTY_GROUP)

/** Handles AlterShareGroupOffsets. Creates the group if it does not exist. */
export function alterOffsets(
  context: GroupContext,
  request: AlterOffsetsRequest,
): Response<'share-offsets-alter'> {
  const { groupId } = request
  const result = runOrRollBack(context, () => {
    const draft = requireEmptyGroup(context, groupId, 'create')
    return isGroupError(draft)
      ? draft
      : (negativePartitionError(context, request) ?? alter(draft, request))
  })
  if (isGroupError(result)) {
    return { response: { throttleTimeMs: 0, ...result, responses: [] }, toInitialize: [] }
  }
  startInitializeTimers(context, groupId, result.toInitialize)
  const response = { throttleTimeMs: 0, ...SUCCESS, responses: result.responses }
  return { response, toInitialize: result.toInitialize }
}

/**
 * Fails the whole request if it names a negative partition, with the same error code as Apache
 * Kafka.
 */
function negativePartitionError(
  context: GroupContext,
  { topics }: AlterOffsetsRequest,
): GroupError | undefined {
  const { topicsByName } = context.environment.image.cluster
  const found = topics.find(
    ({ topicName, partitions }) =>
      topicsByName.has(topicName) && partitions.some(({ partitionIndex }) => partitionIndex < 0),
  )
  if (found === undefined) return undefined
  return groupError(
    errors.UNKNOWN_SERVER_ERROR,
    `Invalid partition index for topic ${found.topicName}: the index must not be negative.`,
  )
}

function alter(
  draft: Draft,
  { topics }: AlterOffsetsRequest,
): {
  readonly responses: AlterOffsetsResponse['responses']
  readonly toInitialize: StatesToInitialize
} {
  const { topicsByName } = draft.context.environment.image.cluster
  const stateEpoch = draft.group.epoch
  const toInitialize: StatesToInitialize[number][] = []
  const named: Parameters<typeof writeInitializing>[1][number][] = []
  const responses = topics.map(({ topicName, partitions }) => {
    const topic = topicsByName.get(topicName)
    const exists = (index: number): boolean => topic?.partitions[index] !== undefined
    const states = partitions
      .filter(({ partitionIndex }) => exists(partitionIndex))
      .map(({ partitionIndex: partition, startOffset }) => ({ partition, stateEpoch, startOffset }))
    if (topic !== undefined && states.length > 0) {
      toInitialize.push({ topicId: topic.id, partitions: states })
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
        ...(exists(partitionIndex) ? SUCCESS : UNKNOWN),
      })),
    }
  })
  writeInitializing(draft, named)
  // Naming a topic that exists creates the group, even if none of the named partitions exists.
  const isNew = shareGroupOf(draft.context.state, draft.groupId) === undefined
  if (isNew && named.length === 0 && responses.some(({ topicId }) => topicId !== ZERO_UUID)) {
    write(draft, 'ShareGroupStatePartitionMetadata', {}, draft.group.states)
  }
  return { responses, toInitialize }
}

export function deleteOffsets(
  context: GroupContext,
  { groupId, topics }: DeleteOffsetsRequest,
): Response<'share-offsets-delete'> {
  const { topicsByName } = context.environment.image.cluster
  const result = runOrRollBack(context, () => {
    const draft = requireEmptyGroup(context, groupId, 'reject')
    if (isGroupError(draft)) return draft
    const ids = topics.flatMap(({ topicName }) => topicsByName.get(topicName)?.id ?? [])
    return { toDelete: startDeletion(draft, new Set(ids)) }
  })
  if (isGroupError(result)) {
    return { response: { throttleTimeMs: 0, ...result, responses: [] }, toDelete: [] }
  }
  const deleting = new Set(result.toDelete.map(({ topicId }) => topicId))
  const responses: DeleteOffsetsResponse['responses'] = topics.flatMap(({ topicName }) => {
    const topic = topicsByName.get(topicName)
    if (topic === undefined) return [{ topicName, topicId: ZERO_UUID, ...UNKNOWN }]
    if (deleting.has(topic.id)) return []
    const errorMessage = 'There is no offset information to delete.'
    return [{ topicName, topicId: ZERO_UUID, errorCode: UNKNOWN.errorCode, errorMessage }]
  })
  return { response: { throttleTimeMs: 0, ...SUCCESS, responses }, toDelete: result.toDelete }
}

/**
 * Marks the share partition states of an empty share group as being deleted, and returns them. They
 * must be deleted before the group. Other group types have no such states, so their deletion simply
 * proceeds.
 */
export function prepareDeletion(
  context: GroupContext,
  groupId: string,
): Response<'share-group-delete'> {
  const group = shareGroupOf(context.state, groupId)
  if (group === undefined) return { errorCode: errors.NONE, toDelete: [] }
  if (group.members.size > 0) return { errorCode: errors.NON_EMPTY_GROUP, toDelete: [] }
  return { errorCode: errors.NONE, toDelete: startDeletion(draftOf(context, group)) }
}

export function partitionsWithState(
  context: GroupContext,
  groupId: string,
): readonly PartitionsOfTopic[] {
  return shareGroupOf(context.state, groupId)?.states.initializedTopics ?? []
}

function requireEmptyGroup(
  context: GroupContext,
  groupId: string,
  ifMissing: 'create' | 'reject',
): Draft | GroupError {
  const group = shareGroupOf(context.state, groupId)
  if (group !== undefined) return group.members.size > 0 ? NOT_EMPTY : draftOf(context, group)
  if (hasGroup(context, groupId)) {
    return groupError(errors.GROUP_ID_NOT_FOUND, `Group ${groupId} is not a share group.`)
  }
  if (ifMissing === 'create') return newDraft(context, groupId)
  return groupError(errors.GROUP_ID_NOT_FOUND, `Group ${groupId} not found.`)
}
