// A simulated member that uses the consumer protocol (KIP-848). It behaves like Apache Kafka's Java
// consumer but reads no records. It reports its owned partitions only if they have changed or the
// last report may have been lost.
import { ConsumerGroupHeartbeat } from '../../../protocol/api/68-consumer-group-heartbeat.ts'
import { errors } from '../../../protocol/errors.ts'
import {
  JOINING,
  LEAVING,
  LEAVING_TEMPORARILY,
} from '../../../src/client/consumer/member-epochs.ts'
import { REBALANCE_TIMEOUT_MS, type MemberSession } from './member-session.ts'
import { HEARTBEAT_MS } from '../../../src/simulation/simulation-settings.ts'

export interface ConsumerMemberOptions {
  readonly groupId: string
  readonly topic: string
  readonly topicId: string
  readonly memberId: string
  readonly instanceId: string | null
  /** How long the application takes to release partitions. */
  readonly revokeMs: number
}

export class ConsumerMember {
  readonly session: MemberSession
  readonly #options: ConsumerMemberOptions
  #epoch = JOINING
  #needsFullHeartbeat = true

  constructor(session: MemberSession, options: ConsumerMemberOptions) {
    this.session = session
    this.#options = options
    void session.live(() => this.#sendHeartbeat())
  }

  /** Leaves the group. A static member indicates that it will return. */
  leave(): Promise<void> {
    const { groupId, memberId, instanceId } = this.#options
    const memberEpoch = instanceId === null ? LEAVING : LEAVING_TEMPORARILY
    const draft = { groupId, memberId, instanceId, memberEpoch }
    return this.session.leave((link) => link.call({ api: ConsumerGroupHeartbeat, draft }))
  }

  async #sendHeartbeat(): Promise<void> {
    const { groupId, memberId, instanceId, revokeMs } = this.#options
    const { session } = this
    const fullHeartbeat = this.#needsFullHeartbeat ? this.#fullHeartbeatFields() : {}
    const draft = { groupId, memberId, instanceId, memberEpoch: this.#epoch, ...fullHeartbeat }
    // If no response arrives, the flag stays set and the next heartbeat sends the full state.
    this.#needsFullHeartbeat = true
    const { errorCode, memberEpoch, assignment } = await session.request(
      ConsumerGroupHeartbeat,
      draft,
    )
    if (errorCode !== errors.NONE) {
      session.rejected(errorCode)
      this.#epoch = JOINING
      return session.rest(HEARTBEAT_MS)
    }
    this.#epoch = memberEpoch
    const given = assignment?.topicPartitions.flatMap(({ partitions }) => partitions)
    const wanted = given?.sort((a, b) => a - b) ?? session.owned
    this.#needsFullHeartbeat = wanted.join() !== session.owned.join()
    if (session.owned.some((partition) => !wanted.includes(partition))) await session.rest(revokeMs)
    session.renew(wanted)
    if (!this.#needsFullHeartbeat) await session.rest(HEARTBEAT_MS)
  }

  #fullHeartbeatFields() {
    const { topic, topicId } = this.#options
    const partitions = this.session.owned
    return {
      rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
      subscribedTopicNames: [topic],
      topicPartitions: partitions.length === 0 ? [] : [{ topicId, partitions }],
    }
  }
}
