// Tracks where each group began to read, so that a forced rebalance can resume there. This matters
// for a partition without a committed offset: with auto.offset.reset=latest, the group would resume
// at the end and skip records.
import { errors } from '../../../protocol/errors.ts'
import { type ArrivedRequest, responseTo } from '../../broker/handlers/dispatch/interceptor.ts'
import { readerKey } from '../clients/consumer-positions.ts'
import type { GroupMembers } from '../clients/group-members.ts'
import { MAX_TRACKED, type ResponseChange } from './behavior.ts'

/** Fetch offsets by partition name, such as orders-0. */
export type Positions = Map<string, number>

/** A topic in the response to OffsetFetch or OffsetCommit. Only the former has offsets. */
export interface TopicOffsets {
  readonly name: string
  readonly topicId?: string
  readonly partitions: readonly {
    readonly partitionIndex: number
    readonly committedOffset?: number
    readonly errorCode?: number
  }[]
}

/** An OffsetFetch response has `topics` up to version 7, and `groups` from version 8. */
export interface OffsetsResponse {
  readonly topics?: readonly TopicOffsets[]
  readonly groups?: readonly {
    readonly groupId: string
    readonly topics: readonly TopicOffsets[]
  }[]
}

export const LATEST_TIMESTAMP = -1

/** Returns the end offset of a partition if it has no records. */
type EmptyEnd = (topic: string, partition: number) => number | undefined

export class StartOffsets {
  readonly #members: GroupMembers
  readonly #emptyEnd: EmptyEnd
  /** The partitions that are known to have a committed offset, such as orders-0:billing. */
  readonly #committed = new Set<string>()
  /**
   * The `readerKey` of each client that has looked up the end of a partition. It outlives a reset,
   * as consumers do.
   */
  readonly #readersOfEnd = new Set<string>()

  constructor(members: GroupMembers, emptyEnd: EmptyEnd) {
    this.#emptyEnd = emptyEnd
    this.#members = members
  }

  /** Observes a request, also while no hazard is active. The returned change changes nothing. */
  observe(arrived: ArrivedRequest): ResponseChange | undefined {
    const { apiName: name } = arrived
    if (name === 'ListOffsets') this.#listsOffsets(arrived)
    if (name !== 'OffsetFetch' && name !== 'OffsetCommit') return undefined
    const { groupId } = arrived.request
    return (response) => {
      const served: OffsetsResponse = responseTo(arrived, response)
      const { topics = [], groups = [] } = served
      for (const group of [{ groupId, topics }, ...groups]) {
        this.#recordCommitted(arrived, group.groupId, group.topics)
      }
      return response
    }
  }

  /** Called after a reset, which deletes the committed offsets. */
  forgetCommits(): void {
    this.#committed.clear()
  }

  /**
   * Returns the offsets at which the group began to read its partitions. Returns undefined if one
   * is unknown although the partition has no committed offset and may be reset to its end. Any
   * guess could then skip records, or deliver records from before the group's start.
   */
  of(group: string): Positions | undefined {
    const positions: Positions = new Map()
    for (const { clientId, partitions, since } of this.#members.inGroup(group)) {
      for (const { topic, partition, reader } of partitions ?? []) {
        const name = `${topic}-${partition}`
        const fetches = this.#members.fetchesOf(group, { clientId, topic, partition }) ?? []
        // A consumer that has reconnected since its assignment began on its earlier connection.
        const starts = fetches.map(({ first, before }) =>
          before !== undefined && before.at > since ? Math.min(first, before.first) : first,
        )
        const [start, ...others] = new Set(starts)
        if (start !== undefined && others.length === 0) {
          positions.set(name, Math.min(start, positions.get(name) ?? start))
        } else if (!this.#committed.has(`${name}:${group}`) && this.#mayResetToEnd(reader)) {
          // An empty partition has only one position, whatever auto.offset.reset is.
          const end = this.#emptyEnd(topic, partition)
          if (end === undefined) return undefined
          positions.set(name, end)
        }
      }
    }
    return positions
  }

  #mayResetToEnd(reader: string): boolean {
    return this.#readersOfEnd.has(reader) || this.#readersOfEnd.size >= MAX_TRACKED
  }

  #listsOffsets({ request, clientId }: ArrivedRequest<'ListOffsets'>): void {
    for (const { name, partitions } of request.topics) {
      for (const { partitionIndex, timestamp } of partitions) {
        if (timestamp !== LATEST_TIMESTAMP || this.#readersOfEnd.size >= MAX_TRACKED) continue
        this.#readersOfEnd.add(readerKey(clientId, name, partitionIndex))
      }
    }
  }

  #recordCommitted(
    { topicName }: ArrivedRequest,
    group: string,
    topics: readonly TopicOffsets[],
  ): void {
    for (const { name, topicId = '', partitions } of topics) {
      for (const { partitionIndex, errorCode, committedOffset = 0 } of partitions) {
        if (errorCode !== errors.NONE) continue
        const key = `${name || topicName(topicId)}-${partitionIndex}:${group}`
        if (committedOffset < 0) this.#committed.delete(key)
        else if (this.#committed.size < MAX_TRACKED) this.#committed.add(key)
      }
    }
  }
}
