// The in-memory state of a classic group (Apache Kafka's ClassicGroup): its members, their waiting
// JoinGroup and SyncGroup requests, and the progress of a rebalance. This is soft state. Only the
// group metadata record, which is mainly written when a generation completes, survives a reload.
// This file does not deal with requests, timers or logs.
import { assert } from '../../../../../base/assert.ts'
import { stringHash } from '../../../../../base/java-map.ts'
import type { GroupMetadata } from '../records.ts'
import type { Token } from '../messages.ts'
import { subscribedTopics } from './subscribed-topics.ts'

/** The state names, spelled as in DescribeGroups and ListGroups responses. */
export type GroupState = 'Empty' | 'PreparingRebalance' | 'CompletingRebalance' | 'Stable' | 'Dead'

export interface Protocol {
  readonly name: string
  readonly metadata: Buffer
}

export interface Member {
  readonly memberId: string
  readonly groupInstanceId: string | null
  readonly clientId: string
  readonly clientHost: string
  readonly protocolType: string
  rebalanceTimeoutMs: number
  sessionTimeoutMs: number
  /** The protocols that the member supports, in its order of preference. */
  protocols: readonly Protocol[]
  assignment: Buffer
  join: Token | null
  sync: Token | null
  /**
   * True until the member completes its first join. A waiting JoinGroup request does not keep a new
   * member's session alive.
   */
  isNew: boolean
  /** The monotonic time at which the session expires. */
  sessionDeadline: number
}

/** A client that received a member id with MEMBER_ID_REQUIRED and has not yet joined with it. */
interface PendingMember {
  readonly clientId: string
  readonly clientHost: string
  readonly sessionTimeoutMs: number
  sessionDeadline: number
}

export interface ClassicGroup {
  readonly groupId: string
  state: GroupState
  previousState: GroupState
  /** The wall-clock time of the last state transition, or -1 if the log does not record it. */
  stateTimestamp: number
  /** Null until the first member joins. Until then the group only stores offsets. */
  protocolType: string | null
  protocolName: string | null
  generationId: number
  leaderId: string | null
  readonly members: Map<string, Member>
  /** Maps each group instance id to its current member id. */
  readonly staticMembers: Map<string, string>
  readonly pendingMembers: Map<string, PendingMember>
  readonly pendingSyncs: Set<string>
  /** The union of the members' subscriptions, or null if it is unknown. */
  subscribedTopics: ReadonlySet<string> | null
  newMemberAdded: boolean
  /** Set while the first rebalance waits for more members (group.initial.rebalance.delay.ms). */
  initialDelay: { readonly delayMs: number; readonly remainingMs: number } | null
  joinDeadline: number
  syncDeadline: number
}

export const EMPTY_ASSIGNMENT = Buffer.alloc(0)

const VALID_PREVIOUS_STATES: { readonly [State in GroupState]: readonly GroupState[] } = {
  Empty: ['PreparingRebalance'],
  PreparingRebalance: ['Stable', 'CompletingRebalance', 'Empty'],
  CompletingRebalance: ['PreparingRebalance'],
  Stable: ['CompletingRebalance'],
  Dead: ['Stable', 'PreparingRebalance', 'CompletingRebalance', 'Empty', 'Dead'],
}

export function createGroup(groupId: string, now: number): ClassicGroup {
  return {
    groupId,
    state: 'Empty',
    previousState: 'Dead',
    stateTimestamp: now,
    protocolType: null,
    protocolName: null,
    generationId: 0,
    leaderId: null,
    members: new Map(),
    staticMembers: new Map(),
    pendingMembers: new Map(),
    pendingSyncs: new Set(),
    subscribedTopics: null,
    newMemberAdded: false,
    initialDelay: null,
    joinDeadline: 0,
    syncDeadline: 0,
  }
}

/**
 * Rebuilds a group from its metadata record. The group is Stable if it has members, and Empty
 * otherwise.
 */
