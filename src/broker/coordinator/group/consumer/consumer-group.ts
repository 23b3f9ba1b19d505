// A group of the consumer protocol (KIP-848) as its records make it. It knows no requests, timers
// or logs; consumer-records.ts changes it.
import type { Uuid } from '../../../../../base/uuid.ts'
import type { Assignment } from '../modern/assignment.ts'
import { blankGroup, type ModernGroup, type ModernMember } from '../modern/modern-group.ts'
import type { ValueOf } from '../protocol-record.ts'
import type { ClusterView } from '../shard-state.ts'

/** What a member says about itself: the value of its record. */
export type MemberMetadata = ValueOf<'ConsumerGroupMemberMetadata'>

/** With the epoch in which the member got each partition: its commits count from then on. */
export type OwnedPartitions = ReadonlyMap<Uuid, ReadonlyMap<number, number>>

/** As records number them; others are of a newer release. */
export const STABLE = 0
/** Has to give up partitions before it can enter the next epoch. */
export const UNREVOKED_PARTITIONS = 1
/** Is in the epoch, and waits for partitions that others still have. */
export const UNRELEASED_PARTITIONS = 2

export interface ConsumerMember extends ModernMember, MemberMetadata {
  readonly state: number
  readonly assigned: OwnedPartitions
  /** To be given up; nobody else gets them while the member may still read them. */
  readonly revoking: OwnedPartitions
}

/** The topics that a pattern matched when it was looked up last. */
export interface ResolvedPattern {
  readonly topics: ReadonlySet<string>
  /** The metadata's offset then. */
  readonly version: number
  readonly timestamp: number
}

export interface ConsumerGroup extends ModernGroup<Assignment> {
  readonly type: 'consumer'
  readonly members: Map<string, ConsumerMember>
  /** Instance id to member id. */
  readonly staticMembers: Map<string, string>
  /** Who has a partition or has not given it up yet. */
  readonly owners: Map<Uuid, Map<number, string>>
  readonly patterns: Map<string, ResolvedPattern>
  /** Left by Apache Kafka before 4.1; removed with the next epoch. */
  hasPartitionMetadata: boolean
  readonly soft: {
    /** Topics of the image at which the group looked last; a new one may change its epoch. */
    seenTopics: ClusterView['topicsByName'] | null
    /** null after a change. */
    demand: Demand | null
  }
}

export type ConsumerGroupState = 'Empty' | 'Assigning' | 'Reconciling' | 'Stable'

export function createConsumerGroup(groupId: string): ConsumerGroup {
  return {
    type: 'consumer',
    ...blankGroup<Assignment>(groupId),
    members: new Map(),
    staticMembers: new Map(),
    owners: new Map(),
    patterns: new Map(),
    hasPartitionMetadata: false,
    soft: { seenTopics: null, demand: null },
  }
}

/** For a decision with several records: the group itself changes when they are applied. */
export function copyConsumerGroup(group: ConsumerGroup): ConsumerGroup {
  return {
    ...group,
    target: new Map(group.target),
    members: new Map(group.members),
    staticMembers: new Map(group.staticMembers),
    owners: new Map(Array.from(group.owners, ([id, partitions]) => [id, new Map(partitions)])),
    patterns: new Map(group.patterns),
    soft: { ...group.soft },
  }
}

/** Before its first record. */
export function blankMember(memberId: string): ConsumerMember {
  return {
    memberId,
    epoch: 0,
    previousEpoch: -1,
    state: STABLE,
    assigned: new Map(),
    revoking: new Map(),
    instanceId: null,
    rackId: null,
    clientId: '',
    clientHost: '',
    subscribedTopicNames: [],
    subscribedTopicRegex: '',
    rebalanceTimeoutMs: -1,
    serverAssignor: null,
    classicMemberMetadata: null,
  }
}

export function stateOf(group: ConsumerGroup): ConsumerGroupState {
  if (group.members.size === 0) return 'Empty'
  if (group.epoch > group.assignmentEpoch) return 'Assigning'
  for (const member of group.members.values()) {
    if (!isReconciled(member, group.assignmentEpoch)) return 'Reconciling'
  }
  return 'Stable'
}

export function isReconciled(member: ConsumerMember, assignmentEpoch: number): boolean {
  return member.state === STABLE && member.epoch === assignmentEpoch
}

export function staticMember(
  group: ConsumerGroup,
  instanceId: string | null,
): ConsumerMember | undefined {
  const memberId = instanceId === null ? undefined : group.staticMembers.get(instanceId)
  return memberId === undefined ? undefined : group.members.get(memberId)
}

export function usesClassicProtocol(member: ConsumerMember): boolean {
  return member.classicMemberMetadata !== null
}

/** undefined when the member subscribes by name alone. */
export function patternOf(member: MemberMetadata): string | undefined {
  return member.subscribedTopicRegex === '' ? undefined : (member.subscribedTopicRegex ?? undefined)
}

/** By name and by pattern; a pattern that was not looked up yet matches nothing. */
export function topicsOf(group: ConsumerGroup, member: ConsumerMember): readonly string[] {
  const { subscribedTopicNames: names } = member
  const matched = group.patterns.get(patternOf(member) ?? '')?.topics
  if (matched === undefined) return names
  return [...new Set([...names, ...matched])]
}

/** What all members want, counted when it is asked for. */
export interface Demand {
  /** By name and by pattern. */
  readonly topics: ReadonlySet<string>
  readonly patterns: ReadonlySet<string>
  /** Members that ask for an assignor, by its name. */
  readonly assignors: ReadonlyMap<string, number>
}

export function demandOf(group: ConsumerGroup): Demand {
  group.soft.demand ??= countDemand(group)
  return group.soft.demand
}

function countDemand({ members, patterns: resolved }: ConsumerGroup): Demand {
  const topics = new Set<string>()
  const patterns = new Set<string>()
  const assignors = new Map<string, number>()
  for (const member of members.values()) {
    for (const topic of member.subscribedTopicNames) topics.add(topic)
    const pattern = patternOf(member)
    if (pattern !== undefined) patterns.add(pattern)
    const { serverAssignor: name } = member
    if (name !== null) assignors.set(name, (assignors.get(name) ?? 0) + 1)
  }
  for (const one of resolved.values()) for (const topic of one.topics) topics.add(topic)
  return { topics, patterns, assignors }
}
