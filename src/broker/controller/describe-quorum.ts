// Handles DescribeQuorum (KIP-642, KIP-836, KIP-853), which reports the leader of the metadata log
// and the progress of each replica.
import { type Uuid, ZERO_UUID } from '../../../base/uuid.ts'
import { DescribeQuorum } from '../../../protocol/api/55-describe-quorum.ts'
import { METADATA_TOPIC } from '../../../protocol/codes.ts'
import { defaultError, errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseOf } from '../../../protocol/schema/message.ts'
import type { Voter, VoterEndpoint } from '../raft/control-records.ts'
import type { RaftStatus } from '../raft/raft-client.ts'
import type { Progress } from '../raft/progress.ts'

export type DescribeQuorumRequest = RequestOf<typeof DescribeQuorum>
export type DescribeQuorumResponse = ResponseOf<typeof DescribeQuorum>

/** As in Apache Kafka, an observer that has not fetched for this long is no longer listed. */
const OBSERVER_SESSION_MS = 300_000

export interface QuorumView {
  readonly status: RaftStatus
  readonly nodeId: number
  /** The voter set from the log. Undefined before kraft.version 1. */
  readonly voters: readonly Voter[] | undefined
  /** Returns a voter's controller endpoints. Used if the log does not contain them. */
  readonly endpointsOf: (voterId: number) => readonly VoterEndpoint[]
  /** Wall time in milliseconds. */
  readonly now: number
  /** Monotonic time in milliseconds. */
  readonly monotonic: number
}

export function describeQuorum(
  request: DescribeQuorumRequest,
  view: QuorumView,
): DescribeQuorumResponse {
  const known = isForMetadataLog(request)
  const isLeader = view.status.leaderId === view.nodeId
  const topics = request.topics.map(({ topicName, partitions }) => ({
    topicName,
    partitions: partitions.map(({ partitionIndex }) =>
      known && isLeader
        ? describePartition(partitionIndex, view)
        : rejected(partitionIndex, known ? NOT_LEADER : UNKNOWN),
    ),
  }))
  const nodes = known && isLeader ? nodesOf(view) : []
  return { errorCode: 0, errorMessage: '', topics, nodes }
}

function isForMetadataLog({ topics }: DescribeQuorumRequest): boolean {
  const [topic] = topics
  if (topics.length !== 1 || topic?.topicName !== METADATA_TOPIC) return false
  return topic.partitions.length === 1 && topic.partitions[0]!.partitionIndex === 0
}

type Partition = DescribeQuorumResponse['topics'][number]['partitions'][number]

type ReplicaState = Partition['currentVoters'][number]

function describePartition(partitionIndex: number, view: QuorumView): Partition {
  const { status, monotonic } = view
  const { peers, voterIds } = status
  const observers = [...peers].filter(([id, { directoryId, fetchedAt }]) => {
    const isOther = !voterIds.includes(id) || hasOtherDirectoryId(view, id, directoryId)
    return isOther && monotonic - fetchedAt < OBSERVER_SESSION_MS
  })
  return {
    partitionIndex,
    errorCode: 0,
    errorMessage: '',
    leaderId: status.leaderId,
    leaderEpoch: status.leaderEpoch,
    highWatermark: status.highWatermark,
    currentVoters: voterIds.map((id) => voterState(id, view)),
    observers: observers.map(([id, progress]) => {
      return replicaState({ id, directoryId: progress.directoryId, progress }, view)
    }),
  }
}

/**
 * Whether a node with a voter's ID fetches with a different directory ID, for example after its
 * disk was replaced. Such a node counts as an observer.
 */
function hasOtherDirectoryId(
  { voters }: QuorumView,
  id: number,
  directoryId: Uuid | undefined,
): boolean {
  const voter = voters?.find(({ voterId }) => voterId === id)
  return voter !== undefined && voter.voterDirectoryId !== directoryId
}

function voterState(id: number, view: QuorumView): ReplicaState {
  const progress = view.status.peers.get(id)
  const isOther = progress !== undefined && hasOtherDirectoryId(view, id, progress.directoryId)
  const directoryId = view.voters?.find(({ voterId }) => voterId === id)?.voterDirectoryId
  return replicaState({ id, directoryId, progress: isOther ? undefined : progress }, view)
}

/** Returns a replica's progress, as the leader knows it from the replica's fetches. */
function replicaState(
  replica: {
    readonly id: number
    readonly directoryId: Uuid | undefined
    readonly progress: Progress | undefined
  },
  { status, nodeId, now, monotonic }: QuorumView,
): ReplicaState {
  const { id: replicaId, directoryId = ZERO_UUID, progress } = replica
  const wallTime = (at: number): number =>
    at === -Infinity ? -1 : now - Math.round(monotonic - at)
  const isOwn = replicaId === nodeId
  return {
    replicaId,
    replicaDirectoryId: directoryId,
    logEndOffset: isOwn ? status.logEndOffset : (progress?.endOffset ?? -1),
    lastFetchTimestamp: isOwn ? now : wallTime(progress?.fetchedAt ?? -Infinity),
    lastCaughtUpTimestamp: isOwn ? now : wallTime(progress?.caughtUpAt ?? -Infinity),
  }
}

type PartitionError = Pick<Partition, 'errorCode' | 'errorMessage'>

const UNKNOWN: PartitionError = defaultError('UNKNOWN_TOPIC_OR_PARTITION')
const NOT_LEADER: PartitionError = defaultError('NOT_LEADER_OR_FOLLOWER')

function rejected(partitionIndex: number, rejection: PartitionError): Partition {
  const nothing = {
    leaderId: 0,
    leaderEpoch: 0,
    highWatermark: 0,
    currentVoters: [],
    observers: [],
  }
  return { partitionIndex, ...rejection, ...nothing }
}

/** Whether the response came from a node that is not the quorum leader. */
export function isNotLeader({ topics }: DescribeQuorumResponse): boolean {
  return topics[0]?.partitions[0]?.errorCode === errors.NOT_LEADER_OR_FOLLOWER
}

function nodesOf({ status, voters, endpointsOf }: QuorumView): DescribeQuorumResponse['nodes'] {
  return status.voterIds.map((nodeId) => ({
    nodeId,
    listeners: voters?.find(({ voterId }) => voterId === nodeId)?.endpoints ?? endpointsOf(nodeId),
  }))
}
