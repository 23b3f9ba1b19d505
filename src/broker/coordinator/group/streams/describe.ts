// Handles StreamsGroupDescribe (API 89, versions 0-1), which returns the topology of a streams
// group and its members with their current and target assignments. See KIP-1071, KIP-1331 and
// KIP-1357.
import { blankDescription } from '../modern/description.ts'
import type { DescribedStreamsGroup } from '../messages.ts'
import type { GroupContext } from '../shard-state.ts'
import { softStateOf, NO_OFFSETS, type TaskOffsets } from './soft-state.ts'
import { existingGroup } from './admission.ts'
import type { ConfiguredTopology } from './internal-topics.ts'
import { type StreamsGroup, type StreamsMember, stateOf } from './streams-group.ts'
import { NO_TASKS, parseTaskId, taskIdsOf, type Tasks } from './tasks.ts'
import { type InternalTopic, sortSubtopologies, type Topology } from './topology.ts'

export function describeStreamsGroups(
  context: GroupContext,
  groupIds: readonly string[],
): DescribedStreamsGroup[] {
  return groupIds.map((groupId) => {
    const group = existingGroup(context, groupId)
    return 'errorCode' in group
      ? {
          ...emptyDescription(groupId),
          errorCode: group.errorCode,
          errorMessage: group.errorMessage,
        }
      : describe(context, group)
  })
}

function describe(context: GroupContext, group: StreamsGroup): DescribedStreamsGroup {
  const { groupId, topology, members, target } = group
  const { seen, offsets } = softStateOf(context, groupId)
  const configured = seen?.configured.notReadyStatus === null ? seen.configured : undefined
  return {
    ...emptyDescription(groupId),
    groupState: stateOf(group),
    groupEpoch: group.epoch,
    assignmentEpoch: group.assignmentEpoch,
    assignorName: 'sticky',
    topology: topology === null ? null : topologyOf(topology, configured),
    members: Array.from(members.values(), (member) =>
      memberOf(member, {
        target: target.get(member.memberId) ?? NO_TASKS,
        offsets: offsets.get(member.memberId) ?? NO_OFFSETS,
      }),
    ),
  }
}

type DescribedTopology = NonNullable<DescribedStreamsGroup['topology']>
type DescribedMember = DescribedStreamsGroup['members'][number]

/**
 * Describes the topology, including the partition counts of internal topics if they have been
 * determined.
 */
function topologyOf(
  { epoch, subtopologies }: Topology,
  configured: ConfiguredTopology | undefined,
): DescribedTopology {
  const topics = (given: readonly InternalTopic[]): InternalTopic[] =>
    given
      .map((topic) => ({
        ...topic,
        partitions: topic.partitions || (configured?.partitions.get(topic.name) ?? 0),
      }))
      .sort((left, right) => (left.name < right.name ? -1 : 1))
  return {
    epoch,
    subtopologies: sortSubtopologies(subtopologies).map((subtopology) => ({
      subtopologyId: subtopology.subtopologyId,
      sourceTopics: subtopology.sourceTopics.toSorted(),
      repartitionSinkTopics: subtopology.repartitionSinkTopics.toSorted(),
      stateChangelogTopics: topics(subtopology.stateChangelogTopics),
      repartitionSourceTopics: topics(subtopology.repartitionSourceTopics),
    })),
  }
}

function memberOf(
  { memberId, epoch, metadata, assigned }: StreamsMember,
  { target, offsets }: { readonly target: Tasks; readonly offsets: TaskOffsets },
): DescribedMember {
  const { rebalanceTimeoutMs: _, ...described } = metadata
  return {
    ...described,
    memberId,
    memberEpoch: epoch,
    taskOffsets: offsetsOf(offsets.offsets),
    taskEndOffsets: offsetsOf(offsets.endOffsets),
    assignment: assignmentOf(assigned),
    targetAssignment: assignmentOf(target),
    isClassic: false,
  }
}

function assignmentOf({ active, standby, warmup }: Tasks): DescribedMember['assignment'] {
  return {
    activeTasks: taskIdsOf(active),
    standbyTasks: taskIdsOf(standby),
    warmupTasks: taskIdsOf(warmup),
  }
}

function offsetsOf(offsets: TaskOffsets['offsets']): DescribedMember['taskOffsets'] {
  return Array.from(offsets, ([task, offset]) => ({ ...parseTaskId(task), offset }))
}

export function emptyDescription(groupId: string): DescribedStreamsGroup {
  return {
    ...blankDescription(groupId),
    topology: null,
    topologyDescription: null,
    topologyDescriptionStatus: 0,
    assignorName: null,
  }
}
