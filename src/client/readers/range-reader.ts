// Reads offset ranges of many partitions, one range after the other. A Fetch for the start of a
// range also asks for the ranges after it, so that small ranges share one request.
import { errors } from '../../../protocol/errors.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import type { Client, TopicMetadata } from '../client.ts'
import { KafkaError, recreatedError } from '../errors.ts'
import { Fetcher } from '../fetch/fetcher.ts'
import { Notifier } from '../connection/notifier.ts'
import type { ConsumedRecord } from '../records/record-view.ts'
import type { TopicPartition } from '../topic-partition.ts'

export interface OffsetRange extends TopicPartition {
  /** The topic to which the offsets belong. Reading fails if it has been recreated since. */
  readonly metadata: TopicMetadata
  readonly start: number
  /** The offset after the last record. */
  readonly end: number
}

/** A decoded record takes many times its size in memory, so each fetch is small. */
const MAX_FETCH_BYTES = 256 * 1024
const MAX_FETCHED_RANGES = 100
const MAX_YIELDED_RECORDS = 500
const MAX_YIELDED_BYTES = 8 * 1024 * 1024

export class RangeReader {
  readonly #client: Client
  readonly #ranges: readonly OffsetRange[]
  readonly #onlyCommitted: boolean
  readonly #notifier: Notifier
  readonly #codecs = new Codecs()
  #fetcher: Fetcher | undefined
  /** The ranges that the fetcher has and that have not had their turn. They are paused. */
  #ahead = new Set<OffsetRange>()

  /** `ranges` must be of different partitions, and in the order in which they will be read. */
  constructor(client: Client, ranges: readonly OffsetRange[], { onlyCommitted = false } = {}) {
    this.#client = client
    this.#ranges = ranges.filter(({ start, end }) => start < end)
    this.#onlyCommitted = onlyCommitted
    this.#notifier = new Notifier(client.clock)
  }

  /**
   * Yields the records of one of the ranges, without those that retention has deleted. Retries
   * transient errors for the request timeout. Rejects with KafkaError, PeerError or ClientError.
   */
  async *read(range: OffsetRange): AsyncGenerator<readonly ConsumedRecord[], void> {
    if (range.start >= range.end) return
    if (!this.#ahead.has(range) || !this.#fetcher!.has(range)) {
      const index = this.#ranges.indexOf(range)
      this.#open(this.#ranges.slice(index, index + MAX_FETCHED_RANGES))
    }
    let fetcher = this.#takeTurn(range)
    let isShared = this.#ahead.size > 0
    let next = range.start
    try {
      while (next < range.end) {
        const room = { records: MAX_YIELDED_RECORDS, bytes: MAX_YIELDED_BYTES, isEmpty: true }
        const [polled] = fetcher.take(room)
        if (polled !== undefined) {
          next = polled.nextOffset
          if (next < range.end) fetcher.fetch()
          if (polled.records.length > 0) yield polled.records
          continue
        }
        try {
          fetcher.throwIfFailed()
        } catch (error) {
          this.#client.invalidateTopic(range.topic)
          if (!isShared) throw error
          // The error may be that of a later range, which must not fail before its turn.
          const rest = { ...range, start: next }
          this.#open([rest])
          fetcher = this.#takeTurn(rest)
          isShared = false
        }
        // Retention may have deleted the rest of the range.
        if ((fetcher.offsetAndEpochOf(range)?.offset ?? next) >= range.end) return
        fetcher.startLookups()
        if (next === range.start) this.#fetchAhead(fetcher)
        fetcher.fetch()
        await this.#notifier.wait(Infinity)
      }
    } finally {
      fetcher.remove(range)
    }
  }

  #open(ranges: readonly OffsetRange[]): void {
    const client = this.#client
    this.#fetcher?.clear()
    const fetcher: Fetcher = new Fetcher(
      {
        client,
        fetching: client,
        notifier: this.#notifier,
        isFatal: (error, failingMs) =>
          !client.isTransient(error) || failingMs >= client.requestTimeoutMs,
        onTopicMetadata: ({ name, errorCode }, status) => {
          if (status === 'deleted') fetcher.clear(new KafkaError(errorCode, `topic ${name}`))
          if (status === 'recreated' && errorCode === errors.NONE)
            fetcher.clear(recreatedError(name!))
        },
      },
      {
        codecs: this.#codecs,
        reset: () => 'earliest',
        onlyCommitted: this.#onlyCommitted,
        fetchMaxBytes: MAX_FETCH_BYTES,
      },
    )
    for (const range of ranges) {
      fetcher.addAt(range, range.start, range.end)
      fetcher.pause(range, true)
    }
    fetcher.setMetadata([...new Set(ranges.map(({ metadata }) => metadata))])
    this.#fetcher = fetcher
    this.#ahead = new Set(ranges)
  }

  #takeTurn(range: OffsetRange): Fetcher {
    this.#ahead.delete(range)
    this.#fetcher!.pause(range, false)
    return this.#fetcher!
  }

  /** The fetcher limits the buffered bytes of the partitions that are not paused. */
  #fetchAhead(fetcher: Fetcher): void {
    for (const range of this.#ahead) fetcher.pause(range, false)
    fetcher.fetch()
    for (const range of this.#ahead) fetcher.pause(range, true)
  }
}
