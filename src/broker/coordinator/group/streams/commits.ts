// Adapts the members of a streams group for the offset commit checks in modern/commits.ts. An
// active task owns one partition of each source topic of its subtopology.
import type { Committer, Committers } from '../modern/commits.ts'
import type { GroupContext } from '../shard-state.ts'
import type { StreamsGroup, StreamsMember } from './streams-group.ts'
import { streamsGroupOf } from './streams-records.ts'
import { taskId } from './tasks.ts'
import { readerOf } from './topology.ts'

export function committersOf(context: GroupContext, groupId: string): Committers {
  const { members, topology } = streamsGroupOf(context.state, groupId)!
  return {
    isEmpty: members.size === 0,
    find: (memberId) => {
      const member = members.get(memberId)
      return member && committer(topology, member)
    },
  }
}

function committer(
  topology: StreamsGroup['topology'],
  { epoch, assigned, revoking }: StreamsMember,
): Committer {
  return {
    epoch,
    isClassic: false,
    assignmentEpochOf(topic, partition) {
      const reader = topology === null ? undefined : readerOf(topology, topic)
      const task = taskId(reader?.subtopologyId ?? '', partition)
      return assigned.active.get(task) ?? revoking.active.get(task)
    },
  }
}
