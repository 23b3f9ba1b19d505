// Resets the offsets of a group that has no members. The preview lists the current and new offset
// of each partition. The reset request then contains exactly those offsets, so the result always
// matches the preview.
import { errors } from '../../../protocol/errors.ts'
import { deleteGroup } from '../../client/admin.ts'
import { type Client, commitOffsets, moveShareGroup, targetOffsets } from '../../client/index.ts'
import type { Around } from './around.ts'
import type { OffsetChange, ResetOrder, ResetPlan, ResetWish } from './contract.ts'
import { placesOf } from './group-places.ts'
import { groupNamed, type ListedGroup } from './groups.ts'
import { partitionsOf, readablePartitions, withoutLeader } from './leaders.ts'
import { mapOf } from './records.ts'
import { Refused, refused } from './sentences.ts'

export async function planReset(around: Around, wish: ResetWish): Promise<ResetPlan> {
  const client = await around.client()
  const { topic, target } = wish
  const group = await idleGroup(client, wish.group)
  const { partitions, leaderless } = await readablePartitions(client, topic, wish.partitions)
  const places = (await placesOf(client, [group])).get(group.group)?.get(topic) ?? new Map()
  const committed = new Map(Array.from(places, ([partition, { offset }]) => [partition, offset]))
  const canMove = (partition: number): boolean => target.to !== 'shift' || committed.has(partition)
  const all = partitions.toSorted((one, other) => one - other)
  const found = await targetOffsets(client, topic, all.filter(canMove), { target, committed })
  const changes = found.map(({ partition, offset: after, isClamped, start, end }): OffsetChange => {
    const change = { partition, before: committed.get(partition) ?? null, after, end }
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
  around: Around,
  wish: ResetWish,
): Promise<readonly OffsetChange[]> {
  await partitionsOf(await around.client(), wish.topic, null)
  const { changes, withoutOffset, leaderless } = await planReset(around, wish)
  if (leaderless.length > 0) throw withoutLeader(wish.topic, leaderless)
  if (changes.length > 0) return changes
  const where = `partition ${withoutOffset.join(', ')} of ${wish.topic}`
  throw new Refused(`Group ${wish.group} has no committed offset to shift from in ${where}.`)
}

export async function reset(around: Around, { group, topic, offsets }: ResetOrder): Promise<void> {
  const client = await around.client()
  const { type } = await idleGroup(client, group)
  const places = new Map([[topic, mapOf(offsets)]])
  await (type === 'share' ? moveShareGroup : commitOffsets)(client, group, places)
}

async function idleGroup(client: Client, name: string): Promise<ListedGroup> {
  const group = await groupNamed(client, name)
  if (group.state === 'Empty' || group.state === 'Dead') return group
  throw new Refused(
    `Cannot reset offsets while group ${name} has active members (state: ${group.state}). ` +
      'Stop its consumers first. A consumer that was killed leaves the group after its ' +
      'session timeout.',
  )
}

export async function deleteIdleGroup(
  around: Around,
  { group }: { readonly group: string },
): Promise<void> {
  const client = await around.client()
  await groupNamed(client, group)
  const { errorCode, errorMessage } = await deleteGroup(client, group)
  if (errorCode !== errors.NONE) throw refused('The group was not deleted', errorCode, errorMessage)
}
