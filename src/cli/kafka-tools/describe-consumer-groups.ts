// Implements kafka-consumer-groups --describe. It prints the offsets, members or state of classic
// and consumer groups, in the same tables as Apache Kafka's tool.
import {
  type Client,
  describeConsumerGroup,
  type DescribedMember,
  type TopicPartitions,
} from '../../client/index.ts'
import {
  eachPartition,
  formatTopicPartition,
  type TopicPartition,
} from '../../client/topic-partition.ts'
import type { CommandContext } from '../shared/context.ts'
import { groupProgress, offsetLag, type PartitionProgress } from '../../client/admin/lag.ts'
import { column, autoWidthColumn, tableText } from './columns.ts'
import { fetchMetadata } from '../../client/admin/retries.ts'

export type GroupView = 'offsets' | 'members' | 'state'
type Group = Awaited<ReturnType<typeof describeConsumerGroup>>

const EMPTY_CELL = '-'

/**
 * Prints the selected view of each group. If any group cannot be described, it prints nothing and
 * rejects with that group's error.
 */
export async function describeGroupsText(
  { out, error }: Pick<CommandContext, 'out' | 'error'>,
  client: Client,
  { what, isVerbose }: { readonly what: GroupView; readonly isVerbose: boolean },
  ids: readonly string[],
): Promise<void> {
  const groups: Group[] = []
  for (const id of ids) groups.push(await describeConsumerGroup(client, id))
  for (const group of groups.sort((one, other) => (one.groupId < other.groupId ? -1 : 1))) {
    const text =
      what === 'members'
        ? membersText(group, isVerbose)
        : what === 'state'
          ? await stateText(client, group, isVerbose)
          : await offsetsText(client, group, isVerbose)
    if (group.state === 'Empty') {
      error(`\nConsumer group '${group.groupId}' has no active members.\n`)
    } else if (REBALANCING.has(group.state)) {
      error(`\nWarning: Consumer group '${group.groupId}' is rebalancing.\n`)
    }
    out(text)
  }
}

const REBALANCING: ReadonlySet<string> = new Set([
  'PreparingRebalance',
  'CompletingRebalance',
  'Assigning',
  'Reconciling',
])

async function offsetsText(client: Client, group: Group, isVerbose: boolean): Promise<string> {
  const readers = group.members
    .map(({ assigned, memberId, clientHost, clientId }) => {
      return { assigned, owner: [memberId, clientHost, clientId] }
    })
    .filter(({ assigned }) => countOf(assigned) > 0)
    .toSorted((one, other) => countOf(other.assigned) - countOf(one.assigned))
  const assigned = readers.flatMap((reader) => reader.assigned)
  const progress = await groupProgress(client, { group: group.groupId, type: group.type }, assigned)
  const byKey = new Map(progress.map((one) => [formatTopicPartition(one), one]))
  const taken = new Set(sortedPartitions(assigned).map(formatTopicPartition))
  const left = progress.filter((one) => !taken.has(formatTopicPartition(one)))
  const rows = [
    ...readers.map((one) => ({ places: sortedPartitions(one.assigned), owner: one.owner })),
    { places: left, owner: [EMPTY_CELL, EMPTY_CELL, EMPTY_CELL] },
  ].flatMap(({ places, owner }) =>
    places.map((place) => {
      const numbers = numbersOf(byKey.get(formatTopicPartition(place))!).slice(isVerbose ? 0 : 1)
      return [group.groupId, place.topic, String(place.partition), ...numbers, ...owner]
    }),
  )
  if (rows.length === 0) return ''
  const columns = [
    autoWidthColumn('GROUP'),
    autoWidthColumn('TOPIC'),
    column('PARTITION', 10),
    ...(isVerbose ? [column('LEADER-EPOCH', 15)] : []),
    column('CURRENT-OFFSET', 15),
    column('LOG-END-OFFSET', 15),
    column('LAG', 15),
    autoWidthColumn('CONSUMER-ID'),
    autoWidthColumn('HOST'),
    column('CLIENT-ID'),
  ]
  return `\n${tableText(columns, rows)}`
}

