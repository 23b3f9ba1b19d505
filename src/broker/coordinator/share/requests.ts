// Handles the requests that initialize, read, write, summarize and delete the state of one share
// partition. The errors, and the order of the checks, match Apache Kafka.
import { defaultError, errors } from '../../../../protocol/errors.ts'
import {
  errorResponse,
  type ShareCallKind,
  type ShareExchange,
  type ShareResponse,
  type ShareRequest,
} from './messages.ts'
import type { Snapshot } from './record-codec.ts'
import { coordinatorKey, type SharePartition } from './share-partition.ts'
import {
  append,
  combineStateBatches,
  fitsInBatch,
  type PartitionState,
  type ShareContext,
} from './shard-state.ts'

type Requests = { readonly [Kind in ShareCallKind]: ShareExchange[Kind]['request'] }

const SUCCESS = { errorCode: errors.NONE, errorMessage: null }

export function responseTo(context: ShareContext, call: ShareRequest): ShareResponse {
  const { kind, of } = call
  const known = context.state.hard.partitions.get(coordinatorKey(of))
  const why = validateRequest(context, call, known)
  if (why !== undefined) return errorResponse(kind, of.partition, why)
  switch (kind) {
    case 'initialize':
      return initialize(context, call, known)
    case 'read':
      return read(context, call, known!)
    case 'write':
      return write(context, call, known!)
    case 'delete':
      if (known !== undefined) append(context, { kind: 'snapshot', of, value: null })
      return { partition: of.partition, ...SUCCESS }
    case 'summary':
      return summary(of, known)
  }
}

interface StateError {
  readonly errorCode: number
  readonly errorMessage: string
}

function validateRequest(
  { environment }: ShareContext,
  { kind, of, request }: ShareRequest,
  known: PartitionState | undefined,
): StateError | undefined {
  if (of.partition < 0) return invalid('The partition id cannot be a negative number.')
  const leaderEpoch = kind === 'read' || kind === 'write' ? request.leaderEpoch : undefined
  const stateEpoch = kind === 'initialize' || kind === 'write' ? request.stateEpoch : undefined
  if (leaderEpoch !== undefined && leaderEpoch < 0) {
    return invalid('The leader epoch cannot be a negative number.')
  }
  if (stateEpoch !== undefined && stateEpoch < 0) {
    return invalid('The state epoch cannot be a negative number.')
  }
  if (leaderEpoch !== undefined && known === undefined) {
    const verb = kind === 'read' ? 'Read' : 'Write'
    return invalid(`${verb} operation on uninitialized share partition not allowed.`)
  }
  if (leaderEpoch !== undefined && leaderEpoch < known!.leaderEpoch) return FENCED_LEADER
  if (stateEpoch !== undefined && known !== undefined && stateEpoch < known.stateEpoch) {
    return FENCED_STATE
  }
  const topic = environment.image.topicsById.get(of.topicId)
  return topic?.partitions[of.partition] === undefined ? UNKNOWN_PARTITION : undefined
}

function invalid(errorMessage: string): StateError {
  return { errorCode: errors.INVALID_REQUEST, errorMessage }
}

const FENCED_LEADER: StateError = defaultError('FENCED_LEADER_EPOCH')
const FENCED_STATE: StateError = {
  errorCode: errors.FENCED_STATE_EPOCH,
  errorMessage: 'The coordinator rejected the request because the state epoch did not match.',
}
const UNKNOWN_PARTITION: StateError = defaultError('UNKNOWN_TOPIC_OR_PARTITION')
const TOO_LARGE: StateError = {
  errorCode: errors.UNKNOWN_SERVER_ERROR,
  errorMessage:
    'The share partition state is too large to write: it exceeds max.message.bytes of ' +
    '__share_group_state.',
}

/**
 * Replaces any earlier state with a fresh one, unless the request only repeats the initialization
 * of the current state.
 */
