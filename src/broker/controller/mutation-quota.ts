// Checks the controller mutation quota (KIP-599), which limits how fast a client may create or
// delete partitions. The quota itself is tracked elsewhere.
import { errors } from '../../../protocol/errors.ts'
import { type ApiError, apiError } from './api-error.ts'

export interface MutationQuota {
  /**
   * Charges the partitions to the quota. Returns false, without charging them, if the operation
   * must be rejected because the quota is exhausted.
   */
  take(partitions: number): boolean
}

/**
 * Charges the partitions to the quota. Returns THROTTLING_QUOTA_EXCEEDED if the quota rejects them,
 * and undefined otherwise.
 */
export function quotaError(
  quota: MutationQuota | undefined,
  partitions: number,
): ApiError | undefined {
  if (quota === undefined || quota.take(partitions)) return undefined
  return apiError(errors.THROTTLING_QUOTA_EXCEEDED, null)
}
