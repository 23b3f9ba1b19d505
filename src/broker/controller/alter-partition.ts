// Handles AlterPartition, with which a partition leader changes the ISR. The checks run in Apache
// Kafka's order, and the response contains the resulting partition state.
import { ZERO_UUID } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'
import { brokerEpochError } from './brokers.ts'
import type { PartitionImage } from './image.ts'
import type { AlterPartitionRequest, AlterPartitionResponse } from './messages.ts'
import { electionOf, isActive, partitionChange } from './partition-change.ts'
import type { MetadataRecord } from './records.ts'
import type { MetadataState } from './state.ts'
import { applyChangeRecord } from './topics.ts'
import type { ConfigValidators } from './validators.ts'

type PartitionRequest = AlterPartitionRequest['topics'][number]['partitions'][number]
type PartitionResult = AlterPartitionResponse['topics'][number]['partitions'][number]

export function alterPartition(
  state: MetadataState,
  request: AlterPartitionRequest,
  validators: ConfigValidators,
): { readonly records: readonly MetadataRecord[]; readonly response: AlterPartitionResponse } {
  const { brokerId, brokerEpoch } = request
  const errorCode = brokerEpochError(state, brokerId, brokerEpoch)
  if (errorCode !== 0)
    return { records: [], response: { throttleTimeMs: 0, errorCode, topics: [] } }
  const records: MetadataRecord[] = []
  const topics = request.topics.map(({ topicId, partitions }) => ({
    topicId: topicId ?? ZERO_UUID,
    partitions: partitions.map((requested): PartitionResult => {
      const topic = state.topicsById.get(topicId)
      if (topic === undefined) return rejected(requested, errors.UNKNOWN_TOPIC_ID)
      const partition = topic.partitions[requested.partitionIndex]
      if (partition === undefined) return rejected(requested, errors.UNKNOWN_TOPIC_OR_PARTITION)
      const rejection = validateIsrChange(state, brokerId, partition, requested)
      if (rejection !== errors.NONE) return rejected(requested, rejection)
      const record = partitionChange(state, partition, {
        isr: membersOf(requested).map((member) => member.brokerId),
        election: electionOf(state, topic.name, validators),
        leaderRecoveryState: requested.leaderRecoveryState,
      })
      if (record === undefined) return successResult(partition)
      records.push(record)
      const after = applyChangeRecord(partition, record.value)
      // Completing a reassignment can move the leadership. The change is still applied, but the
      // requesting broker has to learn the new state from the metadata.
      return after.leader === brokerId
        ? successResult(after)
        : rejected(requested, errors.NEW_LEADER_ELECTED)
    }),
  }))
  return { records, response: { throttleTimeMs: 0, errorCode: errors.NONE, topics } }
}

function validateIsrChange(
  state: MetadataState,
  brokerId: number,
  partition: PartitionImage,
  request: PartitionRequest,
): number {
  const { leader, leaderEpoch, partitionEpoch, replicas } = partition
  if (request.leaderEpoch > leaderEpoch || request.partitionEpoch > partitionEpoch) {
    return errors.NOT_CONTROLLER
  }
  if (request.leaderEpoch < leaderEpoch) return errors.FENCED_LEADER_EPOCH
  if (leader !== brokerId) return errors.INVALID_REQUEST
  if (request.partitionEpoch < partitionEpoch) return errors.INVALID_UPDATE_VERSION
  const members = membersOf(request)
  const ids = members.map((member) => member.brokerId)
  const isValid = ids.includes(brokerId) && ids.every((id) => replicas.includes(id))
  if (!isValid || new Set(ids).size < ids.length) return errors.INVALID_REQUEST
  const isRecovering = request.leaderRecoveryState !== 0
  if (isRecovering && (ids.length > 1 || partition.leaderRecoveryState === 0)) {
    return errors.INVALID_REQUEST
  }
  const isEligible = members.every(({ brokerId: id, brokerEpoch }) => {
    const isSame = brokerEpoch === -1 || state.brokers.get(id)?.epoch === brokerEpoch
    return isActive(state, id) && isSame
  })
  return isEligible ? errors.NONE : errors.INELIGIBLE_REPLICA
}

function successResult(partition: PartitionImage): PartitionResult {
  const { index, leader, leaderEpoch, isr, leaderRecoveryState, partitionEpoch } = partition
  return {
    partitionIndex: index,
    errorCode: errors.NONE,
    leaderId: leader,
    leaderEpoch,
    isr,
    leaderRecoveryState,
    partitionEpoch,
  }
}

/** Returns the requested ISR. Before version 3, the request has no broker epochs. */
function membersOf(
  request: PartitionRequest,
): { readonly brokerId: number; readonly brokerEpoch: number }[] {
  if (request.newIsrWithEpochs.length > 0) return [...request.newIsrWithEpochs]
  return request.newIsr.map((brokerId) => ({ brokerId, brokerEpoch: -1 }))
}

function rejected({ partitionIndex }: PartitionRequest, errorCode: number): PartitionResult {
  return {
    partitionIndex,
    errorCode,
    leaderId: 0,
    leaderEpoch: 0,
    isr: [],
    leaderRecoveryState: 0,
    partitionEpoch: 0,
  }
}
