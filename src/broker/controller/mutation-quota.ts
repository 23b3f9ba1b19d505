// Whether the caller may create or delete so many partitions now (KIP-599). Knows nothing of whose
// quota it is and how it is counted.
import { errors } from '../../../protocol/errors.ts'
import { type ApiError, apiError } from './api-error.ts'

export interface MutationQuota {
  /** Counts them; false: the quota is exhausted. */
  take(partitions: number): boolean
}

/** undefined where they may be created or deleted. */
export function quotaError(
  quota: MutationQuota | undefined,
  partitions: number,
): ApiError | undefined {
  if (quota === undefined || quota.take(partitions)) return undefined
  return apiError(errors.THROTTLING_QUOTA_EXCEEDED, null)
}
