// One member of a consumer group in the consumer protocol (KIP-848): the coordinator assigns, and
// the member gives up what it should before others get it. The caller sends heartbeats in time, and
// joins again when one says so, as with a member in the classic protocol.
import { ConsumerGroupHeartbeat } from '../../protocol/api/68-consumer-group-heartbeat.ts'
import { errors } from '../../protocol/errors.ts'
import type { ResponseOf } from '../../protocol/schema/message.ts'
import { coordinatorOf } from './admin.ts'
import type { Assignment } from './assignor.ts'
import type { Client } from './client.ts'
import { KafkaError } from './errors.ts'
import type { Committer } from './group-offsets.ts'
import { isForgotten, JOINING, LEAVING, LEAVING_FOR_A_WHILE } from './member-epochs.ts'

const REBALANCE_TIMEOUT_MS = 300_000
const RETRY_MS = 100

export interface ConsumerProtocolOptions {
  /** Chosen by the member, once for its life: a UUID. */
  readonly memberId: string
  /** Names, or a pattern of RE2 for the names of topics. */
  readonly topics: readonly string[] | { readonly pattern: string }
  /** Of a static member. */
  readonly instanceId?: string
  /** `uniform` or `range`; default: the first of the broker. */
  readonly assignor?: string | undefined
  /** How long the member may take to give up partitions. Default 300,000. */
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
  /** What the coordinator wants the member to own, and it does not own yet. */
  #wanted: readonly OwnedTopic[] | undefined
  /** The coordinator may not know what the member owns. */
  #hasToTell = true
  #intervalMs = 0

  constructor(client: Client, groupId: string, options: ConsumerProtocolOptions) {
    this.#client = client
    this.#groupId = groupId
    this.#options = options
  }

  /** The node that gets its heartbeats; -1 while it knows none. */
  get coordinator(): number {
    return this.#coordinator
  }

