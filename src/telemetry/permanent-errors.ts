// Decides which errors need a change in the application. Kafka's retriable flag is not enough:
// clients recover from many errors without it, and applications provoke others to find out whether
// something exists. Any other failure is a problem while it lasts.
//
// A permanent error ends when it has not recurred for 30 seconds, and the same client ID has
// succeeded with that API on a newer connection. After a missing ACL, the same connection counts
// too, and after fencing, that of the successor. For a connection or a password, any request from
// that host counts. An error that is a warning because it lasts, or for lack of SASL, ends 30
// seconds after its last occurrence, and is not listed as resolved.
// A request without the required SASL authentication warns at once. So does a TLS handshake on a
// plaintext port, even from a port scanner.
import { errorFacts, type ErrorName, errors } from '../../protocol/errors.ts'
import type { ConnectionReport, RejectedRequest, Rejection } from './report.ts'
import { isInternalClient } from './own-clients.ts'

/** Clients rejoin, reset their position, bump their epoch or reconnect after these errors. */
const RECOVERABLE: ReadonlySet<string> = new Set<ErrorName>([
  'BROKER_NOT_AVAILABLE',
  'DUPLICATE_SEQUENCE_NUMBER',
  'FENCED_MEMBER_EPOCH',
  'GROUP_ID_NOT_FOUND',
  'ILLEGAL_GENERATION',
  'INVALID_RECORD_STATE',
  'OFFSET_OUT_OF_RANGE',
  'OPERATION_NOT_ATTEMPTED',
  'OUT_OF_ORDER_SEQUENCE_NUMBER',
  'REBOOTSTRAP_REQUIRED',
  'TRANSACTION_ABORTABLE',
  'UNKNOWN_MEMBER_ID',
  'UNKNOWN_PRODUCER_ID',
])

/** These errors only say that a step of an application's setup is not needed. */
const REDUNDANT_SETUP_ERRORS: ReadonlySet<string> = new Set<ErrorName>([
  'NO_REASSIGNMENT_IN_PROGRESS',
  'RESOURCE_NOT_FOUND',
  'SECURITY_DISABLED',
  'TOPIC_ALREADY_EXISTS',
])

/** The requests that look something up or clean up. Their callers expect them to fail at times. */
const PROBES = /Describe|^List|Delete|Telemetry|^ApiVersions$|^LeaveGroup$/

/** Health checks and port scanners cause most other reasons for closing a connection. */
const MISCONFIGURED = new Set<RejectedRequest['cause']>([
  'unexpected-tls',
  'unsupported-version',
  'connection-limit',
  'connection-rate',
])

/** Health checks and port scanners cause these too. */
const STRAY_CAUSES = new Set<RejectedRequest['cause']>([
  undefined,
  'http',
  'request-size',
  'not-tls',
  'unfinished-tls',
  'authentication',
])

/**
 * Unlike the other routine errors, these are no step of a protocol, so they must not last.
 * NOT_ENOUGH_REPLICAS is routine only if it stands for an error of the transaction coordinator.
 */
const UNAVAILABLE =
  /^(LEADER|COORDINATOR)_NOT_AVAILABLE$|^NOT_(LEADER_OR_FOLLOWER|COORDINATOR|ENOUGH_REPLICAS)$/

/** A failover is over in less time: a broker's session expires after 9 seconds. */
export const LASTING_MS = 20_000
/** A failure that clients retry is over when it has not recurred for this long. */
export const OVER_AFTER_MS = 30_000

/** Java 3.9 splits only down to batch.size, so it may resend the same batch until it times out. */
const SPLITTING_CLIENTS = /^(apache-kafka-java (4\.([3-9]|\d\d)|[5-9])|kafka-python [3-9])\./

/** Whether the client splits a batch that was too large, and sends the parts again. */
export function isSplitAndRetried(software: string | null, records: number): boolean {
  return records > 1 && SPLITTING_CLIENTS.test(software ?? '')
}

