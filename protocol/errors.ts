// Kafka's error codes, with the properties that clients use. The codes are plain numbers, from -1
// upwards without gaps.

export const errors = {
  UNKNOWN_SERVER_ERROR: -1,
  NONE: 0,
  OFFSET_OUT_OF_RANGE: 1,
  CORRUPT_MESSAGE: 2,
  UNKNOWN_TOPIC_OR_PARTITION: 3,
  INVALID_FETCH_SIZE: 4,
  LEADER_NOT_AVAILABLE: 5,
  NOT_LEADER_OR_FOLLOWER: 6,
  REQUEST_TIMED_OUT: 7,
  BROKER_NOT_AVAILABLE: 8,
  REPLICA_NOT_AVAILABLE: 9,
  MESSAGE_TOO_LARGE: 10,
  STALE_CONTROLLER_EPOCH: 11,
  OFFSET_METADATA_TOO_LARGE: 12,
  NETWORK_EXCEPTION: 13,
  COORDINATOR_LOAD_IN_PROGRESS: 14,
  COORDINATOR_NOT_AVAILABLE: 15,
  NOT_COORDINATOR: 16,
  INVALID_TOPIC_EXCEPTION: 17,
  RECORD_LIST_TOO_LARGE: 18,
  NOT_ENOUGH_REPLICAS: 19,
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: 20,
  INVALID_REQUIRED_ACKS: 21,
  ILLEGAL_GENERATION: 22,
  INCONSISTENT_GROUP_PROTOCOL: 23,
  INVALID_GROUP_ID: 24,
  UNKNOWN_MEMBER_ID: 25,
  INVALID_SESSION_TIMEOUT: 26,
  REBALANCE_IN_PROGRESS: 27,
  INVALID_COMMIT_OFFSET_SIZE: 28,
  TOPIC_AUTHORIZATION_FAILED: 29,
  GROUP_AUTHORIZATION_FAILED: 30,
  CLUSTER_AUTHORIZATION_FAILED: 31,
  INVALID_TIMESTAMP: 32,
  UNSUPPORTED_SASL_MECHANISM: 33,
  ILLEGAL_SASL_STATE: 34,
  UNSUPPORTED_VERSION: 35,
  TOPIC_ALREADY_EXISTS: 36,
  INVALID_PARTITIONS: 37,
  INVALID_REPLICATION_FACTOR: 38,
  INVALID_REPLICA_ASSIGNMENT: 39,
  INVALID_CONFIG: 40,
  NOT_CONTROLLER: 41,
  INVALID_REQUEST: 42,
  UNSUPPORTED_FOR_MESSAGE_FORMAT: 43,
  POLICY_VIOLATION: 44,
  OUT_OF_ORDER_SEQUENCE_NUMBER: 45,
  DUPLICATE_SEQUENCE_NUMBER: 46,
  INVALID_PRODUCER_EPOCH: 47,
  INVALID_TXN_STATE: 48,
  INVALID_PRODUCER_ID_MAPPING: 49,
  INVALID_TRANSACTION_TIMEOUT: 50,
  CONCURRENT_TRANSACTIONS: 51,
  TRANSACTION_COORDINATOR_FENCED: 52,
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: 53,
  SECURITY_DISABLED: 54,
  OPERATION_NOT_ATTEMPTED: 55,
  KAFKA_STORAGE_ERROR: 56,
  LOG_DIR_NOT_FOUND: 57,
  SASL_AUTHENTICATION_FAILED: 58,
  UNKNOWN_PRODUCER_ID: 59,
  REASSIGNMENT_IN_PROGRESS: 60,
  DELEGATION_TOKEN_AUTH_DISABLED: 61,
  DELEGATION_TOKEN_NOT_FOUND: 62,
  DELEGATION_TOKEN_OWNER_MISMATCH: 63,
  DELEGATION_TOKEN_REQUEST_NOT_ALLOWED: 64,
  DELEGATION_TOKEN_AUTHORIZATION_FAILED: 65,
  DELEGATION_TOKEN_EXPIRED: 66,
  INVALID_PRINCIPAL_TYPE: 67,
  NON_EMPTY_GROUP: 68,
  GROUP_ID_NOT_FOUND: 69,
  FETCH_SESSION_ID_NOT_FOUND: 70,
  INVALID_FETCH_SESSION_EPOCH: 71,
  LISTENER_NOT_FOUND: 72,
  TOPIC_DELETION_DISABLED: 73,
  FENCED_LEADER_EPOCH: 74,
  UNKNOWN_LEADER_EPOCH: 75,
  UNSUPPORTED_COMPRESSION_TYPE: 76,
  STALE_BROKER_EPOCH: 77,
  OFFSET_NOT_AVAILABLE: 78,
  MEMBER_ID_REQUIRED: 79,
  PREFERRED_LEADER_NOT_AVAILABLE: 80,
  GROUP_MAX_SIZE_REACHED: 81,
  FENCED_INSTANCE_ID: 82,
  ELIGIBLE_LEADERS_NOT_AVAILABLE: 83,
  ELECTION_NOT_NEEDED: 84,
  NO_REASSIGNMENT_IN_PROGRESS: 85,
  GROUP_SUBSCRIBED_TO_TOPIC: 86,
  INVALID_RECORD: 87,
  UNSTABLE_OFFSET_COMMIT: 88,
  THROTTLING_QUOTA_EXCEEDED: 89,
  PRODUCER_FENCED: 90,
  RESOURCE_NOT_FOUND: 91,
  DUPLICATE_RESOURCE: 92,
  UNACCEPTABLE_CREDENTIAL: 93,
  INCONSISTENT_VOTER_SET: 94,
  INVALID_UPDATE_VERSION: 95,
  FEATURE_UPDATE_FAILED: 96,
  PRINCIPAL_DESERIALIZATION_FAILURE: 97,
  SNAPSHOT_NOT_FOUND: 98,
  POSITION_OUT_OF_RANGE: 99,
  UNKNOWN_TOPIC_ID: 100,
  DUPLICATE_BROKER_REGISTRATION: 101,
  BROKER_ID_NOT_REGISTERED: 102,
  INCONSISTENT_TOPIC_ID: 103,
  INCONSISTENT_CLUSTER_ID: 104,
  TRANSACTIONAL_ID_NOT_FOUND: 105,
  FETCH_SESSION_TOPIC_ID_ERROR: 106,
  INELIGIBLE_REPLICA: 107,
  NEW_LEADER_ELECTED: 108,
  OFFSET_MOVED_TO_TIERED_STORAGE: 109,
  FENCED_MEMBER_EPOCH: 110,
  UNRELEASED_INSTANCE_ID: 111,
  UNSUPPORTED_ASSIGNOR: 112,
  STALE_MEMBER_EPOCH: 113,
  MISMATCHED_ENDPOINT_TYPE: 114,
  UNSUPPORTED_ENDPOINT_TYPE: 115,
  UNKNOWN_CONTROLLER_ID: 116,
  UNKNOWN_SUBSCRIPTION_ID: 117,
  TELEMETRY_TOO_LARGE: 118,
  INVALID_REGISTRATION: 119,
  TRANSACTION_ABORTABLE: 120,
  INVALID_RECORD_STATE: 121,
  SHARE_SESSION_NOT_FOUND: 122,
  INVALID_SHARE_SESSION_EPOCH: 123,
  FENCED_STATE_EPOCH: 124,
  INVALID_VOTER_KEY: 125,
  DUPLICATE_VOTER: 126,
  VOTER_NOT_FOUND: 127,
  INVALID_REGULAR_EXPRESSION: 128,
  REBOOTSTRAP_REQUIRED: 129,
  STREAMS_INVALID_TOPOLOGY: 130,
  STREAMS_INVALID_TOPOLOGY_EPOCH: 131,
  STREAMS_TOPOLOGY_FENCED: 132,
  SHARE_SESSION_LIMIT_REACHED: 133,
  GROUP_DELETION_FAILED: 134,
  STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED: 135,
  CONTROLLER_ID_NOT_REGISTERED: 136,
} as const

