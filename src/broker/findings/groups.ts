// Follows the requests with which consumers join and leave groups, and passes the events to the
// detectors.
import type { JoinGroup } from '../../../protocol/api/11-join-group.ts'
import type { LeaveGroup } from '../../../protocol/api/13-leave-group.ts'
import type { ConsumerGroupHeartbeat } from '../../../protocol/api/68-consumer-group-heartbeat.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf } from '../../../protocol/schema/message.ts'
import { subscribedTopics } from '../../../protocol/state/subscription.ts'
import type { Shared } from './consumers.ts'
import type { Joining } from './members.ts'
import { MAX_NAME_LENGTH, type Peer } from './peer.ts'
import { TooSlow } from './too-slow.ts'

/** Identifies kafkajs, which sends no software name. No other client uses this assignor name. */
const KAFKAJS_ASSIGNOR = 'RoundRobinAssigner'

export class Groups {
  readonly #shared: Shared
  readonly #tooSlow: TooSlow

  constructor(shared: Shared) {
    this.#shared = shared
    this.#tooSlow = new TooSlow(shared.evidence, shared.partitions)
  }

  joins(peer: Peer, request: RequestOf<typeof JoinGroup>): void {
    const { groupId: group, protocols, sessionTimeoutMs, rebalanceTimeoutMs } = request
    const [protocol] = protocols
    if (request.protocolType !== 'consumer' || protocol === undefined) return
    if (peer.library === 'unknown' && protocol.name === KAFKAJS_ASSIGNOR) peer.library = 'kafkajs'
    this.#join(peer, {
      group,
      topics: subscribedTopics(protocol.metadata),
      sessionTimeoutMs,
      rebalanceTimeoutMs: rebalanceTimeoutMs < 0 ? sessionTimeoutMs : rebalanceTimeoutMs,
    })
  }

  leaves(peer: Peer, { groupId, members }: RequestOf<typeof LeaveGroup>): void {
    this.#leave(peer, groupId, members[0]?.reason ?? null)
  }

  /** A heartbeat of the consumer protocol joins with epoch 0 and leaves with a negative one. */
  heartbeats(peer: Peer, request: RequestOf<typeof ConsumerGroupHeartbeat>): void {
    const { groupId: group, memberEpoch, subscribedTopicNames, rebalanceTimeoutMs } = request
    if (memberEpoch < 0) return this.#leave(peer, group, null)
    if (memberEpoch > 0) {
      if (subscribedTopicNames) this.#shared.members.resubscribe(peer, group, subscribedTopicNames)
      return this.subscribes(peer, subscribedTopicNames)
    }
    const topics = request.subscribedTopicRegex ? null : subscribedTopicNames
    this.#join(peer, { group, topics, sessionTimeoutMs: Infinity, rebalanceTimeoutMs })
  }

  subscribes(peer: Peer, topics: readonly string[] | null): void {
    if (topics !== null) for (const topic of topics) this.#shared.topics.read(peer, topic, false)
  }

  /** Called with the error code of each response to a member. */
  answered(peer: Peer, group: string, errorCode: number, heartbeatIntervalMs = 0): void {
    const member = this.#shared.members.of(peer, group)
    if (member === undefined) return
    if (heartbeatIntervalMs > 0) member.heartbeatIntervalMs = heartbeatIntervalMs
    if (errorCode === errors.UNKNOWN_MEMBER_ID) this.#tooSlow.rejected(member)
    else member.acceptedAt = this.#shared.evidence.clock.monotonic()
  }

  #join(peer: Peer, joining: Joining): void {
    const { members, evidence } = this.#shared
    this.subscribes(peer, joining.topics)
    const names = [joining.group, ...(joining.topics ?? [])]
    if (names.some((name) => name.length > MAX_NAME_LENGTH)) return
    const member = members.of(peer, joining.group)
    if (member !== undefined) this.#tooSlow.rejoins(member, joining)
    members.join(peer, joining, evidence.clock.monotonic())
  }

  #leave(peer: Peer, group: string, reason: string | null): void {
    const member = this.#shared.members.of(peer, group)
    if (member !== undefined) this.#tooSlow.left(member, reason)
  }
}
