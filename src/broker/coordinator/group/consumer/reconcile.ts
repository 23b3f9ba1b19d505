// Computes a member's next step towards its target assignment, like Apache Kafka's
// CurrentAssignmentBuilder. The member first revokes the partitions that it must not keep, and then
// moves to the target epoch. It receives each new partition once no other member owns it.
import type { Uuid } from '../../../../../base/uuid.ts'
import { errors } from '../../../../../protocol/errors.ts'
import { type Assignment, overlaps } from '../modern/assignment.ts'
import { type GroupError, groupError } from '../modern/group-error.ts'
import {
  type ConsumerMember,
  isReconciled,
  type OwnedPartitions,
  STABLE,
  UNRELEASED_PARTITIONS,
  UNREVOKED_PARTITIONS,
} from './consumer-group.ts'

/** The inputs of a reconciliation step, apart from the member itself. */
export interface ReconciliationInput {
  readonly targetEpoch: number
  readonly target: Assignment
  /**
   * Whether this heartbeat changed the subscription. If so, partitions of unsubscribed topics are
   * revoked immediately, regardless of the target.
   */
  readonly hasNewSubscription: boolean
  isSubscribedTo(topicId: Uuid): boolean
  /** The partitions that the member reports as owned, or null if the heartbeat omits them. */
  readonly reported: Assignment | null
  /** Returns whether another member owns the partition or has not yet revoked it. */
  isOwnedByOther(topicId: Uuid, partition: number): boolean
}

/**
 * Returns the member's next state, or an error. A member that is already reconciled and has no new
 * subscription is returned as the same object.
 */
export function reconcile(
  member: ConsumerMember,
  input: ReconciliationInput,
): ConsumerMember | GroupError {
  const { hasNewSubscription, targetEpoch } = input
  if (!hasNewSubscription && isReconciled(member, targetEpoch)) return member
  switch (member.state) {
    case STABLE:
      return member.epoch === targetEpoch
        ? revokeUnsubscribed(member, input)
        : computeNextAssignment(member, input)
    case UNREVOKED_PARTITIONS:
      if (!mayOwn(input, member.revoking)) return computeNextAssignment(member, input)
      return hasNewSubscription ? revokeUnsubscribed(member, input) : member
    case UNRELEASED_PARTITIONS:
      return computeNextAssignment(member, input)
    default:
      return resetUnknownState(member, input)
  }
}

/**
 * Handles a member state that a newer release wrote. The member must rejoin without any partitions.
 */
function resetUnknownState(
  member: ConsumerMember,
  input: ReconciliationInput,
): ConsumerMember | GroupError {
  if (input.reported?.size === 0)
    return computeNextAssignment({ ...member, epoch: input.targetEpoch }, input)
  return groupError(
    errors.FENCED_MEMBER_EPOCH,
    `Member ${member.memberId} is in a state that this broker version does not recognize. ` +
      'The member must abandon all its partitions and rejoin.',
  )
}

function computeNextAssignment(member: ConsumerMember, input: ReconciliationInput): ConsumerMember {
  const { target, targetEpoch } = input
  const kept = new Map<Uuid, Map<number, number>>()
  const dropped = new Map<Uuid, Map<number, number>>()
  for (const [topicId, partitions] of member.assigned) {
    const wanted = input.isSubscribedTo(topicId) ? target.get(topicId) : undefined
    for (const [partition, epoch] of partitions) {
      addOwnedPartition(wanted?.has(partition) === true ? kept : dropped, {
        topicId,
        partition,
        epoch,
      })
    }
  }
  if (dropped.size > 0 && mayOwn(input, dropped)) return startRevocation(member, kept, dropped)
  let isWaiting = false
  for (const [topicId, partitions] of target) {
    if (!input.isSubscribedTo(topicId)) continue
    for (const partition of partitions.keys()) {
      if (kept.get(topicId)?.has(partition) === true) continue
      if (input.isOwnedByOther(topicId, partition)) isWaiting = true
      else addOwnedPartition(kept, { topicId, partition, epoch: targetEpoch })
    }
  }
  return {
    ...member,
    epoch: targetEpoch,
    previousEpoch: member.epoch,
    state: isWaiting ? UNRELEASED_PARTITIONS : STABLE,
    assigned: kept,
    revoking: new Map(),
  }
}

/**
 * Asks the member to revoke partitions. It stays in its epoch until it reports that it no longer
 * owns them.
 */
function startRevocation(
  member: ConsumerMember,
  assigned: OwnedPartitions,
  revoking: OwnedPartitions,
): ConsumerMember {
  const previousEpoch = member.epoch
  return { ...member, previousEpoch, state: UNREVOKED_PARTITIONS, assigned, revoking }
}

function revokeUnsubscribed(member: ConsumerMember, input: ReconciliationInput): ConsumerMember {
  const gone = [...member.assigned.keys()].filter((topicId) => !input.isSubscribedTo(topicId))
  if (gone.length === 0) return member
  const assigned = new Map(member.assigned)
  const revoking = new Map(member.revoking)
  for (const topicId of gone) {
    revoking.set(topicId, new Map([...(revoking.get(topicId) ?? []), ...assigned.get(topicId)!]))
    assigned.delete(topicId)
  }
  if (mayOwn(input, revoking)) return startRevocation(member, assigned, revoking)
  return { ...member, previousEpoch: member.epoch, assigned }
}

/**
 * Returns whether the member may still own any of the partitions. This is assumed if the heartbeat
 * does not report its owned partitions.
 */
function mayOwn({ reported }: ReconciliationInput, partitions: OwnedPartitions): boolean {
  return reported === null || overlaps(reported, partitions)
}

function addOwnedPartition(
  owned: Map<Uuid, Map<number, number>>,
  {
    topicId,
    partition,
    epoch,
  }: { readonly topicId: Uuid; readonly partition: number; readonly epoch: number },
): void {
  const partitions = owned.get(topicId)
  if (partitions === undefined) owned.set(topicId, new Map([[partition, epoch]]))
  else partitions.set(partition, epoch)
}
