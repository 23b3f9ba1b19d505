// Asks the coordinator for the members and offsets of all groups, in one form for all protocols.
//
// A topic that only groups beyond the limit of 300 have read counts as unread.
import { errors } from '../../../../protocol/errors.ts'
import { assignedTopics, subscribedTopics } from '../../../../protocol/state/subscription.ts'
import type { GroupExchange, ListedGroup } from '../../../broker/coordinator/group/messages.ts'
import type { Node } from '../../../broker/handlers/dispatch/node.ts'
import { MIN_FAILED_RUNS } from '../../consumers/partitions.ts'
import type { Reader } from '../../consumers/reader.ts'
import { omissionNote } from '../../../telemetry/group-status.ts'

/** Past this limit, the groups that have been inactive the longest are omitted. */
export const MAX_GROUPS = 300

export interface Member {
  readonly memberId: string
  readonly clientId: string
  readonly subscribed: readonly string[]
  /** The regular expression that the coordinator resolves for the member. */
  readonly pattern?: string | null
  readonly assigned: readonly { readonly topic: string; readonly partitions: readonly number[] }[]
}

export interface Position {
  readonly topic: string
  readonly partition: number
  /** The committed offset, or the start offset of a share group. */
  readonly offset: number
  /** The number of later records that a share group has completed. */
  readonly completed?: number
}

export interface Group {
  readonly id: string
  readonly isShare: boolean
  readonly isClassic: boolean
  /** Whether the group uses the streams protocol. */
  readonly isStreams: boolean
  readonly isStable: boolean
  readonly members: readonly Member[]
  readonly positions: readonly Position[]
}

export interface Groups {
  /** The most recently active first. */
  readonly listed: readonly Group[]
  /** The IDs of the groups past the limit. */
  readonly omitted: ReadonlySet<string>
  readonly omittedCrashing: number
  /** Whether every group that has a member or a reader is listed. */
  readonly hasAllActive: boolean
  /** Says why groups are missing, if any are. */
  readonly note: string | undefined
}

/** Groups are ranked by the time of their last activity. These ranks are above any time. */
const CRASHING = 2 ** 50
const RUNNING = 2 * CRASHING

const caller = { apiVersion: 9, clientId: '', clientHost: '', connection: -1 }
/** Other protocols, such as that of Kafka Connect, assign no partitions. */
const READING_PROTOCOLS: readonly string[] = ['', 'consumer', 'share', 'streams']

interface RankedGroup {
  readonly group: ListedGroup
  readonly rank: number
}

export async function describeGroups(node: Node, readers: Iterable<Reader>): Promise<Groups> {
  const all = await listGroups(node)
  const isLoading = all === null
  const reading = (all ?? []).filter(({ protocolType }) => READING_PROTOCOLS.includes(protocolType))
  const ranked = rankByActivity(reading, readers)
  const listed = ranked.slice(0, MAX_GROUPS)
  const omitted = ranked.slice(MAX_GROUPS)
  return {
    listed: await Promise.all(listed.map(({ group }) => describe(node, group))),
    omitted: new Set(omitted.map(({ group }) => group.groupId)),
    omittedCrashing: omitted.filter(({ rank }) => rank >= CRASHING).length,
    hasAllActive: !isLoading && omitted.every(({ rank }) => rank < RUNNING),
    note: isLoading ? 'The coordinator is still loading the groups.' : omissionNote(omitted.length),
  }
}

/** Resolves with null while the coordinator is loading. */
function listGroups({ groups }: Node): Promise<readonly ListedGroup[] | null> {
  const request = { statesFilter: [], typesFilter: [], withCommitTimes: true }
  return new Promise((resolve) => {
    groups.list({ caller, request }, ({ response }) => resolve(response))
  })
}

/** Returns the running groups first, then those that keep crashing, then the others. */
function rankByActivity(groups: readonly ListedGroup[], readers: Iterable<Reader>): RankedGroup[] {
  const readerRanks = new Map<string, number>()
  for (const reader of readers) {
    const { group } = reader
    if (group === undefined) continue
    readerRanks.set(group, Math.max(rankOfReader(reader), readerRanks.get(group) ?? 0))
  }
  const rankOf = ({ groupId, groupState, committedAt = 0 }: ListedGroup): number =>
    groupState === 'Empty' ? Math.max(committedAt, readerRanks.get(groupId) ?? 0) : RUNNING
  return groups.map((group) => ({ group, rank: rankOf(group) })).sort((a, b) => b.rank - a.rank)
}

function rankOfReader({ isOpen, failedRuns, meter, peer }: Reader): number {
  if (isOpen) return RUNNING
  const lastActiveAt = Math.max(meter.lastAt, peer.timestamp)
  return failedRuns >= MIN_FAILED_RUNS ? CRASHING + lastActiveAt : lastActiveAt
}

