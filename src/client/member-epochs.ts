// Special member epochs in the group protocols with server-side assignment: consumer groups
// (KIP-848), share groups (KIP-932) and streams groups (KIP-1071).
import { errors } from '../../protocol/errors.ts'

export const JOINING = 0
export const LEAVING = -1
/** Sent by a static member that leaves temporarily and intends to return. */
export const LEAVING_FOR_A_WHILE = -2

const FORGOTTEN: ReadonlySet<number> = new Set([
  errors.UNKNOWN_MEMBER_ID,
  errors.FENCED_MEMBER_EPOCH,
  errors.GROUP_ID_NOT_FOUND,
])

/**
 * Returns whether the error means that the member was removed or fenced, or that the group no
 * longer exists. The member must then rejoin.
 */
export function isForgotten(errorCode: number): boolean {
  return FORGOTTEN.has(errorCode)
}
