// Unsubscribes from the filters of routes that have been removed. The bridge's persistent session
// at the MQTT broker still has those subscriptions, and MQTT cannot list them. However, a message
// that matches no route must have come from one of them, so the bridge unsubscribes from the
// filters that match its topic.
import { pushAll } from '../../../base/arrays.ts'
import type { PacketLink } from './packet-link.ts'

/** Some brokers close the connection if an UNSUBSCRIBE packet has more filters than this. */
const FILTERS_PER_PACKET = 8
/** The first packet identifier for UNSUBSCRIBE. Identifier 1 is used for SUBSCRIBE. */
const FIRST_ID = 2
/**
 * A topic with n levels matches 3 * 2^n - 1 filters. For topics with more levels than this, only
 * filters without '+' are tried.
 */
const MAX_LEVELS = 8
const MAX_REMEMBERED = 100_000

export class OldSubscriptions {
  readonly #current: ReadonlySet<string>
  readonly #ended = new Set<string>()
  /**
   * The number of UNSUBSCRIBE packets awaiting UNSUBACK. Messages that arrive in the meantime may
   * come from the subscriptions being removed.
   */
  #unanswered = 0

  /** `current` lists the filters of the current routes, which stay subscribed. */
  constructor(current: readonly string[]) {
    this.#current = new Set(current)
  }

  /**
   * Resets the state for a new connection, so that the next unrouted message retries any
   * unconfirmed filters.
   */
  connected(): void {
    this.#unanswered = 0
    this.#ended.clear()
  }

  /** Unsubscribes from the stale filters that match the topic of an unrouted message. */
  end(topic: string, link: PacketLink): void {
    if (this.#unanswered > 0) return
    if (this.#ended.size > MAX_REMEMBERED) this.#ended.clear()
    const filters = filtersOf(topic).filter(
      (filter) => !this.#current.has(filter) && !this.#ended.has(filter),
    )
    for (let from = 0; from < filters.length; from += FILTERS_PER_PACKET) {
      const unsubscriptions = filters.slice(from, from + FILTERS_PER_PACKET)
      for (const filter of unsubscriptions) this.#ended.add(filter)
      link.send({ cmd: 'unsubscribe', messageId: FIRST_ID + this.#unanswered++, unsubscriptions })
    }
  }

  answered(): void {
    this.#unanswered--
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
