// Implements kafka-streams-groups --describe. It prints the lag, the members and their tasks, or
// the group state, in the same tables as Apache Kafka's tool.
import { maxOf } from '../../../base/arrays.ts'
import { inHashMapOrder, partitionHash } from '../../../base/java-map.ts'
import { StreamsGroupDescribe } from '../../../protocol/api/89-streams-group-describe.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import { askGroupCoordinator } from '../../client/admin.ts'
import {
  type Client,
  committedOffsetsAndMetadata,
  coordinatorOf,
  EARLIEST,
  LATEST,
  topicOffsets,
} from '../../client/index.ts'
import { BrokerError } from './java-error.ts'

export type DescribedStreams = ResponseOf<typeof StreamsGroupDescribe>['groups'][number]

/** Describes one streams group. Rejects if the coordinator returns an error. */
export async function describeStreams(client: Client, groupId: string): Promise<DescribedStreams> {
  const asked = { groupIds: [groupId], includeAuthorizedOperations: false }
  const [group] = await askGroupCoordinator(client, groupId, {
    send: async (to) => (await client.send(StreamsGroupDescribe, asked, { to })).groups,
    errorOf: ([one]) => one?.errorCode,
  })
  if (group!.errorCode !== errors.NONE) throw new BrokerError(group!.errorCode, group!.errorMessage)
  return group!
}

interface Shown {
  readonly what: 'offsets' | 'members' | 'state'
  readonly isVerbose: boolean
}

export async function describeStreamsText(
  client: Client,
  groupId: string,
  { what, isVerbose }: Shown,
): Promise<string> {
  const group = await describeStreams(client, groupId)
  if (what === 'state') {
    const isEmpty = group.groupState === 'Empty'
    const error = isEmpty ? `\nError: Streams group '${groupId}' has no active members.\n` : ''
    return error + (await stateText(client, group, isVerbose))
  }
  if (group.members.length === 0) return ''
  return what === 'members' ? membersText(group, isVerbose) : offsetsText(client, group, isVerbose)
}

/** Formats a table. Each column has a minimum width, and a width of 0 leaves it unpadded. */
function tableText(
  columns: readonly (readonly [name: string, width: number])[],
  rows: readonly (readonly (string | number)[])[],
): string {
  const lines = [columns.map(([name]) => name), ...rows]
  return lines
    .map((cells) => {
      const filled = cells.map((cell, at) => String(cell).padEnd(columns[at]![1]))
      return `${filled.join(' ')}\n`
    })
    .join('')
}

const MIN_WIDTH = 15

function widest(texts: Iterable<string>): number {
  return maxOf(
    Array.from(texts, (text) => text.length),
    MIN_WIDTH,
  )
}

async function stateText(
  client: Client,
  group: DescribedStreams,
  isVerbose: boolean,
): Promise<string> {
  const { groupId, groupState, groupEpoch, assignmentEpoch, members } = group
  const id = await coordinatorOf(client, groupId)
  const { brokers } = await client.metadata([])
  const { host, port } = brokers.find(({ nodeId }) => nodeId === id)!
  const coordinator = `${host}:${port} (${id})`
  const cells: (readonly [name: string, width: number, cell: string | number])[] = [
    ['GROUP', widest([groupId]), groupId],
    ['COORDINATOR (ID)', Math.max(25, coordinator.length), coordinator],
    ['STATE', 25, groupState],
  ]
  if (isVerbose) {
    cells.push(['GROUP-EPOCH', 15, groupEpoch], ['TARGET-ASSIGNMENT-EPOCH', 25, assignmentEpoch])
  }
  cells.push(['#MEMBERS', 0, members.length])
  return tableText(
    cells.map(([name, width]) => [name, width]),
    [cells.map(([, , cell]) => cell)],
  )
}

type Member = DescribedStreams['members'][number]

