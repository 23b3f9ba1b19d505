// The retained messages that one new subscription still has to get. They are looked up when the
// subscriber can take them, so a slow subscriber costs no memory.
//
// A retained message also reaches subscribers live, as a Kafka record, and that can happen shortly
// before or after it is retained. Its position in Kafka decides which copy the subscription gets.
import type { TopicPartition } from '../../../client/index.ts'
import { propertiesOf } from '../headers.ts'
import type { OutgoingMessage, FeedPartition, Subscription } from './inbox.ts'
import type { RetainedEntry, RetainedMessage, RecordPosition, RetainedWrites } from './retained.ts'
import { matchTopic } from '../protocol/topic-filter.ts'
import type { TopicMap } from './topic-map.ts'

/**
 * A source of the initial messages for a new subscription: retained messages, or the statistics
 * under $SYS.
 */
export interface RetainedReplay {
  /**
   * Called once the feed is reading every Kafka topic that the subscription matches. Until then,
   * `next` may return nothing.
   */
  start?(): void
  /** Returns the next message, or undefined if there is none for now. */
  next(): OutgoingMessage | undefined
  /** Whether more messages may follow although `next` has returned undefined. */
  isWaiting?(): boolean
  /** Returns the message that must be sent before a live message of the same topic, if any. */
  take(live: OutgoingMessage): OutgoingMessage | undefined
}

export interface ReplayRequest {
  readonly subscription: Subscription
  readonly clientId: string
  /**
   * False if the subscription replaces another with the same filter. In that case it must still
   * receive the live copy of a retained message that was just replayed to it.
   */
  readonly isNew: boolean
}

export interface ReplayStore {
  readonly messages: TopicMap<RetainedEntry>
  readonly writes: TopicMap<RetainedWrites>
  /** The version of the newest retained message when the subscription was made. */
  readonly version: number
  readonly originOf: (message: RetainedMessage) => Pick<OutgoingMessage, 'kafkaTopic' | 'isForged'>
  readonly feedSource: (partition: TopicPartition) => FeedPartition | undefined
}

export class Replay implements RetainedReplay {
  readonly #store: ReplayStore
  readonly #request: ReplayRequest
  readonly #levels: readonly string[]
  #topics: Iterator<string> | undefined
  /** `RetainedEntry.number` of the last topic that `next` has visited. */
  #lastEntryNumber = 0
  /** Topics that `next` must skip, because they were handled out of order. */
  readonly #handledTopics = new Set<string>()
  /**
   * The topics for which a retained message was being written to Kafka when the replay started. The
   * subscription may have missed the live copy, so their retained messages are sent after those
   * writes have finished. `started` is the write count to wait for.
   */
  readonly #deferred = new Map<string, { writes: RetainedWrites; started: number }>()

  constructor(store: ReplayStore, request: ReplayRequest) {
    this.#store = store
    this.#request = request
    this.#levels = request.subscription.filter.split('/')
  }

  start(): void {
    const { messages, writes: allWrites } = this.#store
    this.#topics = messages.candidates(this.#levels)
    for (const topic of allWrites.candidates(this.#levels)) {
      const writes = allWrites.get(topic)
      if (writes === undefined || !this.#matches(topic)) continue
      this.#deferred.set(topic, { writes, started: writes.started })
    }
  }

  isWaiting(): boolean {
    return this.#topics === undefined || this.#deferred.size > 0
  }

  next(): OutgoingMessage | undefined {
    if (this.#topics === undefined) return undefined
    for (let step = this.#topics.next(); step.done !== true; step = this.#topics.next()) {
      const topic = step.value
      const message = this.#deferred.has(topic) ? undefined : this.#claim(topic)
      this.#lastEntryNumber = this.#store.messages.get(topic)?.number ?? this.#lastEntryNumber
      if (message !== undefined) return message
    }
    for (const [topic, { writes, started }] of this.#deferred) {
      if (writes.settled < started) continue
      const message = this.#claim(topic)
      this.#deferred.delete(topic)
      this.#handledTopics.add(topic)
      if (message !== undefined) return message
    }
    return undefined
  }

  take({ topic, isRetained }: OutgoingMessage): OutgoingMessage | undefined {
    const message = this.#claim(topic)
    if (message !== undefined || (isRetained && this.#matches(topic)))
      this.#handledTopics.add(topic)
    return message
  }

  #matches(topic: string): boolean {
    return matchTopic(this.#levels, topic.split('/')) !== undefined
  }

  /**
   * Returns the retained message of a topic. Returns undefined if there is none that matches the
   * filter, or if the subscription has already received it, will receive it live or excludes it
   * with No Local.
   */
  #claim(topic: string): OutgoingMessage | undefined {
    const kept = this.#store.messages.get(topic)
    if (kept === undefined || this.#handledTopics.has(topic) || !this.#matches(topic))
      return undefined
    if (kept.number <= this.#lastEntryNumber && !this.#deferred.has(topic)) return undefined
    const { subscription, clientId, isNew } = this.#request
    const { payload, qos, headers, timestamp, position, publisher } = kept.message
    const ahead = position && this.#aheadOfFeed(position)
    if (kept.version > this.#store.version) {
      if (ahead !== undefined || (subscription.noLocal && publisher === clientId)) return undefined
    } else if (ahead !== undefined && isNew) subscription.replayed.set(topic, ahead)
    const origin = this.#store.originOf(kept.message)
    const content = { topic, payload, qos, properties: propertiesOf(headers), timestamp }
    return { ...content, ...origin, isRetained: true, source: null, offset: -1 }
  }

  /**
   * Returns the position together with its feed partition if the feed has not offered the record
   * yet, and undefined otherwise.
   */
  #aheadOfFeed(position: RecordPosition): Required<RecordPosition> | undefined {
    const source = position.source ?? this.#store.feedSource(position)
    if (source === undefined || source.isGone) return undefined
    const isAhead = position.offset >= Math.max(source.next, source.liveFrom)
    return isAhead ? { ...position, source } : undefined
  }
}

/**
 * Whether the subscription has already received this live message, or a newer one, as a retained
 * message.
 */
export function wasReplayed({ replayed }: Subscription, live: OutgoingMessage): boolean {
  const position = replayed.get(live.topic)
  if (position === undefined || position.source !== live.source) return false
  return live.offset <= position.offset && live.timestamp <= position.writtenAt
}
