// Converts errors to HTTP statuses and to messages for the console's user, with a hint where one is
// known.
import { isError } from '../../../base/built-in-types.ts'
import { errorName } from '../../../protocol/errors.ts'
import { ClientError, CLOSED_BY_SERVER, isMemoryFull, KafkaError } from '../../client/errors.ts'
import { RestError } from '../../net/rest/exchange.ts'
import { PeerError } from '../../net/peer.ts'
import { type ErrorResponse, UNKNOWN_OUTCOME } from './contract.ts'
import { InvalidSearch } from '../record-search/invalid-search.ts'
import { InvalidRecord, InvalidSchema, RegistryError } from '../registry/serde/index.ts'

/** An API error with an HTTP status and a message that is shown to the user. */
export class ConsoleError extends Error {
  override readonly name = 'Refused'
  readonly status: number

  constructor(message: string, status = 409, cause?: unknown) {
    super(message, cause === undefined ? {} : { cause })
    this.status = status
  }
}

/**
 * Creates the error for a Kafka error code. The message consists of `what` (such as "Could not list
 * the ACLs"), the error name, the broker's message and a hint.
 */
export function kafkaFailure(
  what: string,
  errorCode: number,
  message: string | null,
): ConsoleError {
  const name = errorName(errorCode)
  const reason = message === null || message === '' ? '' : ` ${message.replace(/\.?$/, '.')}`
  const hint = HINTS[name]
  return new ConsoleError(`${what}: ${name}.${reason}${hint === undefined ? '' : ` ${hint}`}`)
}

/** Rejects a change if `subject`, such as "Topic orders", no longer has the version `seen`. */
export async function requireSeen(
  subject: string,
  seen: string | undefined,
  currentVersion: () => Promise<string> | string,
): Promise<void> {
  if (seen === undefined || seen === (await currentVersion())) return
  throw new ConsoleError(
    `${subject} has changed since this dialog was opened, so your change was not made. ` +
      'Close the dialog, check the current state, and try again.',
  )
}

/** Rethrows the error of a change. If the connection failed, it may still have been made. */
export function rethrowForChange(error: unknown): never {
  // The registry client says so in its own errors.
  if (!(error instanceof PeerError)) throw error
  const message = errorMessageOf(error).replace(/\.?$/, '.')
  throw new ConsoleError(`${message} ${UNKNOWN_OUTCOME}`, 502, error)
}

const HINTS: Readonly<Record<string, string>> = {
  UNKNOWN_TOPIC_OR_PARTITION:
    'The topic may have been deleted, or you may be connected to the wrong cluster.',
  NON_EMPTY_GROUP: "Stop the group's consumers first, or wait for their sessions to time out.",
  UNKNOWN_MEMBER_ID: 'The group has active members. Stop its consumers first.',
  INVALID_REPLICATION_FACTOR:
    'The replication factor must be between 1 and the number of available brokers.',
  POLICY_VIOLATION: 'Records can be deleted only from topics whose cleanup.policy includes delete.',
  OFFSET_OUT_OF_RANGE: 'Retention has deleted these records, or the topic was recreated.',
  NOT_ENOUGH_REPLICAS: 'There are fewer in-sync replicas than min.insync.replicas requires.',
  MESSAGE_TOO_LARGE: "To allow larger records, raise the topic's max.message.bytes.",
  INVALID_TIMESTAMP:
    "To allow this timestamp, raise the topic's message.timestamp.before.max.ms or " +
    'message.timestamp.after.max.ms.',
  INVALID_RECORD: 'Every record in a compacted topic must have a key.',
  LEADER_NOT_AVAILABLE: 'A partition has no leader. Check whether a broker is down.',
}

export function statusOf(error: unknown): number {
  if (error instanceof ConsoleError || error instanceof RestError) return error.status
  if (error instanceof KafkaError) return error.code === 'UNKNOWN_TOPIC_OR_PARTITION' ? 404 : 409
  if (error instanceof ClientError || error instanceof PeerError) return 502
  if (error instanceof RegistryError) return error.status === 404 ? 404 : 502
  if (error instanceof InvalidSearch || isSchemaError(error)) return 400
  // A TypeError or RangeError usually means that the request does not match the types in
  // contract.ts.
  return isError(error, TypeError) || isError(error, RangeError) ? 400 : 500
}

export function errorResponseOf(error: unknown): ErrorResponse {
  const response = { error: errorMessageOf(error) }
  return error instanceof InvalidSearch ? { ...response, code: 'invalid-search' } : response
}

export function errorMessageOf(error: unknown): string {
  if (error instanceof ConsoleError || error instanceof InvalidSearch) return error.message
  if (error instanceof RestError || isSchemaError(error)) return error.message
  if (error instanceof KafkaError) {
    const hint = isMemoryFull(error) ? undefined : HINTS[error.code]
    return `${capitalize(error.message)}.${hint === undefined ? '' : ` ${hint}`}`
  }
  if (error instanceof ClientError && error.code === 'NO_BROKER') {
    const what = error.cause === undefined ? 'No broker is reachable.' : CLOSED_BY_SERVER
    return `${what} This page reconnects automatically.`
  }
  if (error instanceof ClientError) return `${capitalize(error.message)}.`
  if (error instanceof PeerError) return `The connection to the broker failed: ${error.message}.`
  return `Internal error (this is a bug in Samsa): ${String(error)}`
}

/**
 * Returns whether this is a schema or registry error. Their messages can be shown to users
 * unchanged.
 */
export function isSchemaError(error: unknown): error is Error {
  return [InvalidRecord, InvalidSchema, RegistryError].some((kind) => error instanceof kind)
}

function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1)
}
