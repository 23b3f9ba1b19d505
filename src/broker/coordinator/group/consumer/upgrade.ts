// Upgrades a classic group to a consumer group when a member joins with the consumer protocol. The
// existing members keep their partitions and continue to use the classic protocol (see
// classic-members.ts) until they restart.
import type { Uuid } from '../../../../../base/uuid.ts'
import { errors } from '../../../../../protocol/errors.ts'
import { MalformedFrame } from '../../../../../protocol/wire/reader.ts'
import { type ClassicGroup, type Member, selectProtocol } from '../classic/classic-group.ts'
import { answerJoin, answerSync, joinFailure } from '../classic/rebalance.ts'
import { hasUnassignedPartitions } from '../classic/unassigned.ts'
import { type Assignment, topicPartitionsOf } from '../modern/assignment.ts'
import { type Refusal, refuse } from '../modern/refusal.ts'
import { topicsHash } from '../modern/topics-hash.ts'
import { mayMigrate } from '../settings.ts'
import { type Turn, append, cancel, timerKey } from '../shard-state.ts'
import {
  blankMember,
  type ConsumerMember,
  demandOf,
  type OwnedPartitions,
  STABLE,
  UNREVOKED_PARTITIONS,
} from './consumer-group.ts'
import { type Draft, newDraft, write, writeAssignment, writeMetadata } from './consumer-records.ts'
import { assignmentIn, subscriptionIn } from './embedded-protocol.ts'
import { renewEpoch } from './epoch.ts'
import { renewSession } from './sessions.ts'

export function upgradeGroup(turn: Turn, classic: ClassicGroup): Draft | Refusal {
  const { groupId } = classic
  const fault = classic.state === 'Empty' ? undefined : faultOf(turn, classic)
  if (fault !== undefined) return refuseUpgrade(groupId, fault)
  append(turn, { kind: 'group', group: groupId, value: null })
  const draft = newDraft(turn, groupId)
  if (classic.state === 'Empty') return draft
  try {
    const members = Array.from(classic.members.values(), (member) => move(turn, classic, member))
    if (!members.every((member) => member !== undefined)) {
      return refuseUpgrade(
        groupId,
        'it uses a custom assignor that stores user data in the assignment',
      )
    }
    writeMembers(draft, classic.generationId, members)
    // Replacing a static member does not bump the epoch, so bump it here. Otherwise the unfinished
    // rebalance would be lost.
    const isUnfinished =
      classic.state !== 'Stable' || hasUnassignedPartitions(turn.around.image.cluster, classic)
    if (isUnfinished) renewEpoch(draft, true)
    return draft
  } catch (error) {
    if (!(error instanceof MalformedFrame)) throw error
    return refuseUpgrade(groupId, "a member's subscription or assignment is malformed")
  }
}

function refuseUpgrade(groupId: string, why: string): Refusal {
  const message = `Cannot upgrade classic group ${groupId} to a consumer group because ${why}.`
  return refuse(errors.GROUP_ID_NOT_FOUND, message)
}

function faultOf(turn: Turn, { protocolType, members }: ClassicGroup): string | undefined {
  const { settings } = turn.around.image
  const maxSize = settings.broker['group.consumer.max.size']
  if (!mayMigrate(settings, 'UPGRADE')) return 'group.consumer.migration.policy does not allow it'
  if (protocolType !== 'consumer') return "its protocol type is not 'consumer'"
  return members.size > maxSize
    ? `it has more than ${maxSize} members (group.consumer.max.size)`
    : undefined
}

function move(turn: Turn, classic: ClassicGroup, member: Member): Moved | undefined {
  const { cluster } = turn.around.image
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
    assigned: ownedSince(epoch, target, () => true),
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

interface Moved {
  readonly member: ConsumerMember
  readonly target: Assignment
  /** The partitions that the member reported as owned when it last joined. */
  readonly owned: Assignment
}

function ownedSince(
  epoch: number,
  assignment: Assignment,
  isMeant: (topicId: Uuid, partition: number) => boolean,
): OwnedPartitions {
  const owned = new Map<Uuid, ReadonlyMap<number, number>>()
  for (const [topicId, partitions] of assignment) {
    const meant = [...partitions.keys()].filter((partition) => isMeant(topicId, partition))
    if (meant.length > 0) owned.set(topicId, new Map(meant.map((partition) => [partition, epoch])))
  }
  return owned
}

/**
 * Marks partitions that the member owns but that are in no assignment as pending revocation. This
 * happens during a cooperative rebalance (KIP-429). Other members receive them after the member has
 * revoked them.
 */
function writeUnrevoked(draft: Draft, { member, owned }: Moved): void {
  const { owners } = draft.group
  const isFree = (topicId: Uuid, partition: number): boolean =>
    owners.get(topicId)?.has(partition) !== true
  const revoking = ownedSince(member.epoch, owned, isFree)
  if (revoking.size === 0) return
  writeAssignment(draft, { ...member, state: UNREVOKED_PARTITIONS, revoking })
}

function writeMembers(draft: Draft, epoch: number, members: readonly Moved[]): void {
  const { turn, groupId } = draft
  for (const { member } of members) writeMetadata(draft, member)
  const metadataHash = topicsHash(turn.around.image.cluster, demandOf(draft.group).topics)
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
    renewSession(turn, groupId, member)
  }
  for (const moved of members) writeUnrevoked(draft, moved)
}

/**
 * Discards the classic group after its upgrade has been written. Waiting JoinGroup and SyncGroup
 * requests are told to rejoin.
 */
export function retireClassicGroup(turn: Turn, groupId: string): void {
  const classic = turn.state.soft.groups.get(groupId)
  if (classic === undefined) return
  turn.state.soft.groups.delete(groupId)
  for (const member of classic.members.values()) {
    answerJoin(turn, member, joinFailure(errors.REBALANCE_IN_PROGRESS, member.memberId))
    answerSync(turn, classic, member, errors.REBALANCE_IN_PROGRESS)
  }
  for (const memberId of [...classic.members.keys(), ...classic.pendingMembers.keys()]) {
    cancel(turn, timerKey('session', groupId, memberId))
  }
  cancel(turn, timerKey('join', groupId))
  cancel(turn, timerKey('sync', groupId))
}
