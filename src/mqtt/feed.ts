// From Kafka to MQTT subscribers: reads the topics that somebody has subscribed to and gives each
// record to those it is for, under the MQTT topic of its header, or under kafka/TOPIC where it has
// none.
import type { Alarm, Clock } from '../../base/clock.ts'
import { errors } from '../../protocol/errors.ts'
import { Codecs, type DecodedRecord } from '../../protocol/records/index.ts'
import { type Client, Follower } from '../client/index.ts'
import { qosOf, TOPIC_HEADER } from './destinations.ts'
import { ALL_RIGHTS } from './guard.ts'
import type { Route } from './routes.ts'
import type { Session } from './session.ts'
import type { SubscriptionTree } from './subscription-tree.ts'
import { matchTopic, overlap } from './topic-filter.ts'

export interface FeedOptions {
  readonly clock: Clock
  readonly reading: Client
  readonly asking: Client
  readonly routes: readonly Route[]
  /** Its records appear under kafka/TOPIC, whatever their header says. */
  readonly deadLetterTopic: string
  /** No subscriber gets its records. */
  readonly hiddenTopic: string
  readonly subscriptions: SubscriptionTree<Session>
  /** The Kafka topic whose ACLs count for an MQTT topic. */
  readonly topicBehind: (topic: string) => string
}

/** A route, as far as reading needs it. */
interface Writer {
  readonly filter: string
  readonly topic: RegExp
}

/** Where records appear that did not come by MQTT. */
export const KAFKA_PREFIX = 'kafka/'
const LOOK_AGAIN_MS = 1000
const EMPTY = Buffer.alloc(0)

export class Feed {
  readonly #options: FeedOptions
  readonly #follower: Follower
  readonly #writers: readonly Writer[]
  /** Topics that are read. They are until nobody subscribes to anything. */
  readonly #followed = new Set<string>()
  /** Topics that were there at the last look: others are new, and read from their beginning. */
  #known: ReadonlySet<string> | null = null
  /** Filters that the known topics have not been compared with. */
  #newFilters: string[] = []
  /** The look at the topics that is under way; false when Kafka did not answer. */
  #looking: Promise<boolean> | null = null
  #alarm: Alarm | null = null
  readonly #full = new Set<Session>()
  #whenFree: (() => void)[] = []
  #isClosed = false

