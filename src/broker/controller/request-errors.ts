// Errors that fail a whole controller request, either before it reaches the controller or because
// the controller cannot process it.
import { defaultError, errors } from '../../../protocol/errors.ts'

export interface RequestError {
  readonly errorCode: number
  readonly errorMessage: string | null
}

/** Apache Kafka's controller exits when its disk is full, so it has no equivalent response. */
export const DISK_FULL: RequestError = {
  errorCode: errors.KAFKA_STORAGE_ERROR,
  errorMessage:
    'The broker has no disk space left to write its metadata. Free some space and try again.',
}

export const TIMED_OUT: RequestError = { errorCode: errors.REQUEST_TIMED_OUT, errorMessage: null }

/** The client lacks a cluster permission that the request needs. */
export const CLUSTER_UNAUTHORIZED: RequestError = defaultError('CLUSTER_AUTHORIZATION_FAILED')

/** The request uses a field that the active controller's version does not support. */
export const TOO_NEW: RequestError = {
  errorCode: errors.UNSUPPORTED_VERSION,
  errorMessage:
    'The active controller runs an older software version and does not support one of the ' +
    'fields in this request.',
}

/**
 * A generic failure, used when a forwarded request gets no usable response from the controller, and
 * when a response cannot be encoded.
 */
export const FAILED: RequestError = { errorCode: errors.UNKNOWN_SERVER_ERROR, errorMessage: null }
