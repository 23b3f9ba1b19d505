// How far a group has come: what it has committed or acknowledged beside what there is, and whether
// its members read already.
import type { Uuid } from '../../base/uuid.ts'
import { errors } from '../../protocol/errors.ts'
import { coordinatorOf } from '../client/admin.ts'
import type { Client } from '../client/client.ts'
import { EARLIEST, LATEST, listOffsets } from '../client/consume.ts'
import { type DescribedGroup, describeGroup, describeGroups } from '../client/describe-groups.ts'
import { committedOffsets } from '../client/group-offsets.ts'
import { sharePlaces } from '../client/share-offsets.ts'
import type { GroupMembers } from './group-members.ts'
import type { ShareReaders } from './share-readers.ts'

interface TopicPartition {
  readonly topic: string
  readonly partition: number
}

export interface PartitionLag extends TopicPartition {
  /** null where the group has committed nothing that still counts. In a share group everything
   * below it is done. */
  readonly committed: number | null
  readonly end: number
  readonly lag: number
}

export interface GroupProgress {
  readonly isSharing: boolean
  /** Of all topics that the group reads or has read. */
  readonly lags: readonly PartitionLag[]
  /** Whether a member has partitions. */
  readonly isAssigned: boolean
  /** Partitions that their members have not fetched yet. */
  readonly unread: readonly TopicPartition[]
}

/** What requests of clients have shown of groups. */
export interface SeenGroups {
  readonly members: GroupMembers
  readonly shares: ShareReaders
}

/** undefined as long as there is no such group, or its members have not shared the partitions yet:
 * what it is behind is not known. */
export async function progressOf(
  client: Client,
  group: string,
  seen: SeenGroups,
): Promise<GroupProgress | undefined> {
  const [classic] = await describeGroups(client, 'classic', [group], 'any')
  const found = classic!.errorCode === errors.NONE ? classic : await describeGroup(client, group)
  if (found === undefined || SHARING_OUT.has(found.state)) return undefined
  if (found.type === 'share') return progressOfShareGroup(client, found, seen.shares)
  const committed = await committedOffsets(client, group)
  if (found.state === 'Dead' && committed.size === 0) return undefined
  const { members } = found
  // Also what it has subscribed to and never committed, when its members have gone.
  const topics = new Set([
    ...committed.keys(),
    ...assignedTo(found).map(({ topic }) => topic),
    ...seen.members.topicsOf(group),
  ])
  const lags = await Promise.all(
    Array.from(topics, async (topic) => {
      return lagIn(topic, await boundsOf(client, topic), committed.get(topic))
    }),
  )
  return {
    isSharing: false,
    lags: lags.flat(),
    isAssigned: assignedTo(found).length > 0,
    unread: members.flatMap((member) => seen.members.unreadBy(member)),
  }
}

/** States in which members give up partitions or take them over. */
const SHARING_OUT: ReadonlySet<string> = new Set([
  'PreparingRebalance',
  'CompletingRebalance',
  'Assigning',
  'Reconciling',
  'NotReady',
])

/** Whether the group has committed everything, and gets what comes next. It does where it has an
 * offset to go on from, or has begun to read. */
export function isUpToDate({ lags, unread }: GroupProgress): boolean {
  const hasOffset = (one: TopicPartition): boolean =>
    lags.some(
      ({ topic, partition, committed }) =>
        topic === one.topic && partition === one.partition && committed !== null,
    )
  return totalOf(lags) === 0 && unread.every(hasOffset)
}

export function totalOf(lags: readonly PartitionLag[]): number {
  return lags.reduce((sum, { lag }) => sum + lag, 0)
}

function assignedTo({ members }: Pick<DescribedGroup, 'members'>): TopicPartition[] {
  return members.flatMap(({ assigned }) =>
    assigned.flatMap(({ topic, partitions }) =>
      partitions.map((partition) => ({ topic, partition })),
    ),
  )
}

interface Bounds {
  readonly topicId: Uuid
  readonly starts: ReadonlyMap<number, number>
  readonly ends: ReadonlyMap<number, number>
}

/** Where the partitions begin and end; undefined without such a topic. */
async function boundsOf(client: Client, topic: string): Promise<Bounds | undefined> {
  try {
    client.forget(topic)
    const { topicId, partitions } = await client.topic(topic)
    const indexes = partitions.map((one) => one.partitionIndex)
    const [starts, ends] = await Promise.all([
      listOffsets(client, topic, indexes, EARLIEST),
      listOffsets(client, topic, indexes, LATEST),
    ])
    return { topicId, starts, ends }
  } catch (error) {
    const { errorCode } = error as { readonly errorCode?: number }
    if (errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION) return undefined
    throw error
  }
}

function lagIn(
  topic: string,
  bounds: Bounds | undefined,
  committed: ReadonlyMap<number, number> | undefined,
): PartitionLag[] {
  if (bounds === undefined) return []
  return Array.from(bounds.ends, ([partition, end]) => {
    const offset = committed?.get(partition) ?? -1
    // A commit beyond the end is of records that a reset has removed.
    const isValid = offset >= 0 && offset <= end
    const from = isValid ? offset : bounds.starts.get(partition)!
    return { topic, partition, committed: isValid ? offset : null, end, lag: end - from }
  })
}

async function progressOfShareGroup(
  client: Client,
  found: DescribedGroup,
  seen: ShareReaders,
): Promise<GroupProgress> {
  const { groupId, members } = found
  const coordinator = await coordinatorOf(client, groupId)
  const written = (await sharePlaces(client, [groupId], coordinator)).get(groupId)
  const assigned = assignedTo(found)
  const topics = new Set([...(written?.keys() ?? []), ...assigned.map(({ topic }) => topic)])
  const ids = new Map<string, Uuid>()
  const lagOf = async (topic: string): Promise<PartitionLag[]> => {
    const bounds = await boundsOf(client, topic)
    if (bounds === undefined) return []
    const { topicId, ends } = bounds
    ids.set(topic, topicId)
    return Array.from(ends, ([partition, end]) => {
      // It is written with the first record that is done.
      const place = written?.get(topic)?.get(partition)
      const here = seen.placeOf({ groupId, topic, topicId, partition })
      const start = place?.start ?? here?.start ?? 0
      const hasBegun = place !== undefined || here?.hasBegun === true
      const lag = place?.lag ?? Math.max(0, end - start)
      return { topic, partition, committed: hasBegun ? start : null, end, lag }
    })
  }
  const lags = await Promise.all(Array.from(topics, lagOf))
  const unread = members.flatMap((member) =>
    assignedTo({ members: [member] }).filter(({ topic, partition }) => {
      const topicId = ids.get(topic)
      return topicId !== undefined && !seen.reads(member.memberId, topicId, partition)
    }),
  )
  return { isSharing: true, lags: lags.flat(), isAssigned: assigned.length > 0, unread }
}
