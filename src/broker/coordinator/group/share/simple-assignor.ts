// The `simple` assignor for share groups. Every partition goes to at least one member. If all
// members have the same subscription, their partition counts differ by at most one. Otherwise each
// topic is balanced on its own. Members keep their current partitions as far as these rules allow.
import type { Uuid } from '../../../../../base/uuid.ts'
import type { Assignment } from '../modern/assignment.ts'
import type { MemberSpec } from '../modern/assignor.ts'

interface TopicIdPartition {
  readonly topicId: Uuid
  readonly partition: number
}

interface MemberAllocation {
  readonly member: MemberSpec
  /** The number of partitions that the member should get. */
  readonly size: number
  readonly partitions: Set<TopicIdPartition>
}

/**
 * Computes the assignments by member id. `partitionsOf` returns the partitions of a topic that may
 * be assigned.
 */
export function assignSimple(
  members: readonly MemberSpec[],
  partitionsOf: (topicId: Uuid) => readonly number[],
): ReadonlyMap<string, Assignment> {
  const assigned = new Map<string, Map<Uuid, Set<number>>>()
  for (const { memberId } of members) assigned.set(memberId, new Map())
  for (const topicIds of groupTopics(members)) {
    const subscribers = members.filter(({ topicIds: theirs }) => theirs.has(topicIds[0]!))
    const topicPartitions = topicIds.flatMap((topicId) =>
      partitionsOf(topicId).map((partition) => ({ topicId, partition })),
    )
    for (const { member, partitions } of distributePartitions(subscribers, topicPartitions)) {
      const theirs = assigned.get(member.memberId)!
      for (const { topicId, partition } of partitions) {
        const ofTopic = theirs.get(topicId) ?? new Set()
        theirs.set(topicId, ofTopic.add(partition))
      }
    }
  }
  return assigned
}

/**
 * Groups the topics for assignment. They are assigned together if all members have the same
 * subscription, and one by one otherwise.
 */
function groupTopics(members: readonly MemberSpec[]): Uuid[][] {
  const all = new Set(members.flatMap(({ topicIds }) => [...topicIds]))
  if (all.size === 0) return []
  const isSame = members.every(({ topicIds }) => topicIds.size === all.size)
  return isSame ? [[...all]] : Array.from(all, (topicId) => [topicId])
}

function distributePartitions(
  members: readonly MemberSpec[],
  topicPartitions: readonly TopicIdPartition[],
): readonly MemberAllocation[] {
  if (topicPartitions.length === 0) return []
  const membersPerPartition = Math.ceil(members.length / topicPartitions.length)
  const perMember = (membersPerPartition * topicPartitions.length) / members.length
  const shares: MemberAllocation[] = members.map((member, i) => ({
    member,
    size: Math.ceil(perMember * (i + 1)) - Math.ceil(perMember * i),
    partitions: new Set(),
  }))
  const sharers = new Map(topicPartitions.map((topicPartition) => [topicPartition, 0]))
  const give = (share: MemberAllocation, topicPartition: TopicIdPartition): void => {
    share.partitions.add(topicPartition)
    sharers.set(topicPartition, sharers.get(topicPartition)! + 1)
  }
  for (const share of shares) {
    for (const topicPartition of topicPartitions) {
      if (share.partitions.size === share.size) break
      const had =
        share.member.assignment.get(topicPartition.topicId)?.has(topicPartition.partition) === true
      if (had && sharers.get(topicPartition)! < membersPerPartition) give(share, topicPartition)
    }
  }
  let open = shares.filter(({ partitions, size }) => partitions.size < size)
  // Assign the partitions with the fewest members first, so that every partition gets at least one.
  for (let count = 0; count < membersPerPartition; count++) {
    for (const topicPartition of topicPartitions) {
      if (sharers.get(topicPartition)! !== count) continue
      const next = open.findIndex(({ partitions }) => !partitions.has(topicPartition))
      if (next < 0) continue
      const share = open[next]!
      give(share, topicPartition)
      // The member that received the partition moves to the end of the queue, or leaves the queue
      // if its share is complete.
      open = [...open.slice(0, next), ...open.slice(next + 1)]
      if (share.partitions.size < share.size) open.push(share)
    }
  }
  return shares
}
