// A share coordinator shard is the state machine for one partition of __share_group_state, like
// Apache Kafka's ShareCoordinatorShard. It routes inputs, prunes the log and removes the state of
// deleted topics.
import type { Uuid } from '../../../../base/uuid.ts'
import type { HostInput, StateMachine } from '../../machine/machine.ts'
import { responseTo } from './requests.ts'
import type { ShareResponse, ShareRequest } from './messages.ts'
import type { ShareRecord } from './record-codec.ts'
import { coordinatorKey } from './share-partition.ts'
import {
  afterSnapshot,
  afterUpdate,
  append,
  setTimer,
  createShareState,
  fitsInBatch,
  type Prune,
  type ShareImage,
  type ShareState,
  type ShareContext,
} from './shard-state.ts'

export type ShareInput =
  | ShareRequest
  | { readonly kind: 'topics-deleted' | 'topics-cleared'; readonly topicIds: readonly Uuid[] }

export interface ShareTypes {
  state: ShareState
  input: ShareInput
  record: ShareRecord
  token: number
  response: ShareResponse
  image: ShareImage
  message: Prune
}

export const shareMachine: StateMachine<ShareTypes> = {
  name: 'share coordinator',
  create: createShareState,
  decide(state, input, environment) {
    const context: ShareContext = { state, environment, records: [], bytes: 0, effects: [] }
    route(context, input)
    return context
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
  isWrite: ({ kind }) => kind === 'initialize' || kind === 'write' || kind === 'delete',
}

function route(context: ShareContext, input: ShareInput | HostInput): void {
  const { pruneIntervalMs, coldSnapshotIntervalMs } = context.environment.image
  switch (input.kind) {
    case 'loaded':
      setTimer(context, 'prune', pruneIntervalMs)
      return setTimer(context, 'snapshots', coldSnapshotIntervalMs)
    case 'topics-deleted':
      for (const id of input.topicIds) context.state.soft.deletedTopics.add(id)
      return removeDeletedTopics(context)
    case 'topics-cleared':
      for (const id of input.topicIds) context.state.soft.clearedTopics.add(id)
      return resetClearedTopics(context)
    case 'timer':
      if (input.key === 'topics') return removeDeletedTopics(context)
      if (input.key === 'cleared') return resetClearedTopics(context)
      return input.key === 'prune' ? prune(context) : writeColdSnapshots(context)
    default: {
      const { token } = input
      context.effects.push({ kind: 'respond', token, response: responseTo(context, input) })
    }
  }
}

/**
 * Prunes the log up to the oldest snapshot that is still in use. All earlier records are
 * superseded.
 */
function prune(context: ShareContext): void {
  const { hard, soft } = context.state
  let beforeOffset = hard.lastSnapshot
  for (const { snapshotOffset } of hard.partitions.values()) {
    beforeOffset = Math.min(beforeOffset, snapshotOffset)
  }
  if (beforeOffset > soft.prunedTo) {
    soft.prunedTo = beforeOffset
    context.effects.push({ kind: 'send', message: { beforeOffset } })
  }
  setTimer(context, 'prune', context.environment.image.pruneIntervalMs)
}

/**
 * Rewrites the snapshots of idle share partitions, which would otherwise prevent pruning. This is
 * skipped if every snapshot is already such a rewritten ("cold") snapshot, so that an idle log does
 * not keep growing.
 */
function writeColdSnapshots(context: ShareContext): void {
  const { environment, state } = context
  const { coldSnapshotIntervalMs } = environment.image
  const old: ShareRecord[] = []
  let areAllCold = true
  for (const { groupId, topicId, partition, snapshot } of state.hard.partitions.values()) {
    if (snapshot.createTimestamp === snapshot.writeTimestamp) areAllCold = false
    if (environment.now - snapshot.writeTimestamp < coldSnapshotIntervalMs) continue
    const snapshotEpoch = snapshot.snapshotEpoch + 1
    const value = { ...snapshot, snapshotEpoch, writeTimestamp: environment.now }
    old.push({ kind: 'snapshot', of: { groupId, topicId, partition }, value })
  }
  const isDone = areAllCold || appendAll(context, old)
  setTimer(context, 'snapshots', isDone ? coldSnapshotIntervalMs : 0)
}

function removeDeletedTopics(context: ShareContext): void {
  const { hard, soft } = context.state
  const tombstones: ShareRecord[] = []
  for (const { groupId, topicId, partition } of hard.partitions.values()) {
    if (!soft.deletedTopics.has(topicId)) continue
    tombstones.push({ kind: 'snapshot', of: { groupId, topicId, partition }, value: null })
  }
  if (appendAll(context, tombstones)) soft.deletedTopics.clear()
  else setTimer(context, 'topics', 0)
}

/**
 * Resets the share partitions of cleared topics to offset 0. The epochs stay the same, so their
 * leaders can continue.
 */
function resetClearedTopics(context: ShareContext): void {
  const { environment, state } = context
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
      createTimestamp: environment.now,
      writeTimestamp: environment.now,
      stateBatches: [],
    }
    fresh.push({ kind: 'snapshot', of: { groupId, topicId, partition }, value })
  }
  if (appendAll(context, fresh)) clearedTopics.clear()
  else setTimer(context, 'cleared', 0)
}

/**
 * Appends as many records as fit. Returns false if the batch is full, so that the caller must
 * continue later with a new batch. A record that is too large for any batch is skipped.
 */
function appendAll(context: ShareContext, records: readonly ShareRecord[]): boolean {
  for (const record of records) {
    if (fitsInBatch(context, record.of, record.value?.stateBatches.length ?? 0))
      append(context, record)
    else if (context.records.length > 0) return false
  }
  return true
}
