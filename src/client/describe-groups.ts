// Groups of all protocols, their members and what each of these is assigned. Four requests describe
// the four protocols; here their answers get one form. Who is told refusals is the caller's affair.
import { DescribeGroups } from '../../protocol/api/15-describe-groups.ts'
import { ConsumerGroupDescribe } from '../../protocol/api/69-consumer-group-describe.ts'
import { ShareGroupDescribe } from '../../protocol/api/77-share-group-describe.ts'
import { StreamsGroupDescribe } from '../../protocol/api/89-streams-group-describe.ts'
import { errors } from '../../protocol/errors.ts'
import type { ResponseOf } from '../../protocol/schema/message.ts'
import { ConsumerProtocolAssignment } from '../../protocol/state/blobs.ts'
import { decodeForward } from '../../protocol/state/prefixed.ts'
import { askGroupCoordinator, findGroup } from './admin.ts'
import type { Client } from './client.ts'
import { ClientError, KafkaError } from './errors.ts'

export type GroupType = 'classic' | 'consumer' | 'share' | 'streams'

export interface TopicPartitions {
  readonly topic: string
  /** In ascending order. */
  readonly partitions: readonly number[]
}

export interface DescribedMember {
  readonly memberId: string
  readonly instanceId: string | null
  readonly clientId: string
  /** As Java writes an address: /127.0.0.1. */
  readonly clientHost: string
  readonly assigned: readonly TopicPartitions[]
  /** What it will have when it has given up and taken over what it should; null where the protocol
   * knows no target or does not tell it. */
  readonly target: readonly TopicPartitions[] | null
  /** null in the classic protocol. */
  readonly epoch: number | null
  /** Whether it speaks the group's own protocol and not the classic one; null where that is not
   * told. */
  readonly isUpgraded: boolean | null
}

export interface DescribedGroup {
  readonly groupId: string
  readonly type: GroupType
  /** Anything but NONE: nothing else is known. */
  readonly errorCode: number
  readonly errorMessage: string | null
  readonly state: string
  /** Of the classic protocol: who shares out the partitions, or empty as long as nobody has. */
  readonly protocolType: string
  readonly assignor: string
  /** null in the classic protocol, like that of the assignment. */
  readonly epoch: number | null
  readonly assignmentEpoch: number | null
  readonly members: readonly DescribedMember[]
}

/** Groups of one type that this node coordinates. */
export async function describeGroups(
  client: Client,
  type: GroupType,
  groupIds: readonly string[],
  to: number | 'any',
): Promise<DescribedGroup[]> {
  const asked = { groupIds, includeAuthorizedOperations: false }
  switch (type) {
    case 'classic': {
      const { groups } = await client.send(DescribeGroups, { groups: groupIds }, { to })
      return groups.map(classicGroup)
    }
    case 'consumer': {
      const { groups } = await client.send(ConsumerGroupDescribe, asked, { to })
      return groups.map((group) => ({
        ...common(group),
        type,
        members: group.members.map((member) => ({
          ...memberOf(member),
          target: partitionsIn(member.targetAssignment),
          isUpgraded: member.memberType === -1 ? null : member.memberType === 1,
        })),
      }))
    }
    case 'share': {
      const { groups } = await client.send(ShareGroupDescribe, asked, { to })
      return groups.map((group) => ({
        ...common(group),
        type,
        members: group.members.map((member) => {
          return { ...memberOf(member), target: null, isUpgraded: null }
        }),
      }))
    }
    case 'streams': {
      const { groups } = await client.send(StreamsGroupDescribe, asked, { to })
      return groups.map(streamsGroup)
    }
  }
}

/** A group of consumers, in whichever protocol: like Java's admin client, asks for one of the
 * consumer protocol first. Rejects with GroupRefusal. */
export async function describeConsumerGroup(
  client: Client,
  groupId: string,
): Promise<DescribedGroup & { readonly coordinator: number }> {
  const ask = (type: GroupType): Promise<{ to: number; group: DescribedGroup | undefined }> =>
    askGroupCoordinator(client, groupId, {
      send: async (to) => ({ to, group: await describeOne(client, type, groupId, to) }),
      errorOf: ({ group }) => group?.errorCode,
    })
  const first = await ask('consumer')
  const isOther = OTHER_PROTOCOL.has(first.group?.errorCode ?? errors.UNSUPPORTED_VERSION)
  const { to, group } = isOther ? await ask('classic') : first
  if (group?.errorCode === errors.NONE) return { ...group, coordinator: to }
  // The first answer says more about a group of another type than the classic one does.
  const message = first.group?.errorMessage ?? group?.errorMessage ?? null
  throw new GroupRefusal(group?.errorCode ?? errors.UNSUPPORTED_VERSION, groupId, message)
}

/** A group of any protocol, with what its coordinator says of it now; undefined where there is
 * none. */
export async function describeGroup(
  client: Client,
  groupId: string,
): Promise<DescribedGroup | undefined> {
  const listed = await findGroup(client, groupId)
  if (listed === undefined) return undefined
  const [found] = await describeGroups(
    client,
    groupTypeOf(listed.groupType),
    [groupId],
    listed.node,
  )
  return found!.errorCode === errors.NONE ? found : undefined
}

