// Evicts ghost members (samsa.group.ghost.eviction). A ghost is a dynamic member whose process has
// exited. Without eviction, it would block its group until its session timed out.
//
// A member is a ghost once every connection that carried a request for it has closed. It is removed
// after one second without a new request, or immediately when a client with the same id and host
// joins as a new member. Members of groups that use the consumer protocol are only removed after
// the one second.
//
// Eviction is off with the `kafka` profile and with more than one broker. After a broker restart, a
// member is not tracked until it sends a request, so only its session timeout applies.
import type { ConsumerMember } from '../consumer/consumer-group.ts'
import { consumerGroupOf } from '../consumer/consumer-records.ts'
import { expelMember } from '../consumer/leave.ts'
import { GHOST_GRACE_MS } from '../limits.ts'
import type { Caller } from '../messages.ts'
import {
  type MemberPresence,
  type Turn,
  arm,
  cancel,
  findGroup,
  parseTimerKey,
  timerKey,
} from '../shard-state.ts'
import type { ClassicGroup } from './classic-group.ts'
import { dropMember, dropPendingMember } from './rebalance.ts'
import { endSession } from './session.ts'

/**
 * Records that the caller's connection carried a request for the member, and cancels a pending
 * eviction.
 */
export function sighted(
  turn: Turn,
  caller: Caller,
  { groupId }: { readonly groupId: string },
  memberId: string,
): void {
  if (!turn.around.image.settings.ghostEviction || !isEvictable(turn, groupId, memberId)) return
  watch(turn, caller, groupId, memberId)
}

/**
 * Starts tracking the connection of a member that joins a consumer group. The member may not be in
 * the stored group yet, because the records of this decision have not been applied.
 */
export function admitted(
  turn: Turn,
  caller: Caller,
  groupId: string,
  { memberId, instanceId }: Pick<ConsumerMember, 'memberId' | 'instanceId'>,
): void {
  if (!turn.around.image.settings.ghostEviction || instanceId !== null) return
  watch(turn, caller, groupId, memberId)
}

function watch(turn: Turn, { connection }: Caller, groupId: string, memberId: string): void {
  const { members, byConnection } = turn.state.soft.presence
  const key = timerKey('ghost', groupId, memberId)
  let present = members.get(key)
  if (present === undefined) {
    present = { groupId, memberId, connections: new Set() }
    members.set(key, present)
  }
  if (present.connections.size === 0) cancel(turn, key)
  present.connections.add(connection)
  const keys = byConnection.get(connection)
  if (keys === undefined) byConnection.set(connection, new Set([key]))
  else if (!keys.has(key)) {
    // Many members can join and leave over one long-lived connection. Prune the departed members
    // whenever the set doubles in size.
    const size = keys.size + 1
    if (size >= FORGET_FROM && Number.isInteger(Math.log2(size))) forgetGone(turn, connection, keys)
    keys.add(key)
  }
}

const FORGET_FROM = 64

function forgetGone(turn: Turn, connection: number, keys: Set<string>): void {
  const { members } = turn.state.soft.presence
  for (const key of keys) {
    const present = members.get(key)
    if (present !== undefined && isEvictable(turn, present.groupId, present.memberId)) continue
    keys.delete(key)
    present?.connections.delete(connection)
    if (present?.connections.size === 0) members.delete(key)
  }
}

/** Starts the eviction timer of every member for which this was the last open connection. */
export function connectionClosed(turn: Turn, connection: number): void {
  const { members, byConnection } = turn.state.soft.presence
  const keys = byConnection.get(connection)
  if (keys === undefined) return
  byConnection.delete(connection)
  for (const key of keys) {
    const present = members.get(key)
    if (present === undefined) continue
    present.connections.delete(connection)
    if (present.connections.size > 0) continue
    if (isGhost(turn, present)) arm(turn, key, GHOST_GRACE_MS)
    else members.delete(key)
  }
}

export function ghostTimerFired(turn: Turn, key: string): void {
  const present = turn.state.soft.presence.members.get(key)
  if (present !== undefined && isGhost(turn, present)) evict(turn, key, present)
}

/**
 * Evicts the ghosts that have the caller's client id and host, on the assumption that the caller is
 * the same application after a restart.
 */
export function evictGhostsOf(turn: Turn, group: ClassicGroup, caller: Caller): void {
  const { members } = turn.state.soft.presence
  const memberIds = [...group.members.keys(), ...group.pendingMembers.keys()]
  for (const memberId of memberIds) {
    const key = timerKey('ghost', group.groupId, memberId)
    const present = members.get(key)
    if (present === undefined || !isGhost(turn, present)) continue
    const { clientId, clientHost } = identityOf(turn, group.groupId, memberId)!
    if (clientId === caller.clientId && clientHost === caller.clientHost) evict(turn, key, present)
  }
}

function evict(turn: Turn, key: string, present: MemberPresence): void {
  const { groupId, memberId } = parseTimerKey(key)
  turn.state.soft.presence.members.delete(key)
  cancel(turn, key)
  const modern = consumerGroupOf(turn.state, groupId)
  if (modern !== undefined) return expelMember(turn, modern, memberId)
  const group = findGroup(turn, groupId)
  const member = group?.members.get(present.memberId)
  if (group === undefined) return
  endSession(turn, group, memberId)
  if (member !== undefined) dropMember(turn, group, member)
  else dropPendingMember(turn, group, memberId)
}

function isGhost(turn: Turn, present: MemberPresence): boolean {
  if (!turn.around.image.settings.ghostEviction || present.connections.size > 0) return false
  return isEvictable(turn, present.groupId, present.memberId)
}

function isEvictable(turn: Turn, groupId: string, memberId: string): boolean {
  const identity = identityOf(turn, groupId, memberId)
  return identity !== undefined && identity.groupInstanceId === null
}

interface Identity {
  readonly clientId: string
  readonly clientHost: string
  readonly groupInstanceId: string | null
}

function identityOf(turn: Turn, groupId: string, memberId: string): Identity | undefined {
  const modern = consumerGroupOf(turn.state, groupId)?.members.get(memberId)
  if (modern !== undefined) return { ...modern, groupInstanceId: modern.instanceId }
  const group = findGroup(turn, groupId)
  if (group === undefined) return undefined
  const member = group.members.get(memberId)
  if (member !== undefined) return member
  const pending = group.pendingMembers.get(memberId)
  return pending === undefined ? undefined : { ...pending, groupInstanceId: null }
}