/** Returns the leader epoch, the current offset, the end offset and the lag. */
function numbersOf({ position, end }: PartitionProgress): string[] {
  const { offset, leaderEpoch = -1 } = position ?? {}
  const lag = offset === undefined || end === undefined ? undefined : offsetLag(offset, end)
  const numbers = [leaderEpoch < 0 ? undefined : leaderEpoch, offset, end, lag]
  return numbers.map((number) => String(number ?? EMPTY_CELL))
}

/** Lists the assigned partitions, sorted by topic and partition. */
function sortedPartitions(assigned: readonly TopicPartitions[]): TopicPartition[] {
  return eachPartition(assigned.toSorted((one, other) => (one.topic < other.topic ? -1 : 1)))
}

function countOf(assigned: readonly TopicPartitions[]): number {
  return assigned.reduce((sum, { partitions }) => sum + partitions.length, 0)
}

function membersText({ groupId, members, assignmentEpoch }: Group, isVerbose: boolean): string {
  const hasInstances = members.some(({ instanceId }) => (instanceId ?? '') !== '')
  const isMixed = [true, false].every((kind) => members.some((each) => each.isUpgraded === kind))
  const columns = [
    autoWidthColumn('GROUP'),
    autoWidthColumn('CONSUMER-ID'),
    ...(hasInstances ? [autoWidthColumn('GROUP-INSTANCE-ID', 17)] : []),
    autoWidthColumn('HOST'),
    autoWidthColumn('CLIENT-ID'),
    column('#PARTITIONS', 15),
    ...(isVerbose ? VERBOSE_MEMBER : [column('')]),
    ...(isVerbose && isMixed ? [column('UPGRADED')] : []),
  ]
  const rows = members.map((member) => {
    const { memberId, instanceId, clientHost, clientId, assigned } = member
    const who = hasInstances ? [memberId, instanceId ?? ''] : [memberId]
    const row = [groupId, ...who, clientHost, clientId, String(countOf(assigned))]
    if (!isVerbose) return [...row, '']
    const verbose = [...row, ...verboseOf(member, assignmentEpoch)]
    return isMixed ? [...verbose, String(member.isUpgraded ?? EMPTY_CELL)] : verbose
  })
  return `\n${tableText(columns, rows)}`
}

const VERBOSE_MEMBER = [
  column('CURRENT-EPOCH', 15),
  autoWidthColumn('CURRENT-ASSIGNMENT', 20),
  column('TARGET-EPOCH', 15),
  autoWidthColumn('TARGET-ASSIGNMENT', 20),
]

function verboseOf(
  { epoch, assigned, target }: DescribedMember,
  assignmentEpoch: number | null,
): string[] {
  return [
    String(epoch ?? EMPTY_CELL),
    assignmentText(assigned),
    String(assignmentEpoch ?? EMPTY_CELL),
    assignmentText(target ?? []),
  ]
}

/** Formats an assignment like `orders:0,1;payments:2`. */
function assignmentText(assigned: readonly TopicPartitions[]): string {
  const topics = assigned
    .filter(({ partitions }) => partitions.length > 0)
    .map(({ topic, partitions }) => `${topic}:${partitions.join(',')}`)
  return topics.length === 0 ? EMPTY_CELL : topics.sort().join(';')
}

async function stateText(client: Client, group: Group, isVerbose: boolean): Promise<string> {
  const { brokers } = await fetchMetadata(client, [])
  const { host, port } = brokers.find(({ nodeId }) => nodeId === group.coordinator)!
  const epochs = [group.epoch, group.assignmentEpoch].map((epoch) => String(epoch ?? EMPTY_CELL))
  const row = [
    group.groupId,
    `${host}:${port}  (${group.coordinator})`,
    group.assignor === '' ? EMPTY_CELL : group.assignor,
    group.state,
    ...(isVerbose ? epochs : []),
    String(group.members.length),
  ]
  const columns = [
    autoWidthColumn('GROUP'),
    autoWidthColumn('COORDINATOR (ID)', 25),
    column('ASSIGNMENT-STRATEGY', 20),
    column('STATE', 20),
    ...(isVerbose ? [column('GROUP-EPOCH', 15), column('TARGET-ASSIGNMENT-EPOCH', 25)] : []),
    column('#MEMBERS'),
  ]
  return `\n${tableText(columns, [row])}`
}
