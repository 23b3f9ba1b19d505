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

const NEEDED_ACLS: ReadonlyMap<number, string> = new Map([
  [
    errors.TOPIC_AUTHORIZATION_FAILED,
    'Read on its input topics, Write on its output topics, and All on its internal topics',
  ],
  [errors.GROUP_AUTHORIZATION_FAILED, 'Read on the group that is named like its applicationId'],
  [
    errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
    'Write on the transactional IDs that start with its applicationId',
  ],
])

/** Adds the remedy to the message of an authorization error. Leaves other errors unchanged. */
export function addPermissionHint(error: unknown): void {
  if (!hasCode(error, ...NEEDED_ACLS.keys())) return
  setMessage(
    error,
    `${error.message}. The application needs ACLs for ${NEEDED_ACLS.get(error.errorCode)}`,
  )
}

/** Replaces the message in the stack too, because Node prints the stack of an uncaught error. */
export function setMessage<E extends Error>(error: E, message: string): E {
  return Object.assign(error, {
    stack: error.stack?.replace(error.message, () => message),
    message,
  })
}
