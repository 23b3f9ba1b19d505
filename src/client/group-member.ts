// One member of a consumer group, in the classic protocol: joins, shares the partitions out when it
// is the leader, and leaves. The caller sends heartbeats in time, and joins again when one says so.
// Samsa's programs use this protocol unless they are told otherwise, for brokers before Apache
// Kafka 4.0 know no other.
import { JoinGroup } from '../../protocol/api/11-join-group.ts'
import { Heartbeat } from '../../protocol/api/12-heartbeat.ts'
import { LeaveGroup } from '../../protocol/api/13-leave-group.ts'
import { SyncGroup } from '../../protocol/api/14-sync-group.ts'
import { errors } from '../../protocol/errors.ts'
import type { ResponseOf } from '../../protocol/schema/message.ts'
import {
  ConsumerProtocolAssignment,
  ConsumerProtocolSubscription,
} from '../../protocol/state/blobs.ts'
import { decodeForward, encodeVersioned } from '../../protocol/state/prefixed.ts'
import { coordinatorOf } from './admin.ts'
import type { Client } from './client.ts'
import { KafkaError } from './errors.ts'
import type { Committer } from './group-offsets.ts'

const SESSION_TIMEOUT_MS = 45_000
const REBALANCE_TIMEOUT_MS = 300_000
const RETRY_MS = 100

/** Partitions by topic. */
export type Assignment = Map<string, readonly number[]>

export interface GroupMemberOptions {
  /** Default 45,000, as of other clients. */
  readonly sessionTimeoutMs?: number
}

export class GroupMember {
  readonly #client: Client
  readonly #groupId: string
  readonly #topics: readonly string[]
  readonly #sessionTimeoutMs: number
  #coordinator = -1
  #memberId = ''
  #generationId = -1

  constructor(
    client: Client,
    groupId: string,
    topics: readonly string[],
    options: GroupMemberOptions = {},
  ) {
    this.#client = client
    this.#sessionTimeoutMs = options.sessionTimeoutMs ?? SESSION_TIMEOUT_MS
    this.#groupId = groupId
    this.#topics = topics
  }

  /** The node that gets its heartbeats; -1 while it knows none. */
  get coordinator(): number {
    return this.#coordinator
  }

  /** For commits of this member. */
  committer(): Committer {
    return { memberId: this.#memberId, generationId: this.#generationId }
  }

  /** Resolves with what this member is to read, when all members have joined. Rejects with
   * KafkaError. */
  async join(): Promise<Assignment> {
    for (;;) {
      this.#coordinator = await coordinatorOf(this.#client, this.#groupId)
      const joined = await this.#ask()
      const assignment = joined === undefined ? undefined : await this.#sync(joined)
      if (assignment !== undefined) return assignment
      await this.#client.sleep(RETRY_MS)
    }
  }

  async #ask(): Promise<ResponseOf<typeof JoinGroup> | undefined> {
    const metadata = encodeVersioned(ConsumerProtocolSubscription, 0, { topics: this.#topics })
    const draft = {
      groupId: this.#groupId,
      sessionTimeoutMs: this.#sessionTimeoutMs,
      rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
      memberId: this.#memberId,
      protocolType: 'consumer',
      protocols: [{ name: 'range', metadata }],
    }
    const to = this.#coordinator
    const timeoutMs = REBALANCE_TIMEOUT_MS
    const reply = await this.#client.send(JoinGroup, draft, { to, timeoutMs })
    // The first answer gives the id with which to join.
    if (reply.errorCode === errors.MEMBER_ID_REQUIRED) {
      this.#memberId = reply.memberId
      return this.#ask()
    }
    if (this.#hasToRejoin(reply.errorCode)) return undefined
    this.#memberId = reply.memberId
    this.#generationId = reply.generationId
    return reply
  }

  async #sync(joined: ResponseOf<typeof JoinGroup>): Promise<Assignment | undefined> {
    const leads = joined.leader === this.#memberId && !joined.skipAssignment
    const draft = {
      groupId: this.#groupId,
      memberId: this.#memberId,
      generationId: this.#generationId,
      protocolType: 'consumer',
      protocolName: joined.protocolName,
      assignments: leads ? await this.#share(joined.members) : [],
    }
    const reply = await this.#client.send(SyncGroup, draft, { to: this.#coordinator })
    if (this.#hasToRejoin(reply.errorCode)) return undefined
    if (reply.assignment.length === 0) return new Map()
    const { assignedPartitions } = decodeForward(ConsumerProtocolAssignment, reply.assignment)
    return new Map(assignedPartitions.map(({ topic, partitions }) => [topic, partitions]))
  }

  /** The range assignor: of each topic, neighbouring partitions go to one member. */
  async #share(
    members: ResponseOf<typeof JoinGroup>['members'],
  ): Promise<{ memberId: string; assignment: Uint8Array }[]> {
    const shares = new Map(members.map(({ memberId }) => [memberId, new Map<string, number[]>()]))
    const subscribers = new Map<string, string[]>()
    for (const { memberId, metadata } of members) {
      for (const topic of decodeForward(ConsumerProtocolSubscription, metadata).topics) {
        subscribers.set(topic, [...(subscribers.get(topic) ?? []), memberId])
      }
    }
    for (const [topic, ids] of subscribers) {
      const { partitions } = await this.#client.topic(topic, true)
      const indexes = partitions.map((each) => each.partitionIndex).sort((a, b) => a - b)
      const sorted = ids.sort()
      const least = Math.floor(indexes.length / sorted.length)
      const more = indexes.length % sorted.length
      for (const [i, id] of sorted.entries()) {
        const taken = indexes.splice(0, least + (i < more ? 1 : 0))
        if (taken.length > 0) shares.get(id)!.set(topic, taken)
      }
    }
    return Array.from(shares, ([memberId, topics]) => {
      const assignedPartitions = Array.from(topics, ([topic, partitions]) => ({
        topic,
        partitions,
      }))
      const assignment = encodeVersioned(ConsumerProtocolAssignment, 0, { assignedPartitions })
      return { memberId, assignment }
    })
  }

  /** False when the group shares out anew: join again. Rejects with KafkaError. */
  async heartbeat(): Promise<boolean> {
    const draft = {
      groupId: this.#groupId,
      memberId: this.#memberId,
      generationId: this.#generationId,
    }
    const reply = await this.#client.send(Heartbeat, draft, { to: this.#coordinator })
    return !this.#hasToRejoin(reply.errorCode)
  }

  async leave(): Promise<void> {
    if (this.#memberId === '') return
    const memberId = this.#memberId
    const draft = { groupId: this.#groupId, members: [{ memberId }] }
    await this.#client.send(LeaveGroup, draft, { to: this.#coordinator })
  }

  /** Throws KafkaError for what joining again does not mend. */
  #hasToRejoin(errorCode: number): boolean {
    if (errorCode === errors.NONE) return false
    const isForgotten =
      errorCode === errors.UNKNOWN_MEMBER_ID || errorCode === errors.ILLEGAL_GENERATION
    if (isForgotten) this.#memberId = ''
    const error = new KafkaError(errorCode, `group ${this.#groupId}`)
    if (isForgotten || errorCode === errors.REBALANCE_IN_PROGRESS || error.isRetriable) return true
    throw error
  }
}
