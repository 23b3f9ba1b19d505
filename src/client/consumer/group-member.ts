// A consumer group member that uses the classic protocol. It joins the group, assigns the
// partitions if it is the leader, and leaves. The caller must send heartbeats on time and call
// `join` again when a heartbeat returns false. Samsa's tools use this protocol by default, because
// brokers before Apache Kafka 4.0 support no other.
import { Backoff } from '../../../base/retry.ts'
import { JoinGroup } from '../../../protocol/api/11-join-group.ts'
import { Heartbeat } from '../../../protocol/api/12-heartbeat.ts'
import { LeaveGroup } from '../../../protocol/api/13-leave-group.ts'
import { SyncGroup } from '../../../protocol/api/14-sync-group.ts'
import { errorFacts, errorName, errors } from '../../../protocol/errors.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import {
  type Assignment,
  assignmentBytes,
  assignmentOf,
  type Assignor,
  RANGE,
  subscriberOf,
  subscriptionBytes,
  userDataOf,
} from './assignor.ts'
import type { Client } from '../client.ts'
import { KafkaError } from '../errors.ts'
import type { ConsumerGroupMetadata } from '../admin/group-offsets.ts'
import { Coordinator } from '../connection/coordinator.ts'

export const SESSION_TIMEOUT_MS = 45_000
const REBALANCE_TIMEOUT_MS = 300_000
/**
 * Extra time to wait for a JoinGroup response, which the coordinator can delay for the whole
 * rebalance timeout.
 */
const JOIN_LAPSE_MS = 5000
/** The first version of LeaveGroup that accepts a list of members. */
const BATCHED_LEAVE_VERSION = 3

/** Error codes that mean the group is rebalancing or has rebalanced, so the member must rejoin. */
export const REBALANCE_ERRORS: readonly number[] = [
  errors.REBALANCE_IN_PROGRESS,
  errors.ILLEGAL_GENERATION,
  errors.UNKNOWN_MEMBER_ID,
]

export interface GroupMemberOptions {
  /** The group.instance.id of a static member, which keeps its partitions when it is closed. */
  readonly instanceId?: string | undefined
  /** The session.timeout.ms. Default: 45,000, as in the Java consumer. */
  readonly sessionTimeoutMs?: number | undefined
  /** How long the group waits for this member to rejoin, in milliseconds. Default: 300,000. */
  readonly rebalanceTimeoutMs?: number | undefined
  /** The partition assignor. Default: range. */
  readonly assignor?: Assignor | undefined
  /** Further assignors to offer, for a group whose other members lack `assignor`. */
  readonly fallbackAssignors?: readonly Assignor[]
}

export class GroupMember {
  readonly #client: Client
  readonly #groupId: string
  readonly #instanceId: string | null
  readonly #sessionTimeoutMs: number
  readonly #rebalanceTimeoutMs: number
  readonly #offered: readonly Assignor[]
  #assignor: Assignor
  readonly #coordinator: Coordinator
  #topics: readonly string[]
  #nodeId = -1
  #memberId = ''
  #generationId = -1
  #lastErrorCode: number = errors.NONE
  /**
   * Set only on the group leader. It holds the topics of all members and their partition counts at
   * the time of the assignment.
   */
  #assignedFrom:
    | { readonly topics: string[]; readonly counts: ReadonlyMap<string, number> }
    | undefined

  constructor(
    client: Client,
    groupId: string,
    topics: readonly string[],
    options: GroupMemberOptions = {},
  ) {
    this.#client = client
    this.#sessionTimeoutMs = options.sessionTimeoutMs ?? SESSION_TIMEOUT_MS
    this.#rebalanceTimeoutMs = options.rebalanceTimeoutMs ?? REBALANCE_TIMEOUT_MS
    this.#assignor = options.assignor ?? RANGE
    this.#offered = [...new Set([this.#assignor, ...(options.fallbackAssignors ?? [])])]
    this.#coordinator = new Coordinator(client, 'group', groupId)
    this.#groupId = groupId
    this.#instanceId = options.instanceId ?? null
    this.#topics = topics
  }

  /**
   * The node id of the coordinator that received the last request, or -1 before the first request.
   */
  get coordinator(): number {
    return this.#nodeId
  }

