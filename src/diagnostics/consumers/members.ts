// Follows the members of groups, in one form for all group protocols.
import type { JoinGroup } from '../../../protocol/api/11-join-group.ts'
import type { LeaveGroup } from '../../../protocol/api/13-leave-group.ts'
import type { ConsumerGroupHeartbeat } from '../../../protocol/api/68-consumer-group-heartbeat.ts'
import type { StreamsGroupHeartbeat } from '../../../protocol/api/88-streams-group-heartbeat.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { assignedTopics, subscribedTopics } from '../../../protocol/state/subscription.ts'
import type { MetadataImage } from '../../broker/controller/image.ts'
import type { ConsumerListener } from './events.ts'
import type { Peer } from './peer.ts'

/** Disconnected members are kept, because they may return. Past a limit, the oldest is dropped. */
const MAX_MEMBERS = 10_000
const MAX_DISCONNECTED = 1000
/** Identifies kafkajs, which sends no software name. No other client uses this assignor name. */
const KAFKAJS_ASSIGNOR = 'RoundRobinAssigner'

export const MEMBER_APIS: ReadonlyMap<string, Member['protocol']> = new Map([
  ['JoinGroup', 'classic'],
  ['SyncGroup', 'classic'],
  ['Heartbeat', 'classic'],
  ['LeaveGroup', 'classic'],
  ['ConsumerGroupHeartbeat', 'consumer'],
  ['StreamsGroupHeartbeat', 'streams'],
  ['ShareGroupHeartbeat', 'share'],
])

export interface PendingJoin {
  readonly group: string
  /** The topics that the member subscribes to by name. */
  topics: readonly string[]
  /** Infinity unless the client chooses it, as in the classic protocol. */
  readonly sessionTimeoutMs: number
  /** Most clients send their max.poll.interval.ms here. */
  readonly rebalanceTimeoutMs: number
}

/** All times are monotonic. */
export interface Member extends PendingJoin {
  readonly memberId: string
  readonly protocol: 'classic' | 'consumer' | 'streams' | 'share'
  /** The connection of its latest group request. */
  peer: Peer
  /** When the consumer joined. A rebalance does not change it. */
  readonly joinedAt: number
  /** The time of the last response that did not reject the member as unknown. */
  acceptedAt: number
  /** The time of the last response to a join or a heartbeat that had no error. */
  confirmedAt: number
  /** The interval that the broker has set. Infinity in the classic protocol. */
  heartbeatIntervalMs: number
  /** Empty for a member of a streams group, which is assigned tasks instead. */
  assignment: readonly { readonly topic: string; readonly partitions: readonly number[] }[]
}

type Heartbeat = typeof ConsumerGroupHeartbeat

/** The fields that the requests and the responses of MEMBER_APIS have between them. */
export type MemberRequest = Pick<RequestOf<Heartbeat>, 'groupId' | 'memberId'> &
  Partial<RequestOf<Heartbeat> & RequestOf<typeof JoinGroup> & RequestOf<typeof LeaveGroup>> &
  Partial<Pick<RequestOf<typeof StreamsGroupHeartbeat>, 'topology'>>

export interface MemberResult {
  readonly errorCode: number
  readonly memberId?: string | null
  readonly heartbeatIntervalMs?: number
  readonly activeTasks?: readonly unknown[] | null
  readonly assignment?: Uint8Array | ResponseDraft<Heartbeat>['assignment']
}

export class Members {
  readonly byId = new Map<string, Member>()
  readonly #disconnected = new Set<Member>()
  /** The subscriptions of the joins in progress, whose bytes do not last until the response. */
  readonly #pendingJoins = new WeakMap<MemberRequest, PendingJoin>()
  readonly #listeners: readonly ConsumerListener[]

  constructor(listeners: readonly ConsumerListener[]) {
    this.#listeners = listeners
  }

