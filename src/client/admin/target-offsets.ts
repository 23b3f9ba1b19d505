// Computes the offsets that a consumer group would have after a reset, without changing anything.
import { EARLIEST, LATEST } from '../../../protocol/codes.ts'
import type { ResetTarget } from './reset-target.ts'
import type { TopicRequests } from './topic-requests.ts'

export interface TargetOffset {
  readonly partition: number
  readonly offset: number
  /**
   * Whether the requested offset was outside the range from `start` to `end` and was moved to the
   * nearer bound.
   */
  readonly isClamped: boolean
  readonly start: number
  readonly end: number
}

/**
 * Returns each partition's offset after a reset to `target`. `committed` holds the group's current
 * offsets. Rejects with KafkaError, PeerError or ClientError.
 */
export async function targetOffsets(
  requests: TopicRequests,
  topic: string,
  partitions: readonly number[],
  { target, committed }: { target: ResetTarget; committed: ReadonlyMap<number, number> },
): Promise<TargetOffset[]> {
  const [starts, ends, atTime] = await Promise.all([
    requests.partitionOffsets(topic, partitions, EARLIEST),
    requests.partitionOffsets(topic, partitions, LATEST),
    target.to === 'time' ? requests.partitionOffsets(topic, partitions, target.time) : undefined,
  ])
  return partitions.map((partition) => {
    const start = starts.get(partition)!
    const end = ends.get(partition)!
    const wanted = (): number => {
      if (target.to === 'earliest') return start
      if (target.to === 'offset') return target.offset
      if (target.to === 'shift') return (committed.get(partition) ?? end) + target.by
      // If no record is at or after the timestamp, the group starts at the end of the log.
      const found = atTime?.get(partition) ?? end
      return found < 0 ? end : found
    }
    const requested = wanted()
    const offset = Math.min(Math.max(requested, start), end)
    return { partition, offset, isClamped: offset !== requested, start, end }
  })
}
