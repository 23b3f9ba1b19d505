// Builds a Fetch response from the results of its partitions.
import type { Fetch } from '../../../../protocol/api/01-fetch.ts'
import { errors } from '../../../../protocol/errors.ts'
import type { ResponseDraft } from '../../../../protocol/schema/message.ts'
import type { LogSlice } from '../../../../storage/log/log-slice.ts'
import type { Telemetry } from '../../../telemetry/telemetry.ts'
import type { FetchContext, FetchPartition } from '../../partition/fetch-session.ts'
import type { Partition } from '../../partition/partition.ts'
import type { Mutable, RequestContext } from '../dispatch/handler.ts'
import type { ServedRecords } from '../dispatch/observer.ts'
import { nodeEndpoint } from '../metadata/endpoints.ts'

export type Response = ResponseDraft<typeof Fetch>
export type Context = RequestContext<Response>
type TopicResponse = Response['responses'][number]
export type PartitionResponse = Mutable<TopicResponse['partitions'][number]>

/** The result of reading one partition once. */
export interface PartitionResult {
  readonly requested: FetchPartition
  readonly response: PartitionResponse
  /** Holds memory or a lease on a file until it is released, which must happen exactly once. */
  readonly records: LogSlice | null
  /** True if the readable end of the log is in a later segment than these records. */
  readonly hasLaterSegments?: boolean
  /** The bytes that count towards minBytes. A batch that did not fit counts up to the limit. */
  readonly availableBytes?: number
  /** True if the partition is missing from this broker's metadata or the client may not read it. */
  readonly isUnknown?: true
}

const EMPTY = new Uint8Array(0)
const LEADER_CHANGE_ERRORS: ReadonlySet<number> = new Set([
  errors.NOT_LEADER_OR_FOLLOWER,
  errors.FENCED_LEADER_EPOCH,
])

/** Updates the session, which decides which of the results the response must include. */
export function responseOf(
  context: Context,
  session: FetchContext,
  results: readonly PartitionResult[],
  isForConsumer: boolean,
): Response {
  const sorted = results.toSorted((left, right) => rankOf(left) - rankOf(right))
  const { telemetry } = context.node
  if (telemetry !== undefined) countFetched(telemetry, sorted, isForConsumer)
  const outcomes = sorted.map(({ response, records }) => ({
    errorCode: response.errorCode,
    highWatermark: response.highWatermark,
    logStartOffset: response.logStartOffset ?? -1,
    recordsBytes: records?.byteLength ?? 0,
    mustSend: mustSend(response),
  }))
  const frame = session.finish(
    sorted.map(({ requested }) => requested),
    outcomes,
  )
  const send = frame.send.map((i) => sorted[i]!)
  return {
    throttleTimeMs: 0,
    errorCode: frame.errorCode,
    sessionId: frame.sessionId,
    responses: byTopic(send),
    // Followers already know the endpoints of the other brokers.
    ...(isForConsumer ? leaderEndpoints(context, send) : undefined),
  }
}

/**
 * Returns an empty response and leaves the session's partitions unchanged, so the consumer repeats
 * the fetch.
 */
export function throttledResponse(session: FetchContext): Response {
  if (session.isFirst) return { errorCode: errors.NONE, sessionId: 0, responses: [] }
  const { errorCode, sessionId } = session.finish([], [])
  return { errorCode, sessionId, responses: [] }
}

/**
 * Apache Kafka's order: first the partitions that were read or failed in the log, then unknown
 * topic IDs, then other unknown or unauthorized partitions.
 */
function rankOf({ isUnknown, response }: PartitionResult): number {
  if (isUnknown !== true) return 0
  return response.errorCode === errors.UNKNOWN_TOPIC_ID ? 1 : 2
}

/**
 * Groups adjacent partitions of the same topic into one entry. As in Apache Kafka, a topic may
 * appear twice.
 */