  /** Returns the member id and generation to send with offset commits. */
  committer(): ConsumerGroupMetadata {
    return { memberId: this.#memberId, generationId: this.#generationId }
  }

  /** Changes the subscription. The change takes effect at the next join. */
  subscribe(topics: readonly string[]): void {
    this.#topics = topics
  }

  /**
   * Joins the group and resolves with this member's assignment once all members have joined.
   * Rejects with KafkaError, PeerError or ClientError. If the coordinator keeps asking the member
   * to retry for the whole request timeout, the error is the retriable REQUEST_TIMED_OUT.
   */
  async join(): Promise<Assignment> {
    const { clock, requestTimeoutMs } = this.#client
    let backoff: Backoff | undefined
    do {
      const joined = await this.#sendJoin()
      const assignment = joined === undefined ? undefined : await this.#sync(joined)
      if (assignment !== undefined) return assignment
      // The timeout starts after the first attempt, which can take a whole rebalance timeout.
      backoff ??= new Backoff(clock, { timeoutMs: requestTimeoutMs })
    } while (await backoff.wait())
    const what = `Failed to join group ${this.#groupId} (last error: ${errorName(this.#lastErrorCode)})`
    throw new KafkaError(errors.REQUEST_TIMED_OUT, what)
  }

  async #sendJoin(): Promise<ResponseOf<typeof JoinGroup> | undefined> {
    const draft = {
      groupId: this.#groupId,
      sessionTimeoutMs: this.#sessionTimeoutMs,
      rebalanceTimeoutMs: this.#rebalanceTimeoutMs,
      memberId: this.#memberId,
      groupInstanceId: this.#instanceId,
      protocolType: 'consumer',
      protocols: this.#offered.map((assignor) => ({
        name: assignor.name,
        metadata: subscriptionBytes(assignor, this.#topics),
      })),
    }
    const timeoutMs = this.#rebalanceTimeoutMs + JOIN_LAPSE_MS
    const response = await this.#send((to) =>
      this.#client.send(JoinGroup, draft, { to, timeoutMs }),
    )
    // The first response only provides the member id to join with.
    if (response.errorCode === errors.MEMBER_ID_REQUIRED) {
      this.#memberId = response.memberId
      return this.#sendJoin()
    }
    if (this.#hasToRejoin(response.errorCode)) return undefined
    this.#memberId = response.memberId
    this.#generationId = response.generationId
    this.#assignor =
      this.#offered.find(({ name }) => name === response.protocolName) ?? this.#assignor
    return response
  }

  async #sync(joined: ResponseOf<typeof JoinGroup>): Promise<Assignment | undefined> {
    const leads = joined.leader === this.#memberId && !joined.skipAssignment
    this.#assignedFrom = undefined
    const draft = {
      groupId: this.#groupId,
      memberId: this.#memberId,
      groupInstanceId: this.#instanceId,
      generationId: this.#generationId,
      protocolType: 'consumer',
      protocolName: joined.protocolName,
      assignments: leads ? await this.#assign(joined.members) : [],
    }
    const response = await this.#send((to) => this.#client.send(SyncGroup, draft, { to }))
    if (this.#hasToRejoin(response.errorCode)) return undefined
    const assignment = assignmentOf(response.assignment)
    this.#assignor.assigned?.(userDataOf(response.assignment))
    return assignment
  }

  async #assign(
    joined: ResponseOf<typeof JoinGroup>['members'],
  ): Promise<{ memberId: string; assignment: Uint8Array }[]> {
    const members = joined.map(({ memberId, metadata }) => subscriberOf(memberId, metadata))
    const topics = [...new Set(members.flatMap((member) => member.topics))]
    const counts = await this.#partitionCounts(topics)
    this.#assignedFrom = { topics, counts }
    const shares = await this.#assignor.assign(members, counts)
    return Array.from(shares, ([memberId, share]) => {
      const userData = this.#assignor.userDataFor?.(memberId)
      return { memberId, assignment: assignmentBytes(this.#assignor, share, userData) }
    })
  }

  async #partitionCounts(names: readonly string[]): Promise<Map<string, number>> {
    const { topics } = await this.#client.metadata(names)
    const found = topics.filter(({ errorCode }) => errorCode === errors.NONE)
    return new Map(found.map(({ name, partitions }) => [name!, partitions.length]))
  }

  /**
   * Returns true if this member is the leader and a subscribed topic did not exist when it computed
   * the assignment.
   */
  hasMissingTopics(): boolean {
    return (
      this.#assignedFrom !== undefined &&
      this.#assignedFrom.counts.size < this.#assignedFrom.topics.length
    )
  }

  /**
   * Returns true if this member is the leader and the partition counts have changed since the
   * assignment. It must then rejoin.
   */
  async isOutdated(): Promise<boolean> {
    if (this.#assignedFrom === undefined) return false
    const { topics, counts } = this.#assignedFrom
    const now = await this.#partitionCounts(topics)
    return topics.some((topic) => now.get(topic) !== counts.get(topic))
  }

  /**
   * Sends a heartbeat. Returns false if the caller must call `join` again, because the group is
   * rebalancing or has removed the member. Rejects with KafkaError, PeerError or ClientError. The
   * error is retriable while no coordinator is available, and the member then keeps its partitions.
   */
  async heartbeat(): Promise<boolean> {
    const draft = {
      groupId: this.#groupId,
      memberId: this.#memberId,
      groupInstanceId: this.#instanceId,
      generationId: this.#generationId,
    }
    const timeoutMs = Math.min(this.#client.requestTimeoutMs, this.#sessionTimeoutMs)
    const response = await this.#send((to) =>
      this.#client.send(Heartbeat, draft, { to, timeoutMs }),
    )
    if (isRetriable(response.errorCode))
      throw new KafkaError(response.errorCode, `group ${this.#groupId}`)
    return !this.#hasToRejoin(response.errorCode)
  }

  /**
   * Leaves the group without retrying. If the request fails, the coordinator removes the member
   * when its session expires. Pass another `client` if the member's own connection is blocked by a
   * pending JoinGroup.
   */
  async leave({ client = this.#client } = {}): Promise<void> {
    if (this.#memberId === '') return
    const member = { groupId: this.#groupId, memberId: this.#memberId }
    this.#memberId = ''
    if (this.#instanceId === null) await leaveGroup(client, this.#nodeId, member)
  }

  /**
   * Sends a request to the coordinator once. If the request throws or returns a retriable error
   * code, the next request looks up the coordinator again.
   */
  async #send<Response extends { readonly errorCode: number }>(
    send: (to: number) => Promise<Response>,
  ): Promise<Response> {
    try {
      this.#nodeId = await this.#coordinator.find()
      const response = await send(this.#nodeId)
      if (isRetriable(response.errorCode)) this.#resetCoordinator()
      return response
    } catch (error) {
      this.#resetCoordinator()
      throw error
    }
  }

  #resetCoordinator(): void {
    this.#coordinator.invalidate()
    this.#client.rotateBroker()
  }

  /**
   * Returns whether the error code requires the member to rejoin. Throws KafkaError if rejoining
   * would not help.
   */
  #hasToRejoin(errorCode: number): boolean {
    if (errorCode === errors.NONE) return false
    this.#lastErrorCode = errorCode
    // The member id is kept after ILLEGAL_GENERATION, because the group would otherwise wait for
    // the abandoned id to rejoin.
    if (errorCode === errors.UNKNOWN_MEMBER_ID) this.#memberId = ''
    if (REBALANCE_ERRORS.includes(errorCode) || isRetriable(errorCode)) return true
    throw new KafkaError(errorCode, `group ${this.#groupId}`)
  }
}

/** Sends LeaveGroup for one member to its coordinator, in the format of the negotiated version. */
export async function leaveGroup(
  client: Client,
  to: number,
  {
    groupId,
    memberId,
    instanceId: groupInstanceId = null,
  }: { readonly groupId: string; readonly memberId: string; readonly instanceId?: string | null },
): Promise<{ readonly errorCode: number }> {
  const link = await client.link(to)
  const takesMany = (link.version(LeaveGroup) ?? 0) >= BATCHED_LEAVE_VERSION
  const draft = takesMany
    ? { groupId, members: [{ memberId, groupInstanceId }] }
    : { groupId, memberId }
  return link.call({ api: LeaveGroup, draft })
}

function isRetriable(errorCode: number): boolean {
  return errorFacts(errorCode)?.retriable === true
}
