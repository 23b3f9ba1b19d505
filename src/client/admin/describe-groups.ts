// Describes groups, their members and their assignments. Each of the four group types has its own
// describe request, and this module converts the responses to one common format. Reporting errors
// is left to the caller.
import { DescribeGroups } from '../../../protocol/api/15-describe-groups.ts'
import { ConsumerGroupDescribe } from '../../../protocol/api/69-consumer-group-describe.ts'
import { ShareGroupDescribe } from '../../../protocol/api/77-share-group-describe.ts'
import { StreamsGroupDescribe } from '../../../protocol/api/89-streams-group-describe.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import { ConsumerProtocolAssignment } from '../../../protocol/state/blobs.ts'
import { decodeForward } from '../../../protocol/state/prefixed.ts'
import type { Client } from '../client.ts'
import { sendToGroupCoordinator } from '../connection/coordinator.ts'
import { ClientError, KafkaError } from '../errors.ts'
import { findGroup } from './groups.ts'
import { sendForGroups } from './retries.ts'

export type GroupType = 'classic' | 'consumer' | 'share' | 'streams'

export interface TypedGroup {
  readonly group: string
  readonly type: GroupType
}

export interface CoordinatedGroup extends TypedGroup {
  /** The node id of the coordinator. */
  readonly node: number
}

export interface TopicPartitions {
  readonly topic: string
  /** The partition numbers, in ascending order. */
  readonly partitions: readonly number[]
}

export interface DescribedMember {
  readonly memberId: string
  readonly instanceId: string | null
  readonly clientId: string
  /** The client's address in Java's format, such as /127.0.0.1. */
  readonly clientHost: string
  readonly assigned: readonly TopicPartitions[]
  /**
   * The target assignment, which the member will have once reconciliation is complete. It is null
   * if the protocol does not have or does not report one.
   */
  readonly target: readonly TopicPartitions[] | null
  /** The member epoch, or null in the classic protocol. */
  readonly epoch: number | null
  /**
   * Whether the member uses the group's own protocol rather than the classic one, or null if the
   * broker does not report it.
   */
  readonly isUpgraded: boolean | null
}

export interface DescribedGroup {
  readonly groupId: string
  readonly type: GroupType
  /** If this is not NONE, the fields that describe the group are meaningless. */
  readonly errorCode: number
  readonly errorMessage: string | null
  readonly state: string
  /**
   * The protocol type of a classic group, such as 'consumer'. It may be empty, and is always empty
   * for other group types.
   */
  readonly protocolType: string
  readonly assignor: string
  /** The group epoch. Both this and `assignmentEpoch` are null in the classic protocol. */
  readonly epoch: number | null
  readonly assignmentEpoch: number | null
  readonly members: readonly DescribedMember[]
}

/**
 * Describes groups of one type, starting at their coordinator `to`. With 'any', one broker is asked
 * once, and a group that it does not coordinate gets an error code.
 */
export function describeGroups(
  client: Client,
  type: GroupType,
  groupIds: readonly string[],
  to: number | 'any',
): Promise<DescribedGroup[]> {
  if (to === 'any') return sendDescribe(client, type, groupIds, to)
  return sendForGroups(client, to, groupIds, (node, ids) => sendDescribe(client, type, ids, node))
}

async function sendDescribe(
  client: Client,
  type: GroupType,
  groupIds: readonly string[],
  to: number | 'any',
): Promise<DescribedGroup[]> {
  const request = { groupIds, includeAuthorizedOperations: false }
  switch (type) {
    case 'classic': {
      const { groups } = await client.send(DescribeGroups, { groups: groupIds }, { to })
      return groups.map(classicGroup)
    }
    case 'consumer': {
      const { groups } = await client.send(ConsumerGroupDescribe, request, { to })
      return groups.map((group) => ({
        ...commonFields(group),
        type,
        members: group.members.map((member) => ({
          ...memberOf(member),
          target: partitionsIn(member.targetAssignment),
          isUpgraded: member.memberType === -1 ? null : member.memberType === 1,
        })),
      }))
    }
    case 'share': {
      const { groups } = await client.send(ShareGroupDescribe, request, { to })
      return groups.map((group) => ({
        ...commonFields(group),
        type,
        members: group.members.map((member) => {
          return { ...memberOf(member), target: null, isUpgraded: null }
        }),
      }))
    }
    case 'streams': {
      const { groups } = await client.send(StreamsGroupDescribe, request, { to })
      return groups.map(streamsGroup)
    }
  }
}

/** Describes groups of any types, with one request for each type and coordinator. */
export async function describeEachGroup(
  client: Client,
  groups: readonly CoordinatedGroup[],
): Promise<Map<string, DescribedGroup>> {
  const batches = Map.groupBy(groups, ({ type, node }) => `${type} ${node}`)
  const found = Array.from(batches.values(), (batch) => {
    const ids = batch.map(({ group }) => group)
    return describeGroups(client, batch[0]!.type, ids, batch[0]!.node)
  })
  return new Map((await Promise.all(found)).flat().map((group) => [group.groupId, group]))
}

