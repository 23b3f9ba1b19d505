// Formats errors as Apache Kafka's tools print them, with Java's exception names.
import { defaultMessage, errorName, errors } from '../../../protocol/errors.ts'
import type { AdminResult } from '../../client/admin/requests.ts'

/** The classes in org.apache.kafka.common that cannot be derived from the error code's name. */
const OTHER_NAMES: Readonly<Record<string, string>> = {
  CORRUPT_MESSAGE: 'errors.CorruptRecordException',
  DELEGATION_TOKEN_AUTH_DISABLED: 'errors.DelegationTokenDisabledException',
  DELEGATION_TOKEN_REQUEST_NOT_ALLOWED: 'errors.UnsupportedByAuthenticationException',
  DUPLICATE_SEQUENCE_NUMBER: 'errors.DuplicateSequenceException',
  FEATURE_UPDATE_FAILED: 'errors.FeatureUpdateFailedException',
  GROUP_DELETION_FAILED: 'errors.GroupDeletionFailedException',
  INVALID_CONFIG: 'errors.InvalidConfigurationException',
  INVALID_PRODUCER_ID_MAPPING: 'errors.InvalidPidMappingException',
  INVALID_RECORD: 'InvalidRecordException',
  INVALID_REGULAR_EXPRESSION: 'errors.InvalidRegularExpression',
  INVALID_TRANSACTION_TIMEOUT: 'errors.InvalidTxnTimeoutException',
  MESSAGE_TOO_LARGE: 'errors.RecordTooLargeException',
  NON_EMPTY_GROUP: 'errors.GroupNotEmptyException',
  OFFSET_METADATA_TOO_LARGE: 'errors.OffsetMetadataTooLarge',
  OUT_OF_ORDER_SEQUENCE_NUMBER: 'errors.OutOfOrderSequenceException',
  RECORD_LIST_TOO_LARGE: 'errors.RecordBatchTooLargeException',
  REQUEST_TIMED_OUT: 'errors.TimeoutException',
  STALE_CONTROLLER_EPOCH: 'errors.ControllerMovedException',
  STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED:
    'errors.StreamsTopologyDescriptionUpdateFailedException',
  TOPIC_ALREADY_EXISTS: 'errors.TopicExistsException',
}

/**
 * Formats an error as a Java exception. For example, UNKNOWN_TOPIC_OR_PARTITION becomes
 * org.apache.kafka.common.errors.UnknownTopicOrPartitionException.
 */
export function javaError(errorCode: number, message: string | null): string {
  const code = errorName(errorCode)
  const words = code
    .replace(/_(ERROR|EXCEPTION|FAILED|FAILURE)$/, '')
    .toLowerCase()
    .split('_')
  const name = words.map((word) => word.slice(0, 1).toUpperCase() + word.slice(1)).join('')
  const className = OTHER_NAMES[code] ?? `errors.${name}Exception`
  return `org.apache.kafka.common.${className}: ${message ?? defaultMessage(errorCode)}`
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

/** Returns the result, or throws BrokerError if it has an error code. */
export function checked<Result extends AdminResult>(result: Result): Result {
  if (result.errorCode === errors.NONE) return result
  throw new BrokerError(result.errorCode, result.errorMessage)
}
