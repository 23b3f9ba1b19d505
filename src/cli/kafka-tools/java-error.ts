// Formats errors and numbers as Apache Kafka's tools print them, with Java's exception names and
// number formats.
import { errorName } from '../../../protocol/errors.ts'

/** The exception names that cannot be derived from the name of the error code. */
const OTHER_NAMES: Readonly<Record<string, string>> = {
  CORRUPT_MESSAGE: 'CorruptRecord',
  DELEGATION_TOKEN_AUTH_DISABLED: 'DelegationTokenDisabled',
  DELEGATION_TOKEN_REQUEST_NOT_ALLOWED: 'UnsupportedByAuthentication',
  INVALID_CONFIG: 'InvalidConfiguration',
  INVALID_TOPIC_EXCEPTION: 'InvalidTopic',
  NETWORK_EXCEPTION: 'Network',
  NON_EMPTY_GROUP: 'GroupNotEmpty',
}

/** Apache Kafka's default messages, for errors that brokers send without a message. */
const MESSAGES: Readonly<Record<string, string>> = {
  DELEGATION_TOKEN_AUTH_DISABLED: 'Delegation Token feature is not enabled.',
  DELEGATION_TOKEN_NOT_FOUND: 'Delegation Token is not found on server.',
  DELEGATION_TOKEN_OWNER_MISMATCH: 'Specified Principal is not valid Owner/Renewer.',
  DELEGATION_TOKEN_REQUEST_NOT_ALLOWED:
    'Delegation Token requests are not allowed on PLAINTEXT/1-way SSL channels and on delegation ' +
    'token authenticated channels.',
  DELEGATION_TOKEN_AUTHORIZATION_FAILED: 'Delegation Token authorization failed.',
  DELEGATION_TOKEN_EXPIRED: 'Delegation Token is expired.',
  INVALID_PRINCIPAL_TYPE: 'Supplied principalType is not supported.',
  GROUP_AUTHORIZATION_FAILED: 'Group authorization failed.',
  GROUP_ID_NOT_FOUND: 'The group id does not exist.',
  GROUP_SUBSCRIBED_TO_TOPIC:
    'Deleting offsets of a topic is forbidden while the consumer group is actively subscribed to it.',
  INVALID_GROUP_ID: 'The group id is invalid.',
  NON_EMPTY_GROUP: 'The group is not empty.',
  TOPIC_AUTHORIZATION_FAILED: 'Topic authorization failed.',
  UNKNOWN_TOPIC_OR_PARTITION: 'This server does not host this topic-partition.',
}

/** Returns the default message for an error code, or the code's name if there is none. */
export function defaultMessage(errorCode: number): string {
  const code = errorName(errorCode)
  return MESSAGES[code] ?? code
}

/**
 * Formats an error as a Java exception. For example, UNKNOWN_TOPIC_OR_PARTITION becomes
 * org.apache.kafka.common.errors.UnknownTopicOrPartitionException.
 */
export function javaError(errorCode: number, message: string | null): string {
  const code = errorName(errorCode)
  const words = code.toLowerCase().split('_')
  const name = words.map((word) => word.slice(0, 1).toUpperCase() + word.slice(1)).join('')
  return `org.apache.kafka.common.errors.${OTHER_NAMES[code] ?? name}Exception: ${message ?? defaultMessage(errorCode)}`
}

/**
 * An error that stops a running tool. Its message is the text of the Java exception, which Apache
 * Kafka's tools print on standard output.
 */
export class JavaFailure extends Error {
  override readonly name: string = 'JavaFailure'
}

/**
 * An error response from a broker. The tools that throw it also catch it, and add their own prefix
 * to the message.
 */
export class BrokerError extends JavaFailure {
  override readonly name = 'BrokerError'
  readonly errorCode: number
  /** The error message without the name of the Java exception. */
  readonly reason: string

  constructor(errorCode: number, message: string | null) {
    super(javaError(errorCode, message))
    this.errorCode = errorCode
    this.reason = message ?? defaultMessage(errorCode)
  }
}
