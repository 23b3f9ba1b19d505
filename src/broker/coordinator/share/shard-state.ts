// The state of one share shard (a partition of __share_group_state) and the surroundings of one
// decision about it.
import type { Uuid } from '../../../../base/uuid.ts'
import type { MetadataImage } from '../../controller/image.ts'
import type { Effect, Surroundings } from '../../machine/machine.ts'
import type { ShareReply } from './messages.ts'
import { type ShareRecord, type Snapshot, sizeBound, type Update } from './record-codec.ts'
import type { SharePartition } from './share-partition.ts'
import { combineBatches, type StateBatch } from './state-batches.ts'

/** One share partition: its last snapshot with the updates since. */
export interface PartitionState extends SharePartition {
  readonly snapshot: Snapshot
  /** Updates since the snapshot. */
  readonly updates: number
  /** Of the snapshot's record. */
  readonly snapshotOffset: number
  /** The highest that any record had. Requests with lower ones come from a leader of the past, or
   * from one that has not heard of a reset. */
  readonly leaderEpoch: number
  readonly stateEpoch: number
}

export interface ShareState {
  readonly hard: {
    /** By coordinatorKey. */
    readonly partitions: Map<string, PartitionState>
    /** Of the last snapshot or tombstone in the log; -1 without one. */
    lastSnapshot: number
  }
  readonly soft: {
    /** Topics whose state is not all removed yet. */
    readonly deletedTopics: Set<Uuid>
    /** Topics without records, in which not all groups begin anew yet. */
    readonly clearedTopics: Set<Uuid>
    /** The log was asked to begin there. */
    prunedTo: number
  }
}

/** What decisions look at besides the state. */
export interface ShareImage {
  readonly topicsById: MetadataImage['topicsById']
  readonly updatesPerSnapshot: number
  readonly coldSnapshotIntervalMs: number
  readonly pruneIntervalMs: number
  /** Most bytes of one decision's records: max.message.bytes of __share_group_state. */
  readonly maxBatchBytes: number
}

/** For the log: nobody needs the records before that offset any more. */
export interface Prune {
  readonly beforeOffset: number
}

export interface ShareTurn {
  readonly state: ShareState
  readonly around: Surroundings<ShareImage>
  readonly records: ShareRecord[]
  /** At least what the records take in the log. */
  bytes: number
  readonly effects: Effect<number, ShareReply, Prune>[]
}

export function createShareState(): ShareState {
  return {
    hard: { partitions: new Map(), lastSnapshot: -1 },
    soft: { deletedTopics: new Set(), clearedTopics: new Set(), prunedTo: 0 },
  }
}

/** False where the log would refuse a batch with one more record of so many state batches. */
export function fits(turn: ShareTurn, of: SharePartition, batches: number): boolean {
  return turn.bytes + sizeBound(of, batches) <= turn.around.image.maxBatchBytes
}

export function append(turn: ShareTurn, record: ShareRecord): void {
  turn.records.push(record)
  turn.bytes += sizeBound(record.of, record.value?.stateBatches.length ?? 0)
}

export function arm(turn: ShareTurn, key: string, delayMs: number): void {
  turn.effects.push({ kind: 'timer', key, at: turn.around.monotonic + delayMs })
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

/** `offset` is that of the update. */
export function afterUpdate(
  before: PartitionState | undefined,
  { groupId, topicId, partition }: SharePartition,
  update: Update,
  offset: number,
): PartitionState {
  const known = before ?? { ...NOTHING, groupId, topicId, partition, snapshotOffset: offset }
  const { snapshot: old } = known
  const startOffset = update.startOffset === -1 ? old.startOffset : update.startOffset
  const snapshot: Snapshot = {
    ...old,
    leaderEpoch: update.leaderEpoch === -1 ? old.leaderEpoch : update.leaderEpoch,
    startOffset,
    deliveryCompleteCount: update.deliveryCompleteCount,
    stateBatches: combined(old.stateBatches, update.stateBatches, startOffset),
  }
  const leaderEpoch = Math.max(known.leaderEpoch, update.leaderEpoch)
  return { ...known, snapshot, updates: known.updates + 1, leaderEpoch }
}

export function combined(
  batches: readonly StateBatch[],
  added: readonly StateBatch[],
  startOffset: number,
): Snapshot['stateBatches'] {
  return combineBatches(batches, added, startOffset)
}

/** A log may begin with updates of a partition whose tombstone follows. */
const NOTHING = {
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
