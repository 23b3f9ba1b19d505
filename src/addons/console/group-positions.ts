// Fetches the positions of groups in their partitions. A position is the committed offset, or the
// start offset for a share group, whose members acknowledge records in any order.
import { OffsetFetch } from '../../../protocol/api/09-offset-fetch.ts'
import { errors } from '../../../protocol/errors.ts'
import { type Client, listShareGroupOffsets } from '../../client/index.ts'
import type { CoordinatedGroup } from './group-members.ts'

export interface GroupPosition {
  readonly offset: number
  /**
   * The lag of a share group as reported by the broker, or null if the broker does not report it.
   * It is absent for other groups, whose lag is the distance from `offset` to the end of the log.
   */
  readonly lag?: number | null
}

/** A group's positions by topic and partition. */
export type GroupPositions = ReadonlyMap<string, ReadonlyMap<number, GroupPosition>>

/** Returns the positions by group. Partitions in which a group has no position are omitted. */
export async function fetchPositions(
  client: Client,
  groups: readonly CoordinatedGroup[],
  topic?: { readonly name: string; readonly partitions: readonly number[] },
): Promise<Map<string, GroupPositions>> {
  const found = new Map<string, GroupPositions>()
  const send = async (isShare: boolean, to: number): Promise<void> => {
    const own = groups.filter(({ type, node }) => node === to && (type === 'share') === isShare)
    if (own.length === 0) return
    const names = own.map(({ group }) => group)
    const places = isShare
      ? await starts(client, names, to)
      : await fetchCommitted(client, names, to, topic)
    for (const [group, each] of places) found.set(group, each)
  }
  const nodes = new Set(groups.map(({ node }) => node))
  await Promise.all(Array.from(nodes, (to) => Promise.all([send(true, to), send(false, to)])))
  return found
}

async function starts(
  client: Client,
  groups: readonly string[],
  to: number,
): Promise<[string, GroupPositions][]> {
  const found = await listShareGroupOffsets(client, groups, to)
  return Array.from(found, ([group, topics]) => [
    group,
    new Map(
      Array.from(topics, ([topic, partitions]) => [
        topic,
        new Map(
          Array.from(partitions, ([partition, { start, lag }]) => [
            partition,
            { offset: start, lag },
          ]),
        ),
      ]),
    ),
  ])
}

/** An OffsetFetch version that identifies topics by name. The newest versions use topic IDs. */
const TOPIC_NAMES_VERSION = 8

async function fetchCommitted(
  client: Client,
  groups: readonly string[],
  to: number,
  topic?: { readonly name: string; readonly partitions: readonly number[] },
): Promise<[string, GroupPositions][]> {
  const topics =
    topic === undefined ? null : [{ name: topic.name, partitionIndexes: topic.partitions }]
  const draft = { groups: groups.map((groupId) => ({ groupId, topics })) }
  const response = await client.send(OffsetFetch, draft, { to, version: TOPIC_NAMES_VERSION })
  return response.groups
    .filter(({ errorCode }) => errorCode === errors.NONE)
    .map((group) => [
      group.groupId,
      new Map(group.topics.map(({ name, partitions }) => [name, toPositions(partitions)])),
    ])
}

function toPositions(
  partitions: readonly { readonly partitionIndex: number; readonly committedOffset: number }[],
): Map<number, GroupPosition> {
  const known = partitions.filter(({ committedOffset }) => committedOffset >= 0)
  return new Map(known.map((each) => [each.partitionIndex, { offset: each.committedOffset }]))
}
