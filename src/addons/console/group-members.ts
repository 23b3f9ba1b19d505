// Converts the members of a described group to the rows that the page shows.
import type { DescribedGroup, DescribedMember, TopicPartitions } from '../../client/index.ts'
import type { GroupMemberInfo } from './contract.ts'

export function toMemberInfo(member: DescribedMember, group: DescribedGroup): GroupMemberInfo {
  const { assigned, target, epoch } = member
  return {
    id: member.memberId,
    instanceId: member.instanceId,
    clientId: member.clientId,
    // Kafka formats addresses as Java does, with a leading slash: /127.0.0.1.
    host: member.clientHost.replace(/^\//, ''),
    reads: assigned,
    epoch,
    waitsFor: target === null ? [] : subtractPartitions(target, assigned),
    givesUp: target === null ? [] : subtractPartitions(assigned, target),
    isClassic: group.type === 'classic' || member.isUpgraded === false,
  }
}

function subtractPartitions(
  all: readonly TopicPartitions[],
  others: readonly TopicPartitions[],
): TopicPartitions[] {
  return all.flatMap(({ topic, partitions }) => {
    const taken = others.find((each) => each.topic === topic)?.partitions ?? []
    const left = partitions.filter((partition) => !taken.includes(partition))
    return left.length === 0 ? [] : [{ topic, partitions: left }]
  })
}
