// Finds where a group stands in each of its partitions, from its offsets and its readers.
import { minOf } from '../../../../base/arrays.ts'
import type { Claim } from '../../consumers/attribution.ts'
import type { TrackedPartition } from '../../consumers/partitions.ts'
import type { Reader } from '../../consumers/reader.ts'
import type { Partition } from '../../../broker/partition/partition.ts'
import type { Group, Member, Position } from './groups.ts'
import { lagAt } from './logs.ts'
import type { Survey } from './survey.ts'

export interface PartitionPosition {
  readonly topic: string
  readonly partition: Partition
  readonly tracked: TrackedPartition | undefined
  /** Undefined if the group has no members. */
  readonly member: Member | undefined
  readonly claim: Claim | undefined
  /** The open readers that may be the group's. Empty if too many groups share its client ID. */
  readonly readers: readonly Reader[]
  /** Whether the consumer has committed an offset after the one at which it started. */
  readonly isCommitting: boolean
  /**
   * The committed offset. For a consumer that has not committed any progress, it is the fetch
   * offset if that is higher. Undefined if neither is known.
   */
  readonly offset: number | undefined
  /** Whether there are records from `offset` on. */
  readonly hasLag: boolean
}

/** Covers the assigned partitions or, in a group without members, those that have an offset. */
export function positionsOf(survey: Survey, group: Group): PartitionPosition[] {
  const byTopic = new Map<string, Position[]>()
  for (const position of group.positions) {
    const positions = byTopic.get(position.topic) ?? []
    positions[position.partition] = position
    byTopic.set(position.topic, positions)
  }
  const standingIn = (topic: string, index: number, member?: Member): PartitionPosition[] => {
    const partition = survey.node.partitions.get(topic, index)
    if (partition === undefined) return []
    const tracked = survey.tracker.partitions.find(topic, index)
    const claim = tracked && claimOf(tracked, group.id)
    const readers = claim?.attribution.readersOf(claim.by).filter(isFetching(claim)) ?? []
    const committed = byTopic.get(topic)?.[index]
    const isCommitting = readers.some(({ startOffset }) => claim!.committedOffset > startOffset)
    const isFetched = readers.length > 0 && !isCommitting && !claim!.pool.isVacant
    const fetchOffset = minOf(readers.map((one) => one.fetchOffset))
    const offset = isFetched ? Math.max(fetchOffset, committed?.offset ?? 0) : committed?.offset
    const position = { ...committed, topic, partition: index, offset: offset ?? 0 }
    const hasLag = hasRecordsFrom(survey, partition, tracked, position)
    return [{ topic, partition, tracked, member, claim, readers, isCommitting, offset, hasLag }]
  }
  if (group.members.length === 0) {
    return group.positions.flatMap(({ topic, partition }) => standingIn(topic, partition))
  }
  return group.members.flatMap((member) =>
    member.assigned.flatMap(({ topic, partitions }) =>
      partitions.flatMap((index) => standingIn(topic, index, member)),
    ),
  )
}

export function positionText({ topic, partition, offset }: PartitionPosition): string {
  return `offset ${offset} of ${topic}-${partition.index}`
}

/**
 * With manual assignment or the streams protocol, offset lookups are the only claims. Monitoring
 * tools and the earlier owners of a task have them too, so the one that fetched last is chosen.
 */
function claimOf({ attribution }: TrackedPartition, group: string): Claim | undefined {
  const fetchedAt = ({ pool }: Claim): number =>
    pool.isCrowded ? 0 : [...pool.readers].reduce((last, one) => Math.max(last, one.activeAt), -1)
  return (
    attribution.ownerOf(group) ??
    attribution
      .claimsOf(group)
      .filter((one) => one.isLive)
      .sort((one, other) => fetchedAt(other) - fetchedAt(one))[0]
  )
}

/** Once a claim has its reader, the client's other readers belong to other consumers. */
function isFetching({ pool }: Claim): (reader: Reader) => boolean {
  return (one) => one.isOpen && one.startOffset >= 0 && (one.pool === pool || pool.isVacant)
}

/** By offset, for one high watermark, so that the periodic check does not read the log again. */
const knownLags = new WeakMap<Partition, { end: number; byOffset: Map<number, boolean> }>()
const MAX_KNOWN_LAGS = 100

function hasRecordsFrom(
  { node }: Survey,
  partition: Partition,
  tracked: TrackedPartition | undefined,
  position: Position,
): boolean {
  const { offset, completed } = position
  const end = partition.highWatermark
  if (Math.max(offset, partition.log.logStartOffset) + (completed ?? 0) >= end) return false
  if (tracked?.lastRecordOffset === end - 1) return true
  if (completed !== undefined) return lagAt(node, position) > 0
  let known = knownLags.get(partition)
  if (known?.end !== end || known.byOffset.size > MAX_KNOWN_LAGS) {
    knownLags.set(partition, (known = { end, byOffset: new Map() }))
  }
  if (!known.byOffset.has(offset)) known.byOffset.set(offset, lagAt(node, position) > 0)
  return known.byOffset.get(offset)!
}
