// A channel turns the records of one Kafka topic into messages for subscribers, and has its own
// position in each partition. A topic has one channel for the MQTT messages that were written to
// it, and one for each outbound route. Nothing else reaches a subscriber from Kafka.
import type { DecodedRecord, RecordHeader } from '../../../../protocol/records/index.ts'
import type { OutwardRoute } from '../outward-routes.ts'
import { overlap } from '../protocol/topic-filter.ts'
import type { Qos } from '../protocol/publish.ts'
import type { FeedPartition } from './inbox.ts'

/** Offsets by partition. A partition without an entry is at 0. */
export type Offsets = Readonly<Record<number, number>>

export interface StoredChannel {
  /** The outbound route. It has the option `retain` once the earlier records are retained. */
  readonly route?: string | undefined
  /** The next offsets to offer. */
  readonly offsets: Offsets
  /** The end of the topic when the route was removed. */
  readonly until?: Offsets | undefined
  /** True if another route of the topic was added at that time. */
  readonly isReplaced?: true | undefined
  /** The records that such a route has delivered instead, before this one returned. */
  readonly skipped?: { readonly from: Offsets; readonly to?: Offsets | undefined } | undefined
}

export interface MappedRecord {
  readonly topic: string
  readonly qos: Qos
  /** The record's headers that apply to the message. */
  readonly headers: readonly RecordHeader[]
  readonly isForged: boolean
}

export interface ChannelOptions {
  readonly topic: string
  readonly route: OutwardRoute | null
  /** Tests the filters for the channel of the MQTT messages. */
  readonly isWritten: (filter: string) => boolean
  readonly map: (record: DecodedRecord, partition: number) => MappedRecord | undefined
  /** True if the topic's existing records were written before this run. */
  readonly isRestored: boolean
}

export class Channel {
  /** Identifies the channel in saved offsets. It is empty for the MQTT messages. */
  readonly name: string
  readonly route: OutwardRoute | null
  readonly map: ChannelOptions['map']
  readonly sources = new Map<number, FeedPartition>()
  /** True until a channel without a position has been moved to the end of the topic. */
  isNew = true
  /**
   * A removed route delivers the records from before its removal. Later ones wait for its return.
   */
  isRemoved = false
  until: Offsets | undefined
  isReplaced = false
  /** True if the position stood still in the last run, so subscriptions may start after it. */
  wasRemoved = false
  /** True while the records before the position still have to be retained. */
  needsReread = false
  readonly #options: ChannelOptions
  #isStarted = false
  #skipped: StoredChannel['skipped']

  constructor(options: ChannelOptions) {
    this.#options = options
    this.route = options.route
    this.name = options.route?.mapping ?? ''
    this.map = options.map
  }

  restore({ offsets, until, isReplaced, skipped }: StoredChannel): void {
    this.isNew = false
    this.wasRemoved = until !== undefined
    this.#skipped = skipped
    if (this.isRemoved) {
      this.until = until
      this.isReplaced = isReplaced === true
    } else if (isReplaced && until) this.#skipped = { from: until }
    for (const [partition, next] of Object.entries(offsets))
      this.source(Number(partition)).next = next
  }

  toStored(): StoredChannel {
    const offsets = Object.fromEntries(Array.from(this.sources, ([at, { next }]) => [at, next]))
    const route = this.needsReread ? this.name : this.route?.name
    const isReplaced = this.isReplaced || undefined
    return { route, offsets, until: this.until, isReplaced, skipped: this.#skipped }
  }

  source(partition: number): FeedPartition {
    let source = this.sources.get(partition)
    if (source === undefined) {
      const { topic, isRestored } = this.#options
      const liveFrom = isRestored && !this.#isStarted ? Infinity : 0
      source = { topic, partition, channel: this, next: 0, liveFrom, isGone: false }
      this.sources.set(partition, source)
    }
    return source
  }

  /** Returns true if any of the filters can match the channel's messages. */
  isWanted(filters: Iterable<string>): boolean {
    const { route, isWritten } = this.#options
    for (const filter of filters) {
      if (route === null ? isWritten(filter) : overlap(route.filter, filter)) return true
    }
    return false
  }

  /** Applies the end offsets of the topic, before its records are read. */
  start(ends: ReadonlyMap<number, number>): void {
    if (this.isRemoved) this.until ??= Object.fromEntries(ends)
    if (this.#skipped) this.#skipped = { to: Object.fromEntries(ends), ...this.#skipped }
    for (const [partition, end] of ends) {
      const source = this.source(partition)
      // If the log was truncated, new records reuse the lost offsets, so do not start after its
      // end.
      source.next = this.isNew ? end : Math.min(source.next, end)
      source.liveFrom = Math.min(source.liveFrom, end)
    }
    this.isNew = false
    this.#isStarted = true
  }

  isSkipped(partition: number, offset: number): boolean {
    if (this.#skipped === undefined) return false
    const { from, to } = this.#skipped
    return offset >= (from[partition] ?? 0) && offset < (to?.[partition] ?? 0)
  }

  /** Returns the offset from which the channel offers no records. */
  limit(partition: number): number {
    return this.until === undefined ? Infinity : (this.until[partition] ?? 0)
  }
}
