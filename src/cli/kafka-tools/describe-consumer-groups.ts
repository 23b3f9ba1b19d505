// Implements kafka-consumer-groups --describe. It prints the offsets, members or state of classic
// and consumer groups, in the same tables as Apache Kafka's tool.
import { maxOf } from '../../../base/arrays.ts'
import {
  type Client,
  committedOffsetsAndMetadata,
  type OffsetAndMetadata,
  describeConsumerGroup,
  type DescribedMember,
  LATEST,
  topicOffsets,
  type TopicPartitions,
} from '../../client/index.ts'
import type { CommandContext } from '../context.ts'

export type Described = 'offsets' | 'members' | 'state'
type Group = Awaited<ReturnType<typeof describeConsumerGroup>>

const NOTHING = '-'

/**
 * Prints the selected view of each group. If any group cannot be described, it prints nothing and
 * rejects with that group's error.
 */
export async function describeGroupsText(
  { out, error }: Pick<CommandContext, 'out' | 'error'>,
  client: Client,
  { what, isVerbose }: { readonly what: Described; readonly isVerbose: boolean },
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

interface Column {
  readonly name: string
  readonly width: number
  /** Whether the column widens to fit its longest cell. */
  readonly grows?: boolean
}

/** Formats a table with a line break before each row. Every column is padded to its width. */
function tableText(columns: readonly Column[], rows: readonly (readonly string[])[]): string {
  const widths = columns.map(({ width, grows }, i) => {
    return grows === true
      ? maxOf(
          rows.map((row) => row[i]!.length),
          width,
        )
      : width
  })
  return [columns.map(({ name }) => name), ...rows]
    .map((row) => `\n${row.map((cell, i) => cell.padEnd(widths[i]!)).join(' ')}`)
    .join('')
}

const GROUP = { name: 'GROUP', width: 15, grows: true }
const CONSUMER_ID = { name: 'CONSUMER-ID', width: 15, grows: true }
const HOST = { name: 'HOST', width: 15, grows: true }

async function offsetsText(client: Client, group: Group, isVerbose: boolean): Promise<string> {
  const committed = await committedOffsetsAndMetadata(client, group.groupId)
  const readers = group.members
    .map(({ assigned, memberId, clientHost, clientId }) => {
      return { assigned, owner: [memberId, clientHost, clientId] }
    })
    .filter(({ assigned }) => countOf(assigned) > 0)
    .toSorted((one, other) => countOf(other.assigned) - countOf(one.assigned))
  const taken = new Set(readers.flatMap(({ assigned }) => sortedPartitions(assigned).map(keyOf)))
  const left = Array.from(committed, ([topic, partitions]) => ({
    topic,
    partitions: [...partitions]
      .filter(([partition, { offset }]) => offset >= 0 && !taken.has(keyOf({ topic, partition })))
      .map(([partition]) => partition),
  }))
  const all = [...readers, { assigned: left, owner: [NOTHING, NOTHING, NOTHING] }]
  const names = new Set(all.flatMap(({ assigned }) => assigned.map(({ topic }) => topic)))
  const { topics } = await client.metadata([...names])
  const ends = await topicOffsets(client, topics, LATEST)
  const rows = all.flatMap(({ assigned, owner }) =>
    sortedPartitions(assigned).map((place) => {
      const { topic, partition } = place
      const at = committed.get(topic)?.get(partition)
      const end = ends.get(topic)?.get(partition)
      const numbers = numbersOf(at, end)
      const epoch = at === undefined || at.leaderEpoch < 0 ? NOTHING : String(at.leaderEpoch)
      const shown = isVerbose ? [epoch, ...numbers] : numbers
      return [group.groupId, topic, String(partition), ...shown, ...owner]
    }),
  )
  if (rows.length === 0) return ''
  const columns = [
    GROUP,
    { name: 'TOPIC', width: 15, grows: true },
    { name: 'PARTITION', width: 10 },
    ...(isVerbose ? [{ name: 'LEADER-EPOCH', width: 15 }] : []),
    { name: 'CURRENT-OFFSET', width: 15 },
    { name: 'LOG-END-OFFSET', width: 15 },
    { name: 'LAG', width: 15 },
    CONSUMER_ID,
    HOST,
    { name: 'CLIENT-ID', width: 0 },
  ]
  return `${tableText(columns, rows)}\n`
}

function numbersOf(at: OffsetAndMetadata | undefined, end: number | undefined): string[] {
  const offset = at === undefined || at.offset < 0 ? undefined : at.offset
  const lag = offset === undefined || end === undefined ? undefined : end - offset
  return [offset, end, lag].map((number) => String(number ?? NOTHING))
}

interface TopicAndPartition {
  readonly topic: string
  readonly partition: number
}

/** Lists the assigned partitions, sorted by topic and partition. */
function sortedPartitions(assigned: readonly TopicPartitions[]): TopicAndPartition[] {
  return assigned
    .toSorted((one, other) => (one.topic < other.topic ? -1 : 1))
    .flatMap(({ topic, partitions }) =>
      partitions.toSorted((a, b) => a - b).map((partition) => ({ topic, partition })),
    )
}

function keyOf({ topic, partition }: TopicAndPartition): string {
  return `${topic}:${partition}`
}

function countOf(assigned: readonly TopicPartitions[]): number {
  return assigned.reduce((sum, { partitions }) => sum + partitions.length, 0)
}

function membersText({ groupId, members, assignmentEpoch }: Group, isVerbose: boolean): string {
  const hasInstances = members.some(({ instanceId }) => (instanceId ?? '') !== '')
  const isMixed = [true, false].every((kind) => members.some((each) => each.isUpgraded === kind))
  const columns: Column[] = [
    GROUP,
    CONSUMER_ID,
    ...(hasInstances ? [{ name: 'GROUP-INSTANCE-ID', width: 17, grows: true }] : []),
    HOST,
    { name: 'CLIENT-ID', width: 15, grows: true },
    { name: '#PARTITIONS', width: 15 },
    ...(isVerbose ? VERBOSE_MEMBER : [{ name: '', width: 0 }]),
    ...(isVerbose && isMixed ? [{ name: 'UPGRADED', width: 0 }] : []),
  ]
  const rows = members.map((member) => {
    const { memberId, instanceId, clientHost, clientId, assigned } = member
    const who = hasInstances ? [memberId, instanceId ?? ''] : [memberId]
    const row = [groupId, ...who, clientHost, clientId, String(countOf(assigned))]
    if (!isVerbose) return [...row, '']
    const verbose = [...row, ...verboseOf(member, assignmentEpoch)]
    return isMixed ? [...verbose, String(member.isUpgraded ?? NOTHING)] : verbose
  })
  return `${tableText(columns, rows)}\n`
}

const VERBOSE_MEMBER: readonly Column[] = [
  { name: 'CURRENT-EPOCH', width: 15 },
  { name: 'CURRENT-ASSIGNMENT', width: 20, grows: true },
  { name: 'TARGET-EPOCH', width: 15 },
  { name: 'TARGET-ASSIGNMENT', width: 20, grows: true },
]

function verboseOf(
  { epoch, assigned, target }: DescribedMember,
  assignmentEpoch: number | null,
): string[] {
  return [
    String(epoch ?? NOTHING),
    assignmentText(assigned),
    String(assignmentEpoch ?? NOTHING),
    assignmentText(target ?? []),
  ]
}

/** Formats an assignment like `orders:0,1;payments:2`. */
function assignmentText(assigned: readonly TopicPartitions[]): string {
  const topics = assigned
    .filter(({ partitions }) => partitions.length > 0)
    .map(({ topic, partitions }) => `${topic}:${partitions.join(',')}`)
  return topics.length === 0 ? NOTHING : topics.sort().join(';')
}

async function stateText(client: Client, group: Group, isVerbose: boolean): Promise<string> {
  const { brokers } = await client.metadata([])
  const { host, port } = brokers.find(({ nodeId }) => nodeId === group.coordinator)!
  const epochs = [group.epoch, group.assignmentEpoch].map((epoch) => String(epoch ?? NOTHING))
  const row = [
    group.groupId,
    `${host}:${port}  (${group.coordinator})`,
    group.assignor === '' ? NOTHING : group.assignor,
    group.state,
    ...(isVerbose ? epochs : []),
    String(group.members.length),
  ]
  const columns = [
    GROUP,
    { name: 'COORDINATOR (ID)', width: 25, grows: true },
    { name: 'ASSIGNMENT-STRATEGY', width: 20 },
    { name: 'STATE', width: 20 },
    ...(isVerbose
      ? [
          { name: 'GROUP-EPOCH', width: 15 },
          { name: 'TARGET-ASSIGNMENT-EPOCH', width: 25 },
        ]
      : []),
    { name: '#MEMBERS', width: 0 },
  ]
  return `${tableText(columns, [row])}\n`
}
