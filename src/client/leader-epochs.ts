// Uses leader epochs to detect stale metadata from a broker that lags behind the controller.
import { ZERO_UUID } from '../../base/uuid.ts'
import type { TopicMetadata } from './client.ts'

/** Whether `found` describes an earlier state of the same topic than `known`. A reader must ignore
 * it: a former leader would report the reader's offset as out of range, and cause a reset. */
export function hasOlderEpoch(found: TopicMetadata, known: TopicMetadata): boolean {
  // Without topic ids, lower epochs can also belong to a recreated topic.
  if (found === known || found.topicId !== known.topicId || found.topicId === ZERO_UUID)
    return false
  const epochs = new Map(known.partitions.map((one) => [one.partitionIndex, one.leaderEpoch]))
  return found.partitions.some(
    ({ partitionIndex, leaderEpoch }) =>
      leaderEpoch >= 0 && leaderEpoch < (epochs.get(partitionIndex) ?? 0),
  )
}
