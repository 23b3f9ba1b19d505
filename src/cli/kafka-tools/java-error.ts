// Formats errors as Apache Kafka's tools print them, with Java's exception names.
import { errorName, defaultMessage } from '../../../protocol/errors.ts'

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
