// Handles OffsetCommit (API 8, versions 2-10) and TxnOffsetCommit (API 28, versions 0-6): validates
// the committer and writes the offset records. The caller has already checked that the partitions
// exist. See KIP-211 (retention), KIP-345 (static members), KIP-447 (members in transactions) and
// KIP-848 (errors in v9).
import { ZERO_UUID } from '../../../../base/uuid.ts'
import { errors } from '../../../../protocol/errors.ts'
import { type ClassicGroup, memberOf } from '../group/classic/classic-group.ts'
import { trackMemberConnection } from '../group/classic/ghosts.ts'
import { renewSession } from '../group/classic/session.ts'
import { validateMember } from '../group/classic/validate-member.ts'
import type {
  Caller,
  OffsetCommitRequest,
  OffsetCommitResponseTopic,
  TxnOffsetCommitRequest,
} from '../group/messages.ts'
import { modernProtocolOf } from '../group/protocols.ts'
import type { GroupRecord } from '../group/records.ts'
import { type GroupContext, append, findGroup, fitsInBatch } from '../group/shard-state.ts'

export function commitOffsets(
  context: GroupContext,
  caller: Caller,
  request: OffsetCommitRequest,
): OffsetCommitResponseTopic[] {
  const errorCode = admitCommit(context, caller, request)
  if (errorCode !== errors.NONE) return respondToAll(request, () => errorCode)
  const { retentionTimeMs } = request
  const expireTimestamp = retentionTimeMs === -1 ? -1 : context.environment.now + retentionTimeMs
  return write(context, request, { producerId: -1, expireTimestamp })
}

/**
 * Writes offsets that take effect when the transaction commits. This does not renew the member's
 * session.
 */
export function commitTxnOffsets(
  context: GroupContext,
  { apiVersion }: Caller,
  request: TxnOffsetCommitRequest,
): OffsetCommitResponseTopic[] {
  const found = admitTxnCommit(context, request)
  // Versions below 6 cannot return these two error codes.
  const isNewCode = found === errors.STALE_MEMBER_EPOCH || found === errors.GROUP_ID_NOT_FOUND
  const errorCode = isNewCode && apiVersion < 6 ? errors.ILLEGAL_GENERATION : found
  if (errorCode !== errors.NONE) return respondToAll(request, () => errorCode)
  const { producerId, producerEpoch } = request
  return write(context, request, { producerId, producerEpoch, expireTimestamp: -1 })
}

type Commit = OffsetCommitRequest | TxnOffsetCommitRequest
type Topic = Commit['topics'][number]
type Partition = Topic['partitions'][number]

/** The fields that are the same for all offsets of one commit. */
interface CommonOffsetFields {
  readonly producerId: number
  readonly producerEpoch?: number
  readonly expireTimestamp: number
}

function write(
  context: GroupContext,
  request: Commit,
  common: CommonOffsetFields,
): OffsetCommitResponseTopic[] {
  // Despite the name of the key, Apache Kafka counts UTF-16 code units rather than bytes.
  const maxLength = context.environment.image.settings.broker['offset.metadata.max.bytes']
  const isTooLong = ({ committedMetadata }: Partition): boolean =>
    (committedMetadata ?? '').length > maxLength
  const records = request.topics.flatMap((topic) =>
    topic.partitions
      .filter((partition) => !isTooLong(partition))
      .map((partition) => recordOf(context, { group: request.groupId, topic, partition }, common)),
  )
  if (!fitsInBatch(context, records))
    return respondToAll(request, () => errors.UNKNOWN_SERVER_ERROR)
  for (const record of records) append(context, record)
  return respondToAll(request, (partition) =>
    isTooLong(partition) ? errors.OFFSET_METADATA_TOO_LARGE : errors.NONE,
  )
}

function respondToAll(
  request: Commit,
  codeOf: (partition: Partition) => number,
): OffsetCommitResponseTopic[] {
  return request.topics.map(({ name, topicId, partitions }) => ({
    name,
    topicId,
    partitions: partitions.map((partition) => ({
      partitionIndex: partition.partitionIndex,
      errorCode: codeOf(partition),
    })),
  }))
}

