// Tracks the consumers of each group from their requests: their subscriptions, their assignments,
// and whether they have started fetching. A consumer may have an assignment but no position yet.
// With auto.offset.reset=latest it then misses records that arrive before it looks up the end
// offset.
import type { StreamsGroupHeartbeat } from '../../../protocol/api/88-streams-group-heartbeat.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseOf } from '../../../protocol/schema/message.ts'
import { assignedTopics, subscribedTopics } from '../../../protocol/state/subscription.ts'
import type { ArrivedRequest } from '../../broker/handlers/interceptor.ts'
import type { DescribedMember } from '../../client/describe-groups.ts'
import type { Connection } from '../../net/connection.ts'
import { readerKey, type ConsumerPositions } from './consumer-positions.ts'

export interface GroupMember {
  readonly group: string
  readonly memberId: string
  readonly clientId: string
  readonly protocol: 'classic' | 'consumer' | 'streams'
  /** The connection of the member's most recent group request. */
  connection: Connection
  /** The value of `ConsumerPositions.moment` when the member received its assignment. */
  readonly since: number
  /**
   * The assigned partitions. null for a member of a streams group, which is assigned tasks instead.
   */
  readonly partitions: readonly AssignedPartition[] | null
}

interface AssignedPartition {
  readonly topic: string
  readonly partition: number
  readonly reader: string
}

interface GroupRequest {
  readonly groupId?: string
  readonly memberId?: string
  /** Present in LeaveGroup requests. */
  readonly members?: readonly { readonly memberId: string }[]
}

interface JoinReply {
  readonly errorCode: number
  /** Only the group leader receives the members. */
  readonly members: readonly { readonly metadata: Uint8Array }[]
}

interface SyncReply {
  readonly errorCode: number
  readonly assignment: Uint8Array
}

/** A heartbeat of the consumer protocol, which carries only the fields that changed. */
interface ConsumerHeartbeat {
  /** 0 means that the member joins, and a negative value that it leaves. */
  readonly memberEpoch: number
  readonly subscribedTopicNames: readonly string[] | null
}

interface ConsumerHeartbeatReply {
  readonly errorCode: number
  /** In version 0, the broker assigns the member ID. */
  readonly memberId: string | null
  readonly assignment: {
    readonly topicPartitions: readonly {
      readonly topicId: string
      readonly partitions: readonly number[]
    }[]
  } | null
}

export class GroupMembers {
  readonly #readers: ConsumerPositions
  readonly #members = new Map<string, GroupMember>()
  /**
   * For each group, the topics that its members subscribed to. A classic group's set is replaced
   * with each generation, whereas the other protocols add to the set.
   */
  readonly #subscribed = new Map<string, ReadonlySet<string>>()

  constructor(readers: ConsumerPositions) {
    this.#readers = readers
  }

  /**
   * Returns the topics that the group's consumers subscribed to, even if those consumers have left.
   */
  topicsOf(group: string): ReadonlySet<string> {
    return this.#subscribed.get(group) ?? new Set()
  }

  /** Returns the connected members of a group. Some of them may have been removed from it. */
  inGroup(group: string): GroupMember[] {
    return this.#connected().filter((member) => member.group === group)
  }

  /** Like `inGroup`, but returns the members that have this client ID, in any group. */
  withClientId(clientId: string | null): GroupMember[] {
    return this.#connected().filter((member) => member.clientId === (clientId ?? ''))
  }

  /** Like `inGroup`, but returns the members of all groups that subscribe to the topic. */
  subscribersOf(topic: string): GroupMember[] {
    return this.#connected().filter(({ group }) => this.topicsOf(group).has(topic))
  }

  #connected(): GroupMember[] {
    return Array.from(this.#members.values()).filter(({ connection }) => connection.isServing())
  }

