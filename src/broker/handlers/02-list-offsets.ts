// ListOffsets: looks up offsets by timestamp, or by a special negative timestamp such as "earliest"
// or "latest". A search inside a batch with a large decompressed size runs in time slices, between
// other requests. The error codes and their order match Apache Kafka. Samsa has no tiered storage,
// so the two tiered storage lookups respond as if the remote tier were empty.
import { ListOffsets } from '../../../protocol/api/02-list-offsets.ts'
import { DEBUGGING_REPLICA, EARLIEST, LATEST } from '../../../protocol/codes.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import type { Partition } from '../partition/partition.ts'
import type { Log } from '../../../storage/log/log.ts'
import {
  maxTimestampOffset,
  offsetForTimestamp,
  type TimestampOffset,
} from '../../../storage/log/time-search.ts'
import { handle, type DeferredResponse, type RequestContext } from './dispatch/handler.ts'
import { splitTopics } from './security/permissions.ts'

type Request = RequestOf<typeof ListOffsets>
type Response = ResponseDraft<typeof ListOffsets>
type RequestedPartition = Request['topics'][number]['partitions'][number]
type PartitionResponse = Response['topics'][number]['partitions'][number]
type Context = RequestContext<Response>

export { EARLIEST, LATEST }
const MAX_TIMESTAMP = -3
const EARLIEST_LOCAL = -4
const LATEST_TIERED = -5
const EARLIEST_PENDING_UPLOAD = -6

/**
 * The first version that supports each special timestamp (KIP-734, KIP-405, KIP-1005, KIP-1023).
 */
const MIN_VERSIONS: Record<number, number> = {
  [MAX_TIMESTAMP]: 7,
  [EARLIEST_LOCAL]: 8,
  [LATEST_TIERED]: 9,
  [EARLIEST_PENDING_UPLOAD]: 11,
}

export const CONSUMER = -1

export const listOffsets = handle(ListOffsets, '1-11', (context: Context, request: Request) => {
  const topics = splitTopics(context, 'DESCRIBE', request.topics, ({ name }) => name)
  const seen = new Set<string>()
  const duplicates = new Set<string>()
  for (const topic of topics.allowed) {
    for (const { partitionIndex } of topic.partitions) {
      const key = `${partitionIndex}:${topic.name}`
      if (seen.has(key)) duplicates.add(key)
      seen.add(key)
    }
  }
  const hidden = topics.rejected.map(({ name, partitions }) => {
    const reject = (requested: RequestedPartition) =>
      rejected(requested, errors.TOPIC_AUTHORIZATION_FAILED)
    return { name, partitions: partitions.map(reject) }
  })
  const steps = lookUpAll(context, request, { topics: topics.allowed, duplicates, hidden })
  const step = steps.next()
  if (step.done === true) return step.value
  const later = context.defer()
  const search = partitionResponses(context, steps, later)
  // A search ends with its connection, so the connection limit also limits the searches.
  later.onAbandoned(() => search.return())
  context.node.partitions.largeBatches.add(search)
  return later
})

function* partitionResponses(
  { node }: Context,
  steps: Generator<void, Response>,
  later: DeferredResponse<Response>,
): Generator<void, void> {
  try {
    later.respond(yield* steps)
  } catch (error) {
    node.unexpected(error)
    later.close('an unexpected error occurred while handling the request')
  }
}

function* lookUpAll(
  context: Context,
  request: Request,
  of: {
    readonly topics: Request['topics']
    readonly duplicates: ReadonlySet<string>
    /** The responses for topics that the client is not authorized to describe. */
    readonly hidden: Response['topics']
  },
): Generator<void, Response> {
  const topics: Response['topics'][number][] = []
  for (const { name, partitions } of of.topics) {
    const found: PartitionResponse[] = []
    for (const requested of distinctPartitions(partitions)) {
      const isAmbiguous = of.duplicates.has(`${requested.partitionIndex}:${name}`)
      if (isAmbiguous) found.push(rejected(requested, errors.INVALID_REQUEST))
      else found.push(yield* lookUp(context, request, { topic: name, requested }))
    }
    topics.push({ name, partitions: found })
  }
  return { topics: [...topics, ...of.hidden] }
}

/** Removes duplicates, so that a partition that is requested twice gets one response. */
function distinctPartitions(partitions: readonly RequestedPartition[]): RequestedPartition[] {
  const seen = new Set<number>()
  return partitions.filter(({ partitionIndex }) => {
    if (seen.has(partitionIndex)) return false
    seen.add(partitionIndex)
    return true
  })
}

