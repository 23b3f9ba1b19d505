// Implements kafka-share-groups --describe. It prints the offsets, members or state of share
// groups, in the same tables as Apache Kafka's tool.
import { errors } from '../../../protocol/errors.ts'
import {
  type Client,
  coordinatorOf,
  type DescribedGroup,
  DescribeGroupError,
} from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import { describeTypedGroup } from '../../client/admin/describe-groups.ts'
import { describeShareGroupOffsets } from '../../client/admin/share-offsets.ts'
import { column, autoWidthColumn, tableText } from './columns.ts'
import type { ToolOptions } from './options.ts'
import { fetchMetadata } from '../../client/admin/retries.ts'

/**
 * Prints the selected view of each group. If any group cannot be described, it prints nothing and
 * rejects with that group's error.
 */
export async function describeShareGroupsText(
  { out, error }: Pick<CommandContext, 'out' | 'error'>,
  client: Client,
  options: ToolOptions,
  ids: readonly string[],
): Promise<void> {
  const isVerbose = options.has('verbose')
  const groups: DescribedGroup[] = []
  for (const id of ids) groups.push(await describeShareGroup(client, id))
  for (const group of groups.sort((one, other) => (one.groupId < other.groupId ? -1 : 1))) {
    const isOffsets = !options.has('members') && !options.has('state')
    if (isOffsets) {
      out(offsetsText(group.groupId, await shareOffsets(client, group.groupId), isVerbose))
      continue
    }
    if (group.state === 'Empty') {
      error(`\nShare group '${group.groupId}' has no active members.\n`)
    }
    if (options.has('state')) out(await stateText(client, group, isVerbose))
    else if (group.members.length > 0) out(membersText(group, isVerbose))
  }
}

/** Describes one share group. Rejects if the coordinator returns an error. */
export async function describeShareGroup(client: Client, groupId: string): Promise<DescribedGroup> {
  const group = await describeTypedGroup(client, { group: groupId, type: 'share' })
  const { errorCode, errorMessage } = group
  if (errorCode !== errors.NONE) throw new DescribeGroupError(errorCode, groupId, errorMessage)
  return group
}

export interface ShareOffset {
  readonly topic: string
  readonly partition: number
  /** The start offset, or -1 if the group has not started consuming the partition. */
  readonly startOffset: number
  readonly leaderEpoch: number
  /** The lag, or -1 if it is unknown. */
  readonly lag: number
}

/**
 * Fetches a share group's offsets, sorted by topic and partition. Rejects if the coordinator
 * returns an error for the group.
 */
export async function shareOffsets(client: Client, groupId: string): Promise<ShareOffset[]> {
  const { errorCode, errorMessage, topics } = await describeShareGroupOffsets(client, groupId)
  if (errorCode !== errors.NONE) throw new DescribeGroupError(errorCode, groupId, errorMessage)
  return topics
    .toSorted((one, other) => (one.topicName < other.topicName ? -1 : 1))
    .flatMap(({ topicName: topic, partitions }) =>
      partitions
        .filter((one) => one.errorCode === errors.NONE)
        .toSorted((one, other) => one.partitionIndex - other.partitionIndex)
        .map(({ partitionIndex: partition, ...facts }) => ({ topic, partition, ...facts })),
    )
}

function offsetsText(groupId: string, offsets: readonly ShareOffset[], isVerbose: boolean): string {
  if (offsets.length === 0) return `\nShare group '${groupId}' has no offset information.\n`
  const rows = offsets.map(({ topic, partition, startOffset, leaderEpoch, lag }) => {
    const hasStarted = startOffset >= 0
    const shown = (number: number): string => (hasStarted && number >= 0 ? String(number) : '-')
    const epoch = isVerbose ? [shown(leaderEpoch)] : []
    return [groupId, topic, String(partition), ...epoch, shown(startOffset), shown(lag)]
  })
  const columns = [
    autoWidthColumn('GROUP'),
    autoWidthColumn('TOPIC'),
    column('PARTITION', 10),
    ...(isVerbose ? [column('LEADER-EPOCH', 13)] : []),
    column('START-OFFSET', 13),
    column('LAG'),
  ]
  return `\n${tableText(columns, rows)}`
}

async function stateText(
  client: Client,
  group: DescribedGroup,
  isVerbose: boolean,
): Promise<string> {
  const id = await coordinatorOf(client, group.groupId)
  const { brokers } = await fetchMetadata(client, [])
  const { host, port } = brokers.find(({ nodeId }) => nodeId === id)!
  const epochs = isVerbose ? [String(group.epoch), String(group.assignmentEpoch)] : []
  const count = String(group.members.length)
  const coordinator = `${host}:${port}  (${id})`
  const columns = [
    autoWidthColumn('GROUP'),
    autoWidthColumn('COORDINATOR (ID)', 25),
    column('STATE', 15),
    ...(isVerbose ? [column('GROUP-EPOCH', 12), column('ASSIGNMENT-EPOCH', 17)] : []),
    column('#MEMBERS'),
  ]
  const row = [group.groupId, coordinator, group.state, ...epochs, count]
  return `\n${tableText(columns, [row])}`
}

function membersText({ groupId, members }: DescribedGroup, isVerbose: boolean): string {
  const rows = members
    .toSorted((one, other) => (one.memberId < other.memberId ? -1 : 1))
    .map(({ memberId, clientHost, clientId, epoch, assigned }) => {
      const count = assigned.reduce((sum, { partitions }) => sum + partitions.length, 0)
      const epochs = isVerbose ? [String(epoch)] : []
      const places = assigned
        .map(({ topic, partitions }) => `${topic}:${partitions.join(',')}`)
        .sort()
        .join(';')
      return [groupId, memberId, clientHost, clientId, String(count), ...epochs, places]
    })
  const columns = [
    autoWidthColumn('GROUP'),
    autoWidthColumn('CONSUMER-ID'),
    autoWidthColumn('HOST'),
    autoWidthColumn('CLIENT-ID'),
    column('#PARTITIONS', 12),
    ...(isVerbose ? [column('MEMBER-EPOCH', 13)] : []),
    column('ASSIGNMENT'),
  ]
  return `\n${tableText(columns, rows)}`
}
