// Formats errors as Apache Kafka's tools print them, with Java's exception names.
import { errorName, messageOrName } from '../../../protocol/errors.ts'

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

/** The errors for which the tools print the default message if the broker sends none. */
const WITH_MESSAGE = [
  'DELEGATION_TOKEN_AUTH_DISABLED',
  'DELEGATION_TOKEN_NOT_FOUND',
  'DELEGATION_TOKEN_OWNER_MISMATCH',
  'DELEGATION_TOKEN_REQUEST_NOT_ALLOWED',
  'DELEGATION_TOKEN_AUTHORIZATION_FAILED',
  'DELEGATION_TOKEN_EXPIRED',
  'INVALID_PRINCIPAL_TYPE',
  'GROUP_AUTHORIZATION_FAILED',
  'GROUP_ID_NOT_FOUND',
  'GROUP_SUBSCRIBED_TO_TOPIC',
  'INVALID_GROUP_ID',
  'NON_EMPTY_GROUP',
  'TOPIC_AUTHORIZATION_FAILED',
  'UNKNOWN_TOPIC_OR_PARTITION',
] as const

/** Returns the default message for an error code, or the code's name if there is none. */
export function defaultMessage(errorCode: number): string {
  return messageOrName(errorCode, WITH_MESSAGE)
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
