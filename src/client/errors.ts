// What a client can fail with beyond the connection itself (PeerError): an answer that is an error
// code, or no broker that can be asked.
import { isError } from '../../base/built-in-types.ts'
import { errorFacts, errorName, errors } from '../../protocol/errors.ts'
import { PeerError } from '../net/peer.ts'
import { LoginRefused, LoginUnanswered } from '../net/session.ts'

/** A broker answered with an error code. */
export class KafkaError extends Error {
  override readonly name = 'KafkaError'
  /** Kafka's name of the code. */
  readonly code: string
  readonly errorCode: number
  readonly isRetriable: boolean

  constructor(errorCode: number, what: string, isRetriable = errorFacts(errorCode)?.retriable) {
    super(`${what}: ${errorName(errorCode)}`)
    this.code = errorName(errorCode)
    this.errorCode = errorCode
    this.isRetriable = isRetriable ?? false
  }
}

/** The error of one partition in a read. CORRUPT_MESSAGE is retriable only for producers: here it
 * means that the broker's log is damaged. */
export function readError(errorCode: number, what: string): KafkaError {
  return new KafkaError(errorCode, what, errorCode === errors.CORRUPT_MESSAGE ? false : undefined)
}

/** Nobody could be asked. */
export class ClientError extends Error {
  override readonly name = 'ClientError'
  readonly code:
    | 'NO_BROKER'
    | 'UNREACHABLE'
    | 'LOGIN_REFUSED'
    | 'UNSUPPORTED_VERSION'
    | 'BAD_BATCH'
    | 'CLOSED'

  constructor(code: ClientError['code'], message: string, cause?: unknown) {
    super(message, cause === undefined ? {} : { cause })
    this.code = code
  }
}

/** The group has no offset in these partitions, and auto.offset.reset is `none`. */
export class NoOffset extends Error {
  override readonly name = 'NoOffset'
  readonly partitions: readonly string[]

  constructor(partitions: readonly string[]) {
    super(`no offset for ${partitions.join(', ')}`)
    this.partitions = partitions
  }
}

/** Whether trying again may help: the cluster can get over it by itself. */
export function isPassing(error: unknown): error is KafkaError | ClientError | PeerError {
  if (error instanceof KafkaError) return error.isRetriable
  if (error instanceof ClientError) {
    if (error.code === 'LOGIN_REFUSED') return isPassing(error.cause)
    return ['NO_BROKER', 'UNREACHABLE'].includes(error.code)
  }
  if (!(error instanceof PeerError)) return false
  if (error.cause instanceof LoginRefused) return error.cause instanceof LoginUnanswered
  // CLOSED too: the connection may have ended in this turn. A closed client throws ClientError.
  return error.code !== 'MALFORMED_REPLY'
}

/** Whether a broker answered with one of these codes. */
export function hasCode(error: unknown, ...codes: readonly number[]): error is KafkaError {
  return error instanceof KafkaError && codes.includes(error.errorCode)
}

export function asError(error: unknown): Error {
  return isError(error) ? error : new Error(String(error))
}
