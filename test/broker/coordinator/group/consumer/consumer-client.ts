// Simulates a Java consumer that uses the consumer group protocol (KIP-848). It revokes partitions
// that are no longer assigned to it, reports that in its next heartbeat, and rejoins when it is
// fenced.
import { errors } from '../../../../../protocol/errors.ts'
import type { ConsumerHeartbeatResponse } from '../../../../../src/broker/coordinator/group/messages.ts'
import type { ShardHarness } from '../shard-harness.ts'

export interface ConsumerOptions {
  readonly topics?: readonly string[]
  readonly pattern?: string
  readonly instanceId?: string
  readonly assignor?: string
  readonly groupId?: string
  readonly rebalanceTimeoutMs?: number
  /** If false, the consumer keeps revoked partitions until `release` is called. */
  readonly isPrompt?: boolean
}

export class ConsumerClient {
  memberId: string
  epoch = 0
  connection = 1
  /** The owned partitions as `topicId:partition`, such as `dG9waWM:3`. */
  readonly owned = new Set<string>()
  #wanted: ReadonlySet<string> = new Set()
  /**
   * The partitions reported in the last successful heartbeat. If null, the next heartbeat sends all
   * fields.
   */
  #reported: string | null = null
  #topics: readonly string[] | null
  #hasNewTopics = false
  readonly #bench: ShardHarness
  readonly #options: ConsumerOptions

  constructor(bench: ShardHarness, memberId: string, options: ConsumerOptions = {}) {
    this.#bench = bench
    this.memberId = memberId
    this.#options = options
    this.#topics = options.pattern === undefined ? (options.topics ?? ['orders']) : null
  }

  subscribe(topics: readonly string[]): void {
    this.#topics = topics
    this.#hasNewTopics = true
  }

  /** Sends a heartbeat and returns the response. With `isLost`, drops it and returns undefined. */
  heartbeat(isLost = false): ConsumerHeartbeatResponse | undefined {
    const { instanceId, assignor, pattern, rebalanceTimeoutMs = 60_000 } = this.#options
    const isJoining = this.epoch === 0
    const owned = [...this.owned].sort().join(' ')
    const isWhole = isJoining || this.#reported === null
    const response = this.#bench.now(
      'consumer-heartbeat',
      {
        groupId: this.#options.groupId ?? 'g',
        memberId: this.memberId,
        memberEpoch: this.epoch,
        instanceId: instanceId ?? null,
        rackId: null,
        rebalanceTimeoutMs: isWhole ? rebalanceTimeoutMs : -1,
        subscribedTopicNames: isWhole || this.#hasNewTopics ? [...(this.#topics ?? [])] : null,
        subscribedTopicRegex: isWhole && pattern !== undefined ? pattern : null,
        serverAssignor: isWhole ? (assignor ?? null) : null,
        topicPartitions: isWhole || owned !== this.#reported ? listed(this.owned) : null,
        mayDescribe: () => true,
      },
      { clientId: this.memberId, connection: this.connection },
    )
    if (isLost) {
      this.#reported = null
      return undefined
    }
    this.#hasNewTopics = false
    this.#take(response, owned)
    return response
  }

  #take(response: ConsumerHeartbeatResponse, reported: string): void {
    if (response.errorCode !== errors.NONE) {
      const isOut =
        response.errorCode === errors.FENCED_MEMBER_EPOCH ||
        response.errorCode === errors.UNKNOWN_MEMBER_ID ||
        response.errorCode === errors.GROUP_ID_NOT_FOUND
      if (isOut) this.forget()
      return
    }
    this.epoch = response.memberEpoch
    this.#reported = reported
    if (response.assignment === null) return
    this.#wanted = new Set(
      response.assignment.topicPartitions.flatMap(({ topicId, partitions }) =>
        partitions.map((partition) => `${topicId}:${partition}`),
      ),
    )
    if (this.#options.isPrompt !== false) this.giveUp()
    if ([...this.owned].every((one) => this.#wanted.has(one))) this.#start()
  }

  /** Releases the revoked partitions and takes ownership of the assigned ones. */
  giveUp(): void {
    for (const one of this.owned) if (!this.#wanted.has(one)) this.owned.delete(one)
    this.#start()
  }

  #start(): void {
    for (const one of this.#wanted) this.owned.add(one)
  }

  leave(memberEpoch = -1): ConsumerHeartbeatResponse {
    const response = this.#bench.now('consumer-heartbeat', {
      ...LEAVING,
      groupId: this.#options.groupId ?? 'g',
      memberId: this.memberId,
      memberEpoch,
      instanceId: this.#options.instanceId ?? null,
    })
    this.forget()
    return response
  }

  /** Drops all partitions and resets the epoch, so that the next heartbeat rejoins the group. */
  forget(): void {
    this.epoch = 0
    this.owned.clear()
    this.#wanted = new Set()
    this.#reported = null
  }
}

const LEAVING = {
  rackId: null,
  rebalanceTimeoutMs: -1,
  subscribedTopicNames: null,
  subscribedTopicRegex: null,
  serverAssignor: null,
  topicPartitions: null,
  mayDescribe: () => true,
}

function listed(owned: ReadonlySet<string>): { topicId: string; partitions: number[] }[] {
  const topics = new Map<string, number[]>()
  for (const one of owned) {
    const [id = '', partition] = one.split(':')
    topics.set(id, [...(topics.get(id) ?? []), Number(partition)])
  }
  return Array.from(topics, ([id, partitions]) => ({ topicId: id, partitions }))
}

/** Sends 20 rounds of heartbeats, one second apart, so that the assignment converges. */
export function settle(bench: ShardHarness, consumers: readonly ConsumerClient[]): void {
  for (let round = 0; round < 20; round++) {
    for (const consumer of consumers) consumer.heartbeat()
    bench.clock.advance(1_000)
  }
}
