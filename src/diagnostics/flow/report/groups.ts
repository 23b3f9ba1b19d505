// Asks the coordinator for the members and offsets of all groups, in one form for all protocols.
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

export async function describeGroups(node: Node, readers: Iterable<Reader>): Promise<Groups> {
  const request = { statesFilter: [], typesFilter: [], withCommitTimes: true }
  const all = await new Promise<readonly ListedGroup[] | null>((resolve) => {
    node.groups.list({ caller, request }, ({ response }) => resolve(response))
  })
  const readRanks = new Map<string | undefined, number>()
  for (const { group, isOpen, failedRuns, meter, peer } of readers) {
    const lastAt = Math.max(meter.lastAt, peer.timestamp)
    const rank = isOpen ? RUNNING : lastAt + (failedRuns >= MIN_FAILED_RUNS ? CRASHING : 0)
    readRanks.set(group, Math.max(rank, readRanks.get(group) ?? 0))
  }
  const rankOf = ({ groupId, groupState, committedAt = 0 }: ListedGroup): number =>
    groupState === 'Empty' ? Math.max(committedAt, readRanks.get(groupId) ?? 0) : RUNNING
  const ranked = (all ?? [])
    .filter(({ protocolType }) => READING_PROTOCOLS.includes(protocolType))
    .map((group) => ({ group, rank: rankOf(group) }))
    .sort((one, other) => other.rank - one.rank)
  const rest = ranked.splice(MAX_GROUPS)
  return {
    listed: await Promise.all(ranked.map(({ group }) => describe(node, group))),
    omitted: new Set(rest.map(({ group }) => group.groupId)),
    omittedCrashing: rest.filter(({ rank }) => rank >= CRASHING).length,
    hasAllActive: all !== null && rest[0]?.rank !== RUNNING,
    note: all === null ? 'The coordinator is still loading the groups.' : omissionNote(rest.length),
  }
}

async function describe(node: Node, listedGroups: ListedGroup): Promise<Group> {
  const { groupId: id, groupState } = listedGroups
  const type = listedGroups.groupType.toLowerCase()
  const isShare = type === 'share'
  const [members, positions] = await Promise.all([
    membersOf(node, id, type),
    isShare ? startOffsets(node, id) : committedOffsets(node, id),
  ])
  const protocol = { isShare, isClassic: type === 'classic', isStreams: type === 'streams' }
  return { id, ...protocol, isStable: groupState === 'Stable', members, positions }
}

async function membersOf(node: Node, groupId: string, type: string): Promise<Member[]> {
  const request = { groups: [groupId] }
  if (type === 'streams') return streamsMembers(node, groupId)
  if (type === 'classic') {
    const group = (await query(node, 'describe', groupId, request))?.[0]
    return (group?.members ?? []).map(({ memberId, clientId, ...member }) => {
      const subscribed = subscribedTopics(member.memberMetadata)
      return { memberId, clientId, subscribed, assigned: assignedTopics(member.memberAssignment) }
    })
  }
  const group =
    type === 'share'
      ? await query(node, 'share-describe', groupId, { groupId })
      : (await query(node, 'consumer-describe', groupId, request))?.[0]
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

async function streamsMembers(node: Node, groupId: string): Promise<Member[]> {
  const group = (await query(node, 'streams-describe', groupId, { groups: [groupId] }))?.[0]
  const sources = new Map(
    group?.topology?.subtopologies?.map((subtopology) => [
      subtopology.subtopologyId,
      [...subtopology.sourceTopics, ...subtopology.repartitionSourceTopics.map(({ name }) => name)],
    ]),
  )
  const subscribed = [...sources.values()].flat()
  return (group?.members ?? []).map(({ memberId, clientId, assignment }) => {
    const assigned = assignment.activeTasks.flatMap(({ subtopologyId, partitions }) =>
      (sources.get(subtopologyId) ?? []).map((topic) => ({ topic, partitions })),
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
  const summary = (topicId: string, partition: number): Promise<Position[]> =>
    new Promise((resolve) => {
      const topic = node.metadata.image().topicsById.get(topicId)?.name
      const of = { groupId, topicId, partition }
      node.sharePersister.call('summary', of, { partition, leaderEpoch: 0 }, (state) => {
        const { errorCode, startOffset: offset, deliveryCompleteCount: completed } = state
        const isKnown = topic !== undefined && errorCode === 0 && offset >= 0 && completed >= 0
        resolve(isKnown ? [{ topic, partition, offset, completed }] : [])
      })
    })
  const requested = topics.flatMap((one) =>
    one.partitions.map((index) => summary(one.topicId, index)),
  )
  return (await Promise.all(requested)).flat()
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
