// A group member that uses the consumer protocol (KIP-848). The coordinator computes the
// assignment, and a member must release partitions before other members receive them. As with the
// classic protocol, the caller must send heartbeats on time and call `join` again when a heartbeat
// returns false.
import { Backoff } from '../../../base/retry.ts'
import { ConsumerGroupHeartbeat } from '../../../protocol/api/68-consumer-group-heartbeat.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseOf } from '../../../protocol/schema/message.ts'
import type { Assignment } from './assignor.ts'
import type { Client } from '../client.ts'
import { KafkaError } from '../errors.ts'
import type { ConsumerGroupMetadata } from '../admin/group-offsets.ts'
import { coordinatorOf } from '../connection/coordinator.ts'
import { isMembershipLost, JOINING, LEAVING, LEAVING_TEMPORARILY } from './member-epochs.ts'

const REBALANCE_TIMEOUT_MS = 300_000

export interface ConsumerProtocolOptions {
  /** A UUID that the member generates once and keeps for its lifetime. */
  readonly memberId: string
  /** The topics to subscribe to, as a list of names or an RE2 regular expression. */
  readonly topics: readonly string[] | { readonly pattern: string }
  /** The group.instance.id, which makes this a static member. */
  readonly instanceId?: string | undefined
  /**
   * The server-side assignor to request, `uniform` or `range`. The group uses the assignor that
   * most members request, or the broker's first configured assignor if none is requested.
   */
  readonly assignor?: string | undefined
  /**
   * How long the member may take to release revoked partitions, in milliseconds. Default: 300,000.
   */
  readonly rebalanceTimeoutMs?: number | undefined
}

interface OwnedTopic {
  readonly topicId: string
  readonly partitions: readonly number[]
}

export class ConsumerProtocolMember {
  readonly #client: Client
  readonly #groupId: string
  #options: ConsumerProtocolOptions
  readonly #topicNames = new Map<string, string>()
  #coordinator = -1
  #epoch = JOINING
  #owned: readonly OwnedTopic[] = []
  /** The assignment received from the coordinator, if the member has not applied it yet. */
  #target: readonly OwnedTopic[] | undefined
  /** Whether the next heartbeat must include the subscription and the owned partitions. */
  #needsFullHeartbeat = true
  #intervalMs = 0

  constructor(client: Client, groupId: string, options: ConsumerProtocolOptions) {
    this.#client = client
    this.#groupId = groupId
    this.#options = options
  }

  /** The node id of the group coordinator, or -1 if it is unknown. */
  get coordinator(): number {
    return this.#coordinator
  }

