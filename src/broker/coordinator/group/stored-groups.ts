// The groups that the log of a shard holds: one for each name, whatever its protocol. This file
// alone says when a record begins or ends a group.
//
// Compaction may have taken any record that has a later one of its key. So offsets can come before
// the records of their group, and a group can be followed by one of another protocol without its
// tombstones. A value therefore decides the protocol, and a tombstone counts for its own only.
import { type CommittedOffsets, hasPending } from '../offsets/committed-offsets.ts'
import type { ConsumerGroup } from './consumer/consumer-group.ts'
import type { ProtocolRecord, ProtocolRecordName } from './protocol-record.ts'
import type { GroupMetadata, ProtocolType } from './records.ts'
import type { ShareGroup } from './share/share-group.ts'
import type { StreamsGroup } from './streams/streams-group.ts'

export interface HardState {
  /** By group id. */
  readonly groups: Map<string, StoredGroup>
  readonly offsets: CommittedOffsets
}

export type StoredGroup = StoredClassicGroup | ConsumerGroup | ShareGroup | StreamsGroup

/** The last record of a classic group. What happened since is in the soft state. */
interface StoredClassicGroup {
  readonly type: 'classic'
  readonly metadata: GroupMetadata
}

type GroupType = StoredGroup['type']
type GroupOfType<Type extends GroupType> = Extract<StoredGroup, { readonly type: Type }>

/** undefined also when the name belongs to a group of another type. */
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

/** A group that the log names only by its offsets. */
const SIMPLE: StoredClassicGroup = {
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

/** Every offset has a group, which lists it and lets it expire. */
export function ensureGroup({ groups }: HardState, groupId: string): void {
  if (!groups.has(groupId)) groups.set(groupId, SIMPLE)
}

export function applyClassicRecord(
  { groups }: HardState,
  groupId: string,
  metadata: GroupMetadata | null,
): void {
  if (metadata !== null) groups.set(groupId, { type: 'classic', metadata })
  else if (groups.get(groupId)?.type === 'classic') groups.delete(groupId)
}

/** How the records of one of the newer protocols make a group. */
export interface Replay<Type extends ProtocolType> {
  readonly type: Type
  /** The record whose tombstone ends the group. */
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
    if (group !== undefined || isLeftOver(hard, groupId)) hard.groups.delete(groupId)
  } else if (group !== undefined) {
    replay.change(group, record)
  } else if (record.value !== null) {
    const created = replay.create(groupId)
    hard.groups.set(groupId, created)
    replay.change(created, record)
  }
}

/** The log had only offsets left of a group of the newer protocols, and they are deleted too. */
function isLeftOver({ groups, offsets }: HardState, groupId: string): boolean {
  if (groups.get(groupId) !== SIMPLE) return false
  return !offsets.byGroup.has(groupId) && !hasPending(offsets, groupId)
}
