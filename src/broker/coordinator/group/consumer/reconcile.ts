// One step of a member towards the target assignment. It gives up what it is not to have, enters
// the next epoch when it has done so, and gets each new partition when nobody else has it any
// more.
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

/** What a step looks at besides the member. */
export interface Surroundings {
  readonly targetEpoch: number
  readonly target: Assignment
  /** In this heartbeat: partitions of other topics go at once, whatever the target says. */
  readonly hasNewSubscription: boolean
  isSubscribedTo(topicId: Uuid): boolean
  /** What the member says it has; null when it did not say so. */
  readonly reported: Assignment | null
  /** Another member has the partition or has not given it up yet. */
  isTaken(topicId: Uuid, partition: number): boolean
}

/** The member itself when there is nothing to do. */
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

/** The state was written by a newer release: the member starts over without partitions. */
function startOver(member: ConsumerMember, around: Surroundings): ConsumerMember | Refusal {
  if (around.reported?.size === 0) return advance({ ...member, epoch: around.targetEpoch }, around)
  return refuse(
    errors.FENCED_MEMBER_EPOCH,
    `Member ${member.memberId} is in a state that this release does not know: ` +
      'it has to give up all its partitions and join again.',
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

/** It stays in its epoch until it says that it has them no more. */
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

/** A member that does not say what it has may have everything. */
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
