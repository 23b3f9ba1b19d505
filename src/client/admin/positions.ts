// Reads the positions of groups of every type. A position is the committed offset, or the start
// offset for a share group, whose members acknowledge records in any order.
import { errors } from '../../../protocol/errors.ts'
import { Client } from '../client.ts'
import { coordinatorOf } from '../connection/coordinator.ts'
import type { CoordinatedGroup, TypedGroup } from './describe-groups.ts'
import { committedOffsetsAndMetadata, fetchOffsets, offsetsIn } from './group-offsets.ts'
import { listShareGroupOffsets } from './share-offsets.ts'

export interface GroupPosition {
  readonly offset: number
  /** Absent for a share group, and -1 if the commit has none. */
  readonly leaderEpoch?: number
  /** Only a share group has a lag here. It is null if the broker does not report it. */
  readonly lag?: number | null
}

/** A group's positions by topic and partition. */
export type GroupPositions = ReadonlyMap<string, ReadonlyMap<number, GroupPosition>>

/**
 * Returns the positions of one group, including negative offsets that it has committed to mean
 * none. Rejects with KafkaError, PeerError or ClientError.
 */
export async function groupPositions(
  client: Client,
  { group, type }: TypedGroup,
): Promise<GroupPositions> {
  if (type !== 'share') return committedOffsetsAndMetadata(client, group)
  const found = await listShareGroupOffsets(client, [group], await coordinatorOf(client, group))
  return found.get(group) ?? new Map()
}

/**
 * Returns the positions of many groups, with one request for each coordinator `node`.
 * Groups with a permanent error and negative offsets are omitted. `topic` limits the commits.
 */
export async function fetchPositions(
  client: Client,
  groups: readonly CoordinatedGroup[],
  topic?: { readonly name: string; readonly partitions: readonly number[] },
): Promise<Map<string, GroupPositions>> {
  const topics = topic ? [{ name: topic.name, partitionIndexes: topic.partitions }] : null
  const batches = Map.groupBy(groups, ({ type, node }) => `${node} ${type === 'share'}`)
  const found = Array.from(batches.values(), async (batch) => {
    const { type, node } = batch[0]!
    const ids = batch.map(({ group }) => group)
    if (type === 'share') return [...(await listShareGroupOffsets(client, ids, node))]
    return (await fetchOffsets(client, node, ids, { topics }))
      .filter(({ errorCode }) => errorCode === errors.NONE)
      .map((one) => [one.groupId, offsetsIn(one)] as const)
  })
  return new Map<string, GroupPositions>((await Promise.all(found)).flat())
}
