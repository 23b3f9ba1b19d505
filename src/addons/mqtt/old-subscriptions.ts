// Ends subscriptions of earlier routes. The session that an MQTT broker keeps has them still, and
// MQTT cannot list them; but a message that no route matches was sent for one of them, which is
// among the filters that match its topic.
import { pushAll } from '../../../base/arrays.ts'
import type { PacketLink } from './packet-link.ts'

/** Some brokers close the connection when a packet names more. */
const FILTERS_PER_PACKET = 8
/** Above SUBSCRIBE's. */
const FIRST_ID = 2
/** A topic of n levels has 3 * 2^n - 1 filters. Of deeper topics those without '+' are tried. */
const MAX_LEVELS = 8
const MAX_REMEMBERED = 100_000

export class OldSubscriptions {
  readonly #current: ReadonlySet<string>
  readonly #ended = new Set<string>()
  /** Packets without an answer: what is on its way meanwhile may belong to them. */
  #unanswered = 0

  /** `current`: the filters that stay. */
  constructor(current: readonly string[]) {
    this.#current = new Set(current)
  }

  /** The connection is new: what had no answer is tried again with the next message. */
  connected(): void {
    this.#unanswered = 0
    this.#ended.clear()
  }

  /** A message came that no route matches. */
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

/** Every filter that matches a topic, the widest first. */
export function filtersOf(topic: string): string[] {
  const levels = topic.split('/')
  const isDeep = levels.length > MAX_LEVELS
  // Wildcards in front do not match $SYS and its like [MQTT-4.7.2-1].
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
