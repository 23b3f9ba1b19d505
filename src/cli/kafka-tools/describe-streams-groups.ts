// Implements kafka-streams-groups --describe. It prints the lag, the members and their tasks, or
// the group state, in the same tables as Apache Kafka's tool.
import { inHashMapOrder, partitionHash } from '../../../base/java-map.ts'
import { describeStreamsGroup, type StreamsGroup } from '../../client/admin/describe-groups.ts'
import { offsetLag } from '../../client/admin/lag.ts'
import { groupPositions } from '../../client/admin/positions.ts'
import { type Client, coordinatorOf } from '../../client/index.ts'
import { column, autoWidthColumn, tableText, maxTextWidth } from './columns.ts'
import { checked } from './java-error.ts'
import { allOffsets, EARLIEST, LATEST } from '../../client/admin/topic-offsets.ts'
import { fetchMetadata } from '../../client/admin/retries.ts'

/** Describes one streams group. Rejects if the coordinator returns an error. */
export async function describeStreams(client: Client, groupId: string): Promise<StreamsGroup> {
  return checked(await describeStreamsGroup(client, groupId))
}

interface ViewOptions {
  readonly what: 'offsets' | 'members' | 'state'
  readonly isVerbose: boolean
}

export async function describeStreamsText(
  client: Client,
  groupId: string,
  { what, isVerbose }: ViewOptions,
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

async function stateText(client: Client, group: StreamsGroup, isVerbose: boolean): Promise<string> {
  const { groupId, groupState, groupEpoch, assignmentEpoch, members } = group
  const id = await coordinatorOf(client, groupId)
  const { brokers } = await fetchMetadata(client, [])
  const { host, port } = brokers.find(({ nodeId }) => nodeId === id)!
  const coordinator = `${host}:${port} (${id})`
  const columns = [
    autoWidthColumn('GROUP'),
    autoWidthColumn('COORDINATOR (ID)', 25),
    column('STATE', 25),
    ...(isVerbose ? [column('GROUP-EPOCH', 15), column('TARGET-ASSIGNMENT-EPOCH', 25)] : []),
    column('#MEMBERS'),
  ]
  const epochs = isVerbose ? [groupEpoch, assignmentEpoch] : []
  return tableText(columns, [[groupId, coordinator, groupState, ...epochs, members.length]])
}

type Member = StreamsGroup['members'][number]

function membersText(group: StreamsGroup, isVerbose: boolean): string {
  const { groupId, members, assignmentEpoch, topology } = group
  const lastColumns = [
    autoWidthColumn('PROCESS'),
    autoWidthColumn('CLIENT-ID'),
    column('ASSIGNMENTS'),
  ]
  if (!isVerbose) {
    return tableText(
      [autoWidthColumn('GROUP'), autoWidthColumn('MEMBER'), ...lastColumns],
      members.map((member) => [
        groupId,
        member.memberId,
        member.processId,
        member.clientId,
        tasksText(member.assignment, ''),
      ]),
    )
  }
  const memberWidth = maxTextWidth(members.map(({ memberId }) => memberId))
  // Apache Kafka's tool prints no separator between the topology epoch column and the member
  // column.
  const epochAndMember = (epoch: string, member: string): string =>
    epoch.padEnd(15) + member.padEnd(memberWidth)
  return tableText(
    [
      autoWidthColumn('GROUP'),
      column('TARGET-ASSIGNMENT-EPOCH', 25),
      column(epochAndMember('TOPOLOGY-EPOCH', 'MEMBER')),
      column('MEMBER-PROTOCOL', 15),
      column('MEMBER-EPOCH', 15),
      ...lastColumns,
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
  group: StreamsGroup,
  isVerbose: boolean,
): Promise<string> {
  const { groupId } = group
  const committed = await groupPositions(client, { group: groupId, type: 'streams' })
  const read = partitionsReadBy(group)
  const topics = await Promise.all([...read.keys()].map((topic) => client.topic(topic)))
  const starts = await allOffsets(client, topics, EARLIEST)
  const ends = await allOffsets(client, topics, LATEST)
  const rows = [...read].flatMap(([topic, partitions]) =>
    Array.from(partitions, (partition) => {
      const place = committed.get(topic)?.get(partition)
      const end = ends.get(topic)?.get(partition) ?? 0
      const lag = offsetLag(place?.offset ?? starts.get(topic)?.get(partition) ?? 0, end)
      return { topic, partition, place, end, lag }
    }),
  )
  const sorted = inHashMapOrder(rows, ({ topic, partition }) => partitionHash(topic, partition))
  const columns = [
    column('GROUP', maxTextWidth([groupId])),
    autoWidthColumn('TOPIC'),
    column('PARTITION', 10),
  ]
  if (!isVerbose) {
    return tableText(
      [...columns, column('OFFSET-LAG')],
      sorted.map(({ topic, partition, lag }) => [groupId, topic, partition, lag]),
    )
  }
  const verbose = ['CURRENT-OFFSET', 'LEADER-EPOCH', 'LOG-END-OFFSET', 'OFFSET-LAG'] as const
  return tableText(
    [...columns, ...verbose.map((name) => column(name, 15))],
    sorted.map(({ topic, partition, place, end, lag }) => {
      const { offset = '-', leaderEpoch = -1 } = place ?? {}
      return [groupId, topic, partition, offset, leaderEpoch < 0 ? '-' : leaderEpoch, end, lag]
    }),
  )
}

function partitionsReadBy({ topology, members }: StreamsGroup): Map<string, Set<number>> {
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
