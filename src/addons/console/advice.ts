// What to do about a refusal: one sentence for Kafka's name of it, for whoever wrote the client.
import type { ErrorName } from '../../../protocol/errors.ts'
import type { ClientRefusal } from './contract.ts'

export function adviceOn({ error, message, api, isUsual }: ClientRefusal): string {
  if (error === null) return closed(message ?? '')
  const known = BY_API[`${api} ${error}`] ?? ADVICE[error as ErrorName]
  if (known !== undefined) return known
  return isUsual ? BY_ITSELF : 'The log of the client says what it was doing.'
}

const BY_ITSELF = 'Nothing: clients expect this and go on by themselves.'

function closed(reason: string): string {
  const found = CLOSED.find(([pattern]) => pattern.test(reason))
  return found?.[1] ?? 'The log of the broker has the same line with its time.'
}

const CLOSED: readonly (readonly [pattern: RegExp, advice: string])[] = [
  [/\bHTTP\b/, 'This port speaks Kafka, not HTTP: open the address of the console in a browser.'],
  [
    /\bTLS\b|\bSSL\b/,
    'This port is not encrypted: set security.protocol to PLAINTEXT, or use the port with TLS.',
  ],
  [
    /is outside/,
    'The client is too old or too new for this broker: use a library of the last years.',
  ],
  [
    /max\.connections/,
    'Close connections that are not needed, or raise the limit in the settings.',
  ],
  [/open files/, 'Raise the limit with ulimit -n and start the broker again.'],
  [
    /acks=0/,
    'With acks=0 nobody hears why a write failed: set acks=1 or all, and the client will say it.',
  ],
  [/certificate|handshake/i, 'Give the client a truststore with the certificate of this broker.'],
  [/log ?in|SASL|authenticat/i, 'Check user, password and sasl.mechanism of the client.'],
  [
    /request of \d+ bytes/,
    'Raise socket.request.max.bytes, or send smaller batches (max.request.size).',
  ],
]

const MEMBERS =
  'Another consumer took its place, or it was silent for too long: poll more often or raise max.poll.interval.ms.'
const FENCED = 'A newer producer has the same transactional.id: give each running instance its own.'
const ALLOW = 'An ACL is missing: kafka-acls.sh --add allows it.'

/** Where the same error means something else. */
const BY_API: Readonly<Record<string, string>> = {
  'Metadata UNKNOWN_TOPIC_OR_PARTITION':
    'The topic does not exist: create it, or check how the client writes its name.',
  'CreateTopics TOPIC_ALREADY_EXISTS': 'Nothing, if the client only makes sure that it is there.',
  'DescribeGroups GROUP_ID_NOT_FOUND': 'The group has no members and no offsets, or never had any.',
  'FindCoordinator INVALID_REQUEST': 'The client has no group.id or transactional.id: set one.',
}

