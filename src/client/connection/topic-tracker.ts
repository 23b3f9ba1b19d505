// Decides whether a topic was deleted, recreated or emptied. One "unknown topic" response proves
// nothing, because a broker that is restarting or lagging behind the controller sends it too.
import type { Clock } from '../../../base/clock.ts'
import { ZERO_UUID } from '../../../base/uuid.ts'
import { errors } from '../../../protocol/errors.ts'
import { type Binary, bytesOf } from '../../../protocol/records/binary.ts'
import { crc32c } from '../../../protocol/records/crc32c.ts'
import type { Client, TopicMetadata } from '../client.ts'

/** A topic counts as deleted when every response has lacked it for this long. */
export const DELETED_AFTER_MS = 10_000

/** After 'missing', the caller should keep its state and request the metadata again soon. */
export type TopicStatus = 'unchanged' | 'missing' | 'deleted' | 'recreated'

export interface MarkedRecord {
  readonly offset: number
  /** A writer omits this, because the broker may replace it. */
  readonly timestamp?: number | undefined
  readonly key: Binary | null
  readonly value: Binary | null
}

/** Identifies the last record before a saved position. It can be stored as JSON. */
export type LogMark = Omit<MarkedRecord, 'key' | 'value'> & { readonly checksums: string }

export function markOf({ offset, timestamp, key, value }: MarkedRecord): LogMark {
  const sums = [key, value].map((one) => (one === null ? '' : crc32c(bytesOf(one), 0, one.length)))
  return { offset, timestamp, checksums: sums.join() }
}

/**
 * Returns true if a partition has lost the marked record, other than by retention or compaction.
 * A reset of the test fixture keeps the topic ID and reuses the offsets, so only the content shows
 * it. `found` is the first record from the mark's offset on.
 */
export function wasEmptied(mark: LogMark, endOffset: number, found?: MarkedRecord): boolean {
  if (found?.offset !== mark.offset) return endOffset <= mark.offset
  const { checksums, timestamp } = markOf(found)
  return checksums !== mark.checksums || timestamp !== (mark.timestamp ?? timestamp)
}

export class TopicTracker {
  readonly #clock: Clock
  readonly #topics = new Map<string, { id: string; missingSince?: number | undefined }>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Sets the ID to compare with. By default, it is the first ID that `observe` sees. */
  track(name: string, id: string): void {
    this.#topics.set(name, { id })
  }

  forget(name: string): void {
    this.#topics.delete(name)
  }

  /** Takes a topic from a Metadata response. 'recreated' is repeated until `track` or `forget`. */
  observe(
    { name, errorCode, topicId }: TopicMetadata,
    from: Pick<Client, 'metadataFailedAt'>,
  ): TopicStatus {
    if (!this.#topics.has(name!)) this.track(name!, ZERO_UUID)
    const known = this.#topics.get(name!)!
    if (errorCode === errors.UNKNOWN_TOPIC_OR_PARTITION) {
      const now = this.#clock.monotonic()
      // The time of an outage does not count.
      if ((known.missingSince ?? now) < from.metadataFailedAt) known.missingSince = now
      return now - (known.missingSince ??= now) < DELETED_AFTER_MS ? 'missing' : 'deleted'
    }
    known.missingSince = undefined
    // Topics have no IDs before Apache Kafka 2.8, and get them when the cluster is upgraded.
    if (errorCode !== errors.NONE || topicId === ZERO_UUID) return 'unchanged'
    if (known.id === ZERO_UUID) known.id = topicId
    return known.id === topicId ? 'unchanged' : 'recreated'
  }
}