  constructor(options: FeedOptions) {
    this.#options = options
    const { reading, asking, routes } = options
    this.#follower = new Follower({
      client: reading,
      asking,
      codecs: new Codecs(),
      take: (topic, records) => this.#take(topic, records),
      gone: (topic) => this.#gone(topic),
    })
    this.#writers = routes.map(({ filter, topic }) => ({ filter, topic: patternOf(topic) }))
  }

  /** Settles when nothing more is missed of what these filters match. */
  async subscribed(filters: readonly string[]): Promise<void> {
    this.#newFilters.push(...filters)
    // A look that has begun may not have seen the newest subscription.
    await this.#looking
    while (!(await this.#look()) && !this.#isClosed) {
      await this.#options.asking.sleep(LOOK_AGAIN_MS)
    }
  }

  /** Messages have been written to a topic: it may be new. */
  written(topic: string): void {
    if (this.#known === null || this.#known.has(topic)) return
    void this.#look()
  }

  /** A session cannot take more for now, or can again. */
  fullness(session: Session, isFull: boolean): void {
    if (isFull) this.#full.add(session)
    else this.#full.delete(session)
    if (this.#full.size === 0) for (const run of this.#whenFree.splice(0)) run()
  }

  close(): void {
    this.#isClosed = true
    this.#alarm?.cancel()
    this.#follower.close()
    for (const run of this.#whenFree.splice(0)) run()
  }

  /** Compares topics and subscriptions; callers during one look share it. Never rejects. */
  #look(): Promise<boolean> {
    // Cleared by a callback: a look without subscribers is over before its promise is assigned.
    this.#looking ??= this.#lookOnce().finally(() => (this.#looking = null))
    return this.#looking
  }

  async #lookOnce(): Promise<boolean> {
    this.#alarm?.cancel()
    const { asking, clock, subscriptions } = this.#options
    let hasAnswered = true
    if (subscriptions.isEmpty()) this.#forget()
    else {
      const reply = await asking.metadata(null).catch(() => null)
      if (reply !== null) await this.#followWanted(reply.topics)
      hasAnswered = reply !== null
    }
    if (!subscriptions.isEmpty() && !this.#isClosed) {
      this.#alarm = clock.at(clock.monotonic() + LOOK_AGAIN_MS, () => void this.#look())
    }
    return hasAnswered
  }

  async #followWanted(
    topics: readonly { name: string | null; errorCode: number; isInternal: boolean }[],
  ): Promise<void> {
    const names = topics
      .filter(({ errorCode, isInternal }) => errorCode === errors.NONE && !isInternal)
      .map(({ name }) => name!)
    const before = this.#known
    const known = new Set(names)
    const newFilters = this.#newFilters.splice(0)
    const wanted = names.filter((name) => {
      if (this.#followed.has(name)) return false
      const isKnown = before?.has(name) === true
      return this.#isWanted(name, isKnown ? newFilters : this.#options.subscriptions.filters())
    })
    const isNew = (name: string): boolean => before !== null && !before.has(name)
    const results = await Promise.allSettled(
      wanted.map(async (name) => {
        await this.#follower.add(name, isNew(name) ? 'earliest' : 'latest')
        this.#followed.add(name)
      }),
    )
    const failed = wanted.filter((_, index) => results[index]!.status === 'rejected')
    // The next look tries them again, and still reads a new one from its beginning.
    if (failed.length > 0) this.#newFilters.unshift(...newFilters)
    for (const name of failed) if (isNew(name)) known.delete(name)
    this.#known = known
  }

  #isWanted(topic: string, filters: Iterable<string>): boolean {
    if (topic === this.#options.hiddenTopic) return false
    const writers = this.#writersOf(topic)
    const own = `${KAFKA_PREFIX}${topic}`.split('/')
    for (const filter of filters) {
      if (matchTopic(filter.split('/'), own) !== undefined) return true
      if (writers.some((writer) => overlap(writer.filter, filter))) return true
    }
    return false
  }

  /** The routes that can write to a topic. */
  #writersOf(topic: string): Writer[] {
    if (topic === this.#options.deadLetterTopic) return []
    return this.#writers.filter((writer) => writer.topic.test(topic))
  }

  #forget(): void {
    for (const topic of this.#followed) this.#follower.remove(topic)
    this.#followed.clear()
    this.#known = null
  }

  #gone(topic: string): void {
    this.#followed.delete(topic)
    this.#known = new Set([...(this.#known ?? [])].filter((name) => name !== topic))
  }

  async #take(kafkaTopic: string, records: readonly DecodedRecord[]): Promise<void> {
    const isRouted = this.#writersOf(kafkaTopic).length > 0
    for (const { headers, value } of records) {
      if (this.#full.size > 0) await this.#free()
      if (this.#isClosed) return
      const named = isRouted ? headers.find(({ key }) => key === TOPIC_HEADER)?.value : undefined
      const topic =
        named === undefined || named === null
          ? `${KAFKA_PREFIX}${kafkaTopic}`
          : Buffer.from(named.buffer, named.byteOffset, named.length).toString('utf8')
      const found = this.#options.subscriptions.match(topic)
      if (found.size === 0) continue
      // Copied: it may wait for a subscriber, and would hold the whole answer in memory.
      const payload = Buffer.from(value ?? EMPTY)
      const message = { topic, payload, qos: qosOf(headers), retain: false }
      for (const [session, qos] of found) {
        const { rights } = session
        // Else the right to one Kafka topic would be enough to publish under any MQTT topic.
        if (rights !== ALL_RIGHTS && this.#options.topicBehind(topic) !== kafkaTopic) continue
        if (rights.mayRead(kafkaTopic)) session.deliver(message, qos)
      }
    }
  }

  #free(): Promise<void> {
    return new Promise((resolve) => this.#whenFree.push(resolve))
  }
}

/** The Kafka topics that a route can write to. */
function patternOf(template: Route['topic']): RegExp {
  const pieces = template.map((piece) =>
    typeof piece === 'string' ? piece.replaceAll('.', '\\.') : '.*',
  )
  return new RegExp(`^${pieces.join('')}$`)
}
