// The state of a share group (KIP-932), and the functions that write and apply its records.
import {
  type Assignment,
  assignmentOf,
  NO_PARTITIONS,
  topicPartitionsOf,
} from '../modern/assignment.ts'
import { type Draft as ModernDraft, draftOfNew, writeRecord } from '../modern/draft.ts'
import { blankGroup, type ModernGroup, type ModernMember } from '../modern/modern-group.ts'
import {
  type KeyOf,
  type ProtocolRecord,
  type ProtocolRecordName,
  protocolRecord,
  type ValueOf,
} from '../protocol-record.ts'
import type { ShardState, GroupContext } from '../shard-state.ts'
import { applyProtocolRecord, type HardState, type Replay, storedGroup } from '../stored-groups.ts'

/** The subscription and client details of a member, as stored in its metadata record. */
type MemberMetadata = ValueOf<'ShareGroupMemberMetadata'>

/**
 * The partitions whose state at the share coordinator is being initialized, is initialized, or is
 * being deleted.
 */
export type StateTopics = ValueOf<'ShareGroupStatePartitionMetadata'>

export interface ShareMember extends ModernMember, MemberMetadata {
  readonly assigned: Assignment
}

export interface ShareGroup extends ModernGroup<Assignment> {
  readonly type: 'share'
  readonly members: Map<string, ShareMember>
  states: StateTopics
}

const NO_STATES: StateTopics = {
  initializingTopics: [],
  initializedTopics: [],
  deletingTopics: [],
}

function createShareGroup(groupId: string): ShareGroup {
  return {
    type: 'share',
    ...blankGroup<Assignment>(groupId),
    members: new Map(),
    states: NO_STATES,
  }
}

function copyShareGroup(group: ShareGroup): ShareGroup {
  return { ...group, members: new Map(group.members), target: new Map(group.target) }
}

/** Returns the initial state of a member that has no records yet. */
export function blankMember(memberId: string): ShareMember {
  return {
    memberId,
    epoch: 0,
    previousEpoch: -1,
    assigned: NO_PARTITIONS,
    rackId: null,
    clientId: '',
    clientHost: '',
    subscribedTopicNames: [],
  }
}

export function shareGroupOf({ hard }: ShardState, groupId: string): ShareGroup | undefined {
  return storedGroup(hard, 'share', groupId)
}

export function subscribedTopics({ members }: ShareGroup): ReadonlySet<string> {
  const names = new Set<string>()
  for (const member of members.values()) {
    for (const name of member.subscribedTopicNames) names.add(name)
  }
  return names
}

export type Draft = ModernDraft<ShareGroup>

export function newDraft(context: GroupContext, groupId: string): Draft {
  return draftOfNew(context, createShareGroup(groupId))
}

export type ShareRecordName = Extract<ProtocolRecordName, `Share${string}`>

export function write<Name extends ShareRecordName>(
  draft: Draft,
  name: Name,
  ...[key, value]: [key: Omit<KeyOf<Name>, 'groupId'>, value: ValueOf<Name> | null]
): void {
  const record = protocolRecord(name, { ...key, groupId: draft.groupId } as KeyOf<Name>, value)
  writeRecord(draft, record, { copy: copyShareGroup, change: changeGroup })
}

export function writeMember(draft: Draft, member: ShareMember): void {
  const { memberId, rackId, clientId, clientHost, subscribedTopicNames } = member
  const value = { rackId, clientId, clientHost, subscribedTopicNames }
  write(draft, 'ShareGroupMemberMetadata', { memberId }, value)
}

export function writeAssignment(draft: Draft, member: ShareMember): void {
  const { memberId, epoch, previousEpoch, assigned } = member
  const value = {
    memberEpoch: epoch,
    previousMemberEpoch: previousEpoch,
    state: STABLE,
    assignedPartitions: topicPartitionsOf(assigned),
  }
  write(draft, 'ShareGroupCurrentMemberAssignment', { memberId }, value)
}

/**
 * A share group member is always stable. Several members can share a partition, so none has to wait
 * for another.
 */
const STABLE = 0

export function writeRemoval(draft: Draft, memberId: string): void {
  write(draft, 'ShareGroupCurrentMemberAssignment', { memberId }, null)
  write(draft, 'ShareGroupTargetAssignmentMember', { memberId }, null)
  write(draft, 'ShareGroupMemberMetadata', { memberId }, null)
}

/** Writes tombstones for all records of the group, in the order that Apache Kafka requires. */
export function writeDeletion(draft: Draft): void {
  const memberIds = new Set([...draft.group.members.keys(), ...draft.group.target.keys()])
  for (const memberId of memberIds) writeRemoval(draft, memberId)
  write(draft, 'ShareGroupTargetAssignmentMetadata', {}, null)
  write(draft, 'ShareGroupStatePartitionMetadata', {}, null)
  write(draft, 'ShareGroupMetadata', {}, null)
}

export function applyShareRecord(hard: HardState, record: ProtocolRecord): void {
  applyProtocolRecord(hard, record, REPLAY)
}

const REPLAY: Replay<'share'> = {
  type: 'share',
  endsWith: 'ShareGroupMetadata',
  create: createShareGroup,
  change: changeGroup,
}

function changeGroup(group: ShareGroup, record: ProtocolRecord): void {
  switch (record.name) {
    case 'ShareGroupMetadata':
      group.epoch = record.value?.epoch ?? group.epoch
      group.metadataHash = record.value?.metadataHash ?? 0
      return
    case 'ShareGroupStatePartitionMetadata':
      group.states = record.value ?? NO_STATES
      return
    case 'ShareGroupTargetAssignmentMetadata':
      group.assignmentEpoch = record.value?.assignmentEpoch ?? -1
      group.assignmentTimestamp = record.value?.assignmentTimestamp ?? 0
      return
    case 'ShareGroupTargetAssignmentMember': {
      const { key, value } = record
      if (value === null) group.target.delete(key.memberId)
      else group.target.set(key.memberId, assignmentOf(value.topicPartitions))
      return
    }
    case 'ShareGroupMemberMetadata': {
      const { key, value } = record
      if (value === null) group.members.delete(key.memberId)
      else group.members.set(key.memberId, { ...memberOf(group, key.memberId), ...value })
      return
    }
    case 'ShareGroupCurrentMemberAssignment': {
      const { memberId } = record.key
      if (record.value === null && !group.members.has(memberId)) return
      group.members.set(memberId, {
        ...memberOf(group, memberId),
        ...assignmentFieldsOf(record.value),
      })
    }
  }
}

function memberOf({ members }: ShareGroup, memberId: string): ShareMember {
  return members.get(memberId) ?? blankMember(memberId)
}

function assignmentFieldsOf(
  value: ValueOf<'ShareGroupCurrentMemberAssignment'> | null,
): Pick<ShareMember, 'epoch' | 'previousEpoch' | 'assigned'> {
  if (value === null) return { epoch: -1, previousEpoch: -1, assigned: NO_PARTITIONS }
  return {
    epoch: value.memberEpoch,
    previousEpoch: value.previousMemberEpoch,
    assigned: assignmentOf(value.assignedPartitions),
  }
}
