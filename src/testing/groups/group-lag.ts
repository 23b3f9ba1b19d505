// Computes a group's progress: its lag, and whether its members have started fetching.
import { minOf } from '../../../base/arrays.ts'
import type { Uuid } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Codecs } from '../../../protocol/records/index.ts'
import type { Client, TopicMetadata } from '../../client/client.ts'
import { consume, EARLIEST, LATEST } from '../../client/readers/consume.ts'
import {
  type DescribedGroup,
  describeGroup,
  describeGroups,
} from '../../client/admin/describe-groups.ts'
import { type GroupPosition, groupPositions } from '../../client/admin/positions.ts'
import { countReadable, type UnreadRange } from '../../client/admin/readable-records.ts'
import { mapInBatches } from '../../client/admin/topic-batches.ts'
import {
  eachPartition,
  formatTopicPartition,
  type TopicPartition,
} from '../../client/topic-partition.ts'
import { TopicRequests } from '../../client/admin/topic-requests.ts'
import type { ConsumerPositions } from '../clients/consumer-positions.ts'
import type { GroupMembers } from '../clients/group-members.ts'
import type { RestartOffsets } from '../interceptor/restart-offsets.ts'
import type { KafkaRecord } from '../records/record.ts'
import type { SchemaDecoder } from '../schemas/schema-decoder.ts'
import type { ShareReaders } from '../clients/share-readers.ts'

export interface PartitionLag extends TopicPartition, UnreadRange {
  /**
   * The committed offset, or null if the group has no valid one. For a share group, this is the
   * start offset.
   */
  readonly committed: number | null
  /**
   * The number of records that the group can still read. With the precision 'upper bound', it may
   * be too high.
   */
  readonly lag: number
  /**
   * Whether a member has fetched up to the end of the partition. Always false for a share group.
   */
  readonly isFetched: boolean
  /** The lowest offset that a member has fetched since the last reset. */
  readonly firstFetched?: number | undefined
}

export interface GroupProgress {
  readonly isSharing: boolean
  /** The lag in each partition of the topics that the group reads or has read. */
  readonly lags: readonly PartitionLag[]
  /** Whether any member has been assigned partitions. */
  readonly isAssigned: boolean
  /** Assigned partitions that their members have not fetched yet. */
  readonly unread: readonly TopicPartition[]
  readonly members: number
  /** The partitions of assigned topics that have no member, as in a cooperative rebalance. */
  readonly unassigned: readonly TopicPartition[]
}

/** The state of groups that the fixture has observed in clients' requests. */
interface SeenGroups {
  readonly members: GroupMembers
  readonly readers: ConsumerPositions
  readonly restarts: RestartOffsets
  readonly shares: ShareReaders
}

export interface LagSource {
  readonly client: Client
  readonly codecs: Codecs
  readonly seen: SeenGroups
}

/** An exact lag requires reading the whole backlog. An upper bound is 0 only if the lag is 0. */
export type Precision = 'exact' | 'upper bound'

const FETCH_BYTES = { exact: 1024 * 1024, 'upper bound': 16 * 1024 } as const

/**
 * Returns the group's progress, or undefined while its lag is unknown: the group does not exist, is
 * rebalancing, or has neither members nor known topics yet.
 */
export async function progressOf(
  source: LagSource,
  group: string,
  precision: Precision,
): Promise<GroupProgress | undefined> {
  const { client, seen } = source
  const [classic] = await describeGroups(client, 'classic', [group], 'any')
  const found = classic!.errorCode === errors.NONE ? classic : await describeGroup(client, group)
  if (found === undefined || REBALANCING_STATES.has(found.state)) return undefined
  if (found.type === 'share') return progressOfShareGroup(source, found, precision)
  const committed = await groupPositions(client, { group, type: found.type })
  if (found.state === 'Dead' && committed.size === 0) return undefined
  const { members } = found
  // Include subscribed topics without commits, so that they count even after the members have left.
  const topics = new Set([
    ...committed.keys(),
    ...assignedTo(found).map(({ topic }) => topic),
    ...seen.members.topicsOf(group),
  ])
  // A group exists from its first JoinGroup request, which may only return a member ID. Its topics
  // are unknown until the member has joined.
  if (members.length === 0 && topics.size === 0) return undefined
  const lags = await lagsIn(client, topics, (topic, bounds) => {
    const fetchesOf = (partition: number) =>
      members.flatMap(({ clientId }) =>
        seen.members.candidatesOf(group, { clientId, topic, partition }),
      )
    const byOffsets = offsetLags(topic, bounds, committed.get(topic), fetchesOf).map((one) => {
      const from = Math.max(one.from, skippedBy(seen, group, one))
      return { ...one, from, lag: one.end - from }
    })
    return readableLags(source, bounds.metadata, byOffsets, precision)
  })
  return {
    isSharing: false,
    lags,
    isAssigned: assignedTo(found).length > 0,
    unread: members.flatMap((member) => seen.members.unreadBy(member)),
    members: members.length,
    unassigned: unassignedIn(lags, assignedTo(found)),
  }
}