  /** For commits of this member. */
  committer(): Committer {
    const { memberId } = this.#options
    return { memberId, generationId: this.#epoch, isOfConsumerProtocol: true }
  }

  /** How long the coordinator lets pass between heartbeats. */
  get intervalMs(): number {
    return this.#intervalMs
  }

  /** The coordinator hears of it with the next heartbeat. */
  subscribe(topics: readonly string[]): void {
    this.#options = { ...this.#options, topics }
    this.#hasToTell = true
  }

  /** Resolves with what this member is to read from now on. The caller reads nothing any more
   * but `keeps`: the coordinator is told so, and gives others what they wait for. Rejects with
   * KafkaError. */
  async join(keeps: Assignment = new Map()): Promise<Assignment> {
    do {
      if (this.#wanted !== undefined) {
        // The caller has to give up more first; the next heartbeat tells it.
        if (!this.#covers(this.#wanted, keeps)) break
        this.#owned = this.#wanted
        this.#wanted = undefined
        this.#hasToTell = true
      }
      await this.#beat()
    } while (this.#epoch === JOINING || this.#wanted !== undefined)
    return this.#named()
  }

  #covers(topics: readonly OwnedTopic[], assignment: Assignment): boolean {
    return [...assignment].every(([name, partitions]) => {
      const topic = topics.find(({ topicId }) => this.#topicNames.get(topicId) === name)
      return partitions.every((partition) => topic?.partitions.includes(partition))
    })
  }

  /** False when the member is to read something else: join again. Rejects with KafkaError. */
  async heartbeat(): Promise<boolean> {
    await this.#beat()
    if (this.#epoch === JOINING || this.#wanted !== undefined) return false
    return !(await this.#learnNames())
  }

  /** After a heartbeat that said false: what the member may go on reading while it joins again. */
  kept(): Assignment {
    const kept: Assignment = new Map()
    const next = this.#wanted ?? this.#owned
    for (const { topicId, partitions } of this.#owned) {
      const wanted = next.find((one) => one.topicId === topicId)?.partitions ?? []
      const both = partitions.filter((partition) => wanted.includes(partition))
      const name = this.#topicNames.get(topicId)
      if (name !== undefined && both.length > 0) kept.set(name, both)
    }
    return kept
  }

  /** Resolves when a coordinator has accepted a heartbeat. Rejects with the last retriable error
   * after the request timeout. */
  async #beat(): Promise<void> {
    const { clock, requestTimeoutMs } = this.#client
    const deadline = clock.monotonic() + requestTimeoutMs
    for (let error = await this.#ask(); error !== null; error = await this.#ask()) {
      if (clock.monotonic() >= deadline) throw error
      await this.#client.sleep(RETRY_MS)
    }
  }

  /** Returns the error if the heartbeat has to be repeated. */
  async #ask(): Promise<KafkaError | null> {
    if (this.#coordinator < 0) this.#coordinator = await coordinatorOf(this.#client, this.#groupId)
    const tells = this.#hasToTell
    this.#hasToTell = false
    let reply: ResponseOf<typeof ConsumerGroupHeartbeat>
    try {
      reply = await this.#send(this.#epoch, tells)
    } catch (error) {
      this.#coordinator = -1
      this.#hasToTell = true
      throw error
    }
    if (reply.errorCode !== errors.NONE) return this.#refused(reply)
    this.#epoch = reply.memberEpoch
    this.#intervalMs = reply.heartbeatIntervalMs
    const wanted = reply.assignment?.topicPartitions
    if (wanted !== undefined) this.#wanted = isSame(wanted, this.#owned) ? undefined : wanted
    return null
  }

  /** A static member may say that it comes back: its partitions wait for it. */
  async leave({ comesBack = false, client = this.#client } = {}): Promise<void> {
    // Also while it joins: the coordinator may have taken it in already.
    if (this.#coordinator < 0) return
    const { memberId, instanceId = null } = this.#options
    const memberEpoch = comesBack ? LEAVING_FOR_A_WHILE : LEAVING
    const draft = { groupId: this.#groupId, memberId, memberEpoch, instanceId }
    this.#beginAgain()
    await client.send(ConsumerGroupHeartbeat, draft, { to: this.#coordinator })
  }

  #beginAgain(): void {
    this.#epoch = JOINING
    this.#owned = []
    this.#wanted = undefined
    this.#hasToTell = true
  }

  #send(memberEpoch: number, tells: boolean): Promise<ResponseOf<typeof ConsumerGroupHeartbeat>> {
    const { memberId, topics, instanceId = null, assignor = null } = this.#options
    const { rebalanceTimeoutMs = REBALANCE_TIMEOUT_MS } = this.#options
    const about = { groupId: this.#groupId, memberId, memberEpoch, instanceId }
    const wish =
      'pattern' in topics
        ? { subscribedTopicRegex: topics.pattern }
        : { subscribedTopicNames: topics }
    const draft = tells
      ? {
          ...about,
          ...wish,
          rebalanceTimeoutMs,
          serverAssignor: assignor,
          topicPartitions: this.#owned,
        }
      : about
    return this.#client.send(ConsumerGroupHeartbeat, draft, { to: this.#coordinator })
  }

  #refused(reply: ResponseOf<typeof ConsumerGroupHeartbeat>): KafkaError | null {
    const { errorCode, errorMessage } = reply
    this.#hasToTell = true
    // A member that is rejected while it joins pauses before the next attempt.
    if (isForgotten(errorCode) && this.#epoch !== JOINING) {
      // Others have its partitions.
      this.#beginAgain()
      return null
    }
    const error = new KafkaError(errorCode, errorMessage ?? `group ${this.#groupId}`)
    if (!error.isRetriable && !isForgotten(errorCode)) throw error
    this.#coordinator = -1
    this.#client.askAnother()
    return error
  }

  async #named(): Promise<Assignment> {
    await this.#learnNames()
    const named: Assignment = new Map()
    for (const { topicId, partitions } of this.#owned) {
      const name = this.#topicNames.get(topicId)
      // One that was deleted since, or is too new for the broker that was asked.
      if (name !== undefined) named.set(name, partitions)
    }
    return named
  }

  /** True when a topic that the member owns has got its name. */
  async #learnNames(): Promise<boolean> {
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