/** As ListGroups writes it; brokers before 3.8 write none. */
export function groupTypeOf(text: string): GroupType {
  return TYPES.find((type) => type === text.toLowerCase()) ?? 'classic'
}

const TYPES: readonly GroupType[] = ['classic', 'consumer', 'share', 'streams']

const OTHER_PROTOCOL: ReadonlySet<number> = new Set([
  errors.GROUP_ID_NOT_FOUND,
  errors.UNSUPPORTED_VERSION,
])

/** The coordinator does not describe the group. */
export class GroupRefusal extends KafkaError {
  /** In the broker's words. */
  readonly reason: string | null

  constructor(errorCode: number, groupId: string, reason: string | null) {
    super(errorCode, `group ${groupId}`)
    this.reason = reason
  }
}

/** undefined from a broker that is older than the protocol. */
async function describeOne(
  client: Client,
  type: GroupType,
  groupId: string,
  to: number,
): Promise<DescribedGroup | undefined> {
  try {
    return (await describeGroups(client, type, [groupId], to))[0]
  } catch (error) {
    if (error instanceof ClientError && error.code === 'UNSUPPORTED_VERSION') return undefined
    throw error
  }
}

type ClassicGroup = ResponseOf<typeof DescribeGroups>['groups'][number]

function classicGroup(group: ClassicGroup): DescribedGroup {
  const { groupId, errorMessage, groupState: state, protocolType, protocolData } = group
  // Before version 6 a group that does not exist was described as a dead one.
  const isMissing = group.errorCode === errors.NONE && state === 'Dead'
  return {
    groupId,
    type: 'classic',
    errorCode: isMissing ? errors.GROUP_ID_NOT_FOUND : group.errorCode,
    errorMessage: isMissing ? `Group ${groupId} not found.` : errorMessage,
    state,
    protocolType,
    assignor: protocolData,
    epoch: null,
    assignmentEpoch: null,
    members: group.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.groupInstanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      assigned: protocolType === 'consumer' ? classicAssignment(member.memberAssignment) : [],
      target: null,
      epoch: null,
      isUpgraded: null,
    })),
  }
}

function classicAssignment(bytes: Uint8Array): TopicPartitions[] {
  if (bytes.length === 0) return []
  const { assignedPartitions } = decodeForward(ConsumerProtocolAssignment, bytes)
  return assignedPartitions.map(({ topic, partitions }) => ({
    topic,
    partitions: sorted(partitions),
  }))
}

interface ModernGroup {
  readonly groupId: string
  readonly errorCode: number
  readonly errorMessage: string | null
  readonly groupState: string
  readonly groupEpoch: number
  readonly assignmentEpoch: number
  readonly assignorName: string | null
}

function common(group: ModernGroup): Omit<DescribedGroup, 'type' | 'members'> {
  const { groupId, errorCode, errorMessage, groupState, groupEpoch, assignorName } = group
  return {
    groupId,
    errorCode,
    errorMessage,
    state: groupState,
    protocolType: '',
    assignor: assignorName ?? '',
    epoch: groupEpoch,
    assignmentEpoch: group.assignmentEpoch,
  }
}

interface NamedAssignment {
  readonly topicPartitions: readonly {
    readonly topicName: string
    readonly partitions: readonly number[]
  }[]
}

interface ModernMember {
  readonly memberId: string
  readonly instanceId?: string | null
  readonly memberEpoch: number
  readonly clientId: string
  readonly clientHost: string
  readonly assignment: NamedAssignment
}

function memberOf(member: ModernMember): Omit<DescribedMember, 'target' | 'isUpgraded'> {
  const { memberId, instanceId = null, memberEpoch: epoch, clientId, clientHost } = member
  const assigned = partitionsIn(member.assignment)
  return { memberId, instanceId, clientId, clientHost, epoch, assigned }
}

function partitionsIn({ topicPartitions }: NamedAssignment): TopicPartitions[] {
  return topicPartitions.map(({ topicName: topic, partitions }) => {
    return { topic, partitions: sorted(partitions) }
  })
}

function sorted(partitions: readonly number[]): number[] {
  return partitions.toSorted((one, other) => one - other)
}

type StreamsGroup = ResponseOf<typeof StreamsGroupDescribe>['groups'][number]
type Tasks = StreamsGroup['members'][number]['assignment']

/** A task reads its partition of every source topic of its subtopology. */
function streamsGroup(group: StreamsGroup): DescribedGroup {
  const sources = new Map(
    group.topology?.subtopologies?.map((each) => [
      each.subtopologyId,
      [...each.sourceTopics, ...each.repartitionSourceTopics.map(({ name }) => name)],
    ]),
  )
  const readBy = ({ activeTasks }: Tasks): TopicPartitions[] =>
    activeTasks.flatMap(({ subtopologyId, partitions }) =>
      (sources.get(subtopologyId) ?? []).map((topic) => ({
        topic,
        partitions: sorted(partitions),
      })),
    )
  return {
    ...common(group),
    type: 'streams',
    members: group.members.map((member) => ({
      memberId: member.memberId,
      instanceId: member.instanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      epoch: member.memberEpoch,
      assigned: readBy(member.assignment),
      target: readBy(member.targetAssignment),
      isUpgraded: !member.isClassic,
    })),
  }
}
