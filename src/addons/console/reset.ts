// Resets the offsets of a group that has no members. The preview lists the current and new offset
// of each partition. The reset request then contains exactly those offsets, so the result always
// matches the preview.
import { errors } from '../../../protocol/errors.ts'
import { deleteGroup } from '../../client/admin/groups.ts'
import { fetchPositions } from '../../client/admin/positions.ts'
import {
  type Client,
  commitOffsets,
  describeForReset,
  alterShareGroupOffsets,
  targetOffsets,
} from '../../client/index.ts'
import { TopicRequests } from '../../client/admin/topic-requests.ts'
import type { ClusterSession } from './cluster-session.ts'
import type { OffsetChange, CommitResetRequest, ResetPlan, ResetRequest, Seen } from './contract.ts'
import { describeGroup, requireGroup, type ListedGroup } from './groups.ts'
import { partitionsOf, readablePartitions, noLeaderError } from './leaders.ts'
import { mapOf } from './records.ts'
import { ConsoleError, kafkaFailure, requireSeen } from './errors.ts'
import { offsetsVersion } from './versions.ts'
import { shiftWarning } from '../../client/admin/share-offsets.ts'
import { notDone } from '../../client/temporary-errors.ts'

export async function planReset(
  session: ClusterSession,
  request: ResetRequest,
): Promise<ResetPlan> {
  const client = await session.client()
  const { topic, target } = request
  const group = await requireIdleGroup(session, request.group, true)
  const { partitions, leaderless } = await readablePartitions(client, topic, request.partitions)
  const places = (await fetchPositions(client, [group])).get(group.group)?.get(topic) ?? new Map()
  const committed = new Map(Array.from(places, ([partition, { offset }]) => [partition, offset]))
  const canMove = (partition: number): boolean => target.to !== 'shift' || committed.has(partition)
  const all = partitions.toSorted((one, other) => one - other)
  const found = await targetOffsets(new TopicRequests(client), topic, all.filter(canMove), {
    target,
    committed,
  })
  const changes = found.map(({ partition, offset: after, isClamped, start, end }): OffsetChange => {
    const change = { partition, before: committed.get(partition) ?? null, after, end }
    const position = { offset: change.before!, lag: places.get(partition)?.lag ?? null }
    const note = target.to === 'shift' && shiftWarning(position, end, target.by)
    if (note) return { ...change, note }
    if (isClamped)
      return { ...change, note: `adjusted to the log's offset range, ${start} to ${end}` }
    if (target.to === 'time' && after === end)
      return { ...change, note: 'no record at or after this time' }
    return change
  })
  return { changes, withoutOffset: all.filter((each) => !canMove(each)), leaderless }
}

/**
 * Returns only the offset changes, for scripts that call the API. It waits for missing leaders
 * instead of skipping their partitions.
 */
export async function previewReset(
  session: ClusterSession,
  request: ResetRequest,
): Promise<readonly OffsetChange[]> {
  await partitionsOf(await session.client(), request.topic, null)
  const { changes, withoutOffset, leaderless } = await planReset(session, request)
  if (leaderless.length > 0) throw noLeaderError(request.topic, leaderless)
  if (changes.length > 0) return changes
  const where = `partition ${withoutOffset.join(', ')} of ${request.topic}`
  throw new ConsoleError(
    `Cannot shift the offset, because group ${request.group} has no committed offset ` +
      `for ${where}.`,
  )
}

export async function reset(
  session: ClusterSession,
  { group, topics, seen }: CommitResetRequest & Seen,
): Promise<void> {
  const client = await session.client()
  const listed = await requireIdleGroup(session, group)
  const places = new Map(topics.map(({ topic, offsets }) => [topic, mapOf(offsets)]))
  await requireSeen(`Group ${group}`, seen, async () => {
    const all = await committedOffsets(client, listed)
    return offsetsVersion(all.filter(({ topic, partition }) => places.get(topic)?.has(partition)))
  })
  await (listed.type === 'share' ? alterShareGroupOffsets : commitOffsets)(client, group, places)
}

async function committedOffsets(client: Client, group: ListedGroup) {
  const topics = (await fetchPositions(client, [group])).get(group.group) ?? []
  return [...topics].flatMap(([topic, places]) =>
    Array.from(places, ([partition, { offset }]) => ({ topic, partition, committed: offset })),
  )
}

async function requireIdleGroup(
  session: ClusterSession,
  name: string,
  isPreview = false,
): Promise<ListedGroup> {
  const client = await session.client()
  const find = () => requireGroup(client, name)
  const group = await (session.options.isReadOnly
    ? find()
    : describeForReset(client, name, find, isPreview))
  if (group.state === 'Empty' || group.state === 'Dead') return group
  throw new ConsoleError(
    `Cannot reset offsets while group ${name} has active members (state: ${group.state}). ` +
      'Stop its consumers first. A consumer that was killed leaves the group after its ' +
      'session timeout.',
  )
}

export async function deleteIdleGroup(
  session: ClusterSession,
  { group, seen }: { readonly group: string } & Seen,
): Promise<void> {
  const client = await session.client()
  const { state } = await requireGroup(client, group)
  // The broker rejects the deletion of a group with members, and gives the better reason.
  await requireSeen(`Group ${group}`, state === 'Empty' ? seen : undefined, async () =>
    offsetsVersion((await describeGroup(session, { group })).offsets),
  )
  const { errorCode, errorMessage } = await deleteGroup(client, group)
  if (errorCode !== errors.NONE)
    throw kafkaFailure(`The group ${notDone(errorCode, 'was', 'deleted')}`, errorCode, errorMessage)
}
