// Handles CreatePartitions (KIP-195). The partition count can only increase, and new partitions get
// the topic's existing replication factor.
import { pushAll } from '../../../base/arrays.ts'
import type { Random } from '../../../base/random.ts'
import { errors } from '../../../protocol/errors.ts'
import { apiError, NO_ERROR, type ApiError } from './api-error.ts'
import {
  type CreationPermissions,
  noActiveBrokerError,
  manualAssignmentError,
  MAX_PARTITIONS_PER_REQUEST,
  newPartition,
  placePartitions,
} from './create-topics.ts'
import type { TopicImage } from './image.ts'
import type { CreatePartitionsRequest, CreatePartitionsResponse } from './messages.ts'
import { quotaError } from './mutation-quota.ts'
import type { MetadataRecord } from './records.ts'
import type { MetadataState } from './state.ts'

type CreatePartitionsTopic = CreatePartitionsRequest['topics'][number]

export interface CreatePartitionsContext {
  readonly random: Random
  readonly permissions: CreationPermissions
}

export function createPartitions(
  state: MetadataState,
  request: CreatePartitionsRequest,
  context: CreatePartitionsContext,
): { readonly records: readonly MetadataRecord[]; readonly response: CreatePartitionsResponse } {
  const counts = new Map<string, number>()
  for (const { name } of request.topics) counts.set(name, (counts.get(name) ?? 0) + 1)
  const named = request.topics.filter(({ name }) => counts.get(name) === 1)
  const single = named.filter(({ name }) => context.permissions.authorize('ALTER', 'TOPIC', name))
  const results: CreatePartitionsResponse['results'][number][] = []
  for (const [name, count] of counts) {
    if (count === 1) continue
    const errorMessage = 'Duplicate topic name.'
    results.push({ name, errorCode: errors.INVALID_REQUEST, errorMessage })
  }
  for (const topic of named) {
    if (single.includes(topic)) continue
    results.push({
      name: topic.name,
      errorCode: errors.TOPIC_AUTHORIZATION_FAILED,
      errorMessage: null,
    })
  }
  const tooMany = tooManyPartitions(state, single)
  const records: MetadataRecord[] = []
  for (const topic of single) {
    const grown = tooMany ?? addPartitions(state, topic, context)
    const { code, message } = Array.isArray(grown) ? NO_ERROR : grown
    if (Array.isArray(grown)) pushAll(records, grown)
    results.push({ name: topic.name, errorCode: code, errorMessage: message })
  }
  return {
    records: request.validateOnly ? [] : records,
    response: { throttleTimeMs: 0, results },
  }
}

function tooManyPartitions(
  state: MetadataState,
  topics: readonly CreatePartitionsTopic[],
): ApiError | undefined {
  let total = 0
  for (const { name, count } of topics) {
    const known = state.topicsByName.get(name)
    if (known !== undefined) total += Math.max(0, count - known.partitions.length)
  }
  if (total <= MAX_PARTITIONS_PER_REQUEST) return undefined
  const text = 'Excessively large number of additional partitions per request.'
  return apiError(errors.POLICY_VIOLATION, text)
}

function addPartitions(
  state: MetadataState,
  requested: CreatePartitionsTopic,
  { random, permissions }: CreatePartitionsContext,
): MetadataRecord[] | ApiError {
  const topic = state.topicsByName.get(requested.name)
  if (topic === undefined) {
    return apiError(errors.UNKNOWN_TOPIC_OR_PARTITION, null)
  }
  const currentCount = topic.partitions.length
  if (requested.count === currentCount) {
    return apiError(errors.INVALID_PARTITIONS, `Topic already has ${currentCount} partition(s).`)
  }
  if (requested.count < currentCount) {
    const text =
      `The topic ${requested.name} currently has ${currentCount} partition(s); ` +
      `${requested.count} would not be an increase.`
    return apiError(errors.INVALID_PARTITIONS, text)
  }
  const assignment = assign(state, topic, requested, random)
  if (!Array.isArray(assignment)) return assignment
  const exhausted = quotaError(permissions.mutations, assignment.length)
  if (exhausted !== undefined) return exhausted
  return assignment.map((replicas, i) =>
    newPartition(state, { topicId: topic.id, index: currentCount + i, replicas }),
  )
}

function assign(
  state: MetadataState,
  topic: TopicImage,
  requested: CreatePartitionsTopic,
  random: Random,
): (readonly number[])[] | ApiError {
  const first = topic.partitions.length
  const additional = requested.count - first
  const factor = topic.partitions[0]!.replicas.length
  if (requested.assignments === null)
    return placePartitions(state, { count: additional, factor }, random)
  if (requested.assignments.length !== additional) {
    const text =
      `Attempted to add ${additional} additional partition(s), ` +
      `but only ${requested.assignments.length} assignment(s) were specified.`
    return apiError(errors.INVALID_REPLICA_ASSIGNMENT, text)
  }
  const assignment: (readonly number[])[] = []
  for (const { brokerIds } of requested.assignments) {
    const index = first + assignment.length
    const error =
      manualAssignmentError(state, { brokerIds, factor }) ??
      noActiveBrokerError(state, { index, brokerIds })
    if (error !== undefined) return error
    assignment.push(brokerIds)
  }
  return assignment
}
