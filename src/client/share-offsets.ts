// Where share groups are: their members take records one by one, so a group has a start in each
// partition, before which all is done, instead of a committed offset.
import { DescribeShareGroupOffsets } from '../../protocol/api/90-describe-share-group-offsets.ts'
import { AlterShareGroupOffsets } from '../../protocol/api/91-alter-share-group-offsets.ts'
import { errors } from '../../protocol/errors.ts'
import { askGroupCoordinator } from './admin.ts'
import type { Client } from './client.ts'
import { KafkaError } from './errors.ts'
import type { GroupOffsets } from './group-offsets.ts'

export interface SharePlace {
  readonly start: number
  /** Records that are neither acknowledged nor given up; null where the broker does not say. */
  readonly lag: number | null
}

/** By group, topic and partition, of groups that this node coordinates. Partitions in which
 * nobody has read yet have no start, and are left out. */
export async function sharePlaces(
  client: Client,
  groupIds: readonly string[],
  to: number,
): Promise<Map<string, Map<string, Map<number, SharePlace>>>> {
  const asked = groupIds.map((groupId) => ({ groupId, topics: null }))
  const { groups } = await client.send(DescribeShareGroupOffsets, { groups: asked }, { to })
  return new Map(
    groups
      .filter(({ errorCode }) => errorCode === errors.NONE)
      .map(({ groupId, topics }) => [
        groupId,
        new Map(topics.map(({ topicName, partitions }) => [topicName, placesIn(partitions)])),
      ]),
  )
}

interface DescribedPartition {
  readonly partitionIndex: number
  readonly errorCode: number
  readonly startOffset: number
  readonly lag: number
}

function placesIn(partitions: readonly DescribedPartition[]): Map<number, SharePlace> {
  const known = partitions.filter(({ errorCode, startOffset }) => {
    return errorCode === errors.NONE && startOffset >= 0
  })
  return new Map(
    known.map(({ partitionIndex, startOffset, lag }) => {
      return [partitionIndex, { start: startOffset, lag: lag < 0 ? null : lag }]
    }),
  )
}

/** Moves a group without members. Rejects with KafkaError. */
export async function moveShareGroup(
  client: Client,
  groupId: string,
  offsets: GroupOffsets,
): Promise<void> {
  const topics = Array.from(offsets, ([topicName, partitions]) => ({
    topicName,
    partitions: Array.from(partitions, ([partitionIndex, startOffset]) => {
      return { partitionIndex, startOffset }
    }),
  }))
  const reply = await askGroupCoordinator(client, groupId, {
    send: (to) => client.send(AlterShareGroupOffsets, { groupId, topics }, { to }),
    errorOf: ({ errorCode }) => errorCode,
  })
  const refused = [reply, ...reply.responses.flatMap(({ partitions }) => partitions)].find(
    ({ errorCode }) => errorCode !== errors.NONE,
  )
  if (refused === undefined) return
  throw new KafkaError(refused.errorCode, refused.errorMessage ?? `start of group ${groupId}`)
}
