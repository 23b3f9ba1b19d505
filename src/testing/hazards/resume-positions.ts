// Keeps a forced rebalance from losing records. A consumer with auto.offset.reset=latest and no
// committed offset would resume at the end of the partition, and skip the records that were held
// back. Its lookup of the end offset therefore returns the position that it had before. The
// consumer then behaves like that of a long-running group, which has committed offsets.
import type { ListOffsets } from '../../../protocol/api/02-list-offsets.ts'
import type { OffsetFetch } from '../../../protocol/api/09-offset-fetch.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseOf } from '../../../protocol/schema/message.ts'
import type { ArrivedRequest } from '../../broker/handlers/interceptor.ts'
import { LATEST } from '../../client/consume.ts'
import { readerKey } from '../consumer-positions.ts'
import type { ClusterView, ReplyChange } from './behavior.ts'

/** Fetch offsets by partition name, such as orders-0. */
export type Positions = Map<string, number>

type OffsetsReply = ResponseOf<typeof ListOffsets>

export class ResumePositions {
  readonly #cluster: ClusterView
  /** For each group, the earlier positions in the partitions that it has not resumed yet. */
  readonly #positions = new Map<string, Positions>()
  /** The group's positions for each reader that has found no committed offset, by `readerKey`. */
  readonly #resetting = new Map<string, Positions>()

  constructor(cluster: ClusterView) {
    this.#cluster = cluster
  }

  /** Returns the current positions of the group's members. */
  current(group: string): Positions {
    const { members, readers } = this.#cluster
    const positions = new Map<string, number>()
    for (const { partitions } of members.inGroup(group)) {
      for (const { topic, partition, reader } of partitions ?? []) {
        const key = `${topic}-${partition}`
        for (const { from } of readers.fetchesOf(reader)) {
          positions.set(key, Math.min(from, positions.get(key) ?? from))
        }
      }
    }
    return positions
  }

  /** Called when a member of the group has been removed. */
  expect(group: string, positions: Positions): void {
    this.#positions.set(group, positions)
  }

  /** Observes an OffsetFetch or ListOffsets request. */
  observe(arrived: ArrivedRequest): ReplyChange | undefined {
    if (this.#positions.size === 0) return undefined
    if (arrived.api.name === 'ListOffsets') {
      return (reply) => this.#replaceEndOffsets(arrived, reply as OffsetsReply)
    }
    return (reply) => {
      this.#noteMissingCommits(arrived, reply as Partial<ResponseOf<typeof OffsetFetch>>)
      return reply
    }
  }

  #noteMissingCommits(
    { request, clientId, topicName }: ArrivedRequest,
    { groups = [], topics = [] }: Partial<ResponseOf<typeof OffsetFetch>>,
  ): void {
    const { groupId } = request as RequestOf<typeof OffsetFetch>
    for (const group of [{ groupId, topics }, ...groups]) {
      const positions = this.#positions.get(group.groupId)
      if (positions === undefined) continue
      const members = this.#cluster.members.inGroup(group.groupId)
      if (!members.some((member) => member.clientId === (clientId ?? ''))) continue
      for (const one of group.topics) {
        const topic = one.name || ('topicId' in one && topicName(one.topicId)) || ''
        for (const { partitionIndex, committedOffset } of one.partitions) {
          if (committedOffset >= 0 || !positions.has(`${topic}-${partitionIndex}`)) continue
          this.#resetting.set(readerKey(clientId, topic, partitionIndex), positions)
        }
      }
    }
  }

  #replaceEndOffsets({ request, clientId }: ArrivedRequest, reply: OffsetsReply): OffsetsReply {
    const timestamps = new Map(
      (request as RequestOf<typeof ListOffsets>).topics.flatMap(({ name, partitions }) =>
        partitions.map((one) => [readerKey(clientId, name, one.partitionIndex), one.timestamp]),
      ),
    )
    const topics = reply.topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map((one) => {
        const key = readerKey(clientId, name, one.partitionIndex)
        const positions = this.#resetting.get(key)
        if (positions === undefined || one.errorCode !== errors.NONE) return one
        const partition = `${name}-${one.partitionIndex}`
        const position = positions.get(partition) ?? one.offset
        this.#resetting.delete(key)
        positions.delete(partition)
        if (timestamps.get(key) !== LATEST) return one
        return { ...one, offset: Math.min(one.offset, position) }
      }),
    }))
    return { ...reply, topics }
  }
}
