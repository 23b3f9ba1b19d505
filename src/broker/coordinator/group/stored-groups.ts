// The groups stored in a shard's log, one per group id, of any type. Only this file decides when a
// record creates or deletes a group.
//
// Compaction may have removed any record that has a later record with the same key. Offsets can
// therefore come before the records of their group, and a group can be followed by a group of
// another type with no tombstones in between. For this reason, a record with a value determines the
// group's type, and a tombstone only affects a group of its own type or an empty stand-in (see
// `isUnusedSimpleGroup`).
import { type CommittedOffsets, hasPending } from '../offsets/committed-offsets.ts'
import type { ConsumerGroup } from './consumer/consumer-group.ts'
import type { ProtocolRecord, ProtocolRecordName } from './protocol-record.ts'
import type { GroupMetadata, ProtocolType } from './records.ts'
import type { ShareGroup } from './share/share-group.ts'
import type { StreamsGroup } from './streams/streams-group.ts'

export interface HardState {
  /** The groups, by group id. */
  readonly groups: Map<string, StoredGroup>
  readonly offsets: CommittedOffsets
}

type StoredGroup = StoredClassicGroup | ConsumerGroup | ShareGroup | StreamsGroup

/**
 * The latest metadata record of a classic group. Changes since that record are in the soft state.
 */
interface StoredClassicGroup {
  readonly type: 'classic'
  readonly metadata: GroupMetadata
}

type GroupType = StoredGroup['type']
type GroupOfType<Type extends GroupType> = Extract<StoredGroup, { readonly type: Type }>

/** Returns the group, or undefined if it does not exist or has a different type. */
export function storedGroup<Type extends GroupType>(
  { groups }: HardState,
  type: Type,
  groupId: string,
): GroupOfType<Type> | undefined {
  const group = groups.get(groupId)
  return group !== undefined && hasType(group, type) ? group : undefined
}

export function* storedGroups<Type extends GroupType>(
  { groups }: HardState,
  type: Type,
): Generator<GroupOfType<Type>> {
  for (const group of groups.values()) if (hasType(group, type)) yield group
}

function hasType<Type extends GroupType>(
  group: StoredGroup,
  type: Type,
): group is GroupOfType<Type> {
  return group.type === type
}

/** Stands in for a group that has committed offsets in the log but no group record. */
const SIMPLE_GROUP: StoredClassicGroup = {
  type: 'classic',
  metadata: {
    protocolType: '',
    generation: 0,
    protocol: null,
    leader: null,
    currentStateTimestamp: -1,
    members: [],
  },
}

/**
 * Creates the stand-in group SIMPLE if the id is unknown. Offsets need a group in order to be
 * listed and to expire.
 */
export function ensureGroup({ groups }: HardState, groupId: string): void {
  if (!groups.has(groupId)) groups.set(groupId, SIMPLE_GROUP)
}

export function applyClassicRecord(
  { groups }: HardState,
  groupId: string,
  metadata: GroupMetadata | null,
): void {
  if (metadata !== null) groups.set(groupId, { type: 'classic', metadata })
  else if (groups.get(groupId)?.type === 'classic') groups.delete(groupId)
}

/** Describes how to rebuild a consumer, share or streams group from its records. */
export interface Replay<Type extends ProtocolType> {
  readonly type: Type
  /** The record type whose tombstone deletes the group. */
  readonly endsWith: ProtocolRecordName
  create(groupId: string): GroupOfType<Type>
  change(group: GroupOfType<Type>, record: ProtocolRecord): void
}

export function applyProtocolRecord<Type extends ProtocolType>(
  hard: HardState,
  record: ProtocolRecord,
  replay: Replay<Type>,
): void {
  const { groupId } = record.key
  const group = storedGroup(hard, replay.type, groupId)
  if (record.value === null && record.name === replay.endsWith) {
    if (group !== undefined || isUnusedSimpleGroup(hard, groupId)) hard.groups.delete(groupId)
  } else if (group !== undefined) {
    replay.change(group, record)
  } else if (record.value !== null) {
    const created = replay.create(groupId)
    hard.groups.set(groupId, created)
    replay.change(created, record)
  }
}

/**
 * Returns whether the group is only a stand-in with no offsets left. This happens when the log held
 * nothing of a consumer, share or streams group but its offsets, which were then deleted.
 */
function isUnusedSimpleGroup({ groups, offsets }: HardState, groupId: string): boolean {
  if (groups.get(groupId) !== SIMPLE_GROUP) return false
  return !offsets.byGroup.has(groupId) && !hasPending(offsets, groupId)
}