function recordOf(
  context: GroupContext,
  { group, topic, partition }: { group: string; topic: Topic; partition: Partition },
  { expireTimestamp, ...producer }: CommonOffsetFields,
): GroupRecord {
  // Only version 1, which Apache Kafka 4.0 removed, has this field.
  const { commitTimestamp = -1 } = partition as { readonly commitTimestamp?: number }
  const hasTimestamp = commitTimestamp !== -1 && Number.isFinite(commitTimestamp)
  return {
    kind: 'offset',
    group,
    topic: topic.name,
    partition: partition.partitionIndex,
    ...producer,
    value: {
      offset: partition.committedOffset,
      leaderEpoch: partition.committedLeaderEpoch,
      metadata: partition.committedMetadata ?? '',
      commitTimestamp: hasTimestamp ? commitTimestamp : context.environment.now,
      expireTimestamp,
      topicId: topic.topicId,
    },
  }
}

export interface RestoredOffset {
  readonly group: string
  readonly topic: string
  readonly partition: number
  readonly offset: number
  readonly metadata: string
}

/** Stores an offset that a test fixture has saved, even if the group has members. */
export function restoreOffset(
  context: GroupContext,
  { offset, metadata, ...key }: RestoredOffset,
): void {
  const times = { commitTimestamp: context.environment.now, expireTimestamp: -1 }
  const value = { offset, leaderEpoch: -1, metadata, topicId: ZERO_UUID, ...times }
  append(context, { kind: 'offset', ...key, producerId: -1, value })
}

/**
 * Validates a commit and renews the session of a classic member. A commit without a generation is
 * also accepted for an unknown group. Its offset records then create a group that has no members
 * and only stores offsets.
 */
function admitCommit(context: GroupContext, caller: Caller, request: OffsetCommitRequest): number {
  trackMemberConnection(context, caller, request, request.memberId)
  const other = modernProtocolOf(context.state, request.groupId)
  if (other !== undefined) return other.validateCommit(context, caller, request)
  const group = findGroup(context, request.groupId)
  if (group === undefined) {
    if (request.generationIdOrMemberEpoch < 0) return errors.NONE
    return caller.apiVersion >= 9 ? errors.GROUP_ID_NOT_FOUND : errors.ILLEGAL_GENERATION
  }
  const errorCode = validateCommit(group, request)
  if (errorCode !== errors.NONE) return errorCode
  if (group.state === 'Stable' || group.state === 'PreparingRebalance') {
    renewSession(context, group, memberOf(group, request.memberId))
  }
  return errors.NONE
}

function validateCommit(group: ClassicGroup, request: OffsetCommitRequest): number {
  const { memberId, groupInstanceId, generationIdOrMemberEpoch: generationId } = request
  if (generationId < 0 && group.state === 'Empty') return errors.NONE
  if (generationId < 0 && memberId === '' && groupInstanceId === null)
    return errors.UNKNOWN_MEMBER_ID
  const errorCode = validateMember(group, memberId, groupInstanceId)
  if (errorCode !== errors.NONE) return errorCode
  if (generationId !== group.generationId) return errors.ILLEGAL_GENERATION
  return group.state === 'CompletingRebalance' ? errors.REBALANCE_IN_PROGRESS : errors.NONE
}

/**
 * Validates a transactional commit. A producer that sends no group metadata may commit to any group
 * except a share group (KIP-447).
 */
function admitTxnCommit(context: GroupContext, request: TxnOffsetCommitRequest): number {
  const { groupId, memberId, groupInstanceId, generationIdOrMemberEpoch: generationId } = request
  const other = modernProtocolOf(context.state, groupId)
  if (other !== undefined) return other.validateTxnCommit(context, request)
  const group = findGroup(context, groupId)
  if (group === undefined) return generationId < 0 ? errors.NONE : errors.GROUP_ID_NOT_FOUND
  if (generationId < 0 && memberId === '' && groupInstanceId === null) return errors.NONE
  if (generationId < 0 && group.state === 'Empty') return errors.NONE
  const errorCode = validateMember(group, memberId, groupInstanceId)
  if (errorCode !== errors.NONE) return errorCode
  return generationId === group.generationId ? errors.NONE : errors.ILLEGAL_GENERATION
}
