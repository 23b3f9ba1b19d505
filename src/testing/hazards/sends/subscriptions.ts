// Tells the consumers of one group apart. In Spring, unrelated listeners often share a group ID,
// but each is a member with a subscription of its own.
import type { GroupMembers } from '../../clients/group-members.ts'
import type { HeldRange } from '../held-records.ts'

/** Returns whether a member that may hold the input also subscribes to the topic. */
export function readsBoth(
  members: GroupMembers,
  input: Pick<HeldRange, 'group' | 'topic'>,
  topic: string,
): boolean {
  if (!members.topicsOf(input.group).has(topic)) return false
  const readers = [...members.tracker.members.byId.values()].filter(
    ({ group, topics }) => group === input.group && topics.includes(input.topic),
  )
  // A member that subscribes by pattern names no topics, and may read any of them.
  return readers.length === 0 || readers.some(({ topics }) => topics.includes(topic))
}

/**
 * Returns the group's topics that are not the input of a write, because only other members read
 * them. If a member reads the write's topic, a rejection changes what those members receive.
 */
export function topicsOfOtherMembers(
  members: GroupMembers,
  inputs: readonly HeldRange[],
  output: string,
): ReadonlySet<string> {
  const topics = members.topicsOf(inputs[0]!.group)
  if (!topics.has(output)) return new Set()
  const distinct = [...new Map(inputs.map((one) => [one.topic, one])).values()]
  return new Set(
    [...topics].filter((topic) => !distinct.some((one) => readsBoth(members, one, topic))),
  )
}
