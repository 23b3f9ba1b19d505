// The consumers of each group, as the broker sees them: which topics they have asked for, which
// partitions they were given, and whether they read these. A consumer that has its partitions may
// not read yet: with auto.offset.reset=latest it misses what comes before it has looked up where
// they end.
import type { StreamsGroupHeartbeat } from '../../protocol/api/88-streams-group-heartbeat.ts'
import { errors } from '../../protocol/errors.ts'
import { reader } from '../../protocol/schema/codec.ts'
import type { RequestOf, ResponseOf } from '../../protocol/schema/message.ts'
import {
  ConsumerProtocolAssignment,
  ConsumerProtocolSubscription,
} from '../../protocol/state/blobs.ts'
import { decodeForward } from '../../protocol/state/prefixed.ts'
import { MalformedFrame, Reader } from '../../protocol/wire/reader.ts'
import type { ArrivedRequest } from '../broker/handlers/interceptor.ts'
import type { DescribedMember } from '../client/describe-groups.ts'
import type { Connection } from '../net/connection.ts'
import { readerKey, type Readers } from './readers.ts'

const readSubscription = reader(ConsumerProtocolSubscription, 0)

interface Member {
  readonly group: string
  /** On which it was heard last. */
  connection: Connection
  /** When it was given its partitions. */
  readonly since: number
  /** null: it was given tasks of Kafka Streams, which read what their topology says. */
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
  /** Of LeaveGroup. */
  readonly members?: readonly { readonly memberId: string }[]
}

interface JoinReply {
  readonly errorCode: number
  /** For the leader of the group only. */
  readonly members: readonly { readonly metadata: Uint8Array }[]
}

interface SyncReply {
  readonly errorCode: number
  readonly assignment: Uint8Array
}

/** Of the consumer protocol, which tells only what is new. */
interface ConsumerHeartbeat {
  /** 0 joins; below it the member leaves. */
  readonly memberEpoch: number
  readonly subscribedTopicNames: readonly string[] | null
}

interface ConsumerHeartbeatReply {
  readonly errorCode: number
  /** Members of the first version get their ids from the broker. */
  readonly memberId: string | null
  readonly assignment: {
    readonly topicPartitions: readonly {
      readonly topicId: string
      readonly partitions: readonly number[]
    }[]
  } | null
}

export class GroupMembers {
  readonly #readers: Readers
  readonly #members = new Map<string, Member>()
  /** By group: what the members of its last generation asked for. */
  readonly #subscribed = new Map<string, ReadonlySet<string>>()

  constructor(readers: Readers) {
    this.#readers = readers
  }

  /** Topics that consumers of the group have asked for, whether or not they are still there. */
  topicsOf(group: string): ReadonlySet<string> {
    return this.#subscribed.get(group) ?? new Set()
  }

  /** The groups are deleted. */
  forget(groups: readonly string[]): void {
    for (const group of groups) this.#subscribed.delete(group)
    for (const [id, { group }] of this.#members)
      if (groups.includes(group)) this.#members.delete(id)
  }

  /** Partitions of a member that it has not fetched since it was given them, or since a reset. */
  unreadBy({
    memberId,
    clientId,
    assigned: described,
  }: DescribedMember): readonly Omit<AssignedPartition, 'reader'>[] {
    const member = this.#members.get(memberId)
    if (member === undefined) return []
    const partitions = member.partitions ?? withReaders(clientId, partitionsIn(described))
    return partitions.filter(({ reader }) => {
      // Other groups may share its client id: then as many connections have to fetch. Each group
      // counts once, since a member whose session has ended stays here while its connection lasts.
      const sharing = Array.from(this.#members.values()).filter(
        (one) => one.connection.isServing() && reads(one, reader),
      )
      const groups = new Set([member, ...sharing].map(({ group }) => group))
      return this.#readers.countSince(reader, member.since) < groups.size
    })
  }

  /** Sees a request before it is served, and its reply. */
  look(arrived: ArrivedRequest): ((reply: unknown) => void) | null {
    const { api, request, connection, clientId } = arrived
    const { groupId, memberId, members } = request as GroupRequest
    if (groupId === undefined || memberId === undefined) return null
    if (api.name === 'ConsumerGroupHeartbeat') return this.#beat(arrived, groupId, memberId)
    if (api.name === 'StreamsGroupHeartbeat') return this.#beatOfStreams(arrived)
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
      const partitions = withReaders(clientId, assigned(assignment))
      const since = this.#readers.moment
      this.#members.set(memberId, { group: groupId, connection, since, partitions })
    }
  }

  #beat(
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
      // Each member asks for its own topics; those of members that are gone count no more.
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
      // A pattern says nothing of the topics that it matches.
      this.#subscribe(
        group,
        topics.map(({ topic }) => topic),
      )
      this.#members.set(id, { group, connection, since: this.#readers.moment, partitions })
    }
  }

  #beatOfStreams({ request, connection }: ArrivedRequest): (reply: unknown) => void {
    const { groupId, memberId, memberEpoch, topology } = request as RequestOf<
      typeof StreamsGroupHeartbeat
    >
    if (memberEpoch < 0) this.#members.delete(memberId)
    return (reply) => {
      const { errorCode, activeTasks } = reply as ResponseOf<typeof StreamsGroupHeartbeat>
      if (errorCode !== errors.NONE || memberEpoch < 0) return
      const sources = topology?.subtopologies.flatMap((each) => [
        ...each.sourceTopics,
        ...each.repartitionSourceTopics.map(({ name }) => name),
      ])
      this.#subscribe(groupId, sources ?? [])
      if (activeTasks === null) return
      const since = this.#readers.moment
      this.#members.set(memberId, { group: groupId, connection, since, partitions: null })
    }
  }

  #subscribe(group: string, topics: readonly string[]): void {
    this.#subscribed.set(group, new Set([...this.topicsOf(group), ...topics]))
  }

  #joined(group: string, { errorCode, members }: JoinReply): void {
    if (errorCode !== errors.NONE || members.length === 0) return
    this.#subscribed.set(group, new Set(members.flatMap(({ metadata }) => topicsIn(metadata))))
  }
}

/** The topics in a subscription. In its first version, for the assignors of some clients (kafkajs)
 * name a later one and leave its fields out. */
function topicsIn(metadata: Uint8Array): readonly string[] {
  return readable(() => readSubscription(new Reader(metadata, 2)).topics)
}

/** Both are bytes between clients, which may write what they like. */
function readable<Part>(read: () => readonly Part[]): readonly Part[] {
  try {
    return read()
  } catch (error) {
    if (error instanceof MalformedFrame) return []
    throw error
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

/** The partitions in an assignment of the classic protocol. */
function assigned(
  bytes: Uint8Array,
): readonly { readonly topic: string; readonly partition: number }[] {
  if (bytes.length === 0) return []
  return partitionsIn(
    readable(() => decodeForward(ConsumerProtocolAssignment, bytes).assignedPartitions),
  )
}

function partitionsIn(
  topics: readonly { readonly topic: string; readonly partitions: readonly number[] }[],
): Omit<AssignedPartition, 'reader'>[] {
  return topics.flatMap(({ topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition })),
  )
}

function reads({ partitions }: Member, reader: string): boolean {
  return partitions?.some((one) => one.reader === reader) ?? false
}
