// Maps each Kafka error to advice for the developer of the client that received it. The Clients
// page and the terminal show this advice.
import type { ErrorName } from '../../protocol/errors.ts'
import type { RejectedRequest } from './report.ts'

export function adviceFor(rejected: RejectedRequest): string {
  const { error, cause, api, isUsual } = rejected
  if (rejected.isRepeatedCommit === true) return REPEATED_COMMIT
  const known =
    (cause && BY_CAUSE[cause]) ?? BY_API[`${api} ${error}`] ?? ADVICE[error as ErrorName]
  if (known !== undefined) return known
  if (error === null)
    return "Search the broker's log for this error to see when the connection closed."
  return isUsual ? NO_ACTION_NEEDED : 'Check the log of the client to see which operation failed.'
}

/** Returns all advice by its error or cause. `test/advice/` needs a row for each entry. */
export function allAdvice(): Readonly<Record<string, string>> {
  return { ...ADVICE, ...BY_API, ...BY_CAUSE }
}

const REPEATED_COMMIT =
  'No action is needed if the client has restored a checkpoint, as Flink does. Apache Kafka ' +
  'returns the same error.'
const NO_ACTION_NEEDED = 'No action is needed. Clients expect this error and recover automatically.'

const USE_TLS =
  'This port uses TLS. Set security.protocol to SSL, or to SASL_SSL if the port requires SASL.'
const TRUST_BROKER = "Configure the client with a truststore that trusts the broker's certificate."

/** Advice for the cause of a closed connection, or for one of an error's causes. */
const BY_CAUSE: Partial<Readonly<Record<NonNullable<RejectedRequest['cause']>, string>>> = {
  http:
    "This port serves the Kafka protocol, not HTTP. Open the console's URL in the browser " +
    'instead.',
  'unexpected-tls':
    'This port does not use TLS. Set security.protocol to PLAINTEXT, or to SASL_PLAINTEXT if ' +
    'the port requires authentication. Or connect to a TLS port.',
  'missing-tls': USE_TLS,
  'not-tls': USE_TLS,
  'unfinished-tls': TRUST_BROKER,
  'broker-certificate': TRUST_BROKER,
  'client-certificate':
    'Configure the client with a keystore that has a valid certificate from a CA that the ' +
    'broker trusts.',
  'missing-sasl':
    'This port requires SASL. Change security.protocol from PLAINTEXT to SASL_PLAINTEXT, or from ' +
    'SSL to SASL_SSL, and set sasl.mechanism and the credentials. In kafkajs, set the option sasl.',
  authentication: "Check the client's sasl.mechanism, and its password or token.",
  'request-size': 'Raise socket.request.max.bytes, or send smaller batches (max.request.size).',
  'unsupported-version':
    'The broker does not support the request version that the client uses. In Telegraf, set ' +
    'kafka_version = "2.1.0", and in Sarama, Version = sarama.V2_1_0_0. Elsewhere, remove a ' +
    'fixed protocol version, such as api_version in kafka-python, or use a recent client library.',
  'connection-limit':
    "Close unused connections, or raise the broker's max.connections or " +
    'max.connections.per.ip limit.',
  'file-limit': 'Raise the limit on open files with ulimit -n and restart the broker.',
  'acks-zero':
    'With acks=0 the producer is not told why a write failed. Set acks=1 or acks=all to see ' +
    'the error in the client.',

  'missing-key': 'Every record in a compacted topic must have a key.',
  'decompressed-limit': 'Raise that limit, or send smaller batches.',
  'memory-limit': 'Delete topics, or restart with a higher limit, which loses all data.',
  'decompression-backlog': 'Send smaller batches, or add brokers.',
  'transaction-coordinator':
    'The transaction coordinator was busy or unavailable, as after a restart. Producers retry the ' +
    'write. If the error continues in a cluster, start the brokers that are down.',
  'assignor-clash':
    'Use another group.id. To share the work instead, give all members an assignor with exactly ' +
    'the same name (partition.assignment.strategy, or partitionAssigners in kafkajs).',
  'other-group-type':
    'A group of another type has this ID. Choose another group.id, or stop the members of that ' +
    'group and delete it.',
  'lost-group':
    'The group is gone, because it was deleted, or the broker was reset or restarted in memory. ' +
    'Restart the application, or create a new consumer.',
  'oauth-token':
    "The OAuth token was rejected, and the broker's log says why. Send a valid token: check its " +
    'expiry, issuer, audience and scope.',
}

