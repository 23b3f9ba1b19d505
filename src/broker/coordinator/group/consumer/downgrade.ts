// A consumer group becomes a classic group when its last member of the new protocol is gone and
// others are left. They keep their partitions until they have joined again.
//
// A rebalance always follows: members may not have their target yet, and none of them knows that it
// is the leader, who has to watch the topics. The record names no leader, so that the next
// coordinator sees that the rebalance is still due. Apache Kafka reads such a record as any other.
import { addMember, createGroup, restoreGroup, selectProtocol } from '../classic/classic-group.ts'
import { prepareRebalance } from '../classic/rebalance.ts'
import { renewSession } from '../classic/session.ts'
import type { Assignment } from '../modern/assignment.ts'
import { attempt } from '../modern/attempt.ts'
import { draftOf } from '../modern/draft.ts'
import { isRefusal } from '../modern/refusal.ts'
import type { GroupMetadata, PersistedMember } from '../records.ts'
import { mayMigrate } from '../settings.ts'
import { append, type ShardState } from '../shard-state.ts'
import { storedGroup } from '../stored-groups.ts'
import { type ConsumerMember, usesClassicProtocol } from './consumer-group.ts'
import { type Draft, writeDeletion } from './consumer-records.ts'
import { encodeAssignment } from './embedded-protocol.ts'
import { stopTimers } from './sessions.ts'

/** `staying`: all members but those that go. False, with nothing written, when the group stays a
 * consumer group: the time has not come, or one batch cannot take the change. */
export function downgradeGroup(draft: Draft, staying: readonly ConsumerMember[]): boolean {
  if (!isDowngradeDue(draft, staying)) return false
  const { turn, groupId, group } = draft
  const { now } = turn.around
  const chosen = createGroup(groupId, now)
  for (const member of staying) addMember(chosen, classicMember(member))
  const protocol = selectProtocol(chosen)
  const value: GroupMetadata = {
    protocolType: 'consumer',
    generation: group.epoch,
    protocol,
    leader: null,
    currentStateTimestamp: now,
    members: staying.map((member) => persisted(draft, member, protocol)),
  }
  const written = attempt(turn, () => {
    writeDeletion(draftOf(turn, group))
    append(turn, { kind: 'group', group: groupId, value })
    return value
  })
  if (isRefusal(written)) return false
  for (const memberId of group.members.keys()) stopTimers(turn, groupId, memberId)
  const classic = restoreGroup(groupId, value)
  turn.state.soft.groups.set(groupId, classic)
  for (const member of classic.members.values()) {
    member.protocols = chosen.members.get(member.memberId)!.protocols
    renewSession(turn, classic, member)
  }
  prepareRebalance(turn, classic)
  return true
}

/** Whether the log ends with a downgrade of the group, whose rebalance has not been completed. */
export function isJustDowngraded({ hard }: ShardState, groupId: string): boolean {
  const metadata = storedGroup(hard, 'classic', groupId)?.metadata
  return metadata?.leader === null && metadata.members.length > 0
}

function isDowngradeDue({ turn }: Draft, staying: readonly ConsumerMember[]): boolean {
  const { settings } = turn.around.image
  return (
    mayMigrate(settings, 'DOWNGRADE') &&
    staying.length > 0 &&
    staying.length <= settings.broker['group.max.size'] &&
    staying.every(usesClassicProtocol)
  )
}

type Classic = Parameters<typeof addMember>[1]

function classicMember(member: ConsumerMember): Classic {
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

function persisted({ turn }: Draft, member: ConsumerMember, protocol: string): PersistedMember {
  const { protocols, sessionTimeoutMs } = classicMember(member)
  const subscription = protocols.find(({ name }) => name === protocol)!.metadata
  const { cluster } = turn.around.image
  return {
    memberId: member.memberId,
    groupInstanceId: member.instanceId,
    clientId: member.clientId,
    clientHost: member.clientHost,
    rebalanceTimeoutMs: member.rebalanceTimeoutMs,
    sessionTimeoutMs,
    subscription,
    assignment: encodeAssignment(cluster, heldBy(member), subscription),
  }
}

/** Not its target: should the group be upgraded again before it has rebalanced, these are the
 * partitions that nobody else may get. */
function heldBy({ assigned, revoking }: ConsumerMember): Assignment {
  const held = new Map(assigned)
  for (const [topicId, partitions] of revoking) {
    held.set(topicId, new Map([...(assigned.get(topicId) ?? []), ...partitions]))
  }
  return held
}
