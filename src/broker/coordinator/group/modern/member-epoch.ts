// Whether the epoch in a heartbeat is the member's: one that was away for too long, or that speaks
// with the voice of an earlier life, has to give up its partitions and join again.
import { errors } from '../../../../../protocol/errors.ts'
import type { ModernMember } from './modern-group.ts'
import { type Refusal, refuse } from './refusal.ts'

/** `mayHaveMissedReply`: the member owns nothing that it was not given, so its last answer may have
 * been lost on the way. */
export function checkMemberEpoch(
  member: ModernMember,
  received: number,
  mayHaveMissedReply: boolean,
): Refusal | undefined {
  // 0 joins, or joins again.
  if (received === 0 || received === member.epoch) return undefined
  const isPrevious = received < member.epoch && received === member.previousEpoch
  if (isPrevious && mayHaveMissedReply) return undefined
  return refuse(
    errors.FENCED_MEMBER_EPOCH,
    `Member ${member.memberId} is at epoch ${member.epoch} and sent ${received}: ` +
      'it has to give up all its partitions and join again.',
  )
}
