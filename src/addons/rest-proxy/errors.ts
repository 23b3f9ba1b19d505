// Maps Kafka errors and connection errors to the error codes of Confluent's REST Proxy.
import { errors } from '../../../protocol/errors.ts'
import { ClientError, KafkaError, NoOffset } from '../../client/errors.ts'
import { PeerError } from '../../net/peer.ts'
import { RestError } from '../../net/rest/exchange.ts'

export const NOT_AUTHORIZED = 40301
export const KAFKA_FAILED = 50002
export const KAFKA_RETRIABLE = 50003

/** Errors that the request itself caused. Confluent's proxy responds to some of these with 500. */
const BAD_REQUESTS: readonly number[] = [
  errors.INVALID_CONFIG,
  errors.INVALID_GROUP_ID,
  errors.INVALID_PARTITIONS,
  errors.INVALID_REPLICA_ASSIGNMENT,
  errors.INVALID_REPLICATION_FACTOR,
  errors.INVALID_REQUEST,
  errors.INVALID_TOPIC_EXCEPTION,
  errors.POLICY_VIOLATION,
  errors.SECURITY_DISABLED,
  errors.TOPIC_ALREADY_EXISTS,
  errors.UNSUPPORTED_VERSION,
]

/**
 * Converts an error to a RestError. Returns undefined for an unexpected error, which indicates a
 * bug in the proxy.
 */
export function toRestError(error: unknown): RestError | undefined {
  if (error instanceof RestError) return error
  if (error instanceof KafkaError) return new RestError(codeOf(error), error.message)
  if (error instanceof NoOffset) {
    return new RestError(KAFKA_FAILED, `auto.offset.reset is none, and there is ${error.message}.`)
  }
  if (!(error instanceof ClientError || error instanceof PeerError)) return undefined
  if (error.code === 'LOGIN_REFUSED') return new RestError(40101, `${error.message}.`)
  if (error.code === 'UNSUPPORTED_VERSION') return new RestError(40002, `${error.message}.`)
  if (error.code === 'BAD_BATCH') return new RestError(KAFKA_FAILED, `${error.message}.`)
  return new RestError(50302, `Cannot reach Kafka: ${error.message}.`)
}

/**
 * Throws RestError if a result has an error code, using the broker's error message if there is one.
 */
export function check(
  { errorCode, errorMessage }: { errorCode: number; errorMessage?: string | null },
  what: string,
): void {
  if (errorCode === errors.NONE) return
  const error = new KafkaError(errorCode, what)
  throw new RestError(codeOf(error), errorMessage || error.message)
}

/** Adapts an error to API v3, which uses plain 422 instead of five-digit 422xx codes. */
export function toV3Error({ status, errorCode, message }: RestError): RestError {
  return new RestError(status === 422 ? status : errorCode, message)
}

function codeOf({ code, errorCode, isRetriable }: KafkaError): number {
  if (code.endsWith('_AUTHORIZATION_FAILED')) return NOT_AUTHORIZED
  if (errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION) return 40403
  if (errorCode === errors.BROKER_NOT_AVAILABLE) return 50302
  if (BAD_REQUESTS.includes(errorCode)) return 40002
  return isRetriable ? KAFKA_RETRIABLE : KAFKA_FAILED
}