function* lookUp(
  context: Context,
  request: Request,
  { topic, requested }: { topic: string; requested: RequestedPartition },
): Generator<void, PartitionResponse> {
  const { version, node } = context
  if (requested.timestamp < 0 && requested.timestamp < EARLIEST) {
    const since = MIN_VERSIONS[requested.timestamp]
    if (since === undefined || version < since)
      return rejected(requested, errors.UNSUPPORTED_VERSION)
  }
  const partition = partitionToList(node, request, topic, requested)
  if (typeof partition === 'number') return rejected(requested, partition)
  const isConsumer = request.replicaId === CONSUMER
  const lastFetchable = !isConsumer
    ? partition.log.writtenEndOffset
    : request.isolationLevel === 1
      ? partition.lastStableOffset
      : partition.highWatermark
  // A new leader's high watermark may still be lower than the one that its predecessor reported
  // (KIP-207).
  const behind = isConsumer && partition.epochStartOffset > partition.highWatermark
  const notAvailable = version >= 5 ? errors.OFFSET_NOT_AVAILABLE : errors.LEADER_NOT_AVAILABLE
  if (requested.timestamp === LATEST) {
    if (behind) return rejected(requested, notAvailable)
    return successResponse(
      requested,
      { offset: lastFetchable, timestamp: -1, epoch: partition.leaderEpoch },
      version,
    )
  }
  if (requested.timestamp === EARLIEST || requested.timestamp === EARLIEST_LOCAL) {
    const { log } = partition
    const start = { offset: log.logStartOffset, timestamp: -1, epoch: epochAtStart(log) }
    return successResponse(requested, start, version)
  }
  const search = searchOffset(partition, requested.timestamp)
  const next = () => search.next()
  let place: OffsetResult | undefined
  for (;;) {
    const step = partition.guardRead<ReturnType<typeof next> | number>(
      next,
      (errorCode) => errorCode,
    )
    if (typeof step === 'number') return rejected(requested, step)
    if (step.done === true) {
      place = step.value
      break
    }
    yield
    const changed = partition.check(requested.currentLeaderEpoch, servedBy(request))
    if (changed === errors.NONE) continue
    search.return(undefined)
    return rejected(requested, changed)
  }
  if (place === undefined || place.offset >= lastFetchable) {
    return behind ? rejected(requested, notAvailable) : rejected(requested, errors.NONE)
  }
  return successResponse(requested, place, version)
}

/** Returns the partition, or an error code if this broker cannot list its offsets. */
export function partitionToList(
  node: Context['node'],
  request: Request,
  topic: string,
  { partitionIndex, currentLeaderEpoch }: RequestedPartition,
): Partition | number {
  const image = node.metadata.image().topicsByName.get(topic)
  if (image?.partitions[partitionIndex] === undefined) return errors.UNKNOWN_TOPIC_OR_PARTITION
  const partition = node.partitions.localReplica(topic, partitionIndex)
  if (partition === undefined) return node.partitions.errorForMissingOnRead(topic, partitionIndex)
  const failure = partition.checkForReading(currentLeaderEpoch, servedBy(request))
  return failure === errors.NONE ? partition : failure
}

function servedBy({ replicaId }: Request): 'any replica' | 'leader' {
  return replicaId === DEBUGGING_REPLICA ? 'any replica' : 'leader'
}

interface OffsetResult {
  readonly offset: number
  readonly timestamp: number
  readonly epoch: number
}

function* searchOffset(
  partition: Partition,
  timestamp: number,
): Generator<void, OffsetResult | undefined> {
  const { log, codecs, settings } = partition
  const decompression = { codecs, maxDecompressedBytes: settings.decompressedMaxBytes }
  switch (timestamp) {
    case MAX_TIMESTAMP:
      return toOffsetResult(yield* maxTimestampOffset(log, decompression))
    case LATEST_TIERED:
    case EARLIEST_PENDING_UPLOAD:
      return { offset: -1, timestamp: -1, epoch: -1 }
    default:
      return toOffsetResult(yield* offsetForTimestamp(log, timestamp, decompression))
  }
}

function toOffsetResult(found: TimestampOffset | undefined): OffsetResult | undefined {
  if (found === undefined) return undefined
  const { offset, timestamp, leaderEpoch: epoch } = found
  return { offset, timestamp, epoch }
}

/**
 * Returns the leader epoch at the log start offset, or -1 if the earliest known epoch starts after
 * that offset.
 */
function epochAtStart(log: Log): number {
  const first = log.leaderEpochs.earliest()
  return first !== undefined && first.startOffset <= log.logStartOffset ? first.epoch : -1
}

function successResponse(
  request: RequestedPartition,
  place: OffsetResult,
  version: number,
): PartitionResponse {
  return {
    partitionIndex: request.partitionIndex,
    errorCode: errors.NONE,
    timestamp: place.timestamp,
    offset: place.offset,
    // From version 4 on, clients use the epoch to detect truncation after a leader change
    // (KIP-320).
    ...(version >= 4 ? { leaderEpoch: place.epoch } : {}),
  }
}

function rejected(request: RequestedPartition, errorCode: number): PartitionResponse {
  return { partitionIndex: request.partitionIndex, errorCode, timestamp: -1, offset: -1 }
}
