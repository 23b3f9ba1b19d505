// The hard state of a streams group: what its records say. KIP-1071.
import { blankGroup, type ModernGroup, type ModernMember } from '../modern/modern-group.ts'
import type { ValueOf } from '../protocol-record.ts'
import { type AssignedTasks, NO_TASKS, type Tasks } from './tasks.ts'
import type { Topology } from './topology.ts'

/** Its epoch grows too when settings change what the assignor would do. */
export interface StreamsGroup extends ModernGroup<Tasks> {
  readonly type: 'streams'
  /** Epoch of the topology whose topics all fit; -1 while some do not. */
  validatedTopologyEpoch: number
  /** Settings of the assignor as the epoch saw them. */
  assignmentConfigs: ReadonlyMap<string, string>
  /** Epochs of topologies that a plug-in of Apache Kafka has taken or refused a description of.
   * Kept for it: there are no plug-ins here. */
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
  /** The member has to give them up before it gets more. */
  readonly revoking: AssignedTasks
}

/** States of members as records number them. */
export const STABLE = 1
export const UNREVOKED_TASKS = 2
/** Others still have tasks that the member is to get. */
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

/** As ListGroups and StreamsGroupDescribe spell it. */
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
