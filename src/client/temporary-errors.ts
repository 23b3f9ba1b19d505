// The one table of Kafka's error codes that mean "try again later" for a single request.
//
// It is narrower than Kafka's retriable flag, which producers and consumers follow because they
// wait for topics to appear. For a single request, a missing topic, an election that is not needed
// and an open transaction are results.
import { errorName, type ErrorName, errors } from '../../protocol/errors.ts'

/** Whether a write that gets the error was `rejected`, or has an `unknown` outcome. */
export const TEMPORARY_ERRORS: Readonly<Partial<Record<ErrorName, 'rejected' | 'unknown'>>> = {
  BROKER_NOT_AVAILABLE: 'rejected',
  COORDINATOR_LOAD_IN_PROGRESS: 'rejected',
  FENCED_LEADER_EPOCH: 'rejected',
  LEADER_NOT_AVAILABLE: 'rejected',
  LISTENER_NOT_FOUND: 'rejected',
  NOT_CONTROLLER: 'rejected',
  NOT_ENOUGH_REPLICAS: 'rejected',
  OFFSET_NOT_AVAILABLE: 'rejected',
  REPLICA_NOT_AVAILABLE: 'rejected',
  THROTTLING_QUOTA_EXCEEDED: 'rejected',
  UNKNOWN_LEADER_EPOCH: 'rejected',
  // A broker also returns these when it has appended a write, but could not replicate it.
  COORDINATOR_NOT_AVAILABLE: 'unknown',
  KAFKA_STORAGE_ERROR: 'unknown',
  NETWORK_EXCEPTION: 'unknown',
  NOT_COORDINATOR: 'unknown',
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: 'unknown',
  NOT_LEADER_OR_FOLLOWER: 'unknown',
  REQUEST_TIMED_OUT: 'unknown',
}

export function isTemporary(errorCode: number): boolean {
  return errorName(errorCode) in TEMPORARY_ERRORS
}

/** Returns whether a write that got this error may have taken effect. */
export function hasUnknownOutcome(errorCode: number): boolean {
  return TEMPORARY_ERRORS[errorName(errorCode) as ErrorName] === 'unknown'
}

/** Words a failed write, as in "was not deleted". It makes no claim about an unknown outcome. */
export function notDone(errorCode: number, verb: 'was' | 'were', participle: string): string {
  return `${hasUnknownOutcome(errorCode) ? 'may not have been' : `${verb} not`} ${participle}`
}

/** Returns the first temporary error at any depth of a response, or NONE. */
export function temporaryErrorIn(response: unknown): number {
  if (typeof response !== 'object' || response === null || ArrayBuffer.isView(response))
    return errors.NONE
  const { errorCode } = response as { readonly errorCode?: number }
  if (errorCode && isTemporary(errorCode)) return errorCode
  for (const part of Object.values(response)) {
    const found = temporaryErrorIn(part)
    if (found !== errors.NONE) return found
  }
  return errors.NONE
}
