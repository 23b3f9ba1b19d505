// Keeps the newest metadata that a fetcher has seen for each topic. A broker that lags behind the
// controller can name a former leader or a deleted topic. A reader must ignore that, because a
// Fetch there would report its offset as out of range and cause a reset.
import type { Clock } from '../../../base/clock.ts'
import type { TopicMetadata } from '../client.ts'
import { MAX_STALE_METADATA_MS, StaleMetadata, Staleness } from '../connection/stale-metadata.ts'

/** Stale metadata is routine during a leader change, so it is reported only after this long. */
const REPORT_AFTER_MS = 2000

interface KnownTopic {
  readonly metadata: TopicMetadata
  /** The id that the topic had before it was last recreated. */
  readonly formerId: string | undefined
  readonly staleness: Staleness
  isReported: boolean
}

export class KnownTopics {
  readonly #topics = new Map<string, KnownTopic>()
  readonly #clock: Clock
  readonly #onRetriableError: ((error: Error) => void) | undefined

  constructor(clock: Clock, onRetriableError?: (error: Error) => void) {
    this.#clock = clock
    this.#onRetriableError = onRetriableError
  }

  get(name: string): TopicMetadata | undefined {
    return this.#topics.get(name)?.metadata
  }

  /**
   * Stores `found` unless it is stale, and returns the metadata to use. `failingMs` is for how long
   * a partition of the topic has been unreadable. Only that time counts towards the limit for stale
   * metadata, because the known metadata is right as long as it works.
   */
  update(found: TopicMetadata, failingMs: number): TopicMetadata {
    const name = found.name!
    const known = this.#topics.get(name)
    if (known !== undefined && isStale(found, known)) {
      const stalledMs = Math.min(known.staleness.observe(true), failingMs)
      if (stalledMs >= REPORT_AFTER_MS && !known.isReported) {
        known.isReported = true
        this.#onRetriableError?.(new StaleMetadata(name))
      }
      if (stalledMs < MAX_STALE_METADATA_MS) return known.metadata
    }
    const knownId = known?.metadata.topicId
    const formerId = knownId === found.topicId ? known?.formerId : knownId
    const staleness = new Staleness(this.#clock)
    this.#topics.set(name, { metadata: found, formerId, staleness, isReported: false })
    return found
  }

  delete(name: string): void {
    this.#topics.delete(name)
  }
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
