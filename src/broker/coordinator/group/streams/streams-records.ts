// Writes the records of a streams group, and applies them to the hard state.
import type { KeyOf, ProtocolRecord, ProtocolRecordName, ValueOf } from '../protocol-record.ts'
import { protocolRecord } from '../protocol-record.ts'
import { type ShardState, type GroupContext, append } from '../shard-state.ts'
import { applyProtocolRecord, type HardState, type Replay, storedGroup } from '../stored-groups.ts'
import {
  createMember,
  createStreamsGroup,
  type StreamsGroup,
  type StreamsMember,
} from './streams-group.ts'
import {
  type AssignedTasks,
  NO_TASKS,
  taskId,
  type TaskIds,
  taskIdsOf,
  taskSetOf,
  type Tasks,
} from './tasks.ts'

export type StreamsRecordName = Extract<ProtocolRecordName, `Streams${string}`>

export function streamsGroupOf({ hard }: ShardState, groupId: string): StreamsGroup | undefined {
  return storedGroup(hard, 'streams', groupId)
}

export function write<Name extends StreamsRecordName>(
  context: GroupContext,
  name: Name,
  key: KeyOf<Name>,
  value: ValueOf<Name> | null,
): void {
  append(context, protocolRecord(name, key, value))
}

export function writeEpoch(
  context: GroupContext,
  group: StreamsGroup,
  changes: Partial<Pick<StreamsGroup, 'metadataHash' | 'validatedTopologyEpoch'>> & {
    readonly epoch: number
    readonly assignmentConfigs?: ReadonlyMap<string, string>
  },
): void {
  const { groupId, assignmentConfigs, ...value } = { ...group, ...changes }
  write(
    context,
    'StreamsGroupMetadata',
    { groupId },
    {
      epoch: value.epoch,
      metadataHash: value.metadataHash,
      validatedTopologyEpoch: value.validatedTopologyEpoch,
      lastAssignmentConfigs: Array.from(assignmentConfigs, ([key, text]) => ({ key, value: text })),
      storedDescriptionTopologyEpoch: value.storedDescriptionTopologyEpoch,
      failedDescriptionTopologyEpoch: value.failedDescriptionTopologyEpoch,
    },
  )
}

export function writeAssignmentEpoch(
  context: GroupContext,
  groupId: string,
  value: { readonly assignmentEpoch: number; readonly assignmentTimestamp: number },
): void {
  write(context, 'StreamsGroupTargetAssignmentMetadata', { groupId }, value)
}

export function writeMetadata(context: GroupContext, groupId: string, member: StreamsMember): void {
  const { memberId, metadata } = member
  write(context, 'StreamsGroupMemberMetadata', { groupId, memberId }, metadata)
}

export function writeTarget(
  context: GroupContext,
  groupId: string,
  memberId: string,
  tasks: Tasks,
): void {
  write(
    context,
    'StreamsGroupTargetAssignmentMember',
    { groupId, memberId },
    {
      activeTasks: taskIdsOf(tasks.active),
      standbyTasks: taskIdsOf(tasks.standby),
      warmupTasks: taskIdsOf(tasks.warmup),
    },
  )
}

export function writeCurrent(context: GroupContext, groupId: string, member: StreamsMember): void {
  const { memberId, assigned, revoking } = member
  write(
    context,
    'StreamsGroupCurrentMemberAssignment',
    { groupId, memberId },
    {
      memberEpoch: member.epoch,
      previousMemberEpoch: member.previousEpoch,
      state: member.state,
      activeTasks: withEpochs(assigned),
      standbyTasks: withoutEpochs(taskIdsOf(assigned.standby)),
      warmupTasks: withoutEpochs(taskIdsOf(assigned.warmup)),
      activeTasksPendingRevocation: withEpochs(revoking),
      standbyTasksPendingRevocation: withoutEpochs(taskIdsOf(revoking.standby)),
      warmupTasksPendingRevocation: withoutEpochs(taskIdsOf(revoking.warmup)),
    },
  )
}

/**
 * Writes the tombstones that remove a member. Apache Kafka can load the log only if they are in
 * this order.
 */
export function writeRemoval(context: GroupContext, groupId: string, memberId: string): void {
  write(context, 'StreamsGroupCurrentMemberAssignment', { groupId, memberId }, null)
  write(context, 'StreamsGroupTargetAssignmentMember', { groupId, memberId }, null)
  write(context, 'StreamsGroupMemberMetadata', { groupId, memberId }, null)
}

/** Writes the tombstones that delete a group. The group must have no members. */
export function writeDeletion(context: GroupContext, groupId: string): void {
  write(context, 'StreamsGroupTargetAssignmentMetadata', { groupId }, null)
  write(context, 'StreamsGroupMetadata', { groupId }, null)
  write(context, 'StreamsGroupTopology', { groupId }, null)
}

