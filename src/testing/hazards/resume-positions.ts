// Keeps a forced rebalance from losing records. A consumer with auto.offset.reset=latest and no
// committed offset would resume at the end of the partition, and skip the records that were held
// back. OffsetFetch therefore responds as if the group had committed the offset at which it began
// to read. With auto.offset.reset=earliest, the consumer would return to that offset anyway.
//
// ListOffsets is left alone. Kafka never reports an end offset below an earlier one (KIP-207), and
// applications use it to detect that they have caught up.
import { errors } from '../../../protocol/errors.ts'
import { type ArrivedRequest, responseTo } from '../../broker/handlers/dispatch/interceptor.ts'
import type { GroupMember } from '../clients/group-members.ts'
import { type ClusterView, REACTION_TIMEOUT_MS, type ResponseChange } from './behavior.ts'
import type { ReadSource } from './partition-read.ts'
import type { OffsetsResponse, Positions, TopicOffsets } from './start-offsets.ts'

/** The state of one group after a forced rebalance. Partitions have names such as orders-0. */
interface Resumption {
  readonly positions: Positions
  readonly removed: GroupMember
  /** The partitions whose position an OffsetFetch response has included. */
  readonly reported: Set<string>
  /** The partitions that the group has then fetched from that position. */
  readonly resumed: Set<string>
  /**
   * The monotonic time until which resumed partitions keep their position too. A group of several
   * members rebalances again when the removed member rejoins.
   */
  keepUntil: number
}

export class ResumePositions {
  readonly #cluster: ClusterView
  readonly #groups = new Map<string, Resumption>()

  constructor(cluster: ClusterView) {
    this.#cluster = cluster
  }

  /** Stores the positions at which a group should resume after the removal of a member. */
  expect(removed: GroupMember, positions: Positions): void {
    const keepUntil = this.#hasOthers(removed) ? this.#cluster.now() + 2 * REACTION_TIMEOUT_MS : 0
    const progress = { reported: new Set<string>(), resumed: new Set<string>() }
    this.#groups.set(removed.group, { positions, removed, keepUntil, ...progress })
  }

  /**
   * Called for the group's fetches after the removal. A position expires once the group has looked
   * it up and fetched from it, so that a later consumer applies its auto.offset.reset.
   */
  fetched(group: string, { topic, partition, fetchOffset }: ReadSource): void {
    const state = this.#groups.get(group)
    const key = `${topic}-${partition}`
    if (state?.positions.get(key) === fetchOffset && state.reported.has(key)) state.resumed.add(key)
  }

  /** Called when a consumer joins. If the group is empty, the forced rebalances are over. */
  joins(group: string): void {
    const state = this.#groups.get(group)
    if (state !== undefined && !this.#hasOthers(state.removed)) state.keepUntil = 0
  }

  #hasOthers(removed: GroupMember): boolean {
    return this.#cluster.members.inGroup(removed.group).some((member) => member !== removed)
  }

  /** Returns the change to the response to an OffsetFetch request. */
  observe(arrived: ArrivedRequest<'OffsetFetch'>): ResponseChange | undefined {
    if (this.#groups.size === 0) return undefined
    const { groupId } = arrived.request
    return (given) => {
      const response: OffsetsResponse = responseTo(arrived, given)
      return {
        ...response,
        topics: this.#withPositions(arrived, groupId, response.topics ?? []),
        groups: (response.groups ?? []).map((group) => ({
          ...group,
          topics: this.#withPositions(arrived, group.groupId, group.topics),
        })),
      }
    }
  }

  /** Fills in the missing offsets, unless the client is not a member of the group. */
  #withPositions(
    { clientId, topicName }: ArrivedRequest,
    group: string,
    topics: readonly TopicOffsets[],
  ): readonly TopicOffsets[] {
    const state = this.#groups.get(group)
    if (state === undefined) return topics
    const isKept = this.#cluster.now() < state.keepUntil
    const members = this.#cluster.members.inGroup(group)
    if (!members.some((member) => member.clientId === (clientId ?? ''))) return topics
    return topics.map((topic) => {
      const name = topic.name || (topicName(topic.topicId ?? '') ?? '')
      const partitions = topic.partitions.map((partition) => {
        const key = `${name}-${partition.partitionIndex}`
        const position = isKept || !state.resumed.has(key) ? state.positions.get(key) : undefined
        const isMissing =
          partition.errorCode === errors.NONE && (partition.committedOffset ?? -1) < 0
        if (!isMissing || position === undefined) return partition
        state.reported.add(key)
        return { ...partition, committedOffset: position }
      })
      return { ...topic, partitions }
    })
  }
}
