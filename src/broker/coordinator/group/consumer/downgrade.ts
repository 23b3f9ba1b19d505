// Downgrades a consumer group to a classic group when only members that use the classic protocol
// remain. They keep their partitions until they rejoin.
//
// A rebalance always follows. Members may not have reached their target assignment, and none of
// them knows that it is the leader, which has to watch the topic metadata. The record names no
// leader, so that the next coordinator can see that the rebalance is still due. Apache Kafka reads
// this record like any other.
//
// Apache Kafka can leave partitions unconsumed until another member joins or leaves in three cases,
// in which Samsa rebalances. First, the last member with the consumer protocol leaves, and the
// coordinator restarts or moves before the classic members have rebalanced. Second, with
// group.consumer.migration.policy=upgrade, only classic members remain, and then a member leaves or
// partitions are added. Third, the last member with the consumer protocol is static, and rejoins
// with the classic protocol.
import { addMember, createGroup, restoreGroup, selectProtocol } from '../classic/classic-group.ts'
import { prepareRebalance } from '../classic/rebalance.ts'
import { renewSession } from '../classic/session.ts'
import { runOrRollBack } from '../modern/attempt.ts'
import { draftOf } from '../modern/draft.ts'
import { isGroupError } from '../modern/group-error.ts'
import type { GroupMetadata, PersistedMember } from '../records.ts'
import { mayMigrate } from '../settings.ts'
import { append, type ShardState } from '../shard-state.ts'
import { storedGroup } from '../stored-groups.ts'
import { type ConsumerMember, partitionsHeldBy, usesClassicProtocol } from './consumer-group.ts'
import { type Draft, writeDeletion } from './consumer-records.ts'
import { encodeAssignment } from './embedded-protocol.ts'
import { stopTimers } from './sessions.ts'

/**
 * Downgrades the group if possible. `staying` lists all members except those that are leaving.
 * Returns false and writes nothing if the conditions for a downgrade are not met, or if the records
 * do not fit into one batch.
 */
export function downgradeGroup(draft: Draft, staying: readonly ConsumerMember[]): boolean {
  if (!isDowngradeDue(draft, staying)) return false
  const { context, groupId, group } = draft
  const { now } = context.environment
  const chosen = createGroup(groupId, now)
  for (const member of staying) addMember(chosen, classicMember(member))
  const protocol = selectProtocol(chosen)
  const value: GroupMetadata = {
    protocolType: 'consumer',
    generation: group.epoch,
    protocol,
    leader: null,
    currentStateTimestamp: now,
    members: staying.map((member) => toPersistedMember(draft, member, protocol)),
  }
  const written = runOrRollBack(context, () => {
    writeDeletion(draftOf(context, group))
    append(context, { kind: 'group', group: groupId, value })
    return value
  })
  if (isGroupError(written)) return false
  for (const memberId of group.members.keys()) stopTimers(context, groupId, memberId)
  const classic = restoreGroup(groupId, value)
  context.state.soft.groups.set(groupId, classic)
  for (const member of classic.members.values()) {
    member.protocols = chosen.members.get(member.memberId)!.protocols
    renewSession(context, classic, member)
  }
  prepareRebalance(context, classic)
  return true
}

/**
 * Returns whether the group's last record is a downgrade, which means that the rebalance after it
 * has not completed.
 */
export function isJustDowngraded({ hard }: ShardState, groupId: string): boolean {
  const metadata = storedGroup(hard, 'classic', groupId)?.metadata
  return metadata?.leader === null && metadata.members.length > 0
}

function isDowngradeDue({ context }: Draft, staying: readonly ConsumerMember[]): boolean {
  const { settings } = context.environment.image
  return (
    mayMigrate(settings, 'DOWNGRADE') &&
    staying.length > 0 &&
    staying.length <= settings.broker['group.max.size'] &&
    staying.every(usesClassicProtocol)
  )
}

type ClassicMember = Parameters<typeof addMember>[1]

function classicMember(member: ConsumerMember): ClassicMember {
  const { sessionTimeoutMs, supportedProtocols } = member.classicMemberMetadata!
  return {
    memberId: member.memberId,
    groupInstanceId: member.instanceId,
    clientId: member.clientId,
    clientHost: member.clientHost,
    protocolType: 'consumer',
    rebalanceTimeoutMs: member.rebalanceTimeoutMs,
    sessionTimeoutMs,
    protocols: supportedProtocols.map(({ name, metadata }) => ({
      name,
      metadata: Buffer.from(metadata.buffer, metadata.byteOffset, metadata.length),
    })),
    assignment: Buffer.alloc(0),
    join: null,
    sync: null,
    isNew: false,
    sessionDeadline: 0,
  }
}

function toPersistedMember(
  { context }: Draft,
  member: ConsumerMember,
  protocol: string,
): PersistedMember {
  const { protocols, sessionTimeoutMs } = classicMember(member)
  const subscription = protocols.find(({ name }) => name === protocol)!.metadata
  const { cluster } = context.environment.image
  return {
    memberId: member.memberId,
    groupInstanceId: member.instanceId,
    clientId: member.clientId,
    clientHost: member.clientHost,
    rebalanceTimeoutMs: member.rebalanceTimeoutMs,
    sessionTimeoutMs,
    subscription,
    // These are the partitions that the member holds now, not its target assignment. If the
    // group is upgraded again before it rebalances, no other member may receive them.
    assignment: encodeAssignment(cluster, partitionsHeldBy(member), subscription),
  }
}