function byTopic(send: readonly PartitionResult[]): TopicResponse[] {
  const topics: (TopicResponse & { readonly partitions: PartitionResponse[] })[] = []
  let last: FetchPartition | undefined
  for (const { requested, response } of send) {
    if (
      last === undefined ||
      last.topic !== requested.topic ||
      last.topicId !== requested.topicId
    ) {
      topics.push({ topic: requested.topic ?? '', topicId: requested.topicId, partitions: [] })
    }
    topics.at(-1)!.partitions.push(response)
    last = requested
  }
  return topics
}

function leaderEndpoints(
  context: Context,
  send: readonly PartitionResult[],
): Pick<Response, 'nodeEndpoints'> {
  const leaders = new Set(send.flatMap(({ response }) => response.currentLeader?.leaderId ?? []))
  if (leaders.size === 0 || context.version < 16) return {}
  return { nodeEndpoints: [...leaders].flatMap((id) => nodeEndpoint(context, id) ?? []) }
}

function countFetched(
  telemetry: Telemetry,
  results: readonly PartitionResult[],
  isForConsumer: boolean,
): void {
  for (const { requested, response, records, isUnknown } of results) {
    // Skip unknown topics. Otherwise clients could create a metric for any name that they invent.
    if (requested.topic === null || isUnknown === true) continue
    telemetry.fetched(requested.topic, response.errorCode)
    if (isForConsumer && records !== null)
      telemetry.trafficOf(requested.topic).bytesOut += records.byteLength
  }
}

/** Adds the current leader to a response that sends the client to another broker (KIP-951). */
export function addCurrentLeader(
  { node, version }: Context,
  { requested, response }: PartitionResult,
): void {
  if (version < 16 || !LEADER_CHANGE_ERRORS.has(response.errorCode) || requested.topic === null)
    return
  const topic = node.metadata.image().topicsByName.get(requested.topic)
  const partition = topic?.partitions[requested.partition]
  if (partition === undefined) return
  response.currentLeader = { leaderId: partition.leader, leaderEpoch: partition.leaderEpoch }
}

export function errorResult(
  { version }: Context,
  requested: FetchPartition,
  errorCode: number,
): PartitionResult {
  // Clients of version 5 and below do not know the storage error and would not retry.
  const known = errorCode !== errors.KAFKA_STORAGE_ERROR || version > 5
  const response: PartitionResponse = {
    partitionIndex: requested.partition,
    errorCode: known ? errorCode : errors.NOT_LEADER_OR_FOLLOWER,
    highWatermark: -1,
    lastStableOffset: -1,
    logStartOffset: -1,
    abortedTransactions: null,
    records: EMPTY,
  }
  return { requested, response, records: null }
}

/** The result for a partition that does not exist or that the client may not read. */
export function unknownResult(
  context: Context,
  requested: FetchPartition,
  errorCode: number,
): PartitionResult {
  const { response } = errorResult(context, requested, errorCode)
  response.abortedTransactions = []
  return { requested, response, records: null, isUnknown: true }
}

/** A result with the partition's offsets, but without an error or records. */
export function emptyResult(partition: Partition, requested: FetchPartition): PartitionResult {
  const { highWatermark, lastStableOffset, log } = partition
  const response: PartitionResponse = {
    partitionIndex: requested.partition,
    errorCode: errors.NONE,
    highWatermark,
    lastStableOffset,
    logStartOffset: log.logStartOffset,
    abortedTransactions: null,
    records: EMPTY,
  }
  return { requested, response, records: null }
}

export function servedRecords(
  slice: LogSlice | null,
  fetchOffset: number,
): ServedRecords | Uint8Array {
  if (slice === null) return EMPTY
  return { kind: 'parts', byteLength: slice.byteLength, parts: slice.parts, slice, fetchOffset }
}

/**
 * Whether the response names a preferred read replica or a diverging epoch. Either is sent without
 * waiting.
 */
export function mustSend({ divergingEpoch, preferredReadReplica }: PartitionResponse): boolean {
  return divergingEpoch !== undefined || preferredReadReplica !== undefined
}

export function bytesOf(results: readonly PartitionResult[]): number {
  let bytes = 0
  for (const { records } of results) bytes += records?.byteLength ?? 0
  return bytes
}

export function releaseAll(results: readonly PartitionResult[]): void {
  for (const { records } of results) records?.release()
}