export function restoreGroup(groupId: string, metadata: GroupMetadata): ClassicGroup {
  const group = createGroup(groupId, metadata.currentStateTimestamp)
  group.generationId = metadata.generation
  group.protocolType = metadata.protocolType === '' ? null : metadata.protocolType
  group.protocolName = metadata.protocol
  for (const member of metadata.members) {
    addMember(group, {
      ...member,
      protocolType: metadata.protocolType,
      protocols: [{ name: metadata.protocol ?? '', metadata: member.subscription }],
      join: null,
      sync: null,
      isNew: false,
      sessionDeadline: 0,
    })
  }
  if (group.members.size > 0) group.state = 'Stable'
  // addMember made the first member the leader, but the record may name a different one.
  if (group.members.has(metadata.leader ?? '')) group.leaderId = metadata.leader
  group.subscribedTopics = computeSubscribedTopics(group)
  return group
}

/** Returns the value of the group's metadata record. */
export function toMetadata(group: ClassicGroup): GroupMetadata {
  const { protocolName } = group
  assert(
    group.members.size === 0 || protocolName !== null,
    'a group with members must have a protocol',
  )
  return {
    protocolType: group.protocolType ?? '',
    generation: group.generationId,
    protocol: protocolName,
    leader: group.leaderId,
    currentStateTimestamp: group.stateTimestamp,
    members: Array.from(group.members.values(), (member) => ({
      memberId: member.memberId,
      groupInstanceId: member.groupInstanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      rebalanceTimeoutMs: member.rebalanceTimeoutMs,
      sessionTimeoutMs: member.sessionTimeoutMs,
      subscription: metadataOf(member, protocolName),
      assignment: member.assignment,
    })),
  }
}

export function transition(group: ClassicGroup, to: GroupState, now: number): void {
  assert(
    VALID_PREVIOUS_STATES[to].includes(group.state),
    `group ${group.groupId} cannot change from state ${group.state} to ${to}`,
  )
  group.previousState = group.state
  group.state = to
  group.stateTimestamp = now
}

export function addMember(group: ClassicGroup, member: Member): void {
  const { groupInstanceId, memberId } = member
  if (groupInstanceId !== null) {
    assert(
      !group.staticMembers.has(groupInstanceId),
      `static member ${groupInstanceId} was added twice`,
    )
    group.staticMembers.set(groupInstanceId, memberId)
  }
  if (group.members.size === 0) group.protocolType = member.protocolType
  group.leaderId ??= memberId
  group.members.set(memberId, member)
  group.pendingMembers.delete(memberId)
}

/**
 * Removes a member or a pending member. If it was the leader, the oldest remaining member becomes
 * the leader.
 */
export function removeMember(group: ClassicGroup, memberId: string): void {
  const member = group.members.get(memberId)
  group.members.delete(memberId)
  if (member !== undefined && member.groupInstanceId !== null) {
    group.staticMembers.delete(member.groupInstanceId)
  }
  if (group.leaderId === memberId) {
    const [next] = group.members.keys()
    group.leaderId = next ?? null
  }
  group.pendingMembers.delete(memberId)
  group.pendingSyncs.delete(memberId)
}

export function memberOf(group: ClassicGroup, memberId: string): Member {
  const member = group.members.get(memberId)
  assert(member !== undefined, `no member ${memberId} in group ${group.groupId}`)
  return member
}

export function awaitingJoins(group: ClassicGroup): number {
  let count = 0
  for (const member of group.members.values()) if (member.join !== null) count++
  return count
}

export function hasAllMembersJoined(group: ClassicGroup): boolean {
  return group.pendingMembers.size === 0 && awaitingJoins(group) === group.members.size
}

/** Returns the longest rebalance timeout of all members, which is how long a rebalance waits. */
export function rebalanceTimeoutOf(group: ClassicGroup): number {
  let longest = 0
  for (const member of group.members.values()) {
    longest = Math.max(longest, member.rebalanceTimeoutMs)
  }
  return longest
}