function initialize(
  context: ShareContext,
  { of, request }: { readonly of: SharePartition; readonly request: Requests['initialize'] },
  known: PartitionState | undefined,
): ShareResponse {
  const { stateEpoch, startOffset } = request
  // A former group coordinator may repeat its initial request after members have started consuming.
  // That must not reset the state.
  const isRepeated = startOffset === -1 && stateEpoch === known?.stateEpoch
  if (isRepeated) return { partition: of.partition, ...SUCCESS }
  const { now } = context.environment
  const value: Snapshot = {
    snapshotEpoch: known === undefined ? 0 : known.snapshot.snapshotEpoch + 1,
    stateEpoch,
    leaderEpoch: 0,
    startOffset,
    // Without a start offset, the lag cannot be computed.
    deliveryCompleteCount: startOffset === -1 ? -1 : 0,
    createTimestamp: now,
    writeTimestamp: now,
    stateBatches: [],
  }
  append(context, { kind: 'snapshot', of, value })
  return { partition: of.partition, ...SUCCESS }
}

/**
 * Returns the state to a new leader of the partition. If the request's leader epoch differs from
 * the snapshot's, it is written to the log to fence older leaders. Reinitialization sets the
 * snapshot's leader epoch to 0, so the epoch is then written again. That is necessary because the
 * earlier records may be pruned.
 */
function read(
  context: ShareContext,
  { of, request }: { readonly of: SharePartition; readonly request: Requests['read'] },
  { snapshot }: PartitionState,
): ShareResponse {
  const { stateEpoch, startOffset, deliveryCompleteCount, stateBatches } = snapshot
  if (request.leaderEpoch !== snapshot.leaderEpoch) {
    const unchanged = { ...request, stateEpoch, startOffset, deliveryCompleteCount }
    writeUpdate(context, of, { ...unchanged, stateBatches: [] })
  }
  return { partition: of.partition, ...SUCCESS, stateEpoch, startOffset, stateBatches }
}

function write(
  context: ShareContext,
  { of, request }: { readonly of: SharePartition; readonly request: Requests['write'] },
  { snapshot }: PartitionState,
): ShareResponse {
  // The old and new batches must fit into one snapshot, and each new batch can split an old one in
  // two.
  const batches = snapshot.stateBatches.length + 2 * request.stateBatches.length
  if (!fitsInBatch(context, of, batches)) return errorResponse('write', of.partition, TOO_LARGE)
  writeUpdate(context, of, { ...request, leaderEpoch: snapshot.leaderEpoch })
  return { partition: of.partition, ...SUCCESS }
}

/** Writes an update record, or a full snapshot once enough updates have accumulated. */
function writeUpdate(context: ShareContext, of: SharePartition, to: Requests['write']): void {
  const { environment, state } = context
  const { snapshot: old, updates } = state.hard.partitions.get(coordinatorKey(of))!
  const { snapshotEpoch, stateEpoch } = old
  const { leaderEpoch } = to
  const startOffset = Math.max(to.startOffset, old.startOffset)
  const deliveryCompleteCount = completeCount(old, to)
  const common = { leaderEpoch, startOffset, deliveryCompleteCount }
  if (updates < environment.image.updatesPerSnapshot) {
    const stateBatches = combineStateBatches([], to.stateBatches, startOffset)
    return append(context, {
      kind: 'update',
      of,
      value: { snapshotEpoch, ...common, stateBatches },
    })
  }
  const value: Snapshot = {
    ...common,
    snapshotEpoch: snapshotEpoch + 1,
    stateEpoch,
    createTimestamp: environment.now,
    writeTimestamp: environment.now,
    stateBatches: combineStateBatches(old.stateBatches, to.stateBatches, startOffset),
  }
  append(context, { kind: 'snapshot', of, value })
}

/**
 * Picks the delivery complete count that belongs to the higher start offset. If the start offsets
 * are equal, the higher count wins.
 */
function completeCount(old: Snapshot, to: Requests['write']): number {
  if (to.startOffset > old.startOffset) return to.deliveryCompleteCount
  if (to.startOffset < old.startOffset) return old.deliveryCompleteCount
  return Math.max(to.deliveryCompleteCount, old.deliveryCompleteCount)
}

function summary({ partition }: SharePartition, known: PartitionState | undefined): ShareResponse {
  const { stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount } = known?.snapshot ?? {
    stateEpoch: 0,
    leaderEpoch: 0,
    startOffset: -1,
    deliveryCompleteCount: -1,
  }
  const found = { stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount }
  return { partition, ...SUCCESS, ...found }
}
