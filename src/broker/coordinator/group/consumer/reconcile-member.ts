// Moves one member a step towards its target assignment and writes its new state.
import type { Assignment } from '../modern/assignment.ts'
import { isSameAssignment } from '../modern/assignment.ts'
import { isRefusal, type Refusal } from '../modern/refusal.ts'
import { targetOf, topicIdsOf } from '../modern/target.ts'
import { type ConsumerMember, topicsOf } from './consumer-group.ts'
import { type Draft, writeAssignment } from './consumer-records.ts'
import { reconcile } from './reconcile.ts'
import { watchRevocation } from './sessions.ts'

export function reconcileMember(
  draft: Draft,
  memberId: string,
  said: { readonly hasNewSubscription: boolean; readonly reported: Assignment | null },
): ConsumerMember | Refusal {
  const { group, groupId, turn } = draft
  const before = group.members.get(memberId)!
  let topicIds: ReadonlySet<string> | undefined
  const member = reconcile(before, {
    ...said,
    targetEpoch: group.assignmentEpoch,
    target: targetOf(group, memberId),
    isSubscribedTo: (topicId) =>
      (topicIds ??= topicIdsOf(turn.around.image.cluster, topicsOf(group, before))).has(topicId),
    isTaken(topicId, partition) {
      const owner = group.owners.get(topicId)?.get(partition)
      return owner !== undefined && owner !== memberId
    },
  })
  if (isRefusal(member) || isSameStep(before, member)) return member
  writeAssignment(draft, member)
  watchRevocation(turn, groupId, member)
  return member
}

function isSameStep(left: ConsumerMember, right: ConsumerMember): boolean {
  return (
    left === right ||
    (left.epoch === right.epoch &&
      left.previousEpoch === right.previousEpoch &&
      left.state === right.state &&
      isSameAssignment(left.assigned, right.assigned) &&
      isSameAssignment(left.revoking, right.revoking))
  )
}
