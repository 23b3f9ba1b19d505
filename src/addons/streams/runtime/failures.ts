// Classifies the errors that an application can recover from, and provides the retry loop.
import { type Clock, keepProcessAlive } from '../../../../base/clock.ts'
import { type BackoffOptions, retry } from '../../../../base/retry.ts'
import { errors } from '../../../../protocol/errors.ts'
import { hasCode, isRetriableError, REBALANCE_ERRORS } from '../../../client/index.ts'

/**
 * Errors after which a task's transaction cannot continue: another instance owns the task, the
 * transaction timed out, or the cluster no longer knows its producer.
 */
const LOST_TRANSACTION_ERRORS: readonly number[] = [
  errors.PRODUCER_FENCED,
  errors.INVALID_PRODUCER_EPOCH,
  errors.INVALID_PRODUCER_ID_MAPPING,
  errors.INVALID_TXN_STATE,
  errors.TRANSACTION_ABORTABLE,
  errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
  errors.UNKNOWN_PRODUCER_ID,
]

const STALE_EPOCH_ERRORS: readonly number[] = [
  errors.STALE_MEMBER_EPOCH,
  errors.FENCED_MEMBER_EPOCH,
]

/**
 * Returns true if the instance must wait for a new assignment after this error. Reopening the task
 * before that would fence its new owner.
 */
export function needsAssignment(error: unknown): boolean {
  return hasCode(error, ...REBALANCE_ERRORS, ...STALE_EPOCH_ERRORS, ...LOST_TRANSACTION_ERRORS)
}

/**
 * Retries `work` on retriable errors. Keeps the process alive, because without a connection nothing
 * else would.
 */
export function retryOnRetriableError<T>(
  clock: Clock,
  work: () => Promise<T>,
  options: BackoffOptions,
): Promise<T> {
  return keepProcessAlive(() => retry(clock, work, { ...options, isRetriable: isRetriableError }))
}
