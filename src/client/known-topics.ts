// Keeps the newest metadata that a fetcher has seen for each topic. A broker that lags behind the
// controller can name a former leader or a deleted topic. A reader must ignore that, because a
// Fetch there would report its offset as out of range and cause a reset.
import { ZERO_UUID } from '../../base/uuid.ts'
import type { TopicMetadata } from './client.ts'

/**
 * Without topic ids (before Apache Kafka 2.8), a recreated topic looks like stale metadata. It is
 * accepted after this many stale responses in a row.
 */
const MAX_STALE_RESPONSES = 5
/**
 * Topic ids have no order. If a lagging broker has named a deleted topic that the reader never saw,
 * the current id looks like the former one. It is accepted after this many responses in a row,
 * which take about half a minute of retries.
 */
const MAX_FORMER_ID_RESPONSES = 50

interface KnownTopic {
  readonly metadata: TopicMetadata
  /** The id that the topic had before it was last recreated. */
  readonly formerId: string | undefined
  staleResponses: number
}

export class KnownTopics {
  readonly #topics = new Map<string, KnownTopic>()

  get(name: string): TopicMetadata | undefined {
    return this.#topics.get(name)?.metadata
  }

  /** Stores `found` unless it is stale, and returns the topic's newest metadata. */
  update(found: TopicMetadata): TopicMetadata {
    const known = this.#topics.get(found.name!)
    if (known !== undefined && isStale(found, known)) {
      if (known.staleResponses++ < maxStaleResponses(found, known)) return known.metadata
    }
    const knownId = known?.metadata.topicId
    const formerId = knownId === found.topicId ? known?.formerId : knownId
    this.#topics.set(found.name!, { metadata: found, formerId, staleResponses: 0 })
    return found
  }

  delete(name: string): void {
    this.#topics.delete(name)
  }
}

function maxStaleResponses({ topicId }: TopicMetadata, { formerId }: KnownTopic): number {
  if (topicId === ZERO_UUID) return MAX_STALE_RESPONSES
  return topicId === formerId ? MAX_FORMER_ID_RESPONSES : Infinity
}

function isStale(found: TopicMetadata, { metadata, formerId }: KnownTopic): boolean {
  if (found.topicId !== metadata.topicId) return found.topicId === formerId
  if (found.partitions.length < metadata.partitions.length) return true
  const epochs = new Map(metadata.partitions.map((one) => [one.partitionIndex, one.leaderEpoch]))
  return found.partitions.some(
    ({ partitionIndex, leaderEpoch }) =>
      leaderEpoch >= 0 && leaderEpoch < (epochs.get(partitionIndex) ?? 0),
  )
}
