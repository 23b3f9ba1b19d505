// The `range` assignor. It splits the partitions of each topic into one contiguous range per
// subscriber. If topics have the same partition count and subscribers, each member gets the same
// partition numbers from all of them.
import { append } from '../../../../../base/maps.ts'
import type { Uuid } from '../../../../../base/uuid.ts'
import type { Assignment } from '../modern/assignment.ts'
import type { AssignorInput, MemberSpec } from '../modern/assignor.ts'

export function assignRanges({
  members,
  partitionCount,
}: AssignorInput): ReadonlyMap<string, Assignment> {
  const subscribers = new Map<Uuid, string[]>()
  for (const { memberId, topicIds } of members.toSorted(byName)) {
    for (const topicId of topicIds) {
      append(subscribers, topicId, memberId)
    }
  }
  const assignments = new Map<string, Map<Uuid, Set<number>>>()
  for (const [topicId, memberIds] of subscribers) {
    const count = partitionCount(topicId)
    let from = 0
    for (const [i, memberId] of memberIds.entries()) {
      const to =
        from + Math.floor(count / memberIds.length) + (i < count % memberIds.length ? 1 : 0)
      if (to > from) {
        const topics = assignments.get(memberId) ?? new Map<Uuid, Set<number>>()
        const partitions = Array.from({ length: to - from }, (_, n) => from + n)
        assignments.set(memberId, topics.set(topicId, new Set(partitions)))
      }
      from = to
    }
  }
  return assignments
}

/**
 * Sorts static members first, by instance id, so that they get the same range after a restart.
 * Dynamic members are sorted by member id.
 */
function byName(left: MemberSpec, right: MemberSpec): number {
  if ((left.instanceId === null) !== (right.instanceId === null)) {
    return left.instanceId === null ? 1 : -1
  }
  const leftName = left.instanceId ?? left.memberId
  const rightName = right.instanceId ?? right.memberId
  return leftName < rightName ? -1 : Number(leftName > rightName)
}
