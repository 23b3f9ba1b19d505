// Why a request is refused as a whole: the controller is not asked at all, or cannot decide.
import { errors } from '../../../protocol/errors.ts'

export interface Refusal {
  readonly errorCode: number
  readonly errorMessage: string | null
}

/** Apache Kafka's controller ends its process there, so there is no answer of its own to follow. */
export const NO_ROOM: Refusal = {
  errorCode: errors.KAFKA_STORAGE_ERROR,
  errorMessage: 'The broker has no room left to write its metadata: free some space and try again.',
}

export const TIMED_OUT: Refusal = { errorCode: errors.REQUEST_TIMED_OUT, errorMessage: null }

/** The request needs a right on the whole cluster that the client has not. */
export const CLUSTER_REFUSED: Refusal = {
  errorCode: errors.CLUSTER_AUTHORIZATION_FAILED,
  errorMessage: 'Cluster authorization failed.',
}

/** The request uses a field that the release of the active controller does not know. */
export const TOO_NEW: Refusal = {
  errorCode: errors.UNSUPPORTED_VERSION,
  errorMessage:
    'The active controller is of an older release, which lacks a field of this request.',
}

/** The controller took the request from no broker, which is a fault of the configuration. */
export const FAILED: Refusal = { errorCode: errors.UNKNOWN_SERVER_ERROR, errorMessage: null }