async function describe(node: Node, listed: ListedGroup): Promise<Group> {
  const { groupId, groupState } = listed
  const type = listed.groupType.toLowerCase()
  const [members, positions] = await Promise.all([
    membersOf(node, groupId, type),
    type === 'share' ? startOffsets(node, groupId) : committedOffsets(node, groupId),
  ])
  return {
    id: groupId,
    isShare: type === 'share',
    isClassic: type === 'classic',
    isStreams: type === 'streams',
    isStable: groupState === 'Stable',
    members,
    positions,
  }
}

function membersOf(node: Node, groupId: string, type: string): Promise<Member[]> {
  if (type === 'classic') return classicMembers(node, groupId)
  if (type === 'streams') return streamsMembers(node, groupId)
  return consumerOrShareMembers(node, groupId, type)
}

async function classicMembers(node: Node, groupId: string): Promise<Member[]> {
  const group = (await query(node, 'describe', groupId, { groups: [groupId] }))?.[0]
  return (group?.members ?? []).map((member) => ({
    memberId: member.memberId,
    clientId: member.clientId,
    subscribed: subscribedTopics(member.memberMetadata),
    assigned: assignedTopics(member.memberAssignment),
  }))
}

async function consumerOrShareMembers(
  node: Node,
  groupId: string,
  type: string,
): Promise<Member[]> {
  const group =
    type === 'share'
      ? await query(node, 'share-describe', groupId, { groupId })
      : (await query(node, 'consumer-describe', groupId, { groups: [groupId] }))?.[0]
  return (group?.members ?? []).map((member) => {
    const { memberId, clientId, subscribedTopicNames, assignment } = member
    const regex = 'subscribedTopicRegex' in member ? member.subscribedTopicRegex : null
    const pattern = typeof regex === 'string' ? regex : null
    const assigned = assignment.topicPartitions.map(({ topicName: topic, partitions }) => {
      return { topic, partitions }
    })
    return { memberId, clientId, subscribed: subscribedTopicNames, pattern, assigned }
  })
}

/** A member is assigned tasks. Each reads one partition of all inputs of its subtopology. */
async function streamsMembers(node: Node, groupId: string): Promise<Member[]> {
  const group = (await query(node, 'streams-describe', groupId, { groups: [groupId] }))?.[0]
  const inputs = new Map<string, string[]>()
  for (const subtopology of group?.topology?.subtopologies ?? []) {
    const repartitionTopics = subtopology.repartitionSourceTopics.map(({ name }) => name)
    inputs.set(subtopology.subtopologyId, [...subtopology.sourceTopics, ...repartitionTopics])
  }
  const subscribed = [...inputs.values()].flat()
  return (group?.members ?? []).map(({ memberId, clientId, assignment }) => {
    const assigned = assignment.activeTasks.flatMap(({ subtopologyId, partitions }) =>
      (inputs.get(subtopologyId) ?? []).map((topic) => ({ topic, partitions })),
    )
    return { memberId, clientId, subscribed, assigned }
  })
}

async function committedOffsets(node: Node, groupId: string): Promise<Position[]> {
  const request = { groupId, memberId: null, memberEpoch: -1, topics: null, requireStable: false }
  const response = await query(node, 'offset-fetch', groupId, request)
  return (response?.topics ?? []).flatMap(({ name: topic, partitions }) =>
    partitions
      .filter(({ committedOffset }) => committedOffset >= 0)
      .map((one) => ({ topic, partition: one.partitionIndex, offset: one.committedOffset })),
  )
}

async function startOffsets(node: Node, groupId: string): Promise<Position[]> {
  const topics = (await query(node, 'share-partitions', groupId, { groupId })) ?? []
  const requests = topics.flatMap(({ topicId, partitions }) =>
    partitions.map((partition) => startOffset(node, groupId, topicId, partition)),
  )
  const positions = await Promise.all(requests)
  return positions.filter((position) => position !== undefined)
}

/** Resolves with undefined if the topic was deleted, or the share coordinator has no offset. */
function startOffset(
  node: Node,
  groupId: string,
  topicId: string,
  partition: number,
): Promise<Position | undefined> {
  const topic = node.metadata.image().topicsById.get(topicId)?.name
  const key = { groupId, topicId, partition }
  return new Promise((resolve) => {
    node.sharePersister.call('summary', key, { partition, leaderEpoch: 0 }, (summary) => {
      const { errorCode, startOffset: offset, deliveryCompleteCount: completed } = summary
      const hasOffset = errorCode === errors.NONE && offset >= 0 && completed >= 0
      resolve(
        topic !== undefined && hasOffset ? { topic, partition, offset, completed } : undefined,
      )
    })
  })
}

function query<Kind extends keyof GroupExchange>(
  { groups }: Node,
  kind: Kind,
  groupId: string,
  request: GroupExchange[Kind]['request'],
): Promise<GroupExchange[Kind]['response'] | null> {
  return new Promise((resolve) => {
    groups.submit(kind, groupId, { caller, request }, ({ response }) => resolve(response))
  })
}
