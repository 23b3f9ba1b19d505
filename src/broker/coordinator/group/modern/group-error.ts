// The error result of a consumer, share or streams group request: an error code and a
// human-readable message.
import { errors } from '../../../../../protocol/errors.ts'
import type { ErrorCause } from '../../../../telemetry/error-cause.ts'

export interface GroupError {
  readonly errorCode: number
  readonly errorMessage: string
  readonly errorCause?: ErrorCause
}

export function groupError(errorCode: number, errorMessage: string): GroupError {
  return { errorCode, errorMessage }
}

/** The error for a group ID that is in use with another protocol. */
export function otherGroupType(errorMessage: string): GroupError {
  return { errorCode: errors.GROUP_ID_NOT_FOUND, errorMessage, errorCause: 'other-group-type' }
}

export function isGroupError(value: object): value is GroupError {
  return 'errorCode' in value && value.errorCode !== 0
}

/** The error for the heartbeat of a member whose group does not exist. */
export function lostGroup(errorMessage: string): GroupError {
  return { errorCode: errors.GROUP_ID_NOT_FOUND, errorMessage, errorCause: 'lost-group' }
}
