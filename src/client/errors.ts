// The client's error types. KafkaError wraps an error code from a broker, and ClientError reports a
// failure on the client side. Connection failures are reported as PeerError, which is defined with
// the network code.
import { errorFacts, errorName, errors } from '../../protocol/errors.ts'
import { PeerError } from '../net/peer.ts'
import { LoginRejected, LoginInterrupted } from '../net/session.ts'
import { isTemporary } from './temporary-errors.ts'

export { asError } from '../../base/built-in-types.ts'

/** An error that carries a Kafka error code, usually from a broker's response. */
export class KafkaError extends Error {
  override readonly name = 'KafkaError'
  /** The name of the error code, such as NOT_LEADER_OR_FOLLOWER. */
  readonly code: string
  readonly errorCode: number
  readonly isRetriable: boolean

  constructor(errorCode: number, what: string, isRetriable?: boolean) {
    super(`${what}: ${errorName(errorCode)}`)
    this.code = errorName(errorCode)
    this.errorCode = errorCode
    this.isRetriable =
      isRetriable ?? (isTemporary(errorCode) || errorFacts(errorCode)?.retriable === true)
  }
}

/**
 * Creates the error for a partition that could not be read. CORRUPT_MESSAGE is retriable only for
 * producers. In a read it means that the broker's log is damaged.
 */
export function readError(errorCode: number, what: string): KafkaError {
  return new KafkaError(errorCode, what, errorCode === errors.CORRUPT_MESSAGE ? false : undefined)
}

export function noLeaderError(topic: string, partition: number): KafkaError {
  const what = `Partition ${topic}-${partition} has no leader`
  return new KafkaError(errors.LEADER_NOT_AVAILABLE, what)
}

export function noPartitionError(topic: string, partition: number): KafkaError {
  const what = `Topic ${topic} has no partition ${partition}`
  return new KafkaError(errors.UNKNOWN_TOPIC_OR_PARTITION, what)
}

export function recreatedError(topic: string, isRetriable = true): KafkaError {
  const what = `Topic ${topic} was deleted and recreated while it was being read`
  return new KafkaError(errors.UNKNOWN_TOPIC_ID, what, isRetriable)
}

/**
 * A failure that has no Kafka error code, such as an unreachable cluster, failed authentication or
 * a closed client.
 */
export class ClientError extends Error {
  override readonly name = 'ClientError'
  readonly code:
    | 'NO_BROKER'
    | 'NO_NODE'
    | 'UNREACHABLE'
    | 'LOGIN_REFUSED'
    | 'UNSUPPORTED_VERSION'
    | 'BAD_BATCH'
    | 'BUFFER_FULL'
    | 'CLOSED'
  /** With UNSUPPORTED_VERSION, the name of the API if the broker has no version in common. */
  declare api?: string
  /** With NO_BROKER, whether an address neither responded nor refused the connection. */
  declare hasTimedOut?: boolean

  constructor(code: ClientError['code'], message: string, cause?: unknown) {
    super(message, cause === undefined ? {} : { cause })
    this.code = code
  }
}

/** The group has no committed offset for these partitions, and auto.offset.reset is `none`. */
export class NoOffset extends Error {
  override readonly name = 'NoOffset'
  readonly partitions: readonly string[]

  constructor(partitions: readonly string[]) {
    super(
      `The group has no committed offset for ${partitions.join(', ')}, and auto.offset.reset ` +
        'is none',
    )
    this.partitions = partitions
  }
}

/** Returns whether the error is transient, so that a retry may succeed. */
export function isRetriableError(error: unknown): error is KafkaError | ClientError | PeerError {
  if (error instanceof KafkaError) return error.isRetriable
  if (error instanceof ClientError) {
    if (error.code === 'LOGIN_REFUSED') return isRetriableError(error.cause)
    return ['NO_BROKER', 'NO_NODE', 'UNREACHABLE'].includes(error.code)
  }
  if (!(error instanceof PeerError)) return false
  if (error.cause instanceof LoginRejected) return error.cause instanceof LoginInterrupted
  // CLOSED is retriable too, because the connection may have closed during this tick. A closed
  // client throws ClientError instead.
  return error.code !== 'MALFORMED_REPLY'
}

/** Returns whether the broker is too old or the client was closed. */
export function isClientUnusable(error: unknown): boolean {
  const { code } = error as Partial<ClientError>
  return code === 'UNSUPPORTED_VERSION' || (code === 'CLOSED' && !isRetriableError(error))
}

/** Returns whether `error` is a KafkaError with one of the given error codes. */
export function hasCode(error: unknown, ...codes: readonly number[]): error is KafkaError {
  return error instanceof KafkaError && codes.includes(error.errorCode)
}

/** Returns whether `error` is a KafkaError that is retriable. Connection failures do not count. */
export function hasRetriableCode(error: unknown): error is KafkaError {
  return error instanceof KafkaError && error.isRetriable
}

/** Returns whether a Samsa broker rejected records because its storage in memory is full. */
export function isMemoryFull({ message }: KafkaError): boolean {
  return message.includes('(samsa.memory.max.bytes)')
}

/** Explains a NO_BROKER error that has a cause. The client cannot know the broker's reason. */
export const CLOSED_BY_SERVER =
  "The server accepted the connection and then closed it. See the broker's log for the reason: " +
  'it may have reached a connection limit (max.connections or ulimit -n).'
