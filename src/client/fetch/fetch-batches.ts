// Fetches raw batches at given offsets, for callers that jump around in a log or decode it
// themselves.
import { errors } from '../../../protocol/errors.ts'
import type { Client, TopicMetadata } from '../client.ts'
import { EARLIEST, listOffsets } from '../readers/consume.ts'
import { readError, recreatedError } from '../errors.ts'
import { type FetchedBatches, type FetchLimits, sendFetch } from './fetch-request.ts'
import { sendToLeaders } from '../connection/leaders.ts'

/**
 * Fetches each partition in `wanted` from its offset, and waits out throttling and leader changes.
 * If retention has deleted an offset, the result has OFFSET_OUT_OF_RANGE and the `logStartOffset`
 * at which to continue. Any other error rejects with KafkaError, PeerError or ClientError.
 */
export async function fetchBatches(
  client: Client,
  from: { readonly topic: TopicMetadata; readonly wanted: ReadonlyMap<number, number> },
  limits: FetchLimits,
): Promise<FetchedBatches[]> {
  const topic = from.topic.name!
  const { topicId } = from.topic
  const { wanted } = from
  const check = async (fetched: FetchedBatches): Promise<FetchedBatches> => {
    const { partition, errorCode } = fetched
    if (errorCode === errors.NONE) return fetched
    if (errorCode === errors.OFFSET_OUT_OF_RANGE) {
      const start = (await listOffsets(client, topic, [partition], EARLIEST)).get(partition)!
      if (start > wanted.get(partition)!) return { ...fetched, logStartOffset: start }
    }
    throw readError(errorCode, `Failed to fetch ${topic}-${partition}`)
  }
  const all = await sendToLeaders(client, topic, [...wanted.keys()], async (to, group, found) => {
    if (found.topicId !== topicId) throw recreatedError(topic, false)
    const at = group.map((one) => ({ topic, topicId, partition: one, offset: wanted.get(one)! }))
    for (;;) {
      const { partitions, throttleTimeMs } = await sendFetch(client, to, at, limits)
      if (partitions.length > 0) return Promise.all(partitions.map(check))
      if (throttleTimeMs === 0) throw readError(errors.UNKNOWN_SERVER_ERROR, `topic ${topic}`)
      await client.sleep(throttleTimeMs)
    }
  })
  return all.flat()
}
