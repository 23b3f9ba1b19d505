// Adapts the members of a consumer group for the offset commit checks in modern/commits.ts.
import type { Committer, Committers } from '../modern/commits.ts'
import type { GroupContext } from '../shard-state.ts'
import { type ConsumerMember, usesClassicProtocol } from './consumer-group.ts'
import { consumerGroupOf } from './consumer-records.ts'

export function committersOf(context: GroupContext, groupId: string): Committers {
  const { members } = consumerGroupOf(context.state, groupId)!
  return {
    isEmpty: members.size === 0,
    find: (memberId) => {
      const member = members.get(memberId)
      return member && committer(context, member)
    },
  }
}

function committer(context: GroupContext, member: ConsumerMember): Committer {
  const { epoch, assigned, revoking } = member
  const { topicsByName } = context.environment.image.cluster
  return {
    epoch,
    isClassic: usesClassicProtocol(member),
    assignmentEpochOf(topic, partition) {
      const topicId = topicsByName.get(topic)?.id ?? ''
      return assigned.get(topicId)?.get(partition) ?? revoking.get(topicId)?.get(partition)
    },
  }
}
