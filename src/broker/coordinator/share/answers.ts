// Handles the requests that initialize, read, write, summarize and delete the state of one share
// partition. The errors, and the order of the checks, match Apache Kafka.
import { errors } from '../../../../protocol/errors.ts'
import {
  refusal,
  type ShareCallKind,
  type ShareExchange,
  type ShareReply,
  type ShareRequest,
} from './messages.ts'
import type { Snapshot } from './record-codec.ts'
import { coordinatorKey, type SharePartition } from './share-partition.ts'
import { append, combined, fits, type PartitionState, type ShareTurn } from './shard-state.ts'

type Requests = { readonly [Kind in ShareCallKind]: ShareExchange[Kind]['request'] }

const WELL = { errorCode: errors.NONE, errorMessage: null }

export function replyTo(turn: ShareTurn, asked: ShareRequest): ShareReply {
  const { kind, of } = asked
  const known = turn.state.hard.partitions.get(coordinatorKey(of))
  const why = faultOf(turn, asked, known)
  if (why !== undefined) return refusal(kind, of.partition, why)
  switch (kind) {
    case 'initialize':
      return initialize(turn, asked, known)
    case 'read':
      return read(turn, asked, known!)
    case 'write':
      return write(turn, asked, known!)
    case 'delete':
      if (known !== undefined) append(turn, { kind: 'snapshot', of, value: null })
      return { partition: of.partition, ...WELL }
    case 'summary':
      return summary(of, known)
  }
}

interface Fault {
  readonly errorCode: number
  readonly errorMessage: string
}

function faultOf(
  { around }: ShareTurn,
  { kind, of, request }: ShareRequest,
  known: PartitionState | undefined,
): Fault | undefined {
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
  if (leaderEpoch !== undefined && leaderEpoch < known!.leaderEpoch) return OLD_LEADER
  if (stateEpoch !== undefined && known !== undefined && stateEpoch < known.stateEpoch) {
    return OLD_STATE
  }
  const topic = around.image.topicsById.get(of.topicId)
  return topic?.partitions[of.partition] === undefined ? UNKNOWN_PARTITION : undefined
}

function invalid(errorMessage: string): Fault {
  return { errorCode: errors.INVALID_REQUEST, errorMessage }
}

const OLD_LEADER: Fault = {
  errorCode: errors.FENCED_LEADER_EPOCH,
  errorMessage: 'The leader epoch in the request is older than the epoch on the broker.',
}
const OLD_STATE: Fault = {
  errorCode: errors.FENCED_STATE_EPOCH,
  errorMessage: 'The coordinator rejected the request because the state epoch did not match.',
}
const UNKNOWN_PARTITION: Fault = {
  errorCode: errors.UNKNOWN_TOPIC_OR_PARTITION,
  errorMessage: 'This server does not host this topic-partition.',
}
const TOO_LARGE: Fault = {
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
  turn: ShareTurn,
  { of, request }: { readonly of: SharePartition; readonly request: Requests['initialize'] },
  known: PartitionState | undefined,
): ShareReply {
  const { stateEpoch, startOffset } = request
  // A former group coordinator may repeat its initial request after members have started consuming.
  // That must not reset the state.
  const isRepeated = startOffset === -1 && stateEpoch === known?.stateEpoch
  if (isRepeated) return { partition: of.partition, ...WELL }
  const { now } = turn.around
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
  append(turn, { kind: 'snapshot', of, value })
  return { partition: of.partition, ...WELL }
}

/**
 * Returns the state to a new leader of the partition. The leader's epoch is written to the log, so
 * that older leaders are fenced from now on, even if the log no longer holds the records from
 * before the last reset.
 */
function read(
  turn: ShareTurn,
  { of, request }: { readonly of: SharePartition; readonly request: Requests['read'] },
  { snapshot }: PartitionState,
): ShareReply {
  const { stateEpoch, startOffset, deliveryCompleteCount, stateBatches } = snapshot
  if (request.leaderEpoch !== snapshot.leaderEpoch) {
    const unchanged = { ...request, stateEpoch, startOffset, deliveryCompleteCount }
    change(turn, of, { ...unchanged, stateBatches: [] })
  }
  return { partition: of.partition, ...WELL, stateEpoch, startOffset, stateBatches }
}

function write(
  turn: ShareTurn,
  { of, request }: { readonly of: SharePartition; readonly request: Requests['write'] },
  { snapshot }: PartitionState,
): ShareReply {
  // The old and new batches must fit into one snapshot, and each new batch can split an old one in
  // two.
  const batches = snapshot.stateBatches.length + 2 * request.stateBatches.length
  if (!fits(turn, of, batches)) return refusal('write', of.partition, TOO_LARGE)
  change(turn, of, { ...request, leaderEpoch: snapshot.leaderEpoch })
  return { partition: of.partition, ...WELL }
}

/** Writes an update record, or a full snapshot once enough updates have accumulated. */
function change(turn: ShareTurn, of: SharePartition, to: Requests['write']): void {
  const { around, state } = turn
  const { snapshot: old, updates } = state.hard.partitions.get(coordinatorKey(of))!
  const { snapshotEpoch, stateEpoch } = old
  const { leaderEpoch } = to
  const startOffset = Math.max(to.startOffset, old.startOffset)
  const deliveryCompleteCount = completeCount(old, to)
  const common = { leaderEpoch, startOffset, deliveryCompleteCount }
  if (updates < around.image.updatesPerSnapshot) {
    const stateBatches = combined([], to.stateBatches, startOffset)
    return append(turn, { kind: 'update', of, value: { snapshotEpoch, ...common, stateBatches } })
  }
  const value: Snapshot = {
    ...common,
    snapshotEpoch: snapshotEpoch + 1,
    stateEpoch,
    createTimestamp: around.now,
    writeTimestamp: around.now,
    stateBatches: combined(old.stateBatches, to.stateBatches, startOffset),
  }
  append(turn, { kind: 'snapshot', of, value })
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

function summary({ partition }: SharePartition, known: PartitionState | undefined): ShareReply {
  const { stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount } = known?.snapshot ?? {
    stateEpoch: 0,
    leaderEpoch: 0,
    startOffset: -1,
    deliveryCompleteCount: -1,
  }
  const found = { stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount }
  return { partition, ...WELL, ...found }
}
