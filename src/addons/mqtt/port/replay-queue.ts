// The unfinished replays of one session. A client can have thousands of them, so sending visits
// only those that can make progress.
import type { Clock } from '../../../../base/clock.ts'
import type { OutgoingMessage, Subscription } from './inbox.ts'
import type { Qos } from '../protocol/publish.ts'
import type { RetainedReplay } from './replay.ts'

interface Entry {
  readonly replay: RetainedReplay
  readonly subscription: Subscription
}

/** How often a replay checks on retained messages that are still being written to Kafka. */
const RETRY_MS = 100

export class ReplayQueue {
  readonly #clock: Clock
  readonly #onReady: () => void
  readonly #byFilter = new Map<string, Entry>()
  /** The started replays, by QoS, because a client can have room for one QoS only. */
  readonly #ready = new Map<Qos, Set<Entry>>()
  readonly #waiting = new Set<Entry>()
  #isRetryScheduled = false

  /** `onReady` is called when replays that had to wait should be tried again. */
  constructor(clock: Clock, onReady: () => void) {
    this.#clock = clock
    this.#onReady = onReady
  }

  get(filter: string): Entry | undefined {
    return this.#byFilter.get(filter)
  }

  /** Replaces the replay of the filter, and returns a function that starts the new one. */
  add(subscription: Subscription, replay: RetainedReplay): () => void {
    const entry = { replay, subscription }
    this.delete(subscription.filter)
    this.#byFilter.set(subscription.filter, entry)
    return () => {
      if (this.get(subscription.filter) !== entry) return
      replay.start?.()
      this.#enqueue(entry)
    }
  }

  delete(filter: string): void {
    const entry = this.get(filter)
    if (entry === undefined) return
    this.#byFilter.delete(filter)
    this.#ready.get(entry.subscription.qos)?.delete(entry)
    this.#waiting.delete(entry)
  }

  clear(): void {
    for (const filter of this.#byFilter.keys()) this.delete(filter)
  }

  /** Passes messages to `send` for as long as the client has room. */
  drain(
    hasRoom: (qos: Qos) => boolean,
    send: (message: OutgoingMessage, subscription: Subscription) => void,
  ): void {
    for (const [qos, entries] of this.#ready) {
      for (const entry of entries) {
        const { replay, subscription } = entry
        while (entries.has(entry) && hasRoom(qos)) {
          const message = replay.next()
          if (message !== undefined) send(message, subscription)
          else if (replay.isWaiting?.() === true) this.#retryLater(entry)
          else this.delete(subscription.filter)
        }
        if (entries.has(entry)) break
      }
      if (entries.size === 0) this.#ready.delete(qos)
    }
  }

  #enqueue(entry: Entry): void {
    const { qos } = entry.subscription
    this.#ready.set(qos, (this.#ready.get(qos) ?? new Set<Entry>()).add(entry))
  }

  #retryLater(entry: Entry): void {
    this.#ready.get(entry.subscription.qos)!.delete(entry)
    this.#waiting.add(entry)
    if (this.#isRetryScheduled) return
    this.#isRetryScheduled = true
    this.#clock.at(this.#clock.monotonic() + RETRY_MS, () => {
      this.#isRetryScheduled = false
      if (this.#waiting.size === 0) return
      for (const waiting of this.#waiting) this.#enqueue(waiting)
      this.#waiting.clear()
      this.#onReady()
    })
  }
}
