// The quotas of a client that sends and gets single messages by another protocol than Kafka's. It
// uses up the same rates as the requests of its user and client id. Each method counts something
// and returns the milliseconds for which the client has to wait then.
import type { Clock } from '../../../base/clock.ts'
import { MutationMeter } from './mutation-meter.ts'
import { type ClientLimits, exceeded, percentSeconds } from './request-meter.ts'
import type { RateWindow } from './windowed-rate.ts'

/** A client that cannot be told THROTTLING_QUOTA_EXCEEDED: it gets its topic, and waits. */
const ONLY_WAITS = { kind: 'createTopics', version: 0 }

export class MessageMeter {
  readonly #clock: Clock
  readonly #window: RateWindow
  readonly #limits: () => ClientLimits | null

  /** `limits` tells those of the moment. */
  constructor(clock: Clock, window: RateWindow, limits: () => ClientLimits | null) {
    this.#clock = clock
    this.#window = window
    this.#limits = limits
  }

  /** producer_byte_rate */
  produced(bytes: number): number {
    const limit = this.#limits()?.produce ?? null
    return limit === null ? 0 : exceeded(limit, bytes, this.#clock.monotonic())
  }

  /** consumer_byte_rate */
  fetched(bytes: number): number {
    const limit = this.#limits()?.fetch ?? null
    return limit === null ? 0 : exceeded(limit, bytes, this.#clock.monotonic())
  }

  /** request_percentage: `elapsedMs` tells the time of the event loop that the client has taken. */
  served(elapsedMs: () => number): number {
    const limit = this.#limits()?.request ?? null
    if (limit === null) return 0
    const ms = exceeded(limit, percentSeconds(elapsedMs()), this.#clock.monotonic())
    return Math.min(ms, this.#window.sampleMs)
  }

  /** controller_mutation_rate */
  created(partitions: number): number {
    const limit = this.#limits()?.mutation ?? null
    if (limit === null) return 0
    const meter = new MutationMeter(this.#clock, limit, ONLY_WAITS)
    meter.take(partitions)
    return meter.throttleMs()
  }
}