type CurrentAssignment = ValueOf<'StreamsGroupCurrentMemberAssignment'>
type CurrentTaskIds = CurrentAssignment['activeTasks'][number]

function withEpochs({ active }: AssignedTasks): CurrentTaskIds[] {
  return taskIdsOf(active).map(({ subtopologyId, partitions }) => ({
    subtopologyId,
    partitions,
    assignmentEpochs: partitions.map((one) => active.get(taskId(subtopologyId, one)) ?? 0),
  }))
}

function withoutEpochs(tasks: readonly TaskIds[]): CurrentTaskIds[] {
  return tasks.map((ids) => ({ ...ids, assignmentEpochs: [] }))
}

export function applyStreamsRecord(hard: HardState, record: ProtocolRecord): void {
  applyProtocolRecord(hard, record, REPLAY)
}

const REPLAY: Replay<'streams'> = {
  type: 'streams',
  endsWith: 'StreamsGroupMetadata',
  create: createStreamsGroup,
  change: applyTo,
}

function applyTo(group: StreamsGroup, record: ProtocolRecord): void {
  switch (record.name) {
    case 'StreamsGroupMetadata': {
      const { lastAssignmentConfigs, ...value } = record.value!
      const configs = (lastAssignmentConfigs ?? []).map(
        ({ key, value: text }) => [key, text] as const,
      )
      Object.assign(group, value, { assignmentConfigs: new Map(configs) })
      return
    }
    case 'StreamsGroupTopology':
      group.topology = record.value
      return
    case 'StreamsGroupTargetAssignmentMetadata':
      group.assignmentEpoch = record.value?.assignmentEpoch ?? -1
      group.assignmentTimestamp = record.value?.assignmentTimestamp ?? 0
      return
    case 'StreamsGroupTargetAssignmentMember': {
      const { memberId } = record.key
      if (record.value === null) group.target.delete(memberId)
      else group.target.set(memberId, tasksOf(record.value))
      return
    }
    case 'StreamsGroupMemberMetadata': {
      const { memberId } = record.key
      if (record.value === null) group.members.delete(memberId)
      else setMember(group, memberId, { metadata: record.value })
      return
    }
    case 'StreamsGroupCurrentMemberAssignment': {
      const { memberId } = record.key
      if (record.value !== null) setMember(group, memberId, currentOf(record.value))
      // The tombstone for the member's metadata follows and removes the member.
      else if (group.members.has(memberId)) setMember(group, memberId, REMOVED_ASSIGNMENT)
    }
  }
}

const REMOVED_ASSIGNMENT = { epoch: -1, previousEpoch: -1, assigned: NO_TASKS, revoking: NO_TASKS }

function setMember(group: StreamsGroup, memberId: string, changes: Partial<StreamsMember>): void {
  const member = group.members.get(memberId) ?? createMember(memberId)
  group.members.set(memberId, { ...member, ...changes })
}

/** Converts the task lists of a target assignment record or a heartbeat. */
export function tasksOf(lists: {
  readonly activeTasks: readonly TaskIds[]
  readonly standbyTasks: readonly TaskIds[]
  readonly warmupTasks: readonly TaskIds[]
}): Tasks {
  return {
    active: taskSetOf(lists.activeTasks),
    standby: taskSetOf(lists.standbyTasks),
    warmup: taskSetOf(lists.warmupTasks),
  }
}

function currentOf(value: CurrentAssignment): Partial<StreamsMember> {
  return {
    epoch: value.memberEpoch,
    previousEpoch: value.previousMemberEpoch,
    state: value.state,
    assigned: {
      active: epochsOf(value.activeTasks, value.memberEpoch),
      standby: taskSetOf(value.standbyTasks),
      warmup: taskSetOf(value.warmupTasks),
    },
    revoking: {
      active: epochsOf(value.activeTasksPendingRevocation, value.memberEpoch),
      standby: taskSetOf(value.standbyTasksPendingRevocation),
      warmup: taskSetOf(value.warmupTasksPendingRevocation),
    },
  }
}

/**
 * Reads active tasks with their assignment epochs. Records from Apache Kafka 4.2 have no such
 * epochs, and use the member epoch instead.
 */
function epochsOf(lists: readonly CurrentTaskIds[], memberEpoch: number): Map<string, number> {
  const tasks = new Map<string, number>()
  for (const { subtopologyId, partitions, assignmentEpochs: epochs } of lists) {
    const known = epochs?.length === partitions.length ? epochs : []
    partitions.forEach((partition, at) => {
      tasks.set(taskId(subtopologyId, partition), known[at] ?? memberEpoch)
    })
  }
  return tasks
}
