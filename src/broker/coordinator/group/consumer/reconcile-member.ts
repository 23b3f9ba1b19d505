// Moves one member a step towards its target assignment and writes its new state.
import type { Assignment } from '../modern/assignment.ts'
import { isSameAssignment } from '../modern/assignment.ts'
import { isGroupError, type GroupError } from '../modern/group-error.ts'
import { targetOf, topicIdsOf } from '../modern/target.ts'
import { type ConsumerMember, topicsOf } from './consumer-group.ts'
import { type Draft, writeAssignment } from './consumer-records.ts'
import { reconcile } from './reconcile.ts'
import { updateRebalanceTimer } from './sessions.ts'

export function reconcileMember(
  draft: Draft,
  memberId: string,
  heartbeat: { readonly hasNewSubscription: boolean; readonly reported: Assignment | null },
): ConsumerMember | GroupError {
  const { group, groupId, context } = draft
  const before = group.members.get(memberId)!
  let topicIds: ReadonlySet<string> | undefined
  const member = reconcile(before, {
    ...heartbeat,
    targetEpoch: group.assignmentEpoch,
    target: targetOf(group, memberId),
    isSubscribedTo: (topicId) =>
      (topicIds ??= topicIdsOf(context.environment.image.cluster, topicsOf(group, before))).has(
        topicId,
      ),
    isOwnedByOther(topicId, partition) {
      const owner = group.owners.get(topicId)?.get(partition)
      return owner !== undefined && owner !== memberId
    },
  })
  if (isGroupError(member) || isSameAssignmentState(before, member)) return member
  writeAssignment(draft, member)
  updateRebalanceTimer(context, groupId, member)
  return member
}

function isSameAssignmentState(left: ConsumerMember, right: ConsumerMember): boolean {
  return (
    left === right ||
    (left.epoch === right.epoch &&
      left.previousEpoch === right.previousEpoch &&
      left.state === right.state &&
      isSameAssignment(left.assigned, right.assigned) &&
      isSameAssignment(left.revoking, right.revoking))
  )
}
