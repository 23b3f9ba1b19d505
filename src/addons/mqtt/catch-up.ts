// Reads records again for subscribers that had no room for them, or were away over a restart, until
// they have reached the feed. Each partition is swept from lower to higher offsets, so that one
// reading serves all that are behind in it, and none of them waits for more than one sweep.
import { errors } from '../../../protocol/errors.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { Backoff } from '../../client/backoff.ts'
import { byLeader } from '../../client/consume.ts'
import { asError } from '../../client/errors.ts'
import { Fetched } from '../../client/fetched.ts'
import { NO_EPOCH } from '../../client/group-offsets.ts'
import type { Client, ConsumedRecord } from '../../client/index.ts'
import { EARLIEST, fetchBatches, KafkaError, listOffsets } from '../../client/index.ts'
import type { Source, Subscriber } from './inbox.ts'
import { type Audience, offering } from './offers.ts'

export interface CatchUpOptions extends Audience {
  readonly client: Client
  /** Called when reading from Kafka keeps failing. */
  readonly trouble?: (error: Error) => void
  /** Retention has deleted records that subscribers had not got. */
  readonly missed: (source: Source, from: number, to: number) => void
}

/** All records of a partition from one offset to another. */
interface Stretch {
  readonly from: number
  readonly to: number
  readonly records: readonly ConsumedRecord[]
}

const FETCH_BYTES = 256 * 1024
const LIMITS = { maxWaitMs: 0, maxBytes: FETCH_BYTES, partitionMaxBytes: FETCH_BYTES }
/** Of the records that one fetch may unfold to. */
const DECODED_BYTES = 4 * 1024 * 1024
const RETRY_MS = 100

export class CatchUp {
  readonly #options: CatchUpOptions
  readonly #codecs = new Codecs()
  /** The subscribers of each partition that is being swept. */
  readonly #sweeps = new Map<Source, Set<Subscriber>>()
  #isClosed = false

  constructor(options: CatchUpOptions) {
    this.#options = options
  }

  /** A subscriber has room for records that it has left in Kafka. */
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

  /** Never rejects. */
  async #sweep(source: Source, hungry: Set<Subscriber>): Promise<void> {
    const { client } = this.#options
    this.#sweeps.set(source, hungry)
    const backoff = new Backoff(client, this.#options.trouble)
    await client.pause()
    for (let reached = 0; !this.#isClosed;) {
      const places = [...placesOf(source, hungry).values()]
      if (places.length === 0) break
      const ahead = places.filter((offset) => offset >= reached)
      const from = (ahead.length > 0 ? ahead : places).reduce((a, b) => Math.min(a, b))
      let delayMs = RETRY_MS
      const stretch = await this.#read(source, from).catch((error: unknown) => {
        delayMs = backoff.failed(asError(error))
        return null
      })
      if (stretch === null) {
        // Whatever it was (a connection, a leader that moved), asking again finds the way.
        client.forget(source.topic)
        await client.sleep(delayMs)
      } else {
        backoff.succeeded()
        this.#hand(source, stretch, placesOf(source, hungry))
        reached = stretch.to
      }
    }
    this.#sweeps.delete(source)
  }

  /** null: there is nothing yet. Rejects with KafkaError, PeerError, ClientError. */
  async #read(source: Source, from: number): Promise<Stretch | null> {
    const { client, missed } = this.#options
    const { partition } = source
    // The feed does not know yet whether it is still the topic of the last run.
    if (!source.isGone && source.liveFrom === Infinity) return null
    if (source.isGone || from >= source.next) return { from, to: Infinity, records: [] }
    const topic = await client.topicInService(source.topic)
    const [leader] = byLeader(topic, [partition]).keys()
    const asked = { leader: leader!, topic, wanted: new Map([[partition, from]]) }
    const [answer] = await fetchBatches(client, asked, { ...LIMITS, committed: true })
    if (answer?.errorCode === errors.OFFSET_OUT_OF_RANGE) {
      const start = (await listOffsets(client, source.topic, [partition], EARLIEST)).get(partition)!
      if (start <= from) return null
      missed(source, from, start)
      return { from, to: start, records: [] }
    }
    if (answer?.errorCode !== errors.NONE) {
      throw new KafkaError(answer?.errorCode ?? errors.UNKNOWN_SERVER_ERROR, 'fetch')
    }
    const fetched = new Fetched(answer, { offset: from, leaderEpoch: NO_EPOCH }, this.#codecs)
    const records: ConsumedRecord[] = []
    fetched.take({ records: Infinity, bytes: DECODED_BYTES, isEmpty: true }, records)
    return fetched.place.offset > from ? { from, to: fetched.place.offset, records } : null
  }

  /** Synchronous: the feed offers nothing in between, so each subscriber joins it without a gap. */
  #hand(source: Source, stretch: Stretch, places: ReadonlyMap<Subscriber, number>): void {
    const isInside = (offset: number): boolean => offset >= stretch.from && offset < stretch.to
    const rereaders = new Map([...places].filter(([, offset]) => isInside(offset)))
    const to = source.isGone ? Infinity : Math.min(stretch.to, source.next)
    // An inbox that runs full notes by itself where it has stopped.
    for (const { inbox } of rereaders.keys()) inbox.unread.delete(source)
    const offer = offering(this.#options, source, rereaders)
    for (const record of stretch.records) if (record.offset < to) offer(record)
    for (const subscriber of rereaders.keys()) {
      const { unread } = subscriber.inbox
      if (to < source.next && !unread.has(source)) unread.set(source, to)
      subscriber.progress()
    }
  }
}

/** Where the subscribers stand in a partition. Removes those that want nothing of it now. */
function placesOf(source: Source, hungry: Set<Subscriber>): Map<Subscriber, number> {
  const places = new Map<Subscriber, number>()
  for (const subscriber of hungry) {
    const offset = subscriber.inbox.unread.get(source)
    if (offset !== undefined && subscriber.inbox.isHungry()) places.set(subscriber, offset)
    else hungry.delete(subscriber)
  }
  return places
}