/** A consumer at `latest` skips the restored records, and may never commit in their partition. */
function skippedBy({ readers, restarts }: SeenGroups, group: string, lag: PartitionLag): number {
  if (lag.committed !== null) return 0
  const { offset = 0, uncommitted } = restarts.savedOffsetOf(group, lag) ?? {}
  const skipped = uncommitted === undefined ? readers.initialEndOf(lag) : offset - uncommitted.lag
  // A consumer that has run since the set-up may not have restarted yet.
  const first = lag.firstFetched ?? (uncommitted === undefined ? -1 : offset)
  return first >= skipped && skipped <= lag.end ? skipped : 0
}

/** The group states during a rebalance. */
const REBALANCING_STATES: ReadonlySet<string> = new Set([
  'PreparingRebalance',
  'CompletingRebalance',
  'Assigning',
  'Reconciling',
  'NotReady',
])

/**
 * Returns whether the group has no lag and will receive the next record. It will if each of its
 * partitions has a committed offset or is already being fetched.
 */
export function isUpToDate({ lags, unread }: GroupProgress): boolean {
  const withOffset = new Set(
    lags.filter(({ committed }) => committed !== null).map(formatTopicPartition),
  )
  return totalOf(lags) === 0 && unread.every((one) => withOffset.has(formatTopicPartition(one)))
}

export function totalOf(lags: readonly PartitionLag[]): number {
  return lags.reduce((sum, { lag }) => sum + lag, 0)
}

function assignedTo({ members }: DescribedGroup): TopicPartition[] {
  return members.flatMap(({ assigned }) => eachPartition(assigned))
}

function unassignedIn(
  all: readonly TopicPartition[],
  assigned: readonly TopicPartition[],
): TopicPartition[] {
  const topics = new Set(assigned.map(({ topic }) => topic))
  const names = new Set(assigned.map(formatTopicPartition))
  return all.filter((one) => topics.has(one.topic) && !names.has(formatTopicPartition(one)))
}

interface Bounds {
  readonly metadata: TopicMetadata
  readonly starts: ReadonlyMap<number, number>
  readonly ends: ReadonlyMap<number, number>
}

/** Joins the lags of the topics that exist. The topics share the requests for their bounds. */
async function lagsIn(
  client: Client,
  topics: ReadonlySet<string>,
  lagsOf: (topic: string, bounds: Bounds) => Promise<PartitionLag[]>,
): Promise<PartitionLag[]> {
  const requests = new TopicRequests(client)
  const lags = await mapInBatches(
    [...topics],
    (name) => name,
    async (topic) => {
      const bounds = await boundsOf(requests, topic)
      return bounds === undefined ? [] : lagsOf(topic, bounds)
    },
  )
  return lags.flat()
}

/**
 * Returns the start and end offsets of a topic's partitions, or undefined if the topic does not
 * exist.
 */
async function boundsOf(requests: TopicRequests, topic: string): Promise<Bounds | undefined> {
  try {
    requests.client.invalidateTopic(topic)
    const metadata = await requests.topic(topic)
    const indexes = metadata.partitions.map((one) => one.partitionIndex)
    const [starts, ends] = await Promise.all([
      requests.partitionOffsets(topic, indexes, EARLIEST),
      requests.partitionOffsets(topic, indexes, LATEST),
    ])
    return { metadata, starts, ends }
  } catch (error) {
    const { errorCode } = error as { readonly errorCode?: number }
    if (errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION) return undefined
    throw error
  }
}

