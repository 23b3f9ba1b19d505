// Handles AssignReplicasToDirs (KIP-858), with which a broker reports the log directory of each of
// its replicas. A replica in an offline directory is removed from the ISR. The checks run in Apache
// Kafka's order.
import type { Uuid } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'
import { brokerEpochError } from './brokers.ts'
import { assignsDirectories, metadataVersionOf } from './features.ts'
import type { PartitionImage } from './image.ts'
import type { AssignReplicasToDirsRequest, AssignReplicasToDirsResponse } from './messages.ts'
import { electionOf, isActive, partitionChange } from './partition-change.ts'
import type { MetadataRecord } from './records.ts'
import { directoryIn, hasDirectory } from './replica-directories.ts'
import type { MetadataState } from './state.ts'
import type { ConfigValidators } from './validators.ts'

export function assignReplicasToDirs(
  state: MetadataState,
  { brokerId, brokerEpoch, directories: requested }: AssignReplicasToDirsRequest,
  validators: ConfigValidators,
): {
  readonly records: readonly MetadataRecord[]
  readonly response: AssignReplicasToDirsResponse
} {
  const errorCode = assignsDirectories(metadataVersionOf(state))
    ? brokerEpochError(state, brokerId, brokerEpoch)
    : errors.UNSUPPORTED_VERSION
  if (errorCode !== errors.NONE) {
    return { records: [], response: { throttleTimeMs: 0, errorCode, directories: [] } }
  }
  const records: MetadataRecord[] = []
  const directories = requested.map(({ id, topics }) => ({
    id,
    topics: topics.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map(({ partitionIndex }) => {
        const topic = state.topicsById.get(topicId)
        const partition = topic?.partitions[partitionIndex]
        if (topic === undefined) return { partitionIndex, errorCode: errors.UNKNOWN_TOPIC_ID }
        if (partition === undefined) {
          return { partitionIndex, errorCode: errors.UNKNOWN_TOPIC_OR_PARTITION }
        }
        if (!partition.replicas.includes(brokerId)) {
          return { partitionIndex, errorCode: errors.NOT_LEADER_OR_FOLLOWER }
        }
        const election = electionOf(state, topic.name, validators)
        const record = assignmentRecord(state, partition, { brokerId, directory: id, election })
        if (record !== undefined) records.push(record)
        return { partitionIndex, errorCode: errors.NONE }
      }),
    })),
  }))
  return { records, response: { throttleTimeMs: 0, errorCode: errors.NONE, directories } }
}

function assignmentRecord(
  state: MetadataState,
  partition: PartitionImage,
  to: {
    readonly brokerId: number
    readonly directory: Uuid
    readonly election: ReturnType<typeof electionOf>
  },
): MetadataRecord | undefined {
  const { brokerId, directory, election } = to
  const { leader } = partition
  // If the replica's previous directory is gone and no other replica can be elected, keep the old
  // assignment. That directory may hold the only copy of acknowledged records, and it may come
  // back. Apache Kafka records the new, empty replica instead and may elect it as leader.
  const isGone = !hasDirectory(state, brokerId, directoryIn(partition, brokerId))
  if (isGone && leader !== brokerId && isOnlyElectable(partition, brokerId)) return undefined
  // If its previous directory is gone, the replica restarts with an empty log and must leave the
  // eligible leader replicas.
  const moved = { election, directories: new Map([[brokerId, directory]]) }
  const change = isGone ? { ...moved, uncleanBroker: brokerId } : moved
  if (hasDirectory(state, brokerId, directory)) return partitionChange(state, partition, change)
  return partitionChange(state, partition, {
    ...change,
    isr: partition.isr.filter((id) => id !== brokerId),
    isAcceptableLeader: (id) => id !== brokerId && isActive(state, id),
  })
}

/**
 * Whether this replica is the only ISR member or, if the ISR is empty, the only eligible leader
 * replica or the last leader. The last leader is elected once all eligible replicas have returned
 * from unclean shutdowns.
 */
function isOnlyElectable(partition: PartitionImage, id: number): boolean {
  const { isr, eligibleLeaderReplicas: eligible, lastKnownElr } = partition
  const isOnly = (ids: readonly number[]): boolean => ids.length === 1 && ids[0] === id
  return isr.length > 0 ? isOnly(isr) : isOnly(eligible) || isOnly(lastKnownElr)
}
