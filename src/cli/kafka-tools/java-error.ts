// Errors and numbers as Apache's tools print them: by the name of Java's exception, and in Java's
// digits.
import { errorName } from '../../../protocol/errors.ts'

/** Exceptions that are not called as their error. */
const OTHER_NAMES: Readonly<Record<string, string>> = {
  CORRUPT_MESSAGE: 'CorruptRecord',
  DELEGATION_TOKEN_AUTH_DISABLED: 'DelegationTokenDisabled',
  DELEGATION_TOKEN_REQUEST_NOT_ALLOWED: 'UnsupportedByAuthentication',
  INVALID_CONFIG: 'InvalidConfiguration',
  INVALID_TOPIC_EXCEPTION: 'InvalidTopic',
  NETWORK_EXCEPTION: 'Network',
  NON_EMPTY_GROUP: 'GroupNotEmpty',
}

/** Of errors that brokers send without words of their own. */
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

/** What Java says of an error about which a broker says nothing. */
export function defaultMessage(errorCode: number): string {
  const code = errorName(errorCode)
  return MESSAGES[code] ?? code
}

/** UNKNOWN_TOPIC_OR_PARTITION is ...errors.UnknownTopicOrPartitionException. */
export function javaError(errorCode: number, message: string | null): string {
  const code = errorName(errorCode)
  const words = code.toLowerCase().split('_')
  const name = words.map((word) => word.slice(0, 1).toUpperCase() + word.slice(1)).join('')
  return `org.apache.kafka.common.errors.${OTHER_NAMES[code] ?? name}Exception: ${message ?? defaultMessage(errorCode)}`
}

/** What stops a tool of Apache's while it works, in the words of Java's exception: it prints them
 * in its ordinary output. */
export class JavaFailure extends Error {
  override readonly name: string = 'JavaFailure'
}

/** A broker refused what a tool asked for, which says so in its own words. */
export class BrokerRefusal extends JavaFailure {
  override readonly name = 'BrokerRefusal'
  readonly errorCode: number
  /** Without the name of Java's exception. */
  readonly reason: string

  constructor(errorCode: number, message: string | null) {
    super(javaError(errorCode, message))
    this.errorCode = errorCode
    this.reason = message ?? defaultMessage(errorCode)
  }
}

/** Double.toString. */
export function javaDouble(value: number): string {
  const size = Math.abs(value)
  if (size === 0 || (size >= 1e-3 && size < 1e7)) {
    return Number.isInteger(value) ? `${value}.0` : `${value}`
  }
  const [mantissa, exponent] = value.toExponential().split('e')
  return `${mantissa!.includes('.') ? mantissa : `${mantissa}.0`}E${Number(exponent)}`
}
