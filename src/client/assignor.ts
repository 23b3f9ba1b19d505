// How the leader of a classic group shares out partitions, and the bytes in which members tell it
// their topics. Knows nothing of joining.
import {
  ConsumerProtocolAssignment,
  ConsumerProtocolSubscription,
} from '../../protocol/state/blobs.ts'
import { decodeFirstVersion, encodePrefixed } from '../../protocol/state/prefixed.ts'

/** Partitions by topic. */
export type Assignment = Map<string, readonly number[]>

export interface Subscriber {
  readonly memberId: string
  readonly topics: readonly string[]
  readonly userData: Uint8Array | null
}

export interface Assignor {
  /** All members of a group need an assignor of this name. */
  readonly name: string
  /** The number in front of subscription and assignment. Their layout is that of version 0 whatever
   * it says, as with kafkajs. */
  readonly version: number
  /** What this member tells the leader besides its topics. */
  userData(): Uint8Array | null
  /** By member id. `counts` has the number of partitions of each subscribed topic that exists. */
  assign(
    members: readonly Subscriber[],
    counts: ReadonlyMap<string, number>,
  ): Promise<ReadonlyMap<string, Assignment>>
  /** After `assign`: what the leader tells a member besides its partitions. Default: no bytes. */
  userDataFor?(memberId: string): Uint8Array
  /** Gets what the leader has told this member, before its join ends. */
  assigned?(userData: Uint8Array | null): void
}

/** Of each topic, neighbouring partitions go to one member. */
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

export function subscriptionBytes(assignor: Assignor, topics: readonly string[]): Buffer {
  const versions = { prefix: assignor.version, version: 0 }
  const draft = { topics, userData: assignor.userData() }
  return encodePrefixed(ConsumerProtocolSubscription, versions, draft)
}

/** Throws MalformedFrame. */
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

/** Throws MalformedFrame. */
export function userDataOf(assignment: Uint8Array): Uint8Array | null {
  if (assignment.length === 0) return null
  return decodeFirstVersion(ConsumerProtocolAssignment, assignment).userData
}

/** Throws MalformedFrame. */
export function assignmentOf(bytes: Uint8Array): Assignment {
  if (bytes.length === 0) return new Map()
  const { assignedPartitions } = decodeFirstVersion(ConsumerProtocolAssignment, bytes)
  return new Map(assignedPartitions.map(({ topic, partitions }) => [topic, partitions]))
}