export type ErrorName = keyof typeof errors
export type ErrorCode = (typeof errors)[ErrorName]

/** Properties of an error code. */
export interface ErrorFacts {
  readonly name: ErrorName
  /** Whether the same request may succeed later. */
  readonly retriable: boolean
  /** Whether the client should refresh its metadata before it retries. */
  readonly refreshMetadata: boolean
  /** The first Apache Kafka release whose clients know the code. */
  readonly since: string
}

/** Returns the name of a code, or `error N` for a code that Apache Kafka does not have. */
export function errorName(code: number): string {
  return NAMES[code + 1] ?? `error ${code}`
}

/**
 * Returns the properties of a code, or undefined for a code that Apache Kafka does not have.
 */
export function errorFacts(code: number): ErrorFacts | undefined {
  const name = NAMES[code + 1]
  return name === undefined ? undefined : factsOf(name)
}

const RETRIABLE: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'CORRUPT_MESSAGE',
  'UNKNOWN_TOPIC_OR_PARTITION',
  'LEADER_NOT_AVAILABLE',
  'NOT_LEADER_OR_FOLLOWER',
  'REQUEST_TIMED_OUT',
  'REPLICA_NOT_AVAILABLE',
  'NETWORK_EXCEPTION',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'COORDINATOR_NOT_AVAILABLE',
  'NOT_COORDINATOR',
  'NOT_ENOUGH_REPLICAS',
  'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
  'NOT_CONTROLLER',
  'CONCURRENT_TRANSACTIONS',
  'KAFKA_STORAGE_ERROR',
  'FETCH_SESSION_ID_NOT_FOUND',
  'INVALID_FETCH_SESSION_EPOCH',
  'LISTENER_NOT_FOUND',
  'FENCED_LEADER_EPOCH',
  'UNKNOWN_LEADER_EPOCH',
  'OFFSET_NOT_AVAILABLE',
  'PREFERRED_LEADER_NOT_AVAILABLE',
  'ELIGIBLE_LEADERS_NOT_AVAILABLE',
  'ELECTION_NOT_NEEDED',
  'UNSTABLE_OFFSET_COMMIT',
  'THROTTLING_QUOTA_EXCEEDED',
  'UNKNOWN_TOPIC_ID',
  'INCONSISTENT_TOPIC_ID',
  'FETCH_SESSION_TOPIC_ID_ERROR',
  'SHARE_SESSION_NOT_FOUND',
  'INVALID_SHARE_SESSION_EPOCH',
  'SHARE_SESSION_LIMIT_REACHED',
])

