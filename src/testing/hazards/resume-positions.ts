// Keeps a forced rebalance from losing records. A consumer with auto.offset.reset=latest and no
// committed offset would resume at the end of the partition, and skip the records that were held
// back. OffsetFetch therefore responds as if the group had committed the offset at which it began
// to read. With auto.offset.reset=earliest, the consumer would return to that offset anyway.
//
// ListOffsets is left alone. Kafka never reports an end offset below an earlier one (KIP-207), and
// applications use it to detect that they have caught up.
import type { OffsetFetch } from '../../../protocol/api/09-offset-fetch.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf } from '../../../protocol/schema/message.ts'
import type { ArrivedRequest } from '../../broker/handlers/interceptor.ts'
import type { ClusterView, ReplyChange } from './behavior.ts'
import type { ReadSource } from './partition-read.ts'

/** Fetch offsets by partition name, such as orders-0. */
export type Positions = Map<string, number>

interface TopicOffsets {
  readonly name: string
  readonly topicId?: string
  readonly partitions: readonly {
    readonly partitionIndex: number
    readonly committedOffset: number
    readonly errorCode: number
  }[]
}

/** An OffsetFetch response has `topics` up to version 7, and `groups` from version 8. */
interface OffsetsReply {
  readonly topics?: readonly TopicOffsets[]
  readonly groups?: readonly {
    readonly groupId: string
    readonly topics: readonly TopicOffsets[]
  }[]
}

export class ResumePositions {
  readonly #cluster: ClusterView
  /**
   * For each group, its positions before the forced rebalance, in the partitions that it has not
   * resumed yet.
   */
  readonly #positions = new Map<string, Positions>()
  /** The positions that an OffsetFetch response has included, such as billing:orders-0. */
  readonly #reported = new Set<string>()

  constructor(cluster: ClusterView) {
    this.#cluster = cluster
  }

  /** Returns the offsets at which the group's members began to read. */
  initial(group: string): Positions {
    const { members, readers } = this.#cluster
    const positions = new Map<string, number>()
    for (const { partitions } of members.inGroup(group)) {
      for (const { topic, partition, reader } of partitions ?? []) {
        const fetches = readers.fetchesOf(reader)
        if (fetches.length === 0) continue
        // Several groups may share the client ID. The latest start keeps older records from a group
        // that began at the end, and the lowest position ensures that no group skips a record.
        const start = fetches.reduce((latest, { first }) => Math.max(latest, first), 0)
        const position = fetches.reduce((lowest, { from }) => Math.min(lowest, from), start)
        const key = `${topic}-${partition}`
        positions.set(key, Math.min(position, positions.get(key) ?? position))
      }
    }
    return positions
  }

  /**
   * Stores the positions at which the group should resume. Called when a member of the group has
   * been removed.
   */
  expect(group: string, positions: Positions): void {
    this.#positions.set(group, positions)
  }

  /**
   * Called for the group's fetches after the removal. Forgets a position once the group has looked
   * it up and fetched from it, so that a later consumer applies its auto.offset.reset.
   */
  fetched(group: string, { topic, partition, fetchOffset }: ReadSource): void {
    const [positions, key] = [this.#positions.get(group), `${topic}-${partition}`]
    if (positions?.get(key) !== fetchOffset) return
    if (this.#reported.delete(`${group}:${key}`)) positions.delete(key)
  }

  /** Returns the change to the response to an OffsetFetch request. */
  observe(arrived: ArrivedRequest): ReplyChange | undefined {
    if (this.#positions.size === 0) return undefined
    const { groupId } = arrived.request as RequestOf<typeof OffsetFetch>
    return (given) => {
      const reply = given as OffsetsReply
      return {
        ...reply,
        topics: this.#withPositions(arrived, groupId, reply.topics ?? []),
        groups: (reply.groups ?? []).map((group) => ({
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
    const positions = this.#positions.get(group)
    if (positions === undefined) return topics
    const members = this.#cluster.members.inGroup(group)
    if (!members.some((member) => member.clientId === (clientId ?? ''))) return topics
    return topics.map((topic) => {
      const name = topic.name || (topicName(topic.topicId ?? '') ?? '')
      const partitions = topic.partitions.map((one) => {
        const key = `${name}-${one.partitionIndex}`
        const position = positions.get(key)
        const isMissing = one.errorCode === errors.NONE && one.committedOffset < 0
        if (!isMissing || position === undefined) return one
        this.#reported.add(`${group}:${key}`)
        return { ...one, committedOffset: position }
      })
      return { ...topic, partitions }
    })
  }
}
