// Computes a member's next step towards its target assignment, like Apache Kafka's
// CurrentAssignmentBuilder. The member first revokes the partitions that it must not keep, and then
// moves to the target epoch. It receives each new partition once no other member owns it.
import type { Uuid } from '../../../../../base/uuid.ts'
import { errors } from '../../../../../protocol/errors.ts'
import { type Assignment, overlaps } from '../modern/assignment.ts'
import { type Refusal, refuse } from '../modern/refusal.ts'
import {
  type ConsumerMember,
  isReconciled,
  type OwnedPartitions,
  STABLE,
  UNRELEASED_PARTITIONS,
  UNREVOKED_PARTITIONS,
} from './consumer-group.ts'

/** The inputs of a reconciliation step, apart from the member itself. */
export interface Surroundings {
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
  isTaken(topicId: Uuid, partition: number): boolean
}

/** Returns the member's next state, or the same object if there is nothing to do. */
export function reconcile(member: ConsumerMember, around: Surroundings): ConsumerMember | Refusal {
  const { hasNewSubscription, targetEpoch } = around
  if (!hasNewSubscription && isReconciled(member, targetEpoch)) return member
  switch (member.state) {
    case STABLE:
      return member.epoch === targetEpoch
        ? leaveUnsubscribed(member, around)
        : advance(member, around)
    case UNREVOKED_PARTITIONS:
      if (!mayOwn(around, member.revoking)) return advance(member, around)
      return hasNewSubscription ? leaveUnsubscribed(member, around) : member
    case UNRELEASED_PARTITIONS:
      return advance(member, around)
    default:
      return startOver(member, around)
  }
}

/**
 * Handles a member state that a newer release wrote. The member must rejoin without any partitions.
 */
function startOver(member: ConsumerMember, around: Surroundings): ConsumerMember | Refusal {
  if (around.reported?.size === 0) return advance({ ...member, epoch: around.targetEpoch }, around)
  return refuse(
    errors.FENCED_MEMBER_EPOCH,
    `Member ${member.memberId} is in a state that this broker version does not recognize. ` +
      'The member must abandon all its partitions and rejoin.',
  )
}

function advance(member: ConsumerMember, around: Surroundings): ConsumerMember {
  const { target, targetEpoch } = around
  const kept = new Map<Uuid, Map<number, number>>()
  const dropped = new Map<Uuid, Map<number, number>>()
  for (const [topicId, partitions] of member.assigned) {
    const wanted = around.isSubscribedTo(topicId) ? target.get(topicId) : undefined
    for (const [partition, epoch] of partitions) {
      put(wanted?.has(partition) === true ? kept : dropped, { topicId, partition, epoch })
    }
  }
  if (dropped.size > 0 && mayOwn(around, dropped)) return giveUp(member, kept, dropped)
  let isWaiting = false
  for (const [topicId, partitions] of target) {
    if (!around.isSubscribedTo(topicId)) continue
    for (const partition of partitions.keys()) {
      if (kept.get(topicId)?.has(partition) === true) continue
      if (around.isTaken(topicId, partition)) isWaiting = true
      else put(kept, { topicId, partition, epoch: targetEpoch })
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
function giveUp(
  member: ConsumerMember,
  assigned: OwnedPartitions,
  revoking: OwnedPartitions,
): ConsumerMember {
  const previousEpoch = member.epoch
  return { ...member, previousEpoch, state: UNREVOKED_PARTITIONS, assigned, revoking }
}

function leaveUnsubscribed(member: ConsumerMember, around: Surroundings): ConsumerMember {
  const gone = [...member.assigned.keys()].filter((topicId) => !around.isSubscribedTo(topicId))
  if (gone.length === 0) return member
  const assigned = new Map(member.assigned)
  const revoking = new Map(member.revoking)
  for (const topicId of gone) {
    revoking.set(topicId, new Map([...(revoking.get(topicId) ?? []), ...assigned.get(topicId)!]))
    assigned.delete(topicId)
  }
  if (mayOwn(around, revoking)) return giveUp(member, assigned, revoking)
  return { ...member, previousEpoch: member.epoch, assigned }
}

/**
 * Returns whether the member may still own any of the partitions. This is assumed if the heartbeat
 * does not report its owned partitions.
 */
function mayOwn({ reported }: Surroundings, partitions: OwnedPartitions): boolean {
  return reported === null || overlaps(reported, partitions)
}

function put(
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
