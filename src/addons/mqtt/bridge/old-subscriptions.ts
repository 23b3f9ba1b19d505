// Unsubscribes from the filters of routes that have been changed or removed. The bridge's
// persistent session at the MQTT broker still has those subscriptions, and MQTT cannot list them.
// The bridge knows the filters of its last run. If a message seems to come from yet another one, it
// unsubscribes from all other filters that match its topic. It first waits for the queued messages,
// which a broker may discard on UNSUBSCRIBE (section 3.10.4 of MQTT 3.1.1 and 5).
import { pushAll } from '../../../../base/arrays.ts'
import type { Clock } from '../../../../base/clock.ts'
import { Backoff } from '../../../../base/retry.ts'
import type { PacketLink } from '../protocol/packet-link.ts'
import { REASONS } from '../protocol/reasons.ts'
import { QOS_2_IDS } from '../protocol/send-window.ts'
import { withoutShare } from '../protocol/topic-filter.ts'
import { isTemporary } from './rejections.ts'

export interface OldSubscriptionsOptions {
  readonly clock: Clock
  readonly link: PacketLink
  /** The filters of the current routes, which stay subscribed. */
  readonly filters: readonly string[]
  readonly removedFilters: readonly string[]
  /** Whether the broker may be holding back messages, because it waits for acknowledgements. */
  readonly isBusy: () => boolean
  /** Called when the queued and the retained messages have arrived. */
  readonly drained: () => void
  /** Called for each subscription that has existed. Only MQTT 5 reports this. */
  readonly removed: (filter: string) => void
}

/** Some brokers close the connection if an UNSUBSCRIBE packet has more filters than this. */
const FILTERS_PER_PACKET = 8
/** The bridge publishes with QoS 1, so no PUBLISH has this packet identifier [MQTT-2.2.1-3]. */
const PACKET_ID = QOS_2_IDS[0]!
/**
 * A topic with n levels matches 3 * 2^n - 1 filters. For topics with more levels than this, only
 * filters without '+' are tried.
 */
const MAX_LEVELS = 8
const MAX_REMEMBERED = 100_000
/** Further topics are ignored, because a remaining subscription shows up again. */
const MAX_PENDING_FILTERS = 1000
/** Devices also repeat messages, so only this many topics are examined for that reason. */
const MAX_REPEATING_TOPICS = 100
/** The broker's queue counts as empty after this time without a message. */
const QUIET_MS = 500
/** Live traffic may never pause, so stop waiting after this many intervals with messages. */
const MAX_ACTIVE_INTERVALS = 60
/** After this time, a temporary rejection is final. A remaining subscription shows up again. */
const RETRY = { timeoutMs: 30_000 }

/** Removes old subscriptions during one connection. */
export class OldSubscriptions {
  readonly #options: OldSubscriptionsOptions
  /** The `$share/NAME/` prefixes of the current filters, and the empty prefix. */
  readonly #prefixes: ReadonlySet<string>
  readonly #examinedTopics = new Set<string>()
  readonly #triedFilters: Set<string>
  readonly #pending: string[]
  /** The filters of the UNSUBSCRIBE packet that awaits its UNSUBACK. */
  #inFlightFilters: string[] = []
  /** Whether the messages that were queued before this connection have arrived. */
  #isDrained = false
  #backoff: Backoff | undefined

  constructor(options: OldSubscriptionsOptions) {
    this.#options = options
    this.#triedFilters = new Set(options.removedFilters)
    this.#pending = [...options.removedFilters]
    const prefixes = options.filters.map((filter) => filter.slice(0, -withoutShare(filter).length))
    this.#prefixes = new Set(['', ...prefixes])
  }

  /** Called when all current filters are subscribed, so that unsubscribing leaves no gap. */
  subscribed(): void {
    this.#awaitQuiet(MAX_ACTIVE_INTERVALS)
  }

