// Handles AlterPartitionReassignments and ListPartitionReassignments (KIP-455, KIP-860), which
// start, replace, cancel and list reassignments. Each partition gets its own result, with Apache
// Kafka's error codes and messages.
import { errors } from '../../../protocol/errors.ts'
import { apiError, NO_ERROR, type ApiError } from './api-error.ts'
import { manualAssignmentError } from './create-topics.ts'
import type { PartitionImage, TopicImage } from './image.ts'
import type {
  AlterPartitionReassignmentsRequest,
  AlterPartitionReassignmentsResponse,
  ListPartitionReassignmentsRequest,
  ListPartitionReassignmentsResponse,
} from './messages.ts'
import { electionOf, partitionChange } from './partition-change.ts'
import { isReassigning, revertReassignment, startReassignment } from './reassignment.ts'
import type { MetadataRecord } from './records.ts'
import type { MetadataState } from './state.ts'
import type { ConfigValidators } from './validators.ts'

type Outcome = { readonly error: ApiError } | { readonly record: MetadataRecord | undefined }

export function alterPartitionReassignments(
  state: MetadataState,
  request: AlterPartitionReassignmentsRequest,
  validators: ConfigValidators,
): {
  readonly records: readonly MetadataRecord[]
  readonly response: AlterPartitionReassignmentsResponse
} {
  const { allowReplicationFactorChange } = request
  const records: MetadataRecord[] = []
  const responses = request.topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex, replicas }) => {
      const topic = state.topicsByName.get(name)
      const partition = topic?.partitions[partitionIndex]
      const outcome =
        topic === undefined || partition === undefined
          ? unknownPartition(topic, name, partitionIndex)
          : replicas === null
            ? cancelReassignment(state, { topic, partition }, validators)
            : reassignPartition(state, partition, { replicas, allowReplicationFactorChange })
      if ('record' in outcome && outcome.record !== undefined) records.push(outcome.record)
      const { code, message } = 'error' in outcome ? outcome.error : NO_ERROR
      return { partitionIndex, errorCode: code, errorMessage: message }
    }),
  }))
  const response = {
    throttleTimeMs: 0,
    allowReplicationFactorChange,
    errorCode: errors.NONE,
    errorMessage: null,
    responses,
  }
  return { records, response }
}

function unknownPartition(topic: TopicImage | undefined, name: string, index: number): Outcome {
  const text =
    topic === undefined
      ? `Unable to find a topic named ${name}.`
      : `Unable to find partition ${name}:${index}.`
  return { error: apiError(errors.UNKNOWN_TOPIC_OR_PARTITION, text) }
}

function reassignPartition(
  state: MetadataState,
  partition: PartitionImage,
  request: {
    readonly replicas: readonly number[]
    readonly allowReplicationFactorChange: boolean
  },
): Outcome {
  const { replicas, allowReplicationFactorChange } = request
  const fault = manualAssignmentError(state, { brokerIds: replicas, factor: undefined })
  if (fault !== undefined) return { error: fault }
  const factor = replicationFactorOf(partition)
  if (!allowReplicationFactorChange && factor !== replicas.length) {
    const text = `The replication factor is changed from ${factor} to ${replicas.length}`
    return { error: apiError(errors.INVALID_REPLICATION_FACTOR, text) }
  }
  const assignment = startReassignment(partition, replicas)
  return { record: partitionChange(state, partition, { assignment, election: 'online' }) }
}

/**
 * Returns the replication factor that the partition will have once any ongoing reassignment
 * completes.
 */
function replicationFactorOf({ replicas, removingReplicas }: PartitionImage): number {
  return replicas.filter((id) => !removingReplicas.includes(id)).length
}

function cancelReassignment(
  state: MetadataState,
  { topic, partition }: { readonly topic: TopicImage; readonly partition: PartitionImage },
  validators: ConfigValidators,
): Outcome {
  if (!isReassigning(partition)) {
    return { error: apiError(errors.NO_REASSIGNMENT_IN_PROGRESS, null) }
  }
  const { assignment, isr, isUnclean } = revertReassignment(partition)
  const election = electionOf(state, topic.name, validators)
  if (isUnclean && election !== 'unclean') {
    const text =
      `Unable to revert partition assignment for ${topic.name}:${partition.index} because ` +
      'it would require an unclean leader election.'
    return { error: apiError(errors.INVALID_REPLICA_ASSIGNMENT, text) }
  }
  return { record: partitionChange(state, partition, { assignment, isr, election }) }
}

export function listPartitionReassignments(
  state: MetadataState,
  request: ListPartitionReassignmentsRequest,
): ListPartitionReassignmentsResponse {
  const requested =
    request.topics === null
      ? Array.from(state.topicsByName.values(), (topic) => ({ topic, indexes: null }))
      : request.topics.flatMap(({ name, partitionIndexes: indexes }) => {
          const topic = state.topicsByName.get(name)
          return topic === undefined ? [] : [{ topic, indexes }]
        })
  const topics = requested.map(({ topic, indexes }) => ({
    name: topic.name,
    partitions: topic.partitions
      .filter((one) => isReassigning(one) && (indexes === null || indexes.includes(one.index)))
      .map(({ index: partitionIndex, replicas, addingReplicas, removingReplicas }) => {
        return { partitionIndex, replicas, addingReplicas, removingReplicas }
      }),
  }))
  return {
    throttleTimeMs: 0,
    errorCode: errors.NONE,
    errorMessage: null,
    topics: topics.filter(({ partitions }) => partitions.length > 0),
  }
}