/** Asks the coordinator of a group whose type is known. The caller must check the error code. */
export function describeTypedGroup(
  client: Client,
  { group, type }: TypedGroup,
): Promise<DescribedGroup> {
  return sendToGroupCoordinator(client, group, {
    send: async (to) => (await sendDescribe(client, type, [group], to))[0]!,
  })
}

/**
 * Describes a consumer group that uses either protocol. Like Java's admin client, it tries the
 * consumer protocol first and falls back to the classic one. Rejects with DescribeGroupError.
 */
export async function describeConsumerGroup(
  client: Client,
  groupId: string,
): Promise<DescribedGroup & { readonly coordinator: number }> {
  const send = (type: GroupType): Promise<{ to: number; group: DescribedGroup | undefined }> =>
    sendToGroupCoordinator(client, groupId, {
      send: async (to) => ({ to, group: await describeOne(client, type, groupId, to) }),
      errorOf: ({ group }) => group?.errorCode,
    })
  const first = await send('consumer')
  const isOther = OTHER_PROTOCOL.has(first.group?.errorCode ?? errors.UNSUPPORTED_VERSION)
  const { to, group } = isOther ? await send('classic') : first
  if (group?.errorCode === errors.NONE) return { ...group, coordinator: to }
  // For a group of another type, the first response has a more informative message than the classic
  // one.
  const message = first.group?.errorMessage ?? group?.errorMessage ?? null
  throw new DescribeGroupError(group?.errorCode ?? errors.UNSUPPORTED_VERSION, groupId, message)
}

/**
 * Describes a group of any type. Returns undefined if the group does not exist, and rejects with
 * KafkaError on any other error code.
 */
export async function describeGroup(
  client: Client,
  groupId: string,
): Promise<DescribedGroup | undefined> {
  const listing = await findGroup(client, groupId)
  if (listing === undefined) return undefined
  const type = groupTypeOf(listing.groupType)
  const found = await describeTypedGroup(client, { group: groupId, type })
  if (found.errorCode === errors.NONE) return found
  if (found.errorCode === errors.GROUP_ID_NOT_FOUND) return undefined
  throw new DescribeGroupError(found.errorCode, groupId, found.errorMessage)
}

/** Describes a streams group with its topology and tasks. The caller must check the error code. */
export function describeStreamsGroup(client: Client, groupId: string): Promise<StreamsGroup> {
  const request = { groupIds: [groupId], includeAuthorizedOperations: false }
  return sendToGroupCoordinator(client, groupId, {
    send: async (to) => (await client.send(StreamsGroupDescribe, request, { to })).groups[0]!,
  })
}

/**
 * Parses the group type in a ListGroups response. Brokers before Apache Kafka 3.8 send none, which
 * means 'classic'.
 */
export function groupTypeOf(text: string): GroupType {
  return TYPES.find((type) => type === text.toLowerCase()) ?? 'classic'
}

const TYPES: readonly GroupType[] = ['classic', 'consumer', 'share', 'streams']

const OTHER_PROTOCOL: ReadonlySet<number> = new Set([
  errors.GROUP_ID_NOT_FOUND,
  errors.UNSUPPORTED_VERSION,
])

/**
 * The coordinator returned an error for a request about the group, usually a request to describe
 * it.
 */
export class DescribeGroupError extends KafkaError {
  /** The broker's error message, if it sent one. */
  readonly reason: string | null

  constructor(errorCode: number, groupId: string, reason: string | null) {
    super(errorCode, `group ${groupId}`)
    this.reason = reason
  }
}

/** Describes one group, or returns undefined if the broker is too old to support the group type. */
async function describeOne(
  client: Client,
  type: GroupType,
  groupId: string,
  to: number,
): Promise<DescribedGroup | undefined> {
  try {
    return (await sendDescribe(client, type, [groupId], to))[0]
  } catch (error) {
    if (error instanceof ClientError && error.code === 'UNSUPPORTED_VERSION') return undefined
    throw error
  }
}

type ClassicGroup = ResponseOf<typeof DescribeGroups>['groups'][number]

function classicGroup(group: ClassicGroup): DescribedGroup {
  const { groupId, errorMessage, groupState: state, protocolType, protocolData } = group
  // Before version 6 of DescribeGroups, a group that does not exist is reported with the state
  // Dead.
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

function commonFields(group: ModernGroup): Omit<DescribedGroup, 'type' | 'members'> {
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

export type StreamsGroup = ResponseOf<typeof StreamsGroupDescribe>['groups'][number]
type Tasks = StreamsGroup['members'][number]['assignment']

/**
 * Converts a streams group. A task is listed as reading its partition of every source topic of its
 * subtopology.
 */
function streamsGroup(group: StreamsGroup): DescribedGroup {
  const sources = new Map(
    group.topology?.subtopologies?.map((subtopology) => [
      subtopology.subtopologyId,
      [...subtopology.sourceTopics, ...subtopology.repartitionSourceTopics.map(({ name }) => name)],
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
    ...commonFields(group),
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
