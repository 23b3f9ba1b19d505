// Reads, resets and deletes the offsets of share groups. Their members acknowledge records
// individually, so instead of a committed offset each partition has a start offset, before which
// all records are finished.
import { DescribeShareGroupOffsets } from '../../../protocol/api/90-describe-share-group-offsets.ts'
import { AlterShareGroupOffsets } from '../../../protocol/api/91-alter-share-group-offsets.ts'
import { DeleteShareGroupOffsets } from '../../../protocol/api/92-delete-share-group-offsets.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import type { Client } from '../client.ts'
import { sendToGroupCoordinator } from '../connection/coordinator.ts'
import { KafkaError } from '../errors.ts'
import type { GroupOffsets } from './group-offsets.ts'
import { deleteAtCoordinator, sendForGroups } from './retries.ts'

export interface SharePartitionOffset {
  /** The start offset. */
  readonly offset: number
  /**
   * The number of records that are not yet acknowledged or archived, or null if the broker does not
   * report it.
   */
  readonly lag: number | null
}

/**
 * Returns the start offset and lag by group, topic and partition. `to` must be the coordinator of
 * the groups. Partitions that the group has not read yet have no start offset and are omitted.
 */
export async function listShareGroupOffsets(
  client: Client,
  groupIds: readonly string[],
  to: number,
): Promise<Map<string, Map<string, Map<number, SharePartitionOffset>>>> {
  const groups = await sendForGroups(client, to, groupIds, (node, ids) =>
    sendDescribe(client, ids, node),
  )
  return new Map(
    groups
      .filter(({ errorCode }) => errorCode === errors.NONE)
      .map(({ groupId, topics }) => [
        groupId,
        new Map(topics.map(({ topicName, partitions }) => [topicName, offsetsIn(partitions)])),
      ]),
  )
}

/** Returns the coordinator's response for one group. The caller must check its error codes. */
export function describeShareGroupOffsets(client: Client, groupId: string) {
  return sendToGroupCoordinator(client, groupId, {
    send: async (to) => (await sendDescribe(client, [groupId], to))[0]!,
  })
}

async function sendDescribe(client: Client, groupIds: readonly string[], to: number) {
  const groups = groupIds.map((groupId) => ({ groupId, topics: null }))
  return (await client.send(DescribeShareGroupOffsets, { groups }, { to })).groups
}

interface DescribedPartition {
  readonly partitionIndex: number
  readonly errorCode: number
  readonly startOffset: number
  readonly lag: number
}

function offsetsIn(partitions: readonly DescribedPartition[]): Map<number, SharePartitionOffset> {
  const known = partitions.filter(({ errorCode, startOffset }) => {
    return errorCode === errors.NONE && startOffset >= 0
  })
  return new Map(
    known.map(({ partitionIndex, startOffset, lag }) => {
      return [partitionIndex, { offset: startOffset, lag: lag < 0 ? null : lag }]
    }),
  )
}

/**
 * Sets the start offsets of a share group, which must have no members. Rejects with KafkaError,
 * PeerError or ClientError.
 */
export async function alterShareGroupOffsets(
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
  const response = await sendToGroupCoordinator(client, groupId, {
    send: (to) => client.send(AlterShareGroupOffsets, { groupId, topics }, { to }),
  })
  const rejected = [response, ...response.responses.flatMap(({ partitions }) => partitions)].find(
    ({ errorCode }) => errorCode !== errors.NONE,
  )
  if (rejected === undefined) return
  throw new KafkaError(
    rejected.errorCode,
    rejected.errorMessage ?? `Failed to set the start offsets of group ${groupId}`,
  )
}

export function deleteShareGroupOffsets(
  client: Client,
  groupId: string,
  names: readonly string[],
): Promise<ResponseOf<typeof DeleteShareGroupOffsets>> {
  const topics = names.map((topicName) => ({ topicName }))
  return deleteAtCoordinator(client, groupId, errors.UNKNOWN_TOPIC_OR_PARTITION, (to) =>
    client.send(DeleteShareGroupOffsets, { groupId, topics }, { to }),
  )
}

/**
 * Returns a warning if records after the start offset of a share group are finished. The broker
 * does not say which ones, so a shift that skipped them by their count could skip unfinished ones.
 */
export function shiftWarning(
  { offset: start, lag }: SharePartitionOffset,
  end: number,
  by: number,
): string | undefined {
  if (lag === null || end - lag <= start) return undefined
  return (
    `The shift counts from the stored start offset ${start}. The lag suggests that the group has ` +
    `finished ${end - lag - start} of the records from there on, and a reset can repeat them. ` +
    `If it finished them in order, reset to offset ${Math.max(0, end - lag + by)} instead.`
  )
}