function membersText(group: DescribedStreams, isVerbose: boolean): string {
  const { groupId, members, assignmentEpoch, topology } = group
  const who = widest(members.map(({ memberId }) => memberId))
  const process = ['PROCESS', widest(members.map(({ processId }) => processId))] as const
  const client = ['CLIENT-ID', widest(members.map(({ clientId }) => clientId))] as const
  const tasks = ['ASSIGNMENTS', 0] as const
  const first = ['GROUP', widest([groupId])] as const
  if (!isVerbose) {
    return tableText(
      [first, ['MEMBER', who], process, client, tasks],
      members.map((member) => [
        groupId,
        member.memberId,
        member.processId,
        member.clientId,
        tasksText(member.assignment, ''),
      ]),
    )
  }
  // Apache Kafka's tool prints no separator between the topology epoch column and the member
  // column.
  const epochAndMember = (epoch: string, member: string): string =>
    epoch.padEnd(MIN_WIDTH) + member.padEnd(who)
  return tableText(
    [
      first,
      ['TARGET-ASSIGNMENT-EPOCH', 25],
      [epochAndMember('TOPOLOGY-EPOCH', 'MEMBER'), 0],
      ['MEMBER-PROTOCOL', MIN_WIDTH],
      ['MEMBER-EPOCH', MIN_WIDTH],
      process,
      client,
      tasks,
    ],
    members.map((member) => [
      groupId,
      assignmentEpoch,
      epochAndMember(String(topology?.epoch ?? -1), member.memberId),
      member.isClassic ? 'classic' : 'streams',
      member.memberEpoch,
      member.processId,
      member.clientId,
      tasksText(member.assignment, '') + tasksText(member.targetAssignment, 'TARGET-'),
    ]),
  )
}

/** Formats tasks like `ACTIVE: 0:[0,1]; 1:[0];`. */
function tasksText(tasks: Member['assignment'], prefix: string): string {
  const roles = [
    ['ACTIVE', tasks.activeTasks],
    ['STANDBY', tasks.standbyTasks],
    ['WARMUP', tasks.warmupTasks],
  ] as const
  return roles
    .filter(([, found]) => found.length > 0)
    .map(([role, found]) => {
      const list = found.map((each) => `${each.subtopologyId}:[${each.partitions.join(',')}]; `)
      return `${prefix}${role}: ${list.join('')}`
    })
    .join('')
}

/** Formats the offsets and lag of the partitions that the group's active tasks read. */
async function offsetsText(
  client: Client,
  group: DescribedStreams,
  isVerbose: boolean,
): Promise<string> {
  const { groupId } = group
  const committed = await committedOffsetsAndMetadata(client, groupId)
  const read = partitionsReadBy(group)
  const topics = await Promise.all([...read.keys()].map((topic) => client.topic(topic)))
  const starts = await topicOffsets(client, topics, EARLIEST)
  const ends = await topicOffsets(client, topics, LATEST)
  const rows = [...read].flatMap(([topic, partitions]) =>
    Array.from(partitions, (partition) => {
      const place = committed.get(topic)?.get(partition)
      const end = ends.get(topic)?.get(partition) ?? 0
      const lag = end - (place?.offset ?? starts.get(topic)?.get(partition) ?? 0)
      return { topic, partition, place, end, lag }
    }),
  )
  const sorted = inHashMapOrder(rows, ({ topic, partition }) => partitionHash(topic, partition))
  const columns = [
    ['GROUP', widest([groupId])],
    ['TOPIC', widest(rows.map(({ topic }) => topic))],
    ['PARTITION', 10],
  ] as const
  if (!isVerbose) {
    return tableText(
      [...columns, ['OFFSET-LAG', 0]],
      sorted.map(({ topic, partition, lag }) => [groupId, topic, partition, lag]),
    )
  }
  const verbose = ['CURRENT-OFFSET', 'LEADER-EPOCH', 'LOG-END-OFFSET', 'OFFSET-LAG'] as const
  return tableText(
    [...columns, ...verbose.map((name) => [name, MIN_WIDTH] as const)],
    sorted.map(({ topic, partition, place, end, lag }) => {
      const epoch = place === undefined || place.leaderEpoch < 0 ? '-' : place.leaderEpoch
      return [groupId, topic, partition, place?.offset ?? '-', epoch, end, lag]
    }),
  )
}

function partitionsReadBy({ topology, members }: DescribedStreams): Map<string, Set<number>> {
  const read = new Map<string, Set<number>>()
  for (const { subtopologyId, partitions } of members.flatMap(
    (one) => one.assignment.activeTasks,
  )) {
    const found = topology?.subtopologies?.find((each) => each.subtopologyId === subtopologyId)
    const internal = found?.repartitionSourceTopics.map(({ name }) => name) ?? []
    for (const topic of [...(found?.sourceTopics ?? []), ...internal]) {
      read.set(topic, new Set([...(read.get(topic) ?? []), ...partitions]))
    }
  }
  return read
}