/** Returns the lag as a difference of offsets. */
function offsetLags(
  topic: string,
  bounds: Bounds,
  positions: ReadonlyMap<number, GroupPosition> | undefined,
  fetchesOf: (partition: number) => ReturnType<GroupMembers['candidatesOf']>,
): PartitionLag[] {
  return Array.from(bounds.ends, ([partition, end]) => {
    const offset = positions?.get(partition)?.offset ?? -1
    // A commit beyond the end offset refers to records that a reset has removed.
    const committed = offset >= 0 && offset <= end ? offset : null
    const from = Math.max(committed ?? 0, bounds.starts.get(partition)!)
    // Several groups may use the same client id. If one of them reads only committed records,
    // counting aborted records could keep its lag above 0, so that waiting for the group times out.
    const fetches = fetchesOf(partition)
    const readsAborted = fetches.length > 0 && fetches.every((fetch) => fetch.readsAborted)
    const isFetched = fetches.some((fetch) => fetch.from >= end)
    const firsts = fetches.map(({ first, before }) => before?.first ?? first)
    const firstFetched = firsts.length > 0 ? minOf(firsts) : undefined
    const lag = end - from
    return { topic, partition, committed, from, end, lag, readsAborted, isFetched, firstFetched }
  })
}

/**
 * Lowers each lag to the number of records that the group can read, or to an upper bound of that
 * number, depending on `precision`.
 */
async function readableLags(
  { client, codecs }: LagSource,
  topic: TopicMetadata,
  lags: readonly PartitionLag[],
  precision: Precision,
): Promise<PartitionLag[]> {
  const behind = lags.filter(({ lag }) => lag > 0)
  const counts = await countReadable(client, topic, behind, {
    codecs,
    fetchBytes: FETCH_BYTES[precision],
    isEnough: ({ records }) => precision === 'upper bound' && records > 0,
  })
  return lags.map((one) => ({ ...one, lag: Math.min(one.lag, counts.get(one.partition) ?? 0) }))
}

/** Returns the first record that the group has not committed, or undefined if an open transaction
 * keeps the group from reading it. */
export async function nextRecord(
  { client, codecs }: LagSource,
  { topic, partition, from, readsAborted }: PartitionLag,
  decoder: SchemaDecoder,
): Promise<KafkaRecord | undefined> {
  const options = {
    codecs,
    partitions: [partition],
    from: new Map([[partition, from]]),
    reset: () => 'earliest' as const,
    committed: !readsAborted,
  }
  for await (const [record] of consume(client, topic, options)) {
    if (record !== undefined) return (await decoder.records(topic, [record]))[0]
  }
  return undefined
}

async function progressOfShareGroup(
  source: LagSource,
  found: DescribedGroup,
  precision: Precision,
): Promise<GroupProgress> {
  const { client } = source
  const seen = source.seen.shares
  const { groupId, members } = found
  const written = await groupPositions(client, { group: groupId, type: 'share' })
  const assigned = assignedTo(found)
  const topics = new Set([...written.keys(), ...assigned.map(({ topic }) => topic)])
  const ids = new Map<string, Uuid>()
  const lagOf = (topic: string, { metadata, starts, ends }: Bounds): Promise<PartitionLag[]> => {
    const { topicId } = metadata
    const readsAborted = seen.readsAborted(groupId)
    ids.set(topic, topicId)
    const byOffsets = Array.from(ends, ([partition, end]) => {
      // The start offset is stored only after the first record is acknowledged.
      const position = written.get(topic)?.get(partition)
      const here = seen.positionOf({ groupId, topic, topicId, partition })
      const start = position?.offset ?? here?.start ?? 0
      const hasStarted = position !== undefined || here?.hasStarted === true
      const lag = position?.lag ?? Math.max(0, end - start)
      // Prefer the leader's in-memory start offset, because the stored one trails it. If the
      // leader's offset is beyond all completed offsets, an administrator has moved the group back,
      // so the stored offset applies.
      const led = seen.lastStartOf({ groupId, topic, topicId, partition }) ?? start
      const current = led <= end - lag ? led : start
      const from = Math.max(start, current, starts.get(partition)!)
      const committed = hasStarted ? start : null
      return { topic, partition, committed, from, end, lag, readsAborted, isFetched: false }
    })
    return readableLags(source, metadata, byOffsets, precision)
  }
  const lags = await lagsIn(client, topics, lagOf)
  const unread = members.flatMap((member) =>
    eachPartition(member.assigned).filter(({ topic, partition }) => {
      const topicId = ids.get(topic)
      return topicId !== undefined && !seen.reads(member.memberId, topicId, partition)
    }),
  )
  return {
    isSharing: true,
    lags,
    isAssigned: assigned.length > 0,
    unread,
    members: members.length,
    unassigned: unassignedIn(lags, assigned),
  }
}