export const TOO_FEW_REPLICAS =
  'There are fewer in-sync replicas than min.insync.replicas requires. Start the brokers ' +
  'that are down.'
const STAY_IN_GROUP =
  'poll more often, or raise max.poll.interval.ms. If it sends no heartbeats while it works, as ' +
  'with kafkajs or in a debugger, raise its session timeout.'
const FENCED =
  'A newer producer uses the same transactional.id. Give each running instance its own ' +
  'transactional.id. If there is only one, its transaction exceeded transaction.timeout.ms.'
const OLD_TOPIC_ID =
  'The topic was deleted or recreated. If it exists and the error continues, restart the client.'
const TOPIC_NAMES =
  'A topic name can have up to 249 letters, digits, dots, underscores and hyphens.'
const MISSING_ACL =
  'No ACL allows this operation. Add one on the Access page or with kafka-acls.sh, as a user ' +
  'who may alter the cluster. If a DENY ACL matches, remove that ACL.'

/** Advice for errors that have a special meaning in one API, keyed by API name and error name. */
const BY_API: Readonly<Record<string, string>> = {
  'SaslHandshake ILLEGAL_SASL_STATE':
    'The client tried to authenticate, but this port does not use SASL. Change security.protocol ' +
    'from SASL_PLAINTEXT to PLAINTEXT, or from SASL_SSL to SSL. In kafkajs, remove the option ' +
    'sasl. Or connect to a SASL port.',
  'Metadata UNKNOWN_TOPIC_OR_PARTITION':
    'The topic does not exist. Create it, or check the topic name in the client.',
  'CreateTopics TOPIC_ALREADY_EXISTS':
    'The topic already exists. No action is needed if the client only wanted to make sure ' +
    'of that.',
  'CreateTopics INVALID_TOPIC_EXCEPTION':
    `${TOPIC_NAMES} If the name collides with an existing topic, use that topic, or a name that ` +
    'differs in more than dots, underscores and case.',
  'DescribeGroups GROUP_ID_NOT_FOUND':
    'The group does not exist, because it has no members and no committed offsets.',
  'DeleteRecords POLICY_VIOLATION':
    'The topic is only compacted. Set cleanup.policy=compact,delete, which also enables retention.',
  'ConsumerGroupHeartbeat UNSUPPORTED_VERSION':
    'The consumer protocol is disabled on this broker. Set group.protocol=classic in the consumer.',
  'ConsumerGroupHeartbeat GROUP_MAX_SIZE_REACHED':
    "Start fewer consumers, or raise the broker's group.consumer.max.size.",
  'ShareGroupHeartbeat GROUP_MAX_SIZE_REACHED':
    "Start fewer consumers, or raise the broker's group.share.max.size.",
  'StreamsGroupHeartbeat GROUP_MAX_SIZE_REACHED':
    "Start fewer stream threads, or raise the broker's group.streams.max.size.",
  'OffsetCommit UNKNOWN_MEMBER_ID':
    'Only members can commit while a group is active. To reset its offsets, stop its consumers ' +
    `first. If the client was a member, ${STAY_IN_GROUP}`,
  'TxnOffsetCommit ILLEGAL_GENERATION':
    'The group has rebalanced, or a topic was deleted. Abort the transaction, and retry with the ' +
    "consumer's current group metadata.",
  // With transaction version 2, the commit of a transaction that has timed out is not fenced.
  'EndTxn INVALID_TXN_STATE':
    'No transaction is open. If the broker aborted it after transaction.timeout.ms, commit ' +
    'sooner or raise that timeout. Otherwise, commit or abort each transaction only once.',
}

