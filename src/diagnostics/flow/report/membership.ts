// Finds groups whose members seem to be different services, or leave work unassigned.
import type { Problem } from '../../../telemetry/problem.ts'
import type { Peer } from '../../consumers/peer.ts'
import { clientName, joinNames } from './names.ts'
import type { Group, Member } from './groups.ts'

const OWN_GROUP_FIX = 'If these are different services, give each its own group.id.'
const IDLE_STREAMS_FIX =
  'No action is needed for a standby or a spare thread. If these are different applications, ' +
  'give each its own application.id.'
const STREAM_THREAD = /-StreamThread-\d+-consumer$/

interface Context {
  /** By member ID. */
  readonly tracked: ReadonlyMap<string, { readonly peer: Peer }>
  readonly exists: (topic: string) => boolean
  readonly since: number
}

type Detail = Omit<Problem, 'group' | 'timestamp'>

/** Returns only the most specific problems, because they share one cause. */
export function membershipProblems(group: Group, { tracked, exists, since }: Context): Problem[] {
  // The members of a share group need not be alike, and can share a partition. The group is also
  // Stable while its assignment is pending.
  if (group.isShare) return []
  // If all members are idle, the problem is that their topics do not exist.
  if (!group.isStable || group.members.length < 2 || group.members.every(isIdle)) return []
  const members = group.members
    .map((one) => ({ ...one, subscribed: one.subscribed.filter(exists).sort() }))
    .sort((one, other) => (one.clientId < other.clientId ? -1 : 1))
  const sorted = { ...group, members }
  // In the other protocols, the coordinator assigns every topic that has a subscriber.
  const unassigned = group.isClassic ? unassignedTopics(sorted) : []
  const found =
    unassigned.length > 0 ? unassigned : [sharedGroup(sorted, tracked) ?? idleMembers(sorted)]
  const timestamp = members.reduce(
    (last, one) => Math.max(last, tracked.get(one.memberId)?.peer.timestamp ?? 0),
    since,
  )
  return found.flatMap((one) => (one === undefined ? [] : { ...one, group: group.id, timestamp }))
}

function unassignedTopics({ id, members }: Group): Detail[] {
  const subscribers = new Map(members.flatMap((one) => one.subscribed.map((name) => [name, one])))
  for (const { topic, partitions } of members.flatMap(({ assigned }) => assigned)) {
    if (partitions.length > 0) subscribers.delete(topic)
  }
  // A new topic that all members subscribe to is assigned when the leader refreshes its metadata.
  return [...subscribers]
    .filter(([topic]) => members.some(({ subscribed }) => !subscribed.includes(topic)))
    .map(([topic, { clientId }]) => ({
      kind: 'unassigned-topic',
      severity: 'warning',
      message:
        `No member of group ${id} is assigned ${topic}, although client ${clientName(clientId)} ` +
        'subscribes to it. The members have different subscriptions, and some libraries, such as ' +
        "kafkajs, assign only the topics of the group's leader.",
      fix: `${OWN_GROUP_FIX} Otherwise, subscribe all members to the same topics.`,
      clientId,
      topic,
    }))
}

function sharedGroup({ id, members }: Group, tracked: Context['tracked']): Detail | undefined {
  const libraryOf = ({ memberId, clientId }: Member): string =>
    tracked.get(memberId)?.peer.software?.split(' ')[0] ?? (clientId === 'kafkajs' ? clientId : '')
  const byLibrary = variants(members, libraryOf)
  const hasLibraries = byLibrary.length > 1
  const different = hasLibraries ? byLibrary : variants(members, (one) => one.subscribed.join())
  if (different.length < 2) return undefined
  const names = different.map(
    (one) =>
      `${clientName(one.clientId)} (${hasLibraries ? libraryOf(one) : joinNames(one.subscribed)})`,
  )
  const topics = different.flatMap(({ subscribed }) => [...new Set(subscribed)]).sort()
  const contested = topics.find((topic, i) => topic === topics[i + 1])
  // The listeners of one application often read separate topics in one group.
  if (contested === undefined && !hasLibraries) return undefined
  return {
    kind: 'shared-group',
    severity: contested === undefined ? 'notice' : 'warning',
    message:
      `The members of group ${id} have different ` +
      `${hasLibraries ? 'client libraries' : 'subscriptions'}: ${joinNames(names)}.` +
      (contested === undefined ? '' : ` Each record of ${contested} goes to only one of them.`) +
      idleText(members),
    fix: OWN_GROUP_FIX,
    clientId: different[0]!.clientId,
  }
}

/** Returns one member for each value. An empty value means that it is unknown. */
function variants(members: readonly Member[], valueOf: (member: Member) => string): Member[] {
  const byValue = new Map(members.map((member) => [valueOf(member), member]))
  byValue.delete('')
  return [...byValue.values()]
}

function idleMembers({ id, members, isStreams }: Group): Detail | undefined {
  // More partitions do not help a member whose subscription matches no topic.
  const matching = new Set(members.filter((one) => !isIdle(one)).map(({ pattern }) => pattern))
  const idle = members
    .filter(isIdle)
    .find(({ subscribed, pattern }) => subscribed.length > 0 || (pattern && matching.has(pattern)))
  if (idle === undefined) return undefined
  const fix = isStreams || STREAM_THREAD.test(idle.clientId) ? IDLE_STREAMS_FIX : OWN_GROUP_FIX
  return {
    kind: 'idle-member',
    severity: 'notice',
    message: `Group ${id} has ${members.length} members.${idleText(members)}`,
    fix: `${fix} To share the work of one service, add partitions.`,
    clientId: idle.clientId,
  }
}

function idleText(members: readonly Member[]): string {
  const names = members.filter(isIdle).map(({ clientId }) => clientName(clientId))
  return names.length === 0 ? '' : ` No partition is assigned to ${joinNames(names)}.`
}

function isIdle({ assigned }: Member): boolean {
  return assigned.every(({ partitions }) => partitions.length === 0)
}
