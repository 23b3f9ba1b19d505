// What went wrong as a sentence for the person who looks at the page, with what to do about it.
import { isError } from '../../../base/built-in-types.ts'
import { errorName } from '../../../protocol/errors.ts'
import { ClientError, KafkaError } from '../../client/errors.ts'
import { PeerError } from '../../net/peer.ts'
import { InvalidRecord, InvalidSchema, RegistryError } from '../registry/serde/index.ts'

/** The call cannot be done, for a reason that its sentence tells. */
export class Refused extends Error {
  override readonly name = 'Refused'
  readonly status: number

  constructor(sentence: string, status = 409, cause?: unknown) {
    super(sentence, cause === undefined ? {} : { cause })
    this.status = status
  }
}

/** `what` has not happened: Kafka's reason, its code, and a hint. */
export function refused(what: string, errorCode: number, message: string | null): Refused {
  const name = errorName(errorCode)
  const reason = message === null || message === '' ? '' : ` ${message.replace(/\.?$/, '.')}`
  const hint = HINTS[name]
  return new Refused(`${what}: ${name}.${reason}${hint === undefined ? '' : ` ${hint}`}`)
}

const HINTS: Readonly<Record<string, string>> = {
  UNKNOWN_TOPIC_OR_PARTITION: 'It was deleted, or another cluster has it.',
  NON_EMPTY_GROUP: 'Stop its consumers first, or wait until their session has timed out.',
  UNKNOWN_MEMBER_ID: 'The group has members: stop its consumers first.',
  INVALID_REPLICATION_FACTOR: 'Each replica needs a broker of its own.',
  POLICY_VIOLATION: 'Only topics whose cleanup policy is delete can be emptied.',
  OFFSET_OUT_OF_RANGE: 'Retention has deleted that part, or the topic was created anew.',
  NOT_ENOUGH_REPLICAS: 'Too few replicas are in sync (min.insync.replicas).',
  MESSAGE_TOO_LARGE: 'max.message.bytes of the topic allows more.',
  INVALID_TIMESTAMP: 'message.timestamp.before.max.ms and .after.max.ms of the topic allow more.',
  INVALID_RECORD: 'A topic with compaction needs a key for each record.',
  LEADER_NOT_AVAILABLE: 'A partition has no leader: is one of the brokers down?',
}

export function statusOf(error: unknown): number {
  if (error instanceof Refused) return error.status
  if (error instanceof KafkaError) return error.code === 'UNKNOWN_TOPIC_OR_PARTITION' ? 404 : 409
  if (error instanceof ClientError || error instanceof PeerError) return 502
  if (error instanceof RegistryError) return error.status === 404 ? 404 : 502
  if (isAboutSchemas(error)) return 400
  // The page sent something that has not the form of its contract.
  return isError(error, TypeError) || isError(error, RangeError) ? 400 : 500
}

export function sentenceOf(error: unknown): string {
  if (error instanceof Refused || isAboutSchemas(error)) return error.message
  if (error instanceof KafkaError) {
    const hint = HINTS[error.code]
    return `${capital(error.message)}.${hint === undefined ? '' : ` ${hint}`}`
  }
  if (error instanceof ClientError && error.code === 'NO_BROKER') {
    return `No broker answers. The page goes on as soon as one does.`
  }
  if (error instanceof ClientError) return `${capital(error.message)}.`
  if (error instanceof PeerError) return `The connection to the broker failed: ${error.message}.`
  return `This did not work, for a reason that is Samsa's fault: ${String(error)}`
}

/** Their messages are sentences for people. */
export function isAboutSchemas(error: unknown): error is Error {
  return [InvalidRecord, InvalidSchema, RegistryError].some((kind) => error instanceof kind)
}

function capital(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1)
}
