// Detects a topic that is only written and one that is only read, whose names differ by a typo.
//
// The fixture's reads and writes count. Those of the console do not, nor do reads by Samsa's
// commands.
//
// Two topics that were both created explicitly are not reported.
import { pickEvicted, setRecent } from '../../../base/maps.ts'
import type { Clock } from '../../../base/clock.ts'
import type { Finding } from '../../telemetry/finding.ts'
import { MAX_NAME_LENGTH, type Peer } from '../consumers/peer.ts'
import { fixFor } from './fixes.ts'

/** The maximum number of topics whose readers and writers are tracked. */
const MAX_TOPICS = 1000
const MAX_EVICTED_TOPICS = 10_000
const MAX_CREATED_TOPICS = 10_000
/**
 * In a shorter word, a difference of one letter is usually intentional, as in `topic-a` or
 * `orders.de`.
 */
const MIN_WORD_LENGTH = 4

interface Use {
  reader: Peer | undefined
  writer: Peer | undefined
  wasRead: boolean
  hasRecords: boolean
  readonly since: number
}

export class MistypedTopic {
  forgotten = 0
  readonly #clock: Clock
  readonly #uses = new Map<string, Use>()
  /** The evidence against a typo, for evicted topics that clients may use again. */
  readonly #evicted = new Map<string, Pick<Use, 'wasRead' | 'hasRecords'>>()
  /**
   * The topics that a client created with CreateTopics, or tried to create when they already
   * existed.
   */
  readonly #created = new Set<string>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  created(topic: string): void {
    if (this.#created.size >= MAX_CREATED_TOPICS) {
      this.#created.delete(this.#created.values().next().value!)
    }
    this.#created.add(topic)
  }

  wasCreated(topic: string): boolean {
    return this.#created.has(topic)
  }

  deleted(topic: string): void {
    this.#created.delete(topic)
    this.#uses.delete(topic)
    this.#evicted.delete(topic)
  }

  /**
   * Called when a client subscribes to the topic, fetches from it or otherwise tries to read it.
   */
  read(peer: Peer, topic: string, hasRecords: boolean): void {
    if (peer.isViewer || peer.isUnchecked) return
    const use = this.#useOf(topic)
    if (use === undefined) return
    if (use.reader === undefined || use.reader.isTool) use.reader = peer
    use.wasRead = true
    if (hasRecords) use.hasRecords = true
  }

  written(peer: Peer, topic: string): void {
    const use = this.#useOf(topic)
    if (use === undefined) return
    use.hasRecords = true
    if (peer.isBystander) return
    if (use.writer === undefined || use.writer.isTool) use.writer = peer
  }

  *findings(): Generator<Finding> {
    const uses = [...this.#uses]
    const unread = uses.filter(([, use]) => use.writer !== undefined && !use.wasRead)
    for (const [read, { reader, hasRecords, since }] of uses) {
      if (reader === undefined || hasRecords) continue
      for (const [written, use] of unread) {
        const writer = use.writer!
        if ((reader.isTool && writer.isTool) || !isTypo(read, written)) continue
        if (this.#created.has(read) && this.#created.has(written)) continue
        const blamesReader = writer.isTool || (!reader.isTool && this.#created.has(written))
        const [{ clientId, library }, topic] = blamesReader ? [reader, read] : [writer, written]
        yield {
          kind: 'mistyped-topic',
          message:
            `Client ${writer.name} writes to ${written}, which no client reads, and client ` +
            `${reader.name} reads ${read}, which no client writes to. The topic names are ` +
            'similar, so one may be a typo.',
          topic,
          fix: fixFor('mistyped-topic', library),
          clientId,
          timestamp: Math.max(since, use.since),
        }
      }
    }
  }

  clear(): void {
    this.#uses.clear()
    this.#evicted.clear()
  }

  #useOf(topic: string): Use | undefined {
    let use = this.#uses.get(topic)
    if (use === undefined && topic.length <= MAX_NAME_LENGTH) {
      if (this.#uses.size >= MAX_TOPICS) {
        const [old, { wasRead, hasRecords }] = pickEvicted(
          this.#uses,
          ([, one]) => (one.reader ?? one.writer)?.activeAt ?? 0,
        )
        this.#uses.delete(old)
        setRecent(this.#evicted, old, { wasRead, hasRecords }, MAX_EVICTED_TOPICS)
        this.forgotten++
      }
      const { wasRead = false, hasRecords = false } = this.#evicted.get(topic) ?? {}
      use = { reader: undefined, writer: undefined, wasRead, hasRecords, since: this.#clock.now() }
      this.#uses.set(topic, use)
    }
    return use
  }
}

/**
 * Whether two names differ by one inserted, deleted or replaced character, or by two adjacent
 * characters that are swapped. A difference in a digit or in a short word does not count.
 */
export function isTypo(one: string, other: string): boolean {
  const [long, short] = one.length >= other.length ? [one, other] : [other, one]
  if (long.length - short.length > 1 || one === other) return false
  let start = 0
  while (long[start] === short[start]) start++
  let longEnd = long.length
  let shortEnd = short.length
  while (shortEnd > start && long[longEnd - 1] === short[shortEnd - 1]) {
    longEnd--
    shortEnd--
  }
  const from = long.slice(start, longEnd)
  const to = short.slice(start, shortEnd)
  const isSwap = from.length === 2 && to === from[1]! + from[0]!
  if ((from.length > 1 && !isSwap) || /\d/.test(from + to)) return false
  if (/^[._-]+$/.test(from + to)) return true
  return Array.from(long.matchAll(/[A-Z]+(?![a-z])|[A-Z]?[a-z]+/g)).some(
    ({ 0: word, index }) =>
      index < longEnd && start < index + word.length && word.length >= MIN_WORD_LENGTH,
  )
}

/** Returns the name in lower case and without separators, except for those between digits. */
export function plainName(name: string): string {
  return name
    .toLowerCase()
    .replaceAll(/[._-]+/g, '-')
    .replaceAll(/(?<!\d)-|-(?!\d)/g, '')
}
