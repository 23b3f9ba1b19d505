// Validates offset commits and offset fetches for consumer and streams groups. A commit with an
// older member epoch is accepted if that epoch is at least the one in which the member received the
// partition, so that a commit sent just before an epoch bump is not lost (KIP-1251).
import { errors } from '../../../../../protocol/errors.ts'
import type { OffsetCommitRequest, TxnOffsetCommitRequest } from '../messages.ts'
import type { ModernProtocol } from '../modern-protocol.ts'
import type { GroupContext } from '../shard-state.ts'

export interface Committer {
  readonly epoch: number
  /**
   * Whether the member joined with the classic protocol, and therefore gets that protocol's error
   * codes.
   */
  readonly isClassic: boolean
  /**
   * Returns the epoch in which the member received the partition, or undefined if it does not own
   * the partition.
   */
  assignmentEpochOf(topic: string, partition: number): number | undefined
}

export interface Committers {
  readonly isEmpty: boolean
  find(memberId: string): Committer | undefined
}

type Commit = OffsetCommitRequest | TxnOffsetCommitRequest

/**
 * Builds a protocol's commit and fetch checks. `committersOf` is only called for groups of that
 * protocol.
 */
export function offsetValidators(
  committersOf: (context: GroupContext, groupId: string) => Committers,
): Pick<ModernProtocol, 'validateCommit' | 'validateTxnCommit' | 'validateFetch'> {
  return {
    validateCommit(context, caller, request) {
      const { groupId, memberId, generationIdOrMemberEpoch: epoch } = request
      const members = committersOf(context, groupId)
      // Admin clients and consumers with manually assigned partitions commit without an epoch.
      if (epoch < 0 && members.isEmpty) return errors.NONE
      const member = members.find(memberId)
      if (member === undefined) return errors.UNKNOWN_MEMBER_ID
      if (!member.isClassic && caller.apiVersion < 9) return errors.UNSUPPORTED_VERSION
      return checkEpoch(context, member, request)
    },
    /** A transactional producer does not have to name the member for which it commits. */
    validateTxnCommit(context, request) {
      const { groupId, memberId, groupInstanceId, generationIdOrMemberEpoch: epoch } = request
      const members = committersOf(context, groupId)
      if (epoch < 0 && members.isEmpty) return errors.NONE
      if (epoch === -1 && memberId === '' && groupInstanceId === null) return errors.NONE
      const member = members.find(memberId)
      return member === undefined ? errors.UNKNOWN_MEMBER_ID : checkEpoch(context, member, request)
    },
    validateFetch(context, { groupId, memberId, memberEpoch }) {
      if (memberId === null && memberEpoch < 0) return errors.NONE
      const member = committersOf(context, groupId).find(memberId ?? '')
      if (member === undefined) return errors.UNKNOWN_MEMBER_ID
      return memberEpoch === member.epoch ? errors.NONE : staleEpochError(member)
    },
  }
}

function checkEpoch(context: GroupContext, member: Committer, request: Commit): number {
  const epoch = request.generationIdOrMemberEpoch
  if (epoch === member.epoch) return errors.NONE
  if (epoch > member.epoch) return staleEpochError(member)
  const maxLength = context.environment.image.settings.broker['offset.metadata.max.bytes']
  for (const { name, partitions } of request.topics) {
    for (const { partitionIndex, committedMetadata } of partitions) {
      // This partition is rejected separately, because its metadata is too large.
      if ((committedMetadata ?? '').length > maxLength) continue
      const since = member.assignmentEpochOf(name, partitionIndex)
      if (since === undefined || epoch < since) return staleEpochError(member)
    }
  }
  return errors.NONE
}

function staleEpochError({ isClassic }: Committer): number {
  return isClassic ? errors.ILLEGAL_GENERATION : errors.STALE_MEMBER_EPOCH
}
