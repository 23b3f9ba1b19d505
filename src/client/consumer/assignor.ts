// Partition assignment for classic consumer groups, and the encoding of subscriptions and
// assignments. The counterparts in the Java client are ConsumerPartitionAssignor and
// ConsumerProtocol. Joining the group is handled in group-member.ts.
import {
  ConsumerProtocolAssignment,
  ConsumerProtocolSubscription,
} from '../../../protocol/state/blobs.ts'
import { decodeFirstVersion, encodePrefixed } from '../../../protocol/state/prefixed.ts'

/** Maps each topic name to its assigned partitions. */
export type Assignment = Map<string, readonly number[]>

export interface Subscriber {
  readonly memberId: string
  readonly topics: readonly string[]
  readonly userData: Uint8Array | null
}

export interface Assignor {
  /** The protocol name. All members of a group must use an assignor with the same name. */
  readonly name: string
  /**
   * The version number written at the start of subscriptions and assignments. As in kafkajs, the
   * layout is always that of version 0, regardless of this number.
   */
  readonly version: number
  /** Returns the user data that this member sends to the group leader with its subscription. */
  userData(): Uint8Array | null
  /**
   * Returns the assignment for each member id. `counts` holds the partition count of each
   * subscribed topic that exists.
   */
  assign(
    members: readonly Subscriber[],
    counts: ReadonlyMap<string, number>,
  ): Promise<ReadonlyMap<string, Assignment>>
  /**
   * Returns the user data that the leader sends to a member with its assignment. Called after
   * `assign`. Default: empty.
   */
  userDataFor?(memberId: string): Uint8Array
  /** Called with the user data of this member's assignment, before the join completes. */
  assigned?(userData: Uint8Array | null): void
}

/** The range assignor, which gives each member a contiguous range of each topic's partitions. */
export const RANGE: Assignor = {
  name: 'range',
  version: 0,
  userData: () => null,
  assign(members, counts) {
    const shares = new Map(
      members.map(({ memberId }): [string, Assignment] => [memberId, new Map()]),
    )
    for (const [topic, count] of counts) {
      const subscribers = members.filter(({ topics }) => topics.includes(topic))
      const ids = subscribers.map(({ memberId }) => memberId).sort()
      const left = Array.from({ length: count }, (_, partition) => partition)
      for (const [i, id] of ids.entries()) {
        const taken = left.splice(0, Math.ceil(left.length / (ids.length - i)))
        if (taken.length > 0) shares.get(id)!.set(topic, taken)
      }
    }
    return Promise.resolve(shares)
  },
}

/** The round-robin assignor, which deals out the partitions of all topics in turn. */
export const ROUND_ROBIN: Assignor = {
  ...RANGE,
  name: 'roundrobin',
  assign(members, counts) {
    const sorted = members.toSorted((a, b) => (a.memberId < b.memberId ? -1 : 1))
    const shares = new Map(sorted.map(({ memberId }) => [memberId, new Map<string, number[]>()]))
    let turn = 0
    for (const topic of [...counts.keys()].sort()) {
      for (let partition = 0; partition < counts.get(topic)!; partition++) {
        while (!sorted[turn % sorted.length]!.topics.includes(topic)) turn++
        const share = shares.get(sorted[turn++ % sorted.length]!.memberId)!
        share.set(topic, [...(share.get(topic) ?? []), partition])
      }
    }
    return Promise.resolve(shares)
  },
}

export function subscriptionBytes(assignor: Assignor, topics: readonly string[]): Buffer {
  const versions = { prefix: assignor.version, version: 0 }
  const draft = { topics, userData: assignor.userData() }
  return encodePrefixed(ConsumerProtocolSubscription, versions, draft)
}

/** Decodes a member's subscription. Throws MalformedFrame. */
export function subscriberOf(memberId: string, bytes: Uint8Array): Subscriber {
  const { topics, userData } = decodeFirstVersion(ConsumerProtocolSubscription, bytes)
  return { memberId, topics, userData }
}

export function assignmentBytes(
  { version }: Assignor,
  assignment: Assignment,
  userData: Uint8Array = new Uint8Array(0),
): Buffer {
  const assignedPartitions = Array.from(assignment, ([topic, partitions]) => ({
    topic,
    partitions,
  }))
  const draft = { assignedPartitions, userData }
  return encodePrefixed(ConsumerProtocolAssignment, { prefix: version, version: 0 }, draft)
}

/** Returns the user data of an encoded assignment. Throws MalformedFrame. */
export function userDataOf(assignment: Uint8Array): Uint8Array | null {
  if (assignment.length === 0) return null
  return decodeFirstVersion(ConsumerProtocolAssignment, assignment).userData
}

/** Decodes an assignment. Throws MalformedFrame. */
export function assignmentOf(bytes: Uint8Array): Assignment {
  if (bytes.length === 0) return new Map()
  const { assignedPartitions } = decodeFirstVersion(ConsumerProtocolAssignment, bytes)
  return new Map(assignedPartitions.map(({ topic, partitions }) => [topic, partitions]))
}
