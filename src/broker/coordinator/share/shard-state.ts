// The state of one share coordinator shard (a partition of __share_group_state), and the context in
// which it handles a request, timer or other event.
import type { Uuid } from '../../../../base/uuid.ts'
import type { MetadataImage } from '../../controller/image.ts'
import type { Effect, DecisionContext } from '../../machine/machine.ts'
import type { ShareResponse } from './messages.ts'
import { type ShareRecord, type Snapshot, sizeBound, type Update } from './record-codec.ts'
import type { SharePartition } from './share-partition.ts'
import { combineBatches, type StateBatch } from './state-batches.ts'

/** The state of one share partition: its last snapshot, with the later updates applied. */
export interface PartitionState extends SharePartition {
  readonly snapshot: Snapshot
  /** The number of updates since the last snapshot. */
  readonly updates: number
  /** The log offset of the last snapshot record. */
  readonly snapshotOffset: number
  /**
   * The highest leader epoch and state epoch of any record. A request with a lower epoch comes from
   * a former leader, or from a leader that has missed a reset.
   */
  readonly leaderEpoch: number
  readonly stateEpoch: number
}

export interface ShareState {
  readonly hard: {
    /** The share partitions, keyed by `coordinatorKey`. */
    readonly partitions: Map<string, PartitionState>
    /** The log offset of the last snapshot or tombstone, or -1 if there is none. */
    lastSnapshot: number
  }
  readonly soft: {
    /** Deleted topics whose state has not been completely removed yet. */
    readonly deletedTopics: Set<Uuid>
    /**
     * Topics that were cleared of their records, and whose share state has not been reset for all
     * groups yet.
     */
    readonly clearedTopics: Set<Uuid>
    /** The offset up to which pruning of the log was last requested. */
    prunedTo: number
  }
}

/** The configuration and topic metadata that a shard can read. */
export interface ShareImage {
  readonly topicsById: MetadataImage['topicsById']
  readonly updatesPerSnapshot: number
  readonly coldSnapshotIntervalMs: number
  readonly pruneIntervalMs: number
  /**
   * The maximum size of the batch that one coordinator operation writes, which is max.message.bytes
   * of __share_group_state.
   */
  readonly maxBatchBytes: number
}

/** A request to delete the log's records before an offset, because they are no longer needed. */
export interface Prune {
  readonly beforeOffset: number
}

export interface ShareContext {
  readonly state: ShareState
  readonly environment: DecisionContext<ShareImage>
  readonly records: ShareRecord[]
  /** An upper bound on the size of `records` in the log. */
  bytes: number
  readonly effects: Effect<number, ShareResponse, Prune>[]
}

export function createShareState(): ShareState {
  return {
    hard: { partitions: new Map(), lastSnapshot: -1 },
    soft: { deletedTopics: new Set(), clearedTopics: new Set(), prunedTo: 0 },
  }
}

/**
 * Returns whether another record with this many state batches fits into the record batch that the
 * current operation writes.
 */
export function fitsInBatch(context: ShareContext, of: SharePartition, batches: number): boolean {
  return context.bytes + sizeBound(of, batches) <= context.environment.image.maxBatchBytes
}

export function append(context: ShareContext, record: ShareRecord): void {
  context.records.push(record)
  context.bytes += sizeBound(record.of, record.value?.stateBatches.length ?? 0)
}

export function setTimer(context: ShareContext, key: string, delayMs: number): void {
  context.effects.push({ kind: 'timer', key, at: context.environment.monotonic + delayMs })
}

export function afterSnapshot(
  before: PartitionState | undefined,
  { groupId, topicId, partition }: SharePartition,
  snapshot: Snapshot,
  snapshotOffset: number,
): PartitionState {
  const leaderEpoch = Math.max(before?.leaderEpoch ?? 0, snapshot.leaderEpoch)
  const stateEpoch = Math.max(before?.stateEpoch ?? 0, snapshot.stateEpoch)
  const facts = { updates: 0, snapshotOffset, leaderEpoch, stateEpoch }
  return { groupId, topicId, partition, snapshot, ...facts }
}

/**
 * Returns the partition's state after an update. `offset` is the log offset of the update record.
 */
export function afterUpdate(
  before: PartitionState | undefined,
  { groupId, topicId, partition }: SharePartition,
  update: Update,
  offset: number,
): PartitionState {
  const known = before ?? { ...EMPTY_STATE, groupId, topicId, partition, snapshotOffset: offset }
  const { snapshot: old } = known
  const startOffset = update.startOffset === -1 ? old.startOffset : update.startOffset
  const snapshot: Snapshot = {
    ...old,
    leaderEpoch: update.leaderEpoch === -1 ? old.leaderEpoch : update.leaderEpoch,
    startOffset,
    deliveryCompleteCount: update.deliveryCompleteCount,
    stateBatches: combineStateBatches(old.stateBatches, update.stateBatches, startOffset),
  }
  const leaderEpoch = Math.max(known.leaderEpoch, update.leaderEpoch)
  return { ...known, snapshot, updates: known.updates + 1, leaderEpoch }
}

export function combineStateBatches(
  batches: readonly StateBatch[],
  added: readonly StateBatch[],
  startOffset: number,
): Snapshot['stateBatches'] {
  return combineBatches(batches, added, startOffset)
}

/**
 * The state to which an update is applied if there is no snapshot. A pruned log can start with
 * updates for a partition whose tombstone comes later.
 */
const EMPTY_STATE = {
  snapshot: {
    snapshotEpoch: 0,
    stateEpoch: 0,
    leaderEpoch: 0,
    startOffset: -1,
    deliveryCompleteCount: -1,
    createTimestamp: 0,
    writeTimestamp: 0,
    stateBatches: [],
  },
  updates: 0,
  leaderEpoch: 0,
  stateEpoch: 0,
} satisfies Omit<PartitionState, keyof SharePartition | 'snapshotOffset'>