  /** Returns the member if it has moved to this connection. */
  arrived(peer: Peer, api: string, request: MemberRequest): Member | undefined {
    const { groupId: group, memberEpoch, protocolType, sessionTimeoutMs = Infinity } = request
    if (isLeave(api, request)) {
      for (const { memberId, reason = null } of [request, ...(request.members ?? [])]) {
        const member = this.#find({ groupId: group, memberId })
        if (member === undefined) continue
        this.#remove(member)
        for (const one of this.#listeners) one.onLeave?.(member, reason)
      }
      return undefined
    }
    const protocol = protocolType === 'consumer' ? request.protocols?.[0] : undefined
    if (peer.library === 'unknown' && protocol?.name === KAFKAJS_ASSIGNOR) peer.library = 'kafkajs'
    const topics = protocol ? subscribedTopics(protocol.metadata) : request.subscribedTopicNames
    if (topics) for (const one of this.#listeners) one.onSubscribe?.(peer, topics)
    if (api === 'JoinGroup' || memberEpoch === 0) {
      const { rebalanceTimeoutMs: requested = -1 } = request
      const rebalanceTimeoutMs = requested < 0 ? sessionTimeoutMs : requested
      const joining = {
        group,
        topics: topics ?? sourcesOf(request),
        sessionTimeoutMs,
        rebalanceTimeoutMs,
      }
      this.#pendingJoins.set(request, joining)
      for (const one of this.#listeners) one.onJoinRequest?.(peer, joining)
    }
    const member = this.#find(request)
    if (member && topics) member.topics = topics
    if (member === undefined || member.peer === peer) return undefined
    this.#remove(member)
    if (peer.library === 'unknown') peer.library = member.peer.library
    member.peer = peer
    return this.#add(member)
  }

  /** Returns the member if the response has accepted its request. */
  responded(
    peer: Peer,
    api: string,
    request: MemberRequest,
    response: MemberResult,
  ): Member | undefined {
    const now = peer.activeAt
    const known = this.#find(request)
    if (known !== undefined && response.errorCode === errors.UNKNOWN_MEMBER_ID) {
      this.#remove(known)
      for (const one of this.#listeners) one.evicted?.(known)
    } else if (known !== undefined) known.acceptedAt = now
    const protocol = MEMBER_APIS.get(api)
    if (response.errorCode !== errors.NONE || !protocol || isLeave(api, request)) return undefined
    // A member that joined before the broker started is first seen with a heartbeat.
    const member =
      known ??
      this.#add({
        group: request.groupId,
        memberId: response.memberId ?? request.memberId,
        protocol,
        peer,
        topics: [],
        sessionTimeoutMs: Infinity,
        rebalanceTimeoutMs: Infinity,
        joinedAt: now,
        acceptedAt: now,
        confirmedAt: now,
        heartbeatIntervalMs: Infinity,
        assignment: [],
      })
    member.confirmedAt = now
    member.heartbeatIntervalMs = response.heartbeatIntervalMs || member.heartbeatIntervalMs
    const joining = this.#pendingJoins.get(request)
    Object.assign(member, joining)
    if (joining !== undefined) for (const one of this.#listeners) one.joined?.(member)
    return member
  }

  disconnected({ members }: Peer): void {
    for (const member of members) {
      const all = this.#disconnected.add(member)
      if (all.size > MAX_DISCONNECTED) this.#remove(all.values().next().value!)
    }
  }

  #find({ groupId, memberId }: MemberRequest): Member | undefined {
    const member = this.byId.get(memberId)
    return member?.group === groupId ? member : undefined
  }

  #add(member: Member): Member {
    const replaced = this.byId.get(member.memberId)
    if (replaced !== undefined) this.#remove(replaced)
    if (this.byId.size >= MAX_MEMBERS) this.#remove(this.byId.values().next().value!)
    this.byId.set(member.memberId, member)
    member.peer.members.add(member)
    return member
  }

  #remove(member: Member): void {
    this.byId.delete(member.memberId)
    this.#disconnected.delete(member)
    member.peer.members.delete(member)
  }
}

/** Returns undefined if the response does not change the assignment. */
export function assignmentIn(
  { assignment, activeTasks }: MemberResult,
  { topicsById }: MetadataImage,
): Member['assignment'] | undefined {
  if (activeTasks) return []
  if (ArrayBuffer.isView(assignment)) return assignedTopics(assignment)
  return assignment?.topicPartitions.flatMap(({ topicId, partitions }) => {
    const topic = topicsById.get(topicId)?.name
    return topic === undefined ? [] : { topic, partitions }
  })
}

function sourcesOf({ topology }: MemberRequest): string[] {
  return (topology?.subtopologies ?? []).flatMap((one) =>
    one.sourceTopics.concat(one.repartitionSourceTopics.map(({ name }) => name)),
  )
}

function isLeave(api: string, { memberEpoch = 0 }: MemberRequest): boolean {
  return api === 'LeaveGroup' || memberEpoch < 0
}
