// Lists and describes groups of all types: their members, assignments and lag.
import { describeEachGroup } from '../../client/admin/describe-groups.ts'
import { listGroups } from '../../client/admin/groups.ts'
import { fetchPositions, type GroupPositions } from '../../client/admin/positions.ts'
import { listTransactions } from '../../client/admin/transactions.ts'
import { type Client, type DescribedMember, groupTypeOf } from '../../client/index.ts'
import type { GroupStatus } from '../../telemetry/group-status.ts'
import type { ClusterSession } from './cluster-session.ts'
import type {
  GroupEntry,
  GroupInfo,
  GroupStats,
  GroupMemberInfo,
  GroupOffset,
  GroupOfTopic,
} from './contract.ts'
import { lagsIn, logsOf, totalOf } from './group-lag.ts'
import { toMemberInfo } from './group-members.ts'
import { coordinatorsDown, partitionsByLeader } from './leaders.ts'
import { ConsoleError } from './errors.ts'
import { errors } from '../../../protocol/errors.ts'

/** A group, with the node ID of its coordinator. */
export interface ListedGroup extends GroupEntry {
  readonly node: number
}

/** Adds the brokers that did not list their groups to `failed`. */
export async function listedGroups(client: Client, failed?: Set<number>): Promise<ListedGroup[]> {
  return (await listGroups(client, failed ?? 'partial'))
    .map(({ groupId, groupType, groupState, protocolType, node }) => ({
      group: groupId,
      type: groupTypeOf(groupType),
      state: groupState,
      protocol: protocolType,
      node,
    }))
    .toSorted((one, other) => (one.group < other.group ? -1 : 1))
}

export async function groupEntries(session: ClusterSession): Promise<GroupEntry[]> {
  const listing = await listedGroups(await session.client())
  const statuses = await statusesOf(session)
  return listing.map(({ group, type, state, protocol }) => {
    return { group, type, state, protocol, status: statuses.get(group) }
  })
}

async function statusesOf(session: ClusterSession): Promise<Map<string, GroupStatus>> {
  const report = (await session.reports({ about: 'problems' }))?.find((one) => 'problems' in one)
  return new Map(report?.groups?.map((status) => [status.group, status]))
}

/** Finds a group by name. Rejects with ConsoleError if no broker lists it. */
export async function requireGroup(client: Client, group: string): Promise<ListedGroup> {
  const failed = new Set<number>()
  const found = (await listedGroups(client, failed)).find((each) => each.group === group)
  if (found !== undefined) return found
  if (failed.size > 0 || (await coordinatorsDown(client, 'groups')) > 0) {
    throw new ConsoleError(
      `Group ${group} was not found on any running broker. Its coordinator may be down.`,
      503,
    )
  }
  throw new ConsoleError(
    `Group ${group} does not exist. A group is removed when it has no members and no ` +
      'committed offsets.',
    404,
  )
}

export async function missingCoordinators(
  session: ClusterSession,
  { of }: { readonly of: 'groups' | 'transactions' },
): Promise<number> {
  const client = await session.client()
  const failed = new Set<number>()
  await (of === 'groups' ? listGroups(client, failed) : listTransactions(client, 'open', failed))
  return Math.max(failed.size, await coordinatorsDown(client, of))
}

/**
 * Returns the member count, topics and lag of the given groups. The page requests only the groups
 * it needs, because a cluster may have thousands.
 */
export async function getGroupStats(
  session: ClusterSession,
  { groups: names }: { readonly groups: readonly string[] },
): Promise<GroupStats[]> {
  const client = await session.client()
  const wanted = new Set(names)
  const groups = (await listedGroups(client)).filter(({ group }) => wanted.has(group))
  const [places, described] = await Promise.all([
    fetchPositions(client, groups),
    describeEachGroup(client, groups),
  ])
  const found = groups.map(({ group }) => {
    const own: GroupPositions = places.get(group) ?? new Map()
    const about = described.get(group)
    const members = about?.errorCode === errors.NONE ? about.members : undefined
    return { group, own, members: members?.length ?? null, topics: topicsOf(own, members) }
  })
  const logs = await logsOf(
    session,
    found.flatMap(({ topics }) => topics),
  )
  const stats = found.map(async ({ own, ...group }) => ({
    ...group,
    ...totalOf(await lagsIn(session, group.topics, own, logs)),
  }))
  return Promise.all(stats)
}

export function topicsOf(
  places: GroupPositions,
  members: readonly DescribedMember[] = [],
): string[] {
  const read = members.flatMap(({ assigned }) => assigned.map(({ topic }) => topic))
  return [...new Set([...places.keys(), ...read])].toSorted()
}

export async function describeGroup(
  session: ClusterSession,
  { group: name }: { readonly group: string },
): Promise<GroupInfo> {
  const client = await session.client()
  const listing = await requireGroup(client, name)
  const [found, described] = await Promise.all([
    fetchPositions(client, [listing]),
    describeEachGroup(client, [listing]),
  ])
  const about = described.get(name)
  const members = about?.members.map((member) => toMemberInfo(member, about)) ?? []
  const own: GroupPositions = found.get(name) ?? new Map()
  const readers = readersOf(members)
  const topics = topicsOf(own, about?.members)
  const lags = await lagsIn(session, topics, own, await logsOf(session, topics))
  const offsets = lags.map((row): GroupOffset => {
    return { ...row, member: readers.get(`${row.topic} ${row.partition}`)?.join(', ') ?? null }
  })
  const { group, type, state, protocol, node: coordinator } = listing
  return {
    group,
    type,
    state,
    protocol,
    status: (await statusesOf(session)).get(group),
    coordinator,
    assignor: about?.assignor ?? '',
    epoch: about?.epoch ?? null,
    assignmentEpoch: about?.assignmentEpoch ?? null,
    members,
    offsets,
    ...totalOf(offsets),
  }
}

/** Returns the clients that are assigned each partition, keyed by `topic partition`. */
function readersOf(members: readonly GroupMemberInfo[]): Map<string, string[]> {
  const readers = new Map<string, string[]>()
  for (const { clientId, host, reads } of members) {
    for (const { topic, partitions } of reads) {
      for (const partition of partitions) {
        const place = `${topic} ${partition}`
        readers.set(place, [...(readers.get(place) ?? []), `${clientId} ${host}`])
      }
    }
  }
  return readers
}

export async function groupsOfTopic(
  session: ClusterSession,
  { topic: name }: { readonly topic: string },
): Promise<GroupOfTopic[]> {
  const client = await session.client()
  const { count } = await partitionsByLeader(client, name, null)
  const partitions = Array.from({ length: count }, (_, each) => each)
  const groups = await listedGroups(client)
  const [places, logs] = await Promise.all([
    fetchPositions(client, groups, { name, partitions }),
    logsOf(session, [name]),
  ])
  const rows = groups.map(async ({ group, state }) => {
    const here = places.get(group)?.get(name)
    if (here === undefined || here.size === 0) return []
    const committed = Object.fromEntries(Array.from(here, ([index, { offset }]) => [index, offset]))
    const lags = await lagsIn(session, [name], new Map([[name, here]]), logs)
    return [{ group, state, committed, ...totalOf(lags) }]
  })
  return (await Promise.all(rows)).flat()
}
