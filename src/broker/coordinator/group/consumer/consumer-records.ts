// Writes the records of a consumer group, and applies them to the group's state.
import type { Uuid } from '../../../../../base/uuid.ts'
import { copyUnpooled } from '../../../../../base/unpooled.ts'
import { assignmentOf, topicPartitionsOf } from '../modern/assignment.ts'
import { type Draft as ModernDraft, draftOfNew, writeRecord } from '../modern/draft.ts'
import {
  type KeyOf,
  type ProtocolRecord,
  type ProtocolRecordName,
  protocolRecord,
  type ValueOf,
} from '../protocol-record.ts'
import type { ShardState, GroupContext } from '../shard-state.ts'
import { applyProtocolRecord, type HardState, type Replay, storedGroup } from '../stored-groups.ts'
import {
  blankMember,
  type ConsumerGroup,
  type ConsumerMember,
  copyConsumerGroup,
  createConsumerGroup,
  type MemberMetadata,
  type OwnedPartitions,
} from './consumer-group.ts'

export type ConsumerRecordName = Extract<ProtocolRecordName, `Consumer${string}`>

export type Draft = ModernDraft<ConsumerGroup>

export function newDraft(context: GroupContext, groupId: string): Draft {
  return draftOfNew(context, createConsumerGroup(groupId))
}

export function write<Name extends ConsumerRecordName>(
  draft: Draft,
  name: Name,
  ...[key, value]: [key: Omit<KeyOf<Name>, 'groupId'>, value: ValueOf<Name> | null]
): void {
  const record = protocolRecord(name, { ...key, groupId: draft.groupId } as KeyOf<Name>, value)
  writeRecord(draft, record, { copy: copyConsumerGroup, change: changeGroup })
}

export function consumerGroupOf(state: ShardState, groupId: string): ConsumerGroup | undefined {
  return storedGroup(state.hard, 'consumer', groupId)
}

export function applyConsumerRecord(hard: HardState, record: ProtocolRecord): void {
  applyProtocolRecord(hard, record, REPLAY)
}

const REPLAY: Replay<'consumer'> = {
  type: 'consumer',
  endsWith: 'ConsumerGroupMetadata',
  create: createConsumerGroup,
  change: changeGroup,
}

function changeGroup(group: ConsumerGroup, record: ProtocolRecord): void {
  switch (record.name) {
    case 'ConsumerGroupMetadata':
      group.epoch = record.value?.epoch ?? group.epoch
      group.metadataHash = record.value?.metadataHash ?? 0
      return
    case 'ConsumerGroupPartitionMetadata':
      group.hasPartitionMetadata = record.value !== null
      return
    case 'ConsumerGroupTargetAssignmentMetadata':
      group.assignmentEpoch = record.value?.assignmentEpoch ?? -1
      group.assignmentTimestamp = record.value?.assignmentTimestamp ?? 0
      return
    case 'ConsumerGroupTargetAssignmentMember': {
      const { key, value } = record
      if (value === null) group.target.delete(key.memberId)
      else group.target.set(key.memberId, assignmentOf(value.topicPartitions))
      return
    }
    case 'ConsumerGroupMemberMetadata':
      group.soft.subscriptionSummary = null
      return changeMetadata(group, record.key.memberId, copyMetadataIfRead(record))
    case 'ConsumerGroupCurrentMemberAssignment':
      return changeAssignment(group, record.key.memberId, record.value)
    case 'ConsumerGroupRegularExpression': {
      const { key, value } = record
      group.soft.subscriptionSummary = null
      if (value === null) group.patterns.delete(key.regularExpression)
      else group.patterns.set(key.regularExpression, { ...value, topics: new Set(value.topics) })
    }
  }
}

function changeMetadata(
  group: ConsumerGroup,
  memberId: string,
  metadata: MemberMetadata | null,
): void {
  const before = group.members.get(memberId)
  if (before !== undefined && before.instanceId !== null) {
    if (group.staticMembers.get(before.instanceId) === memberId) {
      group.staticMembers.delete(before.instanceId)
    }
  }
  if (metadata === null) {
    if (before !== undefined) releasePartitions(group, before)
    group.members.delete(memberId)
    return
  }
  group.members.set(memberId, { ...(before ?? blankMember(memberId)), ...metadata })
  if (metadata.instanceId !== null) group.staticMembers.set(metadata.instanceId, memberId)
}

function changeAssignment(
  group: ConsumerGroup,
  memberId: string,
  value: ValueOf<'ConsumerGroupCurrentMemberAssignment'> | null,
): void {
  const before = group.members.get(memberId)
  if (before !== undefined) releasePartitions(group, before)
  if (value === null) {
    if (before === undefined) return
    const nothing = { epoch: -1, previousEpoch: -1, assigned: new Map(), revoking: new Map() }
    group.members.set(memberId, { ...before, ...nothing })
    return
  }
  const member: ConsumerMember = {
    ...(before ?? blankMember(memberId)),
    epoch: value.memberEpoch,
    previousEpoch: value.previousMemberEpoch,
    state: value.state,
    assigned: ownedIn(value.assignedPartitions, value.memberEpoch),
    revoking: ownedIn(value.partitionsPendingRevocation, value.memberEpoch),
  }
  group.members.set(memberId, member)
  for (const owned of [member.assigned, member.revoking]) {
    for (const [topicId, partitions] of owned) {
      let owners = group.owners.get(topicId)
      if (owners === undefined) group.owners.set(topicId, (owners = new Map()))
      for (const partition of partitions.keys()) owners.set(partition, memberId)
    }
  }
}