const ADVICE: Partial<Readonly<Record<ErrorName, string>>> = {
  UNKNOWN_SERVER_ERROR: 'This is a fault of the broker: its log has the details.',
  OFFSET_OUT_OF_RANGE:
    'Retention deleted these records, or the topic was created anew: auto.offset.reset says where the client goes on.',
  CORRUPT_MESSAGE: 'The batch was damaged on its way, or the library writes it wrongly: update it.',
  UNKNOWN_TOPIC_OR_PARTITION:
    'The topic or partition does not exist, or was deleted: check the name.',
  INVALID_FETCH_SIZE: 'Set fetch.max.bytes and max.partition.fetch.bytes above 0.',
  REQUEST_TIMED_OUT: 'Replicas did not answer in time: is a broker down, or the disk slow?',
  BROKER_NOT_AVAILABLE: 'A broker is down: the page Nodes shows which.',
  REPLICA_NOT_AVAILABLE: 'A replica is missing: the page Nodes shows whether a broker is down.',
  MESSAGE_TOO_LARGE: 'Raise max.message.bytes of the topic, or send smaller records or batches.',
  OFFSET_METADATA_TOO_LARGE: 'Shorten the text that is committed with the offset.',
  INVALID_TOPIC_EXCEPTION:
    'Names have up to 249 letters, digits, dots, _ and -; internal topics are not for clients.',
  RECORD_LIST_TOO_LARGE:
    'The batch is larger than a segment: lower batch.size, or raise segment.bytes of the topic.',
  NOT_ENOUGH_REPLICAS:
    'Fewer replicas are in sync than min.insync.replicas asks for: start the missing brokers.',
  NOT_ENOUGH_REPLICAS_AFTER_APPEND:
    'A replica fell out of sync during the write: the client has to send it again.',
  INVALID_REQUIRED_ACKS: 'Set acks to 0, 1 or all.',
  ILLEGAL_GENERATION: MEMBERS,
  INCONSISTENT_GROUP_PROTOCOL:
    'The members of the group must share one assignment strategy (partition.assignment.strategy) and one protocol.',
  INVALID_GROUP_ID: 'Set a group.id.',
  UNKNOWN_MEMBER_ID: MEMBERS,
  INVALID_SESSION_TIMEOUT:
    'Set session.timeout.ms between group.min.session.timeout.ms and group.max.session.timeout.ms of the broker.',
  INVALID_COMMIT_OFFSET_SIZE: 'Commit fewer offsets at once.',
  TOPIC_AUTHORIZATION_FAILED: ALLOW,
  GROUP_AUTHORIZATION_FAILED: ALLOW,
  CLUSTER_AUTHORIZATION_FAILED: ALLOW,
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: ALLOW,
  DELEGATION_TOKEN_AUTHORIZATION_FAILED: ALLOW,
  INVALID_TIMESTAMP:
    'The time of a record is too far from now: check the clock, or the message.timestamp settings of the topic.',
  UNSUPPORTED_SASL_MECHANISM:
    'Set sasl.mechanism to one that the broker has in sasl.enabled.mechanisms.',
  ILLEGAL_SASL_STATE: 'The client talked before it had logged in: check security.protocol.',
  SASL_AUTHENTICATION_FAILED: 'User or password are wrong.',
  UNSUPPORTED_VERSION:
    'The client asks for what this broker does not have: update the older one of both.',
  TOPIC_ALREADY_EXISTS: 'Use the topic that is there, or delete it first.',
  INVALID_PARTITIONS: 'A topic has at least one partition, and never fewer than before.',
  INVALID_REPLICATION_FACTOR:
    'Each replica needs a broker of its own: lower the factor, or start more brokers.',
  INVALID_REPLICA_ASSIGNMENT: 'Name brokers that exist, each once for a partition.',
  INVALID_CONFIG: 'The name or the value of a setting is wrong; the message says which.',
  INVALID_REQUEST: 'The request contradicts itself: update the library, or check its options.',
  POLICY_VIOLATION: 'The settings of the topic forbid it; the message says why.',
  OUT_OF_ORDER_SEQUENCE_NUMBER:
    'A batch before this one is missing: the producer has to be closed and made anew.',
  DUPLICATE_SEQUENCE_NUMBER: 'The batch was there already: nothing is lost or doubled.',
  INVALID_PRODUCER_EPOCH: FENCED,
  PRODUCER_FENCED: FENCED,
  INVALID_TXN_STATE:
    'Begin a transaction before writing, and end it once: the order of the calls is wrong.',
  INVALID_PRODUCER_ID_MAPPING:
    'The transactional.id was silent for too long and forgotten: make the producer anew.',
  UNKNOWN_PRODUCER_ID:
    'The records of this producer are gone by retention: make the producer anew.',
  INVALID_TRANSACTION_TIMEOUT:
    'Lower transaction.timeout.ms, or raise transaction.max.timeout.ms of the broker.',
  TRANSACTION_ABORTABLE: 'Abort the transaction and begin another one.',
  TRANSACTIONAL_ID_NOT_FOUND: 'No producer has used this transactional.id, or it is forgotten.',
  SECURITY_DISABLED: 'The broker has no ACLs: set authorizer.class.name first.',
  KAFKA_STORAGE_ERROR: 'The disk of the broker failed or is full: its log has the details.',
  NON_EMPTY_GROUP: 'Stop the consumers of the group first.',
  GROUP_ID_NOT_FOUND: 'The group has no members and no offsets, or never had any.',
  GROUP_SUBSCRIBED_TO_TOPIC: 'Stop the consumers that read the topic first.',
  GROUP_MAX_SIZE_REACHED: 'Start fewer consumers, or raise group.max.size.',
  FENCED_INSTANCE_ID: 'Two consumers have the same group.instance.id: give each its own.',
  UNRELEASED_INSTANCE_ID:
    'Another member still has this group.instance.id: stop it, or wait for its timeout.',
  FENCED_MEMBER_EPOCH: MEMBERS,
  UNSUPPORTED_ASSIGNOR: 'Choose one of group.consumer.assignors of the broker.',
  INVALID_REGULAR_EXPRESSION:
    'The pattern of the subscription is no expression that RE2 understands.',
  INVALID_RECORD: 'A topic with compaction needs a key for each record.',
  UNSUPPORTED_COMPRESSION_TYPE:
    'The client is too old for zstd: update it, or choose another compression.type.',
  THROTTLING_QUOTA_EXCEEDED:
    'A quota of this client is used up: it has to wait, or the quota to be raised.',
  UNKNOWN_TOPIC_ID:
    'The topic was deleted or created anew: the client finds the new one by itself.',
  INCONSISTENT_TOPIC_ID: 'The topic was created anew: the client finds the new one by itself.',
  REBOOTSTRAP_REQUIRED:
    'The client came to another cluster than it knew: its bootstrap.servers are asked again.',
  TELEMETRY_TOO_LARGE: 'Raise telemetry.max.bytes, or subscribe to fewer metrics.',
  REASSIGNMENT_IN_PROGRESS: 'Wait until the partition has moved.',
  RESOURCE_NOT_FOUND: 'There is nothing with this name.',
  DELEGATION_TOKEN_EXPIRED: 'Ask for a new token.',
}