/** Errors after which a client should refresh its metadata. All of them are also retriable. */
const REFRESH_METADATA: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'UNKNOWN_TOPIC_OR_PARTITION',
  'LEADER_NOT_AVAILABLE',
  'NOT_LEADER_OR_FOLLOWER',
  'REPLICA_NOT_AVAILABLE',
  'NETWORK_EXCEPTION',
  'COORDINATOR_NOT_AVAILABLE',
  'NOT_COORDINATOR',
  'KAFKA_STORAGE_ERROR',
  'LISTENER_NOT_FOUND',
  'FENCED_LEADER_EPOCH',
  'PREFERRED_LEADER_NOT_AVAILABLE',
  'ELIGIBLE_LEADERS_NOT_AVAILABLE',
  'ELECTION_NOT_NEEDED',
  'UNKNOWN_TOPIC_ID',
  'INCONSISTENT_TOPIC_ID',
])

/** The error codes, grouped by the Apache Kafka release that introduced them. */
const SINCE: readonly (readonly [release: string, codes: readonly ErrorName[]])[] = [
  [
    '0.8.2',
    [
      'UNKNOWN_SERVER_ERROR',
      'NONE',
      'OFFSET_OUT_OF_RANGE',
      'CORRUPT_MESSAGE',
      'UNKNOWN_TOPIC_OR_PARTITION',
      'LEADER_NOT_AVAILABLE',
      'NOT_LEADER_OR_FOLLOWER',
      'REQUEST_TIMED_OUT',
      'MESSAGE_TOO_LARGE',
      'OFFSET_METADATA_TOO_LARGE',
      'NETWORK_EXCEPTION',
      'INVALID_TOPIC_EXCEPTION',
      'RECORD_LIST_TOO_LARGE',
      'NOT_ENOUGH_REPLICAS',
      'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
    ],
  ],
  [
    '0.9.0',
    [
      'BROKER_NOT_AVAILABLE',
      'REPLICA_NOT_AVAILABLE',
      'STALE_CONTROLLER_EPOCH',
      'COORDINATOR_LOAD_IN_PROGRESS',
      'COORDINATOR_NOT_AVAILABLE',
      'NOT_COORDINATOR',
      'INVALID_REQUIRED_ACKS',
      'ILLEGAL_GENERATION',
      'INCONSISTENT_GROUP_PROTOCOL',
      'INVALID_GROUP_ID',
      'UNKNOWN_MEMBER_ID',
      'INVALID_SESSION_TIMEOUT',
      'REBALANCE_IN_PROGRESS',
      'INVALID_COMMIT_OFFSET_SIZE',
      'TOPIC_AUTHORIZATION_FAILED',
      'GROUP_AUTHORIZATION_FAILED',
      'CLUSTER_AUTHORIZATION_FAILED',
    ],
  ],
  [
    '0.10.0',
    [
      'INVALID_FETCH_SIZE',
      'INVALID_TIMESTAMP',
      'UNSUPPORTED_SASL_MECHANISM',
      'ILLEGAL_SASL_STATE',
      'UNSUPPORTED_VERSION',
    ],
  ],
  [
    '0.10.1',
    [
      'TOPIC_ALREADY_EXISTS',
      'INVALID_PARTITIONS',
      'INVALID_REPLICATION_FACTOR',
      'INVALID_REPLICA_ASSIGNMENT',
      'INVALID_CONFIG',
      'NOT_CONTROLLER',
      'INVALID_REQUEST',
      'UNSUPPORTED_FOR_MESSAGE_FORMAT',
    ],
  ],
  ['0.10.2', ['POLICY_VIOLATION']],
  [
    '0.11.0',
    [
      'OUT_OF_ORDER_SEQUENCE_NUMBER',
      'DUPLICATE_SEQUENCE_NUMBER',
      'INVALID_PRODUCER_EPOCH',
      'INVALID_TXN_STATE',
      'INVALID_PRODUCER_ID_MAPPING',
      'INVALID_TRANSACTION_TIMEOUT',
      'CONCURRENT_TRANSACTIONS',
      'TRANSACTION_COORDINATOR_FENCED',
      'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
      'SECURITY_DISABLED',
      'OPERATION_NOT_ATTEMPTED',
    ],
  ],
  [
    '1.0',
    [
      'KAFKA_STORAGE_ERROR',
      'LOG_DIR_NOT_FOUND',
      'SASL_AUTHENTICATION_FAILED',
      'UNKNOWN_PRODUCER_ID',
      'REASSIGNMENT_IN_PROGRESS',
    ],
  ],
  [
    '1.1',
    [
      'DELEGATION_TOKEN_AUTH_DISABLED',
      'DELEGATION_TOKEN_NOT_FOUND',
      'DELEGATION_TOKEN_OWNER_MISMATCH',
      'DELEGATION_TOKEN_REQUEST_NOT_ALLOWED',
      'DELEGATION_TOKEN_AUTHORIZATION_FAILED',
      'DELEGATION_TOKEN_EXPIRED',
      'INVALID_PRINCIPAL_TYPE',
      'NON_EMPTY_GROUP',
      'GROUP_ID_NOT_FOUND',
      'FETCH_SESSION_ID_NOT_FOUND',
      'INVALID_FETCH_SESSION_EPOCH',
    ],
  ],
  ['2.0', ['LISTENER_NOT_FOUND']],
  [
    '2.1',
    [
      'TOPIC_DELETION_DISABLED',
      'FENCED_LEADER_EPOCH',
      'UNKNOWN_LEADER_EPOCH',
      'UNSUPPORTED_COMPRESSION_TYPE',
    ],
  ],
  [
    '2.2',
    [
      'STALE_BROKER_EPOCH',
      'OFFSET_NOT_AVAILABLE',
      'MEMBER_ID_REQUIRED',
      'PREFERRED_LEADER_NOT_AVAILABLE',
      'GROUP_MAX_SIZE_REACHED',
    ],
  ],
  ['2.3', ['FENCED_INSTANCE_ID']],
  [
    '2.4',
    [
      'ELIGIBLE_LEADERS_NOT_AVAILABLE',
      'ELECTION_NOT_NEEDED',
      'NO_REASSIGNMENT_IN_PROGRESS',
      'GROUP_SUBSCRIBED_TO_TOPIC',
      'INVALID_RECORD',
    ],
  ],
  ['2.5', ['UNSTABLE_OFFSET_COMMIT']],
  [
    '2.7',
    [
      'THROTTLING_QUOTA_EXCEEDED',
      'PRODUCER_FENCED',
      'RESOURCE_NOT_FOUND',
      'DUPLICATE_RESOURCE',
      'UNACCEPTABLE_CREDENTIAL',
      'INCONSISTENT_VOTER_SET',
      'INVALID_UPDATE_VERSION',
      'FEATURE_UPDATE_FAILED',
    ],
  ],
  [
    '2.8',
    [
      'PRINCIPAL_DESERIALIZATION_FAILURE',
      'SNAPSHOT_NOT_FOUND',
      'POSITION_OUT_OF_RANGE',
      'UNKNOWN_TOPIC_ID',
      'DUPLICATE_BROKER_REGISTRATION',
      'BROKER_ID_NOT_REGISTERED',
      'INCONSISTENT_TOPIC_ID',
      'INCONSISTENT_CLUSTER_ID',
    ],
  ],
  ['3.0', ['TRANSACTIONAL_ID_NOT_FOUND']],
  ['3.1', ['FETCH_SESSION_TOPIC_ID_ERROR']],
  ['3.3', ['INELIGIBLE_REPLICA', 'NEW_LEADER_ELECTED']],
  [
    '3.5',
    [
      'OFFSET_MOVED_TO_TIERED_STORAGE',
      'FENCED_MEMBER_EPOCH',
      'UNRELEASED_INSTANCE_ID',
      'UNSUPPORTED_ASSIGNOR',
    ],
  ],
  ['3.6', ['STALE_MEMBER_EPOCH']],
  [
    '3.7',
    [
      'MISMATCHED_ENDPOINT_TYPE',
      'UNSUPPORTED_ENDPOINT_TYPE',
      'UNKNOWN_CONTROLLER_ID',
      'UNKNOWN_SUBSCRIPTION_ID',
      'TELEMETRY_TOO_LARGE',
      'INVALID_REGISTRATION',
    ],
  ],
  ['3.8', ['TRANSACTION_ABORTABLE']],
  [
    '3.9',
    [
      'INVALID_RECORD_STATE',
      'SHARE_SESSION_NOT_FOUND',
      'INVALID_SHARE_SESSION_EPOCH',
      'FENCED_STATE_EPOCH',
      'INVALID_VOTER_KEY',
      'DUPLICATE_VOTER',
      'VOTER_NOT_FOUND',
    ],
  ],
  [
    '4.0',
    [
      'INVALID_REGULAR_EXPRESSION',
      'REBOOTSTRAP_REQUIRED',
      'STREAMS_INVALID_TOPOLOGY',
      'STREAMS_INVALID_TOPOLOGY_EPOCH',
      'STREAMS_TOPOLOGY_FENCED',
    ],
  ],
  ['4.1', ['SHARE_SESSION_LIMIT_REACHED']],
  [
    '4.4',
    [
      'GROUP_DELETION_FAILED',
      'STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED',
      'CONTROLLER_ID_NOT_REGISTERED',
    ],
  ],
]

