// Looks up the offsets of many topics together, so that reading each needs only its fetches.
import { EARLIEST, LAST_STABLE, LATEST, topicOffsets } from '../../client/index.ts'
import type { ConsumeOptions } from '../../client/readers/consume.ts'
import type { ConsumeRun, SelectedTopic } from './selection.ts'

export interface KnownRange {
  /** The offsets do not apply to a later topic with the same name. */
  readonly topicId: string
  readonly options: Required<Pick<ConsumeOptions, 'from' | 'until' | 'reset'>>
}

/**
 * Returns the ranges of the topics that are read whole. It omits a topic if an offset is missing,
 * and the read then waits for that partition or reports the cause.
 */
export async function knownRanges(
  { client, committed }: ConsumeRun,
  selected: readonly SelectedTopic[],
): Promise<Map<string, KnownRange>> {
  const whole = selected.filter(({ start }) => start === 'earliest')
  const ranges = new Map<string, KnownRange>()
  if (whole.length < 2) return ranges
  const topics = whole.flatMap(({ topic }) => client.cachedTopic(topic) ?? [])
  const ids = new Map(topics.map(({ name, topicId }) => [name, topicId]))
  const offsetsAt = (place: Parameters<typeof topicOffsets>[2]) =>
    topicOffsets(client, topics, place).catch(() => undefined)
  const starts = await offsetsAt(EARLIEST)
  const ends = await offsetsAt(committed ? LAST_STABLE : LATEST)
  for (const { topic, partitions } of whole) {
    const [from, until] = [starts, ends].map((all) => pick(all?.get(topic), partitions))
    if (!from || !until) continue
    const options = { from, until, reset: () => 'earliest' as const }
    ranges.set(topic, { topicId: ids.get(topic)!, options })
  }
  return ranges
}

function pick(offsets: ReadonlyMap<number, number> | undefined, partitions: readonly number[]) {
  if (!partitions.every((partition) => offsets?.has(partition))) return undefined
  return new Map(partitions.map((partition) => [partition, offsets!.get(partition)!]))
}
