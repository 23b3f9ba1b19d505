// Rereads records from Kafka for subscribers whose queue was full, or that were offline across a
// restart, until they catch up with the live feed. Each partition is swept from lower to higher
// offsets. One fetch thus serves all subscribers that lag in that partition, and none of them waits
// for more than one sweep.
import { errors } from '../../../../protocol/errors.ts'
import { Codecs } from '../../../../protocol/records/index.ts'
import { CompletedFetch } from '../../../client/fetch/completed-fetch.ts'
import { NO_EPOCH } from '../../../client/admin/group-offsets.ts'
import type { Client, ConsumedRecord } from '../../../client/index.ts'
import { fetchBatches } from '../../../client/index.ts'
import type { FeedPartition, Subscriber } from './inbox.ts'
import { type FanoutContext, offerRecord } from './offers.ts'

export interface CatchUpOptions extends FanoutContext {
  readonly client: Client
  /** Called when reading from Kafka keeps failing. */
  readonly onRetriableError?: (error: Error) => void
  /** Called when retention has deleted records before they were delivered to a subscriber. */
  readonly missed: (source: FeedPartition, from: number, to: number) => void
}

/** All records of a partition from offset `from` (inclusive) to offset `to` (exclusive). */
interface RecordRange {
  readonly from: number
  readonly to: number
  readonly records: readonly ConsumedRecord[]
}

const FETCH_BYTES = 256 * 1024
const LIMITS = { maxWaitMs: 0, maxBytes: FETCH_BYTES, partitionMaxBytes: FETCH_BYTES }
/** The limit on the decompressed size of the records taken from one fetch. */
const DECODED_BYTES = 4 * 1024 * 1024

export class CatchUp {
  readonly #options: CatchUpOptions
  readonly #codecs = new Codecs()
  /** The lagging subscribers of each partition that is being swept. */
  readonly #sweeps = new Map<FeedPartition, Set<Subscriber>>()
  #isClosed = false

  constructor(options: CatchUpOptions) {
    this.#options = options
  }

  /** Starts rereading for a subscriber that has room again for the records it skipped. */
  feed(subscriber: Subscriber): void {
    for (const source of subscriber.inbox.unread.keys()) {
      const others = this.#sweeps.get(source)
      if (others !== undefined) others.add(subscriber)
      else void this.#sweep(source, new Set([subscriber]))
    }
  }

  close(): void {
    this.#isClosed = true
  }

  /**
   * Reads a partition until none of its lagging subscribers can take more records. Never rejects.
   */
  async #sweep(source: FeedPartition, lagging: Set<Subscriber>): Promise<void> {
    const { client } = this.#options
    this.#sweeps.set(source, lagging)
    const backoff = client.backoff(this.#options.onRetriableError)
    await client.yieldToEventLoop()
    for (let reached = 0; !this.#isClosed;) {
      const offsets = [...unreadOffsets(source, lagging).values()]
      if (offsets.length === 0) break
      const ahead = offsets.filter((offset) => offset >= reached)
      const from = (ahead.length > 0 ? ahead : offsets).reduce((a, b) => Math.min(a, b))
      let failure: unknown
      const range = await this.#read(source, from).catch((error: unknown) => {
        failure = error
        return null
      })
      if (range === null) {
        // Refreshing the metadata and retrying recovers from both a lost connection and a leader
        // change.
        client.invalidateTopic(source.topic)
        await backoff.wait(failure)
      } else {
        backoff.succeeded()
        this.#deliver(source, range, unreadOffsets(source, lagging))
        reached = range.to
      }
    }
    this.#sweeps.delete(source)
  }

  /**
   * Fetches records from offset `from`. Returns null if none are available yet. Rejects with
   * KafkaError, PeerError or ClientError.
   */
  async #read(source: FeedPartition, from: number): Promise<RecordRange | null> {
    const { client, missed } = this.#options
    const { partition } = source
    // The feed has not yet checked whether this is still the same topic as before the restart.
    if (!source.isGone && source.liveFrom === Infinity) return null
    if (source.isGone || from >= source.next) return { from, to: Infinity, records: [] }
    const topic = await client.topic(source.topic)
    const request = { topic, wanted: new Map([[partition, from]]) }
    const response = (await fetchBatches(client, request, { ...LIMITS, committed: true }))[0]!
    if (response.errorCode === errors.OFFSET_OUT_OF_RANGE) {
      missed(source, from, response.logStartOffset)
      return { from, to: response.logStartOffset, records: [] }
    }
    const fetched = new CompletedFetch(
      response,
      { offset: from, leaderEpoch: NO_EPOCH },
      this.#codecs,
    )
    const records: ConsumedRecord[] = []
    fetched.take({ records: Infinity, bytes: DECODED_BYTES, isEmpty: true }, records)
    return fetched.position.offset > from ? { from, to: fetched.position.offset, records } : null
  }

  /**
   * Delivers fetched records to the lagging subscribers. It is synchronous, so the live feed cannot
   * offer a record in between and each subscriber rejoins the feed without a gap.
   */
  #deliver(
    source: FeedPartition,
    range: RecordRange,
    offsets: ReadonlyMap<Subscriber, number>,
  ): void {
    const isInside = (offset: number): boolean => offset >= range.from && offset < range.to
    const rereaders = new Map([...offsets].filter(([, offset]) => isInside(offset)))
    const to = source.isGone ? Infinity : Math.min(range.to, source.next)
    // If an inbox fills up again, it records the offset at which it stopped.
    for (const { inbox } of rereaders.keys()) inbox.unread.delete(source)
    for (const record of range.records) {
      if (record.offset < to) offerRecord(this.#options, source, record, rereaders)
    }
    for (const subscriber of rereaders.keys()) {
      const { unread } = subscriber.inbox
      if (to < source.next && !unread.has(source)) unread.set(source, to)
      subscriber.progress()
    }
  }
}

/**
 * Returns each subscriber's next unread offset in a partition. Removes from the set the subscribers
 * that cannot take records from it now.
 */
function unreadOffsets(source: FeedPartition, lagging: Set<Subscriber>): Map<Subscriber, number> {
  const offsets = new Map<Subscriber, number>()
  for (const subscriber of lagging) {
    const offset = subscriber.inbox.unread.get(source)
    if (offset !== undefined && subscriber.inbox.needsCatchUp()) offsets.set(subscriber, offset)
    else lagging.delete(subscriber)
  }
  return offsets
}