/** Removes the member as the owner of its partitions, so that other members can receive them. */
function releasePartitions(
  group: ConsumerGroup,
  { memberId, assigned, revoking }: ConsumerMember,
): void {
  for (const owned of [assigned, revoking]) {
    for (const [topicId, partitions] of owned) {
      const owners = group.owners.get(topicId)
      if (owners === undefined) continue
      for (const partition of partitions.keys()) {
        if (owners.get(partition) === memberId) owners.delete(partition)
      }
      if (owners.size === 0) group.owners.delete(topicId)
    }
  }
}

type AssignedPartitionList = ValueOf<'ConsumerGroupCurrentMemberAssignment'>['assignedPartitions']

/**
 * Reads the partitions and their assignment epochs from a record. Records from before Apache Kafka
 * 4.3 have no epoch per partition. They use the member epoch instead, or 0 for a static member that
 * has left temporarily.
 */
function ownedIn(topics: AssignedPartitionList, memberEpoch: number): OwnedPartitions {
  const owned = new Map<Uuid, Map<number, number>>()
  for (const { topicId, partitions, assignmentEpochs: epochs } of topics) {
    const isComplete = epochs !== null && epochs.length === partitions.length
    const epochOf = (i: number): number => (isComplete ? epochs[i]! : Math.max(memberEpoch, 0))
    owned.set(topicId, new Map(partitions.map((partition, i) => [partition, epochOf(i)])))
  }
  return owned
}

function toTopicPartitionList(owned: OwnedPartitions): AssignedPartitionList {
  return topicPartitionsOf(owned).map(({ topicId, partitions }) => {
    const epochs = owned.get(topicId)!
    return { topicId, partitions, assignmentEpochs: partitions.map((one) => epochs.get(one)!) }
  })
}

/**
 * Returns the record's value. If the record was read from the log, its byte fields are copied,
 * because they point into a buffer that holds many batches.
 */
function copyMetadataIfRead(
  record: Extract<ProtocolRecord, { name: 'ConsumerGroupMemberMetadata' }>,
): MemberMetadata | null {
  const { value, bytes } = record
  if (value === null || value.classicMemberMetadata === null || bytes !== null) return value
  const classic = value.classicMemberMetadata
  const supportedProtocols = classic.supportedProtocols.map(({ name, metadata }) => ({
    name,
    metadata: copyUnpooled(metadata),
  }))
  return { ...value, classicMemberMetadata: { ...classic, supportedProtocols } }
}

export function writeAssignment(draft: Draft, member: ConsumerMember): void {
  const { memberId } = member
  const value = {
    memberEpoch: member.epoch,
    previousMemberEpoch: member.previousEpoch,
    state: member.state,
    assignedPartitions: toTopicPartitionList(member.assigned),
    partitionsPendingRevocation: toTopicPartitionList(member.revoking),
  }
  write(draft, 'ConsumerGroupCurrentMemberAssignment', { memberId }, value)
}

export function writeMetadata(draft: Draft, member: ConsumerMember): void {
  const { memberId } = member
  const value: MemberMetadata = {
    instanceId: member.instanceId,
    rackId: member.rackId,
    clientId: member.clientId,
    clientHost: member.clientHost,
    subscribedTopicNames: member.subscribedTopicNames,
    subscribedTopicRegex: member.subscribedTopicRegex,
    rebalanceTimeoutMs: member.rebalanceTimeoutMs,
    serverAssignor: member.serverAssignor,
    classicMemberMetadata: member.classicMemberMetadata,
  }
  write(draft, 'ConsumerGroupMemberMetadata', { memberId }, value)
}

/** Writes the tombstones that remove the member. The caller must stop the member's timers. */
export function writeRemoval(draft: Draft, memberId: string): void {
  write(draft, 'ConsumerGroupCurrentMemberAssignment', { memberId }, null)
  write(draft, 'ConsumerGroupTargetAssignmentMember', { memberId }, null)
  write(draft, 'ConsumerGroupMemberMetadata', { memberId }, null)
}

/** Writes tombstones for all records of the group, in the order that Apache Kafka requires. */
export function writeDeletion(draft: Draft): void {
  const { members, target, patterns } = draft.group
  for (const memberId of members.keys()) {
    write(draft, 'ConsumerGroupCurrentMemberAssignment', { memberId }, null)
  }
  for (const memberId of new Set([...members.keys(), ...target.keys()])) {
    write(draft, 'ConsumerGroupTargetAssignmentMember', { memberId }, null)
  }
  write(draft, 'ConsumerGroupTargetAssignmentMetadata', {}, null)
  for (const memberId of members.keys()) {
    write(draft, 'ConsumerGroupMemberMetadata', { memberId }, null)
  }
  for (const regularExpression of patterns.keys()) {
    write(draft, 'ConsumerGroupRegularExpression', { regularExpression }, null)
  }
  write(draft, 'ConsumerGroupPartitionMetadata', {}, null)
  write(draft, 'ConsumerGroupMetadata', {}, null)
}