  /** Unsubscribes from the filters that match a topic, except for the current ones. */
  end(topic: string): void {
    if (this.#pending.length >= MAX_PENDING_FILTERS || this.#examinedTopics.has(topic)) return
    if (this.#triedFilters.size > MAX_REMEMBERED) {
      this.#triedFilters.clear()
      this.#examinedTopics.clear()
    }
    this.#examinedTopics.add(topic)
    for (const plain of filtersOf(topic)) {
      for (const prefix of this.#prefixes) {
        const filter = prefix + plain
        if (this.#triedFilters.has(filter) || this.#options.filters.includes(filter)) continue
        this.#triedFilters.add(filter)
        this.#pending.push(filter)
      }
    }
    this.#sendNext()
  }

  /** Like `end`, for a message that arrived twice without a Subscription Identifier. */
  repeated(topic: string): void {
    if (this.#examinedTopics.size < MAX_REPEATING_TOPICS) this.end(topic)
  }

  /** Handles UNSUBACK. */
  responded(reasonCodes: readonly number[] = []): void {
    const { clock, removed } = this.#options
    const filters = this.#inFlightFilters
    for (const [index, filter] of filters.entries()) {
      if (reasonCodes[index] === REASONS.SUCCESS) removed(filter)
    }
    const rejected = filters.filter((_, index) => isTemporary(reasonCodes[index] ?? 0))
    const proceed = (repeated: readonly string[]): void => {
      this.#inFlightFilters = []
      pushAll(this.#pending, repeated)
      this.#sendNext()
    }
    this.#backoff = rejected.length > 0 ? (this.#backoff ?? new Backoff(clock, RETRY)) : undefined
    if (this.#backoff === undefined || this.#backoff.isOver) proceed([])
    else clock.at(clock.monotonic() + this.#backoff.failed(), () => proceed(rejected))
  }

  #sendNext(): void {
    const { link } = this.#options
    while (this.#isDrained && this.#inFlightFilters.length === 0 && this.#pending.length > 0) {
      const unsubscriptions = this.#pending.slice(0, FILTERS_PER_PACKET)
      const packet = { cmd: 'unsubscribe', messageId: PACKET_ID, unsubscriptions } as const
      while (unsubscriptions.length > 0 && !link.sendIfFits(packet)) unsubscriptions.pop()
      // A filter that is too long even for a packet of its own is skipped.
      this.#pending.splice(0, Math.max(1, unsubscriptions.length))
      this.#inFlightFilters = unsubscriptions
    }
  }

  #awaitQuiet(intervalsLeft: number): void {
    const { clock, link, isBusy, drained } = this.#options
    if (link.isClosed()) return
    const before = link.receivedCount
    const wasBusy = isBusy()
    clock.at(clock.monotonic() + QUIET_MS, () => {
      const isActive = link.receivedCount > before
      this.#isDrained = intervalsLeft === 0 || (!isActive && !wasBusy)
      if (!this.#isDrained) return this.#awaitQuiet(isActive ? intervalsLeft - 1 : intervalsLeft)
      if (!link.isClosed()) drained()
      this.#sendNext()
    })
  }
}

/**
 * Returns the filters that match a topic, widest first. If the topic has more than MAX_LEVELS
 * levels, filters with '+' are omitted.
 */
function filtersOf(topic: string): string[] {
  const levels = topic.split('/')
  const isDeep = levels.length > MAX_LEVELS
  // A filter that starts with a wildcard does not match topics that start with '$' [MQTT-4.7.2-1].
  const isPlain = !topic.startsWith('$')
  const found = isPlain ? ['#'] : []
  let heads: string[][] = [[]]
  for (const [depth, level] of levels.entries()) {
    const choices = isDeep || (depth === 0 && !isPlain) ? [level] : ['+', level]
    heads = heads.flatMap((head) => choices.map((choice) => [...head, choice]))
    pushAll(
      found,
      heads.map((head) => [...head, '#'].join('/')),
    )
  }
  pushAll(
    found,
    heads.map((head) => head.join('/')),
  )
  return found
}