  #assign(member: Omit<GroupMember, 'clientId' | 'since'>): void {
    const clientId = member.connection.clientId ?? ''
    this.#members.set(member.memberId, { ...member, clientId, since: this.#readers.moment })
  }

  /** Forgets the members and groups without a connection, if there are more than `max`. */
  forgetDisconnected(max: number): void {
    if (this.#members.size <= max && this.#subscribed.size <= max) return
    for (const [id, { connection }] of this.#members)
      if (!connection.isServing()) this.#members.delete(id)
    const groups = new Set(Array.from(this.#members.values(), ({ group }) => group))
    for (const group of this.#subscribed.keys())
      if (!groups.has(group)) this.#subscribed.delete(group)
  }

  /** Forgets groups that were deleted. */
  forget(groups: readonly string[]): void {
    for (const group of groups) this.#subscribed.delete(group)
    for (const [id, { group }] of this.#members)
      if (groups.includes(group)) this.#members.delete(id)
  }

  /**
   * Returns the partitions that a member has not fetched since their assignment or since the last
   * reset.
   */
  unreadBy({
    memberId,
    clientId,
    assigned: described,
  }: DescribedMember): readonly Omit<AssignedPartition, 'reader'>[] {
    const member = this.#members.get(memberId)
    if (member === undefined) return []
    const partitions = member.partitions ?? withReaders(clientId, partitionsIn(described))
    return partitions.filter(({ reader }) => {
      // If several groups share a client ID, one connection per group must have fetched. Groups are
      // counted instead of members, because an expired member stays in the map while its connection
      // is open.
      const sharing = Array.from(this.#members.values()).filter(
        (one) => one.connection.isServing() && reads(one, reader),
      )
      const groups = new Set([member, ...sharing].map(({ group }) => group))
      return this.#readers.countSince(reader, member.since) < groups.size
    })
  }

  /**
   * Observes a request before it is handled. Returns a callback for its response, if that is
   * needed.
   */
  observe(arrived: ArrivedRequest): ((reply: unknown) => void) | null {
    const { api, request, connection, clientId } = arrived
    const { groupId, memberId, members } = request as GroupRequest
    if (groupId === undefined || memberId === undefined) return null
    if (api.name === 'ConsumerGroupHeartbeat')
      return this.#consumerHeartbeat(arrived, groupId, memberId)
    if (api.name === 'StreamsGroupHeartbeat') return this.#streamsHeartbeat(arrived)
    if (api.name === 'LeaveGroup') {
      for (const one of [{ memberId }, ...(members ?? [])]) this.#members.delete(one.memberId)
      return null
    }
    const known = this.#members.get(memberId)
    if (known !== undefined) known.connection = connection
    if (api.name === 'JoinGroup') {
      if ((request as { protocolType: string }).protocolType !== 'consumer') return null
      return (reply) => this.#joined(groupId, reply as JoinReply)
    }
    if (api.name !== 'SyncGroup') return null
    return (reply) => {
      const { errorCode, assignment } = reply as SyncReply
      if (errorCode !== errors.NONE) return
      const partitions = withReaders(clientId, partitionsIn(assignedTopics(assignment)))
      this.#assign({ group: groupId, memberId, protocol: 'classic', connection, partitions })
    }
  }

  #consumerHeartbeat(
    { request, connection, clientId, topicName }: ArrivedRequest,
    group: string,
    asked: string,
  ): (reply: unknown) => void {
    const { memberEpoch, subscribedTopicNames } = request as ConsumerHeartbeat
    if (memberEpoch < 0) this.#members.delete(asked)
    const known = this.#members.get(asked)
    if (known !== undefined) known.connection = connection
    return (reply) => {
      const { errorCode, memberId, assignment } = reply as ConsumerHeartbeatReply
      const id = memberId ?? asked
      if (errorCode === errors.UNKNOWN_MEMBER_ID || errorCode === errors.FENCED_MEMBER_EPOCH) {
        this.#members.delete(id)
      }
      if (errorCode !== errors.NONE || memberEpoch < 0) return
      // Subscriptions accumulate across members, so start over when the first member joins an empty
      // group.
      const members = Array.from(this.#members.values())
      if (memberEpoch === 0 && !members.some((one) => one.group === group)) {
        this.#subscribed.delete(group)
      }
      this.#subscribe(group, subscribedTopicNames ?? [])
      if (assignment === null) return
      const topics = assignment.topicPartitions.flatMap(({ topicId, partitions }) => {
        const topic = topicName(topicId)
        return topic === undefined ? [] : [{ topic, partitions }]
      })
      const partitions = withReaders(
        clientId,
        topics.flatMap((one) =>
          one.partitions.map((each) => ({ topic: one.topic, partition: each })),
        ),
      )
      // A subscription by pattern names no topics, so also record the assigned ones.
      this.#subscribe(
        group,
        topics.map(({ topic }) => topic),
      )
      this.#assign({ group, memberId: id, protocol: 'consumer', connection, partitions })
    }
  }

  #streamsHeartbeat({ request, connection }: ArrivedRequest): (reply: unknown) => void {
    const { groupId, memberId, memberEpoch, topology } = request as RequestOf<
      typeof StreamsGroupHeartbeat
    >
    if (memberEpoch < 0) this.#members.delete(memberId)
    const known = this.#members.get(memberId)
    if (known !== undefined) known.connection = connection
    return (reply) => {
      const { errorCode, activeTasks } = reply as ResponseOf<typeof StreamsGroupHeartbeat>
      if (errorCode !== errors.NONE || memberEpoch < 0) return
      const sources = topology?.subtopologies.flatMap((each) => [
        ...each.sourceTopics,
        ...each.repartitionSourceTopics.map(({ name }) => name),
      ])
      this.#subscribe(groupId, sources ?? [])
      if (activeTasks === null) return
      this.#assign({ group: groupId, memberId, protocol: 'streams', connection, partitions: null })
    }
  }

  #subscribe(group: string, topics: readonly string[]): void {
    this.#subscribed.set(group, new Set([...this.topicsOf(group), ...topics]))
  }

  #joined(group: string, { errorCode, members }: JoinReply): void {
    if (errorCode !== errors.NONE || members.length === 0) return
    this.#subscribed.set(
      group,
      new Set(members.flatMap(({ metadata }) => subscribedTopics(metadata))),
    )
  }
}

function withReaders(
  clientId: string | null,
  partitions: readonly Omit<AssignedPartition, 'reader'>[],
): AssignedPartition[] {
  return partitions.map((one) => {
    return { ...one, reader: readerKey(clientId, one.topic, one.partition) }
  })
}

function partitionsIn(
  topics: readonly { readonly topic: string; readonly partitions: readonly number[] }[],
): Omit<AssignedPartition, 'reader'>[] {
  return topics.flatMap(({ topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition })),
  )
}

function reads({ partitions }: GroupMember, reader: string): boolean {
  return partitions?.some((one) => one.reader === reader) ?? false
}
