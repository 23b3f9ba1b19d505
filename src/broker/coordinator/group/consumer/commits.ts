// Adapts the members of a consumer group for the offset commit checks in modern/commits.ts.
import type { Committer, Committers } from '../modern/commits.ts'
import type { Turn } from '../shard-state.ts'
import { type ConsumerMember, usesClassicProtocol } from './consumer-group.ts'
import { consumerGroupOf } from './consumer-records.ts'

export function committersOf(turn: Turn, groupId: string): Committers {
  const { members } = consumerGroupOf(turn.state, groupId)!
  return {
    isEmpty: members.size === 0,
    find: (memberId) => {
      const member = members.get(memberId)
      return member && committer(turn, member)
    },
  }
}

function committer(turn: Turn, member: ConsumerMember): Committer {
  const { epoch, assigned, revoking } = member
  const { topicsByName } = turn.around.image.cluster
  return {
    epoch,
    isClassic: usesClassicProtocol(member),
    since(topic, partition) {
      const topicId = topicsByName.get(topic)?.id ?? ''
      return assigned.get(topicId)?.get(partition) ?? revoking.get(topicId)?.get(partition)
    },
  }
}
