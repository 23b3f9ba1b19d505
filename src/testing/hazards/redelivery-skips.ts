// Reports why the hazard 'redeliver' has not tried a consumer.
import type { GroupMember } from '../clients/group-members.ts'
import { type HazardContext, REACTION_TIMEOUT_MS } from './behavior.ts'
import type { PartitionRead } from './partition-read.ts'
import { readerName } from './wording.ts'

/** Returns a function that retracts the skip. */
export function skipSilentMember(context: HazardContext, member: GroupMember): () => void {
  const { clientId, group } = member
  const message =
    `${readerName(clientId, group)} sent no commit or heartbeat after its first record, ` +
    `before it stopped, the test ended or ${REACTION_TIMEOUT_MS / 1000} seconds had passed.`
  return context.skip({ reason: 'no-heartbeat', group, clientId, message })
}

/** Returns a function that retracts the skip. */
export function skipUnknownPosition(context: HazardContext, member: GroupMember): () => void {
  const { clientId, group } = member
  const message =
    `${readerName(clientId, group)} has a partition without a committed offset, and Samsa ` +
    'cannot tell where it began to read, so a rebalance could make it skip records. Give each ' +
    'group its own client ID, and do not pause a partition before its first fetch.'
  return context.skip({ reason: 'unknown-position', group, clientId, message })
}

export function skipAnonymousCommit(context: HazardContext, member: GroupMember): void {
  const { clientId, group } = member
  const message =
    `Cannot force a redelivery in group ${group}. Samsa does that by removing a member so ` +
    "that its offset commit fails, but this group's transactional commits have no member ID, " +
    'so they still succeed.'
  context.skip({ reason: 'transactional', group, clientId, message })
}

export function skipStreamsGroup(context: HazardContext, group: string): void {
  const message = `Group ${group} uses the streams protocol, which the redeliver hazard does not support.`
  context.skip({ reason: 'streams-group', group, message })
}

export function skipShareGroup(context: HazardContext, read: PartitionRead, group: string): void {
  if (!context.selectsGroup(group) || !context.selectsTopic(read.topic)) return
  context.skipShareGroup(group, 'whose members do not own partitions or commit offsets')
}

/** Called for a read of a partition that no member with the reader's client ID has. */
export function skipManualAssignment(context: HazardContext, read: PartitionRead): void {
  if (context.options.group !== undefined || !context.selectsReader(read)) return
  if (mayBeMember(context, read)) return
  const { clientId } = read
  const message = `${readerName(clientId)} assigns its partitions itself, so it never rebalances.`
  context.skip({ reason: 'manual-assignment', clientId, message })
}

/** A member may still fetch a partition that has just been revoked, or that it has lost. */
function mayBeMember({ cluster: { members } }: HazardContext, read: PartitionRead): boolean {
  const { connection, topic, partition } = read.source
  if (members.withClientId(read.clientId).length > 0) return true
  // This may be the last Fetch of a member that has closed.
  if (!connection.isServing()) return true
  const claims = members.tracker.readerOf(connection, topic, partition)?.claims ?? []
  return claims.some(({ by }) => by.memberId !== '')
}