/** Whether the error only says that a setup step, such as creating a topic, was not needed. */
export function isRepeatedSetup({ error, api }: Pick<RejectedRequest, 'error' | 'api'>): boolean {
  return (
    REDUNDANT_SETUP_ERRORS.has(error ?? '') ||
    (api === 'CreatePartitions' && error === 'INVALID_PARTITIONS')
  )
}

/** Whether anything may have caused the closed connection, such as a health check or a scan. */
function isStray({ error, cause, client }: RejectedRequest): boolean {
  return error === null && client.id === null && STRAY_CAUSES.has(cause)
}

/** Whether the error came from a state of the cluster, such as a full disk, that has ended. */
export function isOver({ error, lastAt }: Rejection, now: number): boolean {
  return /STORAGE|REPLICA(S|_NOT)|TIMED_OUT/.test(error ?? '') && now - lastAt >= OVER_AFTER_MS
}

/** Whether a client still fails with this error, and has for too long to expect a recovery. */
export function isLasting(rejection: Rejection, now: number): boolean {
  const { error, cause, api, isUsual, lastAt, failingSince } = rejection
  if (now - lastAt >= OVER_AFTER_MS || (isUsual && !UNAVAILABLE.test(error ?? ''))) return false
  // A client that sends a Kafka request is no port scanner, and its next attempt will fail too.
  if (cause === 'missing-sasl') return true
  // With acks=0, the error that has closed the connection has its own entry.
  if (isStray(rejection) || cause === 'acks-zero') return false
  // A missing topic is a problem of its own, which ends when the topic is created.
  if (api === 'Metadata' && error === 'UNKNOWN_TOPIC_OR_PARTITION') return false
  const isExpected = isRepeatedSetup(rejection) || PROBES.test(api ?? '')
  return lastAt - failingSince >= LASTING_MS && !isExpected
}

export function isPermanent(rejected: RejectedRequest): boolean {
  const { error, cause, api, isUsual, isIntended } = rejected
  if (isUsual || isIntended === true) return false
  if (error === null) return MISCONFIGURED.has(cause)
  if (cause === 'other-group-type' || cause === 'lost-group') return true
  if (RECOVERABLE.has(error) || isRepeatedSetup({ error, api }) || PROBES.test(api ?? ''))
    return false
  // A retry sends the same bytes.
  if (api === 'Produce' && error === 'CORRUPT_MESSAGE') return true
  return errorFacts(errors[error as ErrorName])?.retriable === false
}

/** Whether a newer producer or consumer has taken over the client's identity. */
export function isFenced({ error }: Rejection): boolean {
  return /^(PRODUCER_FENCED|INVALID_PRODUCER_EPOCH|FENCED_INSTANCE_ID)$/.test(error ?? '')
}

/** Whether a later connection of the rejected client has done what the client failed to do. */
export function worksOn(connection: ConnectionReport, rejection: Rejection): boolean {
  const { clientId, host, openedAt = 0, asked } = connection
  const { api, client, subject, lastAt } = rejection
  // A client that fails before its first request has no ID, so any application may be it.
  const isApplication = !isInternalClient(clientId) && clientId !== 'samsa-cli'
  if (client.id === null ? !isApplication : clientId !== client.id) return false
  // The successor of a fenced client has connected before the error.
  if (openedAt <= lastAt)
    return isFenced(rejection) && asked.some((one) => one.api === api && one.refused === 0)
  if (api === null || api.startsWith('Sasl'))
    return host === client.host && asked.some((one) => !/^(ApiVersions|Sasl)/.test(one.api))
  const served = asked.filter(({ count, refused }) => count > refused).map((one) => one.api)
  // The remedy may be another group protocol.
  const hasJoined = served.some((name) => /^SyncGroup$|GroupHeartbeat$/.test(name))
  return served.includes(api) || (subject.group !== undefined && hasJoined)
}