const ADVICE: Partial<Readonly<Record<ErrorName, string>>> = {
  UNKNOWN_SERVER_ERROR: "This is an internal broker error. See the broker's log for details.",
  OFFSET_OUT_OF_RANGE:
    'The offset is past the end, retention deleted its record, or the topic was recreated. ' +
    "The client's auto.offset.reset setting decides where it resumes.",
  CORRUPT_MESSAGE:
    'The batch was corrupted in transit, or the client library encodes it incorrectly. Update ' +
    'the library.',
  UNKNOWN_TOPIC_OR_PARTITION:
    'The topic or partition does not exist, or was deleted. Check the topic name and the ' +
    'partition number.',
  INVALID_FETCH_SIZE: 'Set fetch.max.bytes and max.partition.fetch.bytes above 0.',
  REQUEST_TIMED_OUT:
    'The replicas did not respond in time. Check whether a broker is down or a disk is slow.',
  BROKER_NOT_AVAILABLE: 'A broker is down. The Nodes page shows which one.',
  REPLICA_NOT_AVAILABLE:
    'A replica is unavailable. Check the Nodes page for a broker that is down.',
  MESSAGE_TOO_LARGE: "Raise the topic's max.message.bytes, or send smaller records or batches.",
  OFFSET_METADATA_TOO_LARGE:
    'Shorten the metadata string that the consumer commits with the offset.',
  INVALID_TOPIC_EXCEPTION: `${TOPIC_NAMES} Clients cannot write to internal topics.`,
  RECORD_LIST_TOO_LARGE:
    "The batch is larger than a log segment. Lower batch.size, or raise the topic's " +
    'segment.bytes.',
  NOT_ENOUGH_REPLICAS: TOO_FEW_REPLICAS,
  NOT_ENOUGH_REPLICAS_AFTER_APPEND:
    'A replica fell out of sync during the write. The client must retry the write.',
  INVALID_REQUIRED_ACKS: 'Set acks to 0, 1 or all.',
  ILLEGAL_GENERATION:
    'The group has rebalanced. The consumer rejoins automatically, and can then commit again.',
  INCONSISTENT_GROUP_PROTOCOL:
    'The group has another type or protocol than this client. Use another group.id.',
  INVALID_GROUP_ID: "Set group.id in the consumer's configuration.",
  UNKNOWN_MEMBER_ID: `The group has removed this consumer. If it is slow, ${STAY_IN_GROUP}`,
  INVALID_SESSION_TIMEOUT:
    "Set session.timeout.ms between the broker's group.min.session.timeout.ms and " +
    'group.max.session.timeout.ms.',
  INVALID_COMMIT_OFFSET_SIZE: 'Commit fewer offsets at once.',
  TOPIC_AUTHORIZATION_FAILED: MISSING_ACL,
  GROUP_AUTHORIZATION_FAILED: MISSING_ACL,
  CLUSTER_AUTHORIZATION_FAILED: MISSING_ACL,
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: MISSING_ACL,
  DELEGATION_TOKEN_AUTHORIZATION_FAILED: MISSING_ACL,
  INVALID_TIMESTAMP:
    "A record's timestamp is too far from the broker's time. Check the client's clock, or " +
    "the topic's message.timestamp.* settings.",
  UNSUPPORTED_SASL_MECHANISM: "Set sasl.mechanism to one of the broker's sasl.enabled.mechanisms.",
  ILLEGAL_SASL_STATE:
    'The client sent a request before it had authenticated. Check its security.protocol.',
  SASL_AUTHENTICATION_FAILED: 'The username or password is incorrect.',
  UNSUPPORTED_VERSION:
    'The client uses a request version or feature that this broker does not support. Update ' +
    'the client or the broker, whichever is older.',
  TOPIC_ALREADY_EXISTS:
    'The topic already exists. Use the existing topic, or delete it before you create it ' +
    'again.',
  INVALID_PARTITIONS:
    'A topic needs at least one partition, and the number of partitions cannot be reduced.',
  INVALID_REPLICATION_FACTOR:
    'Each replica needs its own broker. Lower the replication factor, or start more brokers.',
  INVALID_REPLICA_ASSIGNMENT:
    'List only existing brokers, and list each broker at most once per partition.',
  INVALID_CONFIG: 'A configuration key or value is invalid. See the error message for details.',
  INVALID_REQUEST:
    "The request is invalid. Check the client's options, or update the client library.",
  POLICY_VIOLATION: 'The broker does not allow this operation. See the error message for details.',
  OUT_OF_ORDER_SEQUENCE_NUMBER:
    'An earlier batch from this producer is missing. Close the producer and create a new one.',
  DUPLICATE_SEQUENCE_NUMBER:
    'The broker already has this batch. No records were lost or duplicated.',
  INVALID_PRODUCER_EPOCH: FENCED,
  PRODUCER_FENCED: FENCED,
  INVALID_TXN_STATE:
    'The transactional calls are in the wrong order. Begin a transaction before producing, ' +
    'and commit or abort it only once.',
  INVALID_PRODUCER_ID_MAPPING:
    'The broker does not know this producer, because it was reset or restarted in memory, or the ' +
    'transactional.id expired. Create a new producer, or restart the application.',
  UNKNOWN_PRODUCER_ID:
    'Retention has deleted all records of this producer, so the broker no longer recognizes ' +
    'its producer ID. Create a new producer.',
  INVALID_TRANSACTION_TIMEOUT:
    "Lower transaction.timeout.ms, or raise the broker's transaction.max.timeout.ms.",
  TRANSACTION_ABORTABLE: 'Abort the transaction and begin a new one.',
  TRANSACTIONAL_ID_NOT_FOUND: 'No producer has used this transactional.id, or it has expired.',
  SECURITY_DISABLED:
    'To enable ACLs, set authorizer.class.name=org.apache.kafka.metadata.authorizer.' +
    'StandardAuthorizer, and name the administrators in super.users. A client that does not ' +
    'authenticate is User:ANONYMOUS.',
  KAFKA_STORAGE_ERROR: "The broker's disk has failed or is full. See the broker's log for details.",
  NON_EMPTY_GROUP: "Stop the group's consumers first.",
  GROUP_ID_NOT_FOUND:
    'The group does not exist, because it has no members and no committed offsets.',
  GROUP_SUBSCRIBED_TO_TOPIC: 'Stop the consumers that read the topic first.',
  GROUP_MAX_SIZE_REACHED:
    "Start fewer consumers, or raise the broker's group.max.size. If a member uses " +
    'group.protocol=consumer, raise group.consumer.max.size instead.',
  FENCED_INSTANCE_ID: 'Two consumers use the same group.instance.id. Give each consumer its own.',
  UNRELEASED_INSTANCE_ID:
    'Another member still uses this group.instance.id. Stop that member, or wait for its ' +
    'session to time out.',
  FENCED_MEMBER_EPOCH:
    'The member sent another epoch than the coordinator expects. It gives up ' +
    'its partitions and rejoins automatically.',
  UNSUPPORTED_ASSIGNOR:
    "Choose an assignor that is listed in the broker's group.consumer.assignors.",
  INVALID_REGULAR_EXPRESSION: 'The subscription pattern is not a valid RE2 regular expression.',
  INVALID_RECORD:
    "The record batch is invalid, or a record exceeds the topic's " +
    'max.decompressed.message.bytes. Check the error message, or update the library.',
  UNSUPPORTED_COMPRESSION_TYPE:
    'The client is too old to use zstd. Update it, or choose another compression.type.',
  THROTTLING_QUOTA_EXCEEDED: 'The client has exceeded a quota. Wait and retry, or raise the quota.',
  UNKNOWN_TOPIC_ID: OLD_TOPIC_ID,
  INCONSISTENT_TOPIC_ID: OLD_TOPIC_ID,
  REBOOTSTRAP_REQUIRED:
    'The client reached a different cluster than it expected. It will reconnect through its ' +
    'bootstrap.servers.',
  TELEMETRY_TOO_LARGE: 'Raise telemetry.max.bytes, or subscribe to fewer metrics.',
  REASSIGNMENT_IN_PROGRESS: 'Wait until the partition reassignment has finished.',
  RESOURCE_NOT_FOUND: 'No resource with this name exists.',
  DELEGATION_TOKEN_EXPIRED: 'Request a new delegation token.',
}
