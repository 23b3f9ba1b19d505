// A share coordinator shard is the state machine for one partition of __share_group_state, like
// Apache Kafka's ShareCoordinatorShard. It routes inputs, prunes the log and removes the state of
// deleted topics.
import type { Uuid } from '../../../../base/uuid.ts'
import type { HostInput, StateMachine } from '../../machine/machine.ts'
import { replyTo } from './answers.ts'
import type { ShareReply, ShareRequest } from './messages.ts'
import type { ShareRecord } from './record-codec.ts'
import { coordinatorKey } from './share-partition.ts'
import {
  afterSnapshot,
  afterUpdate,
  append,
  arm,
  createShareState,
  fits,
  type Prune,
  type ShareImage,
  type ShareState,
  type ShareTurn,
} from './shard-state.ts'

export type ShareInput =
  | ShareRequest
  | { readonly kind: 'topics-deleted' | 'topics-cleared'; readonly topicIds: readonly Uuid[] }

export interface ShareTypes {
  state: ShareState
  input: ShareInput
  record: ShareRecord
  token: number
  reply: ShareReply
  image: ShareImage
  message: Prune
}

export const shareMachine: StateMachine<ShareTypes> = {
  name: 'share coordinator',
  create: createShareState,
  decide(state, input, around) {
    const turn: ShareTurn = { state, around, records: [], bytes: 0, effects: [] }
    route(turn, input)
    return turn
  },
  apply({ hard: state }, record, offset) {
    const { partitions } = state
    const { kind, of, value } = record
    const key = coordinatorKey(of)
    if (kind === 'update') {
      partitions.set(key, afterUpdate(partitions.get(key), of, value, offset))
      return
    }
    state.lastSnapshot = offset
    if (value === null) partitions.delete(key)
    else partitions.set(key, afterSnapshot(partitions.get(key), of, value, offset))
  },
}

function route(turn: ShareTurn, input: ShareInput | HostInput): void {
  const { pruneIntervalMs, coldSnapshotIntervalMs } = turn.around.image
  switch (input.kind) {
    case 'loaded':
      arm(turn, 'prune', pruneIntervalMs)
      return arm(turn, 'snapshots', coldSnapshotIntervalMs)
    case 'topics-deleted':
      for (const id of input.topicIds) turn.state.soft.deletedTopics.add(id)
      return forgetTopics(turn)
    case 'topics-cleared':
      for (const id of input.topicIds) turn.state.soft.clearedTopics.add(id)
      return beginAnew(turn)
    case 'timer':
      if (input.key === 'topics') return forgetTopics(turn)
      if (input.key === 'cleared') return beginAnew(turn)
      return input.key === 'prune' ? prune(turn) : writeColdSnapshots(turn)
    default: {
      const { token } = input
      turn.effects.push({ kind: 'answer', token, reply: replyTo(turn, input) })
    }
  }
}

/**
 * Prunes the log up to the oldest snapshot that is still in use. All earlier records are
 * superseded.
 */
function prune(turn: ShareTurn): void {
  const { hard, soft } = turn.state
  let beforeOffset = hard.lastSnapshot
  for (const { snapshotOffset } of hard.partitions.values()) {
    beforeOffset = Math.min(beforeOffset, snapshotOffset)
  }
  if (beforeOffset > soft.prunedTo) {
    soft.prunedTo = beforeOffset
    turn.effects.push({ kind: 'send', message: { beforeOffset } })
  }
  arm(turn, 'prune', turn.around.image.pruneIntervalMs)
}

/**
 * Rewrites the snapshots of idle share partitions, which would otherwise prevent pruning. This is
 * skipped if all partitions are idle, because the log is then not growing.
 */
function writeColdSnapshots(turn: ShareTurn): void {
  const { around, state } = turn
  const { coldSnapshotIntervalMs } = around.image
  const old: ShareRecord[] = []
  let areAllCold = true
  for (const { groupId, topicId, partition, snapshot } of state.hard.partitions.values()) {
    if (snapshot.createTimestamp === snapshot.writeTimestamp) areAllCold = false
    if (around.now - snapshot.writeTimestamp < coldSnapshotIntervalMs) continue
    const snapshotEpoch = snapshot.snapshotEpoch + 1
    const value = { ...snapshot, snapshotEpoch, writeTimestamp: around.now }
    old.push({ kind: 'snapshot', of: { groupId, topicId, partition }, value })
  }
  const isDone = areAllCold || appendAll(turn, old)
  arm(turn, 'snapshots', isDone ? coldSnapshotIntervalMs : 0)
}

function forgetTopics(turn: ShareTurn): void {
  const { hard, soft } = turn.state
  const tombstones: ShareRecord[] = []
  for (const { groupId, topicId, partition } of hard.partitions.values()) {
    if (!soft.deletedTopics.has(topicId)) continue
    tombstones.push({ kind: 'snapshot', of: { groupId, topicId, partition }, value: null })
  }
  if (appendAll(turn, tombstones)) soft.deletedTopics.clear()
  else arm(turn, 'topics', 0)
}

/**
 * Resets the share partitions of cleared topics to offset 0. The epochs stay the same, so their
 * leaders can continue.
 */
function beginAnew(turn: ShareTurn): void {
  const { around, state } = turn
  const { clearedTopics } = state.soft
  const fresh: ShareRecord[] = []
  for (const { groupId, topicId, partition, snapshot } of state.hard.partitions.values()) {
    const { startOffset, deliveryCompleteCount, stateBatches } = snapshot
    const isFresh = startOffset <= 0 && deliveryCompleteCount <= 0 && stateBatches.length === 0
    if (isFresh || !clearedTopics.has(topicId)) continue
    const value = {
      ...snapshot,
      snapshotEpoch: snapshot.snapshotEpoch + 1,
      startOffset: 0,
      deliveryCompleteCount: 0,
      createTimestamp: around.now,
      writeTimestamp: around.now,
      stateBatches: [],
    }
    fresh.push({ kind: 'snapshot', of: { groupId, topicId, partition }, value })
  }
  if (appendAll(turn, fresh)) clearedTopics.clear()
  else arm(turn, 'cleared', 0)
}

/**
 * Appends as many records as fit. Returns false if the batch is full, so that the next decision
 * must continue. A record that is too large for any batch is skipped.
 */
function appendAll(turn: ShareTurn, records: readonly ShareRecord[]): boolean {
  for (const record of records) {
    if (fits(turn, record.of, record.value?.stateBatches.length ?? 0)) append(turn, record)
    else if (turn.records.length > 0) return false
  }
  return true
}
