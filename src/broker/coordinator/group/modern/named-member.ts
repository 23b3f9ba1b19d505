// Validates the member that a heartbeat refers to. A static member is looked up by its instance id,
// which it keeps across restarts. Only the newest member id of an instance is valid (KIP-345).
import { errors } from '../../../../../protocol/errors.ts'
import type { ModernMember } from './modern-group.ts'
import { type GroupError, groupError } from './group-error.ts'

/**
 * The epoch that a static member sends to leave temporarily. It keeps its assignment until its
 * session expires. Epoch -1 leaves permanently.
 */
export const STATIC_LEAVE_EPOCH = -2

interface MemberIdentifiers {
  readonly groupId: string
  readonly memberId: string
  readonly instanceId: string | null
}

/**
 * Returns `found`, or an error if it is missing or has a different member id. The caller looks up
 * `found` by instance id if the request has one, and by member id otherwise.
 */
export function validateMemberId<Member extends ModernMember>(
  found: Member | undefined,
  { groupId, memberId, instanceId }: MemberIdentifiers,
): Member | GroupError {
  if (found === undefined) {
    if (instanceId === null) return unknownMember(groupId, memberId)
    const message = `Instance ${instanceId} is not a member of group ${groupId}.`
    return groupError(errors.UNKNOWN_MEMBER_ID, message)
  }
  if (found.memberId === memberId) return found
  const message =
    `Static member ${memberId} with instance id ${instanceId} was fenced by member ` +
    `${found.memberId}.`
  return groupError(errors.FENCED_INSTANCE_ID, message)
}

export function unknownMember(groupId: string, memberId: string): GroupError {
  const message = `Member ${memberId} is not a member of group ${groupId}.`
  return groupError(errors.UNKNOWN_MEMBER_ID, message)
}

/** Returns whether a static member is leaving temporarily, and so keeps its place in the group. */
export function isLeavingTemporarily(
  request: MemberIdentifiers & { readonly memberEpoch: number },
): boolean {
  return request.instanceId !== null && request.memberEpoch === STATIC_LEAVE_EPOCH
}
