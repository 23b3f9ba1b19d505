// Special member epochs in the group protocols with server-side assignment: consumer groups
// (KIP-848), share groups (KIP-932) and streams groups (KIP-1071).
import { errors } from '../../../protocol/errors.ts'

export const JOINING = 0
export const LEAVING = -1
/** Sent by a static member that leaves temporarily and intends to return. */
export const LEAVING_TEMPORARILY = -2

const MEMBERSHIP_LOST_ERRORS: ReadonlySet<number> = new Set([
  errors.UNKNOWN_MEMBER_ID,
  errors.FENCED_MEMBER_EPOCH,
  errors.GROUP_ID_NOT_FOUND,
])

/**
 * Returns whether the error means that the member was removed or fenced, or that the group no
 * longer exists. The member must then rejoin.
 */
export function isMembershipLost(errorCode: number): boolean {
  return MEMBERSHIP_LOST_ERRORS.has(errorCode)
}
