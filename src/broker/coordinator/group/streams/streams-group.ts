// The persistent state of a streams group (KIP-1071), as built from its records.
import { blankGroup, type ModernGroup, type ModernMember } from '../modern/modern-group.ts'
import type { ValueOf } from '../protocol-record.ts'
import { type AssignedTasks, NO_TASKS, type Tasks } from './tasks.ts'
import type { Topology } from './topology.ts'

/**
 * A streams group. Besides the usual causes, such as membership changes, a change to the assignor's
 * configuration also bumps the group epoch.
 */
export interface StreamsGroup extends ModernGroup<Tasks> {
  readonly type: 'streams'
  /**
   * The epoch of the topology if all its topics exist with the right partition counts, and -1
   * otherwise.
   */
  validatedTopologyEpoch: number
  /** The assignor's configuration at the current group epoch. */
  assignmentConfigs: ReadonlyMap<string, string>
  /**
   * The topology epochs for which an Apache Kafka plugin stored, or failed to store, a topology
   * description. Samsa has no such plugins and only preserves the values.
   */
  storedDescriptionTopologyEpoch: number
  failedDescriptionTopologyEpoch: number
  topology: Topology | null
  readonly members: Map<string, StreamsMember>
}

export type MemberMetadata = ValueOf<'StreamsGroupMemberMetadata'>

export interface StreamsMember extends ModernMember {
  readonly metadata: MemberMetadata
  readonly state: number
  readonly assigned: AssignedTasks
  /** The tasks that the member must revoke before it receives new ones. */
  readonly revoking: AssignedTasks
}

/** The member states, numbered as in the records. */
export const STABLE = 1
export const UNREVOKED_TASKS = 2
/** The member is waiting for tasks that other members still hold. */
export const UNRELEASED_TASKS = 3

export function createStreamsGroup(groupId: string): StreamsGroup {
  return {
    type: 'streams',
    ...blankGroup<Tasks>(groupId),
    validatedTopologyEpoch: -1,
    assignmentConfigs: new Map(),
    storedDescriptionTopologyEpoch: -1,
    failedDescriptionTopologyEpoch: -1,
    topology: null,
    members: new Map(),
  }
}

export function createMember(memberId: string): StreamsMember {
  const metadata = {
    instanceId: null,
    rackId: null,
    clientId: '',
    clientHost: '',
    rebalanceTimeoutMs: -1,
    topologyEpoch: -1,
    processId: '',
    userEndpoint: null,
    clientTags: [],
  }
  const tasks = { assigned: NO_TASKS, revoking: NO_TASKS }
  return { memberId, metadata, epoch: 0, previousEpoch: 0, state: STABLE, ...tasks }
}

export function staticMember(group: StreamsGroup, instanceId: string): StreamsMember | undefined {
  for (const member of group.members.values()) {
    if (member.metadata.instanceId === instanceId) return member
  }
  return undefined
}

export function isReconciledTo(member: StreamsMember, assignmentEpoch: number): boolean {
  return member.state === STABLE && member.epoch === assignmentEpoch
}

/** Returns the group state, spelled as in ListGroups and StreamsGroupDescribe responses. */
export function stateOf(group: StreamsGroup): string {
  const { members, topology, epoch, assignmentEpoch } = group
  if (members.size === 0) return 'Empty'
  if (topology?.epoch !== group.validatedTopologyEpoch) return 'NotReady'
  if (epoch > assignmentEpoch) return 'Assigning'
  for (const member of members.values()) {
    if (!isReconciledTo(member, assignmentEpoch)) return 'Reconciling'
  }
  return 'Stable'
}
