// Describes the members and assignments of groups of every type. It sends one request per group
// type and coordinator.
import {
  type Client,
  type DescribedGroup,
  type DescribedMember,
  describeGroups as describeAt,
  type GroupType,
  type TopicPartitions,
} from '../../client/index.ts'
import type { GroupMemberInfo } from './contract.ts'

export interface CoordinatedGroup {
  readonly group: string
  readonly type: GroupType
  readonly node: number
}

export async function describeGroups(
  client: Client,
  groups: readonly CoordinatedGroup[],
): Promise<Map<string, DescribedGroup>> {
  const batches = Map.groupBy(groups, (each) => `${each.type} ${each.node}`)
  const found = await Promise.all(
    Array.from(batches.values(), (batch) => {
      const { type, node } = batch[0]!
      const names = batch.map(({ group }) => group)
      return describeAt(client, type, names, node)
    }),
  )
  return new Map(found.flat().map((group) => [group.groupId, group]))
}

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
