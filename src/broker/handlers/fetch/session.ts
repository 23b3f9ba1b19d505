// Opens or continues the fetch session of a Fetch request (KIP-227). The session lists the
// partitions to read.
import { ZERO_UUID } from '../../../../base/uuid.ts'
import type { Fetch } from '../../../../protocol/api/01-fetch.ts'
import type { RequestOf } from '../../../../protocol/schema/message.ts'
import { fetchKey, type FetchContext, type FetchPartition } from '../../partition/fetch-session.ts'
import type { Context } from './response.ts'

export type Request = RequestOf<typeof Fetch>

export function openSession(context: Context, request: Request): FetchContext {
  const byId = context.version >= 13
  const image = context.node.metadata.image()
  const nameOf = (id: string): string | undefined => image.topicsById.get(id)?.name
  const partitions = request.topics.flatMap((topic) =>
    topic.partitions.map((requested): FetchPartition => {
      const name = byId ? (nameOf(topic.topicId) ?? null) : topic.topic
      const topicId = byId ? topic.topicId : ZERO_UUID
      return {
        key: fetchKey(name, topicId, requested.partition),
        topic: name,
        topicId,
        partition: requested.partition,
        maxBytes: requested.partitionMaxBytes,
        fetchOffset: requested.fetchOffset,
        currentLeaderEpoch: requested.currentLeaderEpoch,
        logStartOffset: requested.logStartOffset,
        lastFetchedEpoch: requested.lastFetchedEpoch,
        sentHighWatermark: -1,
        sentLogStartOffset: -1,
      }
    }),
  )
  const forgotten = request.forgottenTopicsData.flatMap((topic) =>
    topic.partitions.map((index) => fetchKey(topic.topic, byId ? topic.topicId : ZERO_UUID, index)),
  )
  // A partition that is listed twice keeps the position of its first entry and the values of its
  // last.
  const distinct = [...new Map(partitions.map((one) => [one.key, one])).values()]
  const { sessionId, sessionEpoch } = request
  const isFollower = replicaIdOf(context.version, request) >= 0
  return context.node.fetchSessions.begin(
    {
      version: context.version,
      sessionId,
      sessionEpoch,
      isFollower,
      partitions: distinct,
      forgotten,
    },
    nameOf,
  )
}

/** Returns the broker ID of the fetching follower, or a negative number for a consumer. */
export function replicaIdOf(version: number, request: Request): number {
  return version >= 15 ? request.replicaState.replicaId : request.replicaId
}