  /** Returns the member id and epoch to send with offset commits. */
  committer(): ConsumerGroupMetadata {
    const { memberId } = this.#options
    return { memberId, generationId: this.#epoch, isOfConsumerProtocol: true }
  }

  /** The heartbeat interval set by the coordinator. */
  get intervalMs(): number {
    return this.#intervalMs
  }

  /** Changes the subscription. The next heartbeat sends it to the coordinator. */
  subscribe(topics: readonly string[]): void {
    this.#options = { ...this.#options, topics }
    this.#needsFullHeartbeat = true
  }

  /**
   * Joins the group or applies a new assignment, and resolves with the member's partitions. The
   * caller must have stopped reading all partitions except `keeps`, because the coordinator may
   * then give the released partitions to other members. Rejects with KafkaError, PeerError or
   * ClientError.
   */
  async join(keeps: Assignment = new Map()): Promise<Assignment> {
    do {
      if (this.#target !== undefined) {
        // The caller must release more partitions first. The next heartbeat reports this by
        // returning false.
        if (!this.#covers(this.#target, keeps)) break
        this.#owned = this.#target
        this.#target = undefined
        this.#needsFullHeartbeat = true
      }
      await this.#sendHeartbeat()
    } while (this.#epoch === JOINING || this.#target !== undefined)
    return this.#assignmentByName()
  }

  #covers(topics: readonly OwnedTopic[], assignment: Assignment): boolean {
    return [...assignment].every(([name, partitions]) => {
      const topic = topics.find(({ topicId }) => this.#topicNames.get(topicId) === name)
      return partitions.every((partition) => topic?.partitions.includes(partition))
    })
  }

  /**
   * Sends a heartbeat. Returns false if the assignment has changed or the member was removed from
   * the group. The caller must then call `join` again. Rejects with KafkaError, PeerError or
   * ClientError.
   */
  async heartbeat(): Promise<boolean> {
    await this.#sendHeartbeat()
    if (this.#epoch === JOINING || this.#target !== undefined) return false
    return !(await this.#resolveTopicNames())
  }

  /**
   * Returns the partitions that the member may keep reading while it rejoins. Call it after
   * `heartbeat` has returned false.
   */
  retainedPartitions(): Assignment {
    const kept: Assignment = new Map()
    const next = this.#target ?? this.#owned
    for (const { topicId, partitions } of this.#owned) {
      const wanted = next.find((one) => one.topicId === topicId)?.partitions ?? []
      const both = partitions.filter((partition) => wanted.includes(partition))
      const name = this.#topicNames.get(topicId)
      if (name !== undefined && both.length > 0) kept.set(name, both)
    }
    return kept
  }

  /**
   * Repeats the heartbeat until the coordinator accepts it or reports that the member was removed.
   * Rejects with the last retriable error after the request timeout.
   */
  async #sendHeartbeat(): Promise<void> {
    const backoff = new Backoff(this.#client.clock, { timeoutMs: this.#client.requestTimeoutMs })
    for (let error = await this.#call(); error !== null; error = await this.#call()) {
      if (!(await backoff.wait())) throw error
    }
  }

  /**
   * Sends one heartbeat. Returns a retriable error if the heartbeat has to be repeated, and null
   * otherwise.
   */
  async #call(): Promise<KafkaError | null> {
    if (this.#coordinator < 0) this.#coordinator = await coordinatorOf(this.#client, this.#groupId)
    const isFull = this.#needsFullHeartbeat
    this.#needsFullHeartbeat = false
    let response: ResponseOf<typeof ConsumerGroupHeartbeat>
    try {
      response = await this.#send(this.#epoch, isFull)
    } catch (error) {
      this.#coordinator = -1
      this.#needsFullHeartbeat = true
      throw error
    }
    if (response.errorCode !== errors.NONE) return this.#handleError(response)
    this.#epoch = response.memberEpoch
    this.#intervalMs = response.heartbeatIntervalMs
    const wanted = response.assignment?.topicPartitions
    if (wanted !== undefined) this.#target = isSame(wanted, this.#owned) ? undefined : wanted
    return null
  }

  /**
   * Leaves the group. A static member can set `comesBack` to keep its partitions reserved until it
   * returns.
   */
  async leave({ comesBack = false, client = this.#client } = {}): Promise<void> {
    // A member that is still joining must leave too, because the coordinator may already have added
    // it.
    if (this.#coordinator < 0) return
    const { memberId, instanceId = null } = this.#options
    const memberEpoch = comesBack ? LEAVING_TEMPORARILY : LEAVING
    const draft = { groupId: this.#groupId, memberId, memberEpoch, instanceId }
    this.#resetState()
    await client.send(ConsumerGroupHeartbeat, draft, { to: this.#coordinator })
  }

  #resetState(): void {
    this.#epoch = JOINING
    this.#owned = []
    this.#target = undefined
    this.#needsFullHeartbeat = true
  }

  #send(memberEpoch: number, isFull: boolean): Promise<ResponseOf<typeof ConsumerGroupHeartbeat>> {
    const { memberId, topics, instanceId = null, assignor = null } = this.#options
    const { rebalanceTimeoutMs = REBALANCE_TIMEOUT_MS } = this.#options
    const about = { groupId: this.#groupId, memberId, memberEpoch, instanceId }
    const subscription =
      'pattern' in topics
        ? { subscribedTopicRegex: topics.pattern }
        : { subscribedTopicNames: topics }
    const draft = isFull
      ? {
          ...about,
          ...subscription,
          rebalanceTimeoutMs,
          serverAssignor: assignor,
          topicPartitions: this.#owned,
        }
      : about
    return this.#client.send(ConsumerGroupHeartbeat, draft, { to: this.#coordinator })
  }

  #handleError(response: ResponseOf<typeof ConsumerGroupHeartbeat>): KafkaError | null {
    const { errorCode, errorMessage } = response
    this.#needsFullHeartbeat = true
    // A member that is rejected while joining takes the retry path below, which waits between
    // attempts.
    if (isMembershipLost(errorCode) && this.#epoch !== JOINING) {
      // The member has lost its partitions, so it rejoins as a new member.
      this.#resetState()
      return null
    }
    const error = new KafkaError(errorCode, errorMessage ?? `group ${this.#groupId}`)
    if (!error.isRetriable && !isMembershipLost(errorCode)) throw error
    this.#coordinator = -1
    this.#client.rotateBroker()
    return error
  }

  async #assignmentByName(): Promise<Assignment> {
    await this.#resolveTopicNames()
    const named: Assignment = new Map()
    for (const { topicId, partitions } of this.#owned) {
      const name = this.#topicNames.get(topicId)
      // The name is unknown if the topic was deleted, or if the broker's metadata does not include
      // it yet.
      if (name !== undefined) named.set(name, partitions)
    }
    return named
  }

  /**
   * Looks up the names of assigned topics that are known only by id. Returns true if it found any.
   */
  async #resolveTopicNames(): Promise<boolean> {
    const unnamed = this.#owned.filter(({ topicId }) => !this.#topicNames.has(topicId))
    if (unnamed.length === 0) return false
    const { topics } = this.#options
    const found = await this.#client.metadata('pattern' in topics ? null : topics)
    for (const { topicId, name } of found.topics) {
      if (name !== null) this.#topicNames.set(topicId, name)
    }
    return unnamed.some(({ topicId }) => this.#topicNames.has(topicId))
  }
}

function isSame(one: readonly OwnedTopic[], other: readonly OwnedTopic[]): boolean {
  const textOf = (topics: readonly OwnedTopic[]): string =>
    topics
      .map(({ topicId, partitions }) => `${topicId}:${partitions.toSorted((a, b) => a - b).join()}`)
      .sort()
      .join(' ')
  return textOf(one) === textOf(other)
}
