// Bumps the epoch of a share group when its members, subscriptions, topics or initialized
// partitions change. Then computes a new target assignment.
import { mayAssign } from '../modern/modern-group.ts'
import { changedTargets, targetOf, topicIdsOf } from '../modern/target.ts'
import { topicsHash } from '../modern/topics-hash.ts'
import { type Draft, subscribedTopics, write } from './share-group.ts'
import { assignSimple } from './simple-assignor.ts'
import { partitionsOf } from './states.ts'

/**
 * Bumps the group epoch if necessary, and returns whether it did. `hasChanged` means that members
 * or subscriptions changed.
 */
export function maybeBumpEpoch(draft: Draft, hasChanged: boolean): boolean {
  const { group, context } = draft
  const metadataHash = topicsHash(context.environment.image.cluster, subscribedTopics(group))
  const isNew = hasChanged || metadataHash !== group.metadataHash || hasUnassignedPartitions(draft)
  if (isNew) write(draft, 'ShareGroupMetadata', {}, { epoch: group.epoch + 1, metadataHash })
  return isNew
}

/**
 * Returns whether partitions were initialized after the last assignment and are still unassigned.
 */
function hasUnassignedPartitions({ group, context }: Draft): boolean {
  if (group.members.size === 0 || group.assignmentEpoch < group.epoch) return false
  const { topicsById } = context.environment.image.cluster
  const names = subscribedTopics(group)
  return group.states.initializedTopics.some(({ topicId, topicName, partitions }) => {
    if (!names.has(topicName) || !topicsById.has(topicId)) return false
    const assigned = new Set<number>()
    for (const target of group.target.values()) {
      for (const partition of target.get(topicId)?.keys() ?? []) assigned.add(partition)
      if (assigned.size === partitions.length) return false
    }
    return true
  })
}

export function maybeUpdateTarget(draft: Draft): void {
  const { group, context, groupId } = draft
  const { image, now } = context.environment
  if (group.assignmentEpoch >= group.epoch) return
  if (!mayAssign(group, image.settings.of(groupId)['share.assignment.interval.ms'], now)) return
  const members = Array.from(group.members.values(), (member) => ({
    memberId: member.memberId,
    instanceId: null,
    topicIds: topicIdsOf(image.cluster, member.subscribedTopicNames),
    assignment: targetOf(group, member.memberId),
  }))
  const { initializedTopics } = group.states
  const assigned = assignSimple(members, (topicId) => partitionsOf(initializedTopics, topicId))
  for (const { memberId, topicPartitions } of changedTargets(group, members, assigned)) {
    write(draft, 'ShareGroupTargetAssignmentMember', { memberId }, { topicPartitions })
  }
  const value = { assignmentEpoch: group.epoch, assignmentTimestamp: now }
  write(draft, 'ShareGroupTargetAssignmentMetadata', {}, value)
}
