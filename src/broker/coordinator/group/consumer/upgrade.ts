// Upgrades a classic group to a consumer group when a member joins with the consumer protocol. The
// existing members keep their partitions and continue to use the classic protocol (see
// classic-members.ts) until they restart.
//
// If a group is upgraded during a rebalance, a static member that replaces its previous instance
// ends the rebalance early in Apache Kafka. Samsa continues the rebalance.
import type { Uuid } from '../../../../../base/uuid.ts'
import { errors } from '../../../../../protocol/errors.ts'
import { MalformedFrame } from '../../../../../protocol/wire/reader.ts'
import { type ClassicGroup, type Member, selectProtocol } from '../classic/classic-group.ts'
import { respondToJoin, respondToSync, joinFailure } from '../classic/rebalance.ts'
import { hasUnassignedPartitions } from '../classic/unassigned.ts'
import { type Assignment, topicPartitionsOf } from '../modern/assignment.ts'
import { type GroupError, otherGroupType } from '../modern/group-error.ts'
import { topicsHash } from '../modern/topics-hash.ts'
import { mayMigrate } from '../settings.ts'
import { type GroupContext, append, cancelTimer, timerKey } from '../shard-state.ts'
import {
  blankMember,
  type ConsumerMember,
  subscriptionSummaryOf,
  type OwnedPartitions,
  STABLE,
  UNREVOKED_PARTITIONS,
} from './consumer-group.ts'
import { type Draft, newDraft, write, writeAssignment, writeMetadata } from './consumer-records.ts'
import { assignmentIn, subscriptionIn } from './embedded-protocol.ts'
import { maybeBumpEpoch } from './epoch.ts'
import { renewSession } from './sessions.ts'

export function upgradeGroup(context: GroupContext, classic: ClassicGroup): Draft | GroupError {
  const { groupId } = classic
  const problem = classic.state === 'Empty' ? undefined : validationErrorOf(context, classic)
  if (problem !== undefined) return rejectUpgrade(groupId, problem)
  append(context, { kind: 'group', group: groupId, value: null })
  const draft = newDraft(context, groupId)
  if (classic.state === 'Empty') return draft
  try {
    const members = Array.from(classic.members.values(), (member) =>
      convertMember(context, classic, member),
    )
    if (!members.every((member) => member !== undefined)) {
      return rejectUpgrade(
        groupId,
        'it uses a custom assignor that stores user data in the assignment',
      )
    }
    writeMembers(draft, classic.generationId, members)
    // If the classic group had not finished rebalancing, bump the epoch to get a new assignment.
    // The join itself does not bump it if it only replaces a static member.
    const isUnfinished =
      classic.state !== 'Stable' ||
      hasUnassignedPartitions(context.environment.image.cluster, classic)
    if (isUnfinished) maybeBumpEpoch(draft, true)
    return draft
  } catch (error) {
    if (!(error instanceof MalformedFrame)) throw error
    return rejectUpgrade(groupId, "a member's subscription or assignment is malformed")
  }
}

function rejectUpgrade(groupId: string, why: string): GroupError {
  const message = `Cannot upgrade classic group ${groupId} to a consumer group because ${why}.`
  return otherGroupType(message)
}

function validationErrorOf(
  context: GroupContext,
  { protocolType, members }: ClassicGroup,
): string | undefined {
  const { settings } = context.environment.image
  const maxSize = settings.broker['group.consumer.max.size']
  if (!mayMigrate(settings, 'UPGRADE')) return 'group.consumer.migration.policy does not allow it'
  if (protocolType !== 'consumer') return "its protocol type is not 'consumer'"
  return members.size > maxSize
    ? `it has more than ${maxSize} members (group.consumer.max.size)`
    : undefined
}