/** The metadata that the member sent for a protocol it supports. */
export function metadataOf(member: Member, protocolName: string | null): Buffer {
  const protocol = member.protocols.find((protocol) => protocol.name === protocolName)
  assert(protocol !== undefined, `member ${member.memberId} does not support ${protocolName}`)
  return protocol.metadata
}

/**
 * Returns whether both lists have the same protocols, with the same metadata, in the same order.
 */
export function sameProtocols(left: readonly Protocol[], right: readonly Protocol[]): boolean {
  if (left.length !== right.length) return false
  return left.every((protocol, i) => {
    const other = right[i]!
    return protocol.name === other.name && Buffer.compare(protocol.metadata, other.metadata) === 0
  })
}

/**
 * Returns whether a member with these protocols may join. An empty group only requires a protocol
 * type and at least one protocol. Otherwise the type must match, and at least one of the protocols
 * must be supported by all members.
 */
export function supportsProtocols(
  group: ClassicGroup,
  protocolType: string,
  protocols: readonly Protocol[],
): boolean {
  if (group.state === 'Empty') return protocolType !== '' && protocols.length > 0
  if (group.protocolType !== protocolType) return false
  const counts = protocolCounts(group)
  return protocols.some(({ name }) => (counts.get(name) ?? 0) === group.members.size)
}

/** Returns the names of the protocols that all members support. */
export function commonProtocols(group: ClassicGroup): string[] {
  return [...protocolCounts(group)].flatMap(([name, n]) => (n === group.members.size ? [name] : []))
}

/** Each member votes for its first choice among the protocols that all members support. */
export function selectProtocol(group: ClassicGroup): string {
  assert(group.members.size > 0, 'an empty group has no protocol to select')
  const counts = protocolCounts(group)
  const votes = new Map<string, number>()
  for (const member of group.members.values()) {
    const choice = member.protocols.find(({ name }) => counts.get(name) === group.members.size)
    assert(choice !== undefined, `member ${member.memberId} supports none of the protocols`)
    votes.set(choice.name, (votes.get(choice.name) ?? 0) + 1)
  }
  const candidates = [...votes].sort(
    (left, right) => javaHashBucket(left[0]) - javaHashBucket(right[0]),
  )
  return candidates.reduce((best, next) => (next[1] > best[1] ? next : best))[0]
}

export function startNextGeneration(group: ClassicGroup, now: number): void {
  group.generationId++
  const isEmpty = group.members.size === 0
  group.protocolName = isEmpty ? null : selectProtocol(group)
  group.subscribedTopics = computeSubscribedTopics(group)
  transition(group, isEmpty ? 'Empty' : 'CompletingRebalance', now)
  group.pendingSyncs.clear()
}

/**
 * Returns whether any member subscribes to the topic. If the subscriptions of a group of consumers
 * cannot be parsed, it counts as subscribed to every topic.
 */
export function isSubscribedTo(group: ClassicGroup, topic: string): boolean {
  return group.subscribedTopics?.has(topic) ?? group.protocolType === 'consumer'
}

function computeSubscribedTopics(group: ClassicGroup): ReadonlySet<string> | null {
  if (group.protocolType !== 'consumer') return null
  const all = new Set<string>()
  if (group.members.size === 0) return all
  if (group.protocolName === null) return null
  for (const member of group.members.values()) {
    const topics = subscribedTopics(metadataOf(member, group.protocolName))
    if (topics === null) return null
    for (const topic of topics) all.add(topic)
  }
  return all
}

function protocolCounts(group: ClassicGroup): Map<string, number> {
  const counts = new Map<string, number>()
  for (const member of group.members.values()) {
    // A member that lists a protocol twice is counted once.
    const names = new Set(member.protocols.map(({ name }) => name))
    for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1)
  }
  return counts
}

/**
 * Returns the bucket of the name in a Java hash table with 16 buckets. As in Apache Kafka, a tied
 * vote goes to the protocol that such a table lists first.
 */
function javaHashBucket(name: string): number {
  const hash = stringHash(name)
  return (hash ^ (hash >>> 16)) & 15
}