/**
 * Error names, indexed by code + 1. This works because `errors` lists the codes in order and
 * without gaps.
 */
const NAMES = Object.keys(errors) as readonly ErrorName[]

function factsOf(name: ErrorName): ErrorFacts {
  const since = SINCE.find(([, names]) => names.includes(name))
  return {
    name,
    retriable: RETRIABLE.has(name),
    refreshMetadata: REFRESH_METADATA.has(name),
    since: since?.[0] ?? 'unknown',
  }
}

/** Apache Kafka's default messages (Errors.java), for the errors whose message Samsa uses. */
export const defaultMessages = {
  UNKNOWN_TOPIC_OR_PARTITION: 'This server does not host this topic-partition.',
  NOT_LEADER_OR_FOLLOWER:
    'For requests intended only for the leader, this error indicates that the broker is not the current leader. For requests intended for any replica, this error indicates that the broker is not a replica of the topic partition.',
  COORDINATOR_LOAD_IN_PROGRESS: "The coordinator is loading and hence can't process requests.",
  COORDINATOR_NOT_AVAILABLE: 'The coordinator is not available.',
  NOT_COORDINATOR: 'This is not the correct coordinator.',
  INVALID_GROUP_ID: 'The group id is invalid.',
  TOPIC_AUTHORIZATION_FAILED: 'Topic authorization failed.',
  GROUP_AUTHORIZATION_FAILED: 'Group authorization failed.',
  CLUSTER_AUTHORIZATION_FAILED: 'Cluster authorization failed.',
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: 'Transactional Id authorization failed.',
  DELEGATION_TOKEN_AUTH_DISABLED: 'Delegation Token feature is not enabled.',
  DELEGATION_TOKEN_NOT_FOUND: 'Delegation Token is not found on server.',
  DELEGATION_TOKEN_OWNER_MISMATCH: 'Specified Principal is not valid Owner/Renewer.',
  DELEGATION_TOKEN_REQUEST_NOT_ALLOWED:
    'Delegation Token requests are not allowed on PLAINTEXT/1-way SSL channels and on delegation token authenticated channels.',
  DELEGATION_TOKEN_AUTHORIZATION_FAILED: 'Delegation Token authorization failed.',
  DELEGATION_TOKEN_EXPIRED: 'Delegation Token is expired.',
  INVALID_PRINCIPAL_TYPE: 'Supplied principalType is not supported.',
  NON_EMPTY_GROUP: 'The group is not empty.',
  GROUP_ID_NOT_FOUND: 'The group id does not exist.',
  FENCED_LEADER_EPOCH: 'The leader epoch in the request is older than the epoch on the broker.',
  PREFERRED_LEADER_NOT_AVAILABLE: 'The preferred leader was not available.',
  ELIGIBLE_LEADERS_NOT_AVAILABLE: 'Eligible topic partition leaders are not available.',
  ELECTION_NOT_NEEDED: 'Leader election not needed for topic partition.',
  GROUP_SUBSCRIBED_TO_TOPIC:
    'Deleting offsets of a topic is forbidden while the consumer group is actively subscribed to it.',
  UNKNOWN_TOPIC_ID: 'This server does not host this topic ID.',
} as const

export type ErrorWithMessage = keyof typeof defaultMessages

/** Returns the error fields of a response, with the default message. */
export function defaultError(name: ErrorWithMessage): { errorCode: number; errorMessage: string } {
  return { errorCode: errors[name], errorMessage: defaultMessages[name] }
}

/** Returns the default message of an error, or its name if the table has no message for it. */
export function defaultMessage(code: number): string {
  const name = errorName(code)
  return Object.hasOwn(defaultMessages, name) ? defaultMessages[name as ErrorWithMessage] : name
}