function convertMember(
  context: GroupContext,
  classic: ClassicGroup,
  member: Member,
): ConvertedMember | undefined {
  const { cluster } = context.environment.image
  const target = assignmentIn(cluster, member.assignment)
  if (target === undefined) return undefined
  const name = classic.protocolName ?? selectProtocol(classic)
  const chosen = member.protocols.find((protocol) => protocol.name === name) ?? member.protocols[0]!
  const { topics, rackId, owned } = subscriptionIn(cluster, chosen.metadata)
  const { generationId: epoch } = classic
  const { memberId, clientId, clientHost, rebalanceTimeoutMs, sessionTimeoutMs } = member
  const moved: ConsumerMember = {
    ...blankMember(memberId),
    epoch,
    previousEpoch: epoch,
    state: STABLE,
    assigned: ownedAtEpoch(epoch, target, () => true),
    instanceId: member.groupInstanceId,
    rackId,
    clientId,
    clientHost,
    rebalanceTimeoutMs,
    subscribedTopicNames: topics,
    classicMemberMetadata: { sessionTimeoutMs, supportedProtocols: [...member.protocols] },
  }
  return { member: moved, target, owned }
}

interface ConvertedMember {
  readonly member: ConsumerMember
  readonly target: Assignment
  /** The partitions that the member reported as owned when it last joined. */
  readonly owned: Assignment
}

function ownedAtEpoch(
  epoch: number,
  assignment: Assignment,
  isSelected: (topicId: Uuid, partition: number) => boolean,
): OwnedPartitions {
  const owned = new Map<Uuid, ReadonlyMap<number, number>>()
  for (const [topicId, partitions] of assignment) {
    const selected = [...partitions.keys()].filter((partition) => isSelected(topicId, partition))
    if (selected.length > 0)
      owned.set(topicId, new Map(selected.map((partition) => [partition, epoch])))
  }
  return owned
}

/**
 * Marks partitions that the member owns but that are in no assignment as pending revocation. This
 * happens during a cooperative rebalance (KIP-429). Other members receive them after the member has
 * revoked them.
 */
function writeUnrevoked(draft: Draft, { member, owned }: ConvertedMember): void {
  const { owners } = draft.group
  const isFree = (topicId: Uuid, partition: number): boolean =>
    owners.get(topicId)?.has(partition) !== true
  const revoking = ownedAtEpoch(member.epoch, owned, isFree)
  if (revoking.size === 0) return
  writeAssignment(draft, { ...member, state: UNREVOKED_PARTITIONS, revoking })
}

function writeMembers(draft: Draft, epoch: number, members: readonly ConvertedMember[]): void {
  const { context, groupId } = draft
  for (const { member } of members) writeMetadata(draft, member)
  const metadataHash = topicsHash(
    context.environment.image.cluster,
    subscriptionSummaryOf(draft.group).topics,
  )
  write(draft, 'ConsumerGroupMetadata', {}, { epoch, metadataHash })
  for (const { member, target } of members) {
    const { memberId } = member
    const value = { topicPartitions: topicPartitionsOf(target) }
    write(draft, 'ConsumerGroupTargetAssignmentMember', { memberId }, value)
  }
  const value = { assignmentEpoch: epoch, assignmentTimestamp: 0 }
  write(draft, 'ConsumerGroupTargetAssignmentMetadata', {}, value)
  for (const { member } of members) {
    writeAssignment(draft, member)
    renewSession(context, groupId, member)
  }
  for (const moved of members) writeUnrevoked(draft, moved)
}

/**
 * Discards the classic group after its upgrade has been written. Waiting JoinGroup and SyncGroup
 * requests are told to rejoin.
 */
export function retireClassicGroup(context: GroupContext, groupId: string): void {
  const classic = context.state.soft.groups.get(groupId)
  if (classic === undefined) return
  context.state.soft.groups.delete(groupId)
  for (const member of classic.members.values()) {
    respondToJoin(context, member, joinFailure(errors.REBALANCE_IN_PROGRESS, member.memberId))
    respondToSync(context, classic, member, errors.REBALANCE_IN_PROGRESS)
  }
  for (const memberId of [...classic.members.keys(), ...classic.pendingMembers.keys()]) {
    cancelTimer(context, timerKey('session', groupId, memberId))
  }
  cancelTimer(context, timerKey('join', groupId))
  cancelTimer(context, timerKey('sync', groupId))
}
