// Validates the member epoch in a heartbeat. A member with a stale epoch, for example after a long
// absence, is fenced. It must abandon its partitions and rejoin.
import { errors } from '../../../../../protocol/errors.ts'
import type { ModernMember } from './modern-group.ts'
import { type GroupError, groupError } from './group-error.ts'

/**
 * Returns an error if the epoch is invalid. The previous epoch is accepted if
 * `mayHaveMissedResponse` is set, because the member's last response may have been lost. Share
 * groups always set it. Consumer and streams groups set it if the member reports only partitions or
 * tasks that are still assigned to it.
 */
export function checkMemberEpoch(
  member: ModernMember,
  received: number,
  mayHaveMissedResponse: boolean,
): GroupError | undefined {
  // Epoch 0 means that the member is joining or rejoining.
  if (received === 0 || received === member.epoch) return undefined
  const isPrevious = received < member.epoch && received === member.previousEpoch
  if (isPrevious && mayHaveMissedResponse) return undefined
  return groupError(
    errors.FENCED_MEMBER_EPOCH,
    `Member ${member.memberId} sent epoch ${received}, but the group coordinator expects ` +
      `epoch ${member.epoch}. The member must abandon all its partitions and rejoin.`,
  )
}
