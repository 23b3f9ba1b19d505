// The member that a heartbeat speaks for. A static member is found by its instance id, which it
// keeps over restarts; only the newest member id of an instance counts (KIP-345).
import { errors } from '../../../../../protocol/errors.ts'
import type { ModernMember } from './modern-group.ts'
import { type Refusal, refuse } from './refusal.ts'

/** A static member that will be back before its session ends: nobody gets what it has. -1 leaves
 * for good. */
export const STATIC_LEAVE_EPOCH = -2

interface Names {
  readonly groupId: string
  readonly memberId: string
  readonly instanceId: string | null
}

/** `found`: by the instance id if the request has one, otherwise by the member id. */
export function namedMember<Member extends ModernMember>(
  found: Member | undefined,
  { groupId, memberId, instanceId }: Names,
): Member | Refusal {
  if (found === undefined) {
    if (instanceId === null) return unknownMember(groupId, memberId)
    const message = `Instance ${instanceId} is not a member of group ${groupId}.`
    return refuse(errors.UNKNOWN_MEMBER_ID, message)
  }
  if (found.memberId === memberId) return found
  const message = `Instance ${instanceId} is now member ${found.memberId}.`
  return refuse(errors.FENCED_INSTANCE_ID, message)
}

export function unknownMember(groupId: string, memberId: string): Refusal {
  const message = `Member ${memberId} is not a member of group ${groupId}.`
  return refuse(errors.UNKNOWN_MEMBER_ID, message)
}

/** Whether a member that leaves keeps its place for its next life. */
export function isPausing(request: Names & { readonly memberEpoch: number }): boolean {
  return request.instanceId !== null && request.memberEpoch === STATIC_LEAVE_EPOCH
}
