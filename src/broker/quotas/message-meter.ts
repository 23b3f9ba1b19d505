// Applies quotas to a client that sends and receives single messages over a protocol other than
// Kafka's. It shares its usage with the Kafka requests of the same user and client id. Each method
// records usage and returns the throttle time in milliseconds.
import type { Clock } from '../../../base/clock.ts'
import { MutationMeter } from './mutation-meter.ts'
import { type ClientLimits, recordAndGetThrottleMs, percentSeconds } from './request-meter.ts'
import type { RateWindow } from './windowed-rate.ts'

/**
 * Clients of other protocols cannot receive THROTTLING_QUOTA_EXCEEDED. They are treated like old
 * CreateTopics clients, so the topic is created and the client is throttled afterwards.
 */
const THROTTLE_ONLY = { kind: 'createTopics', version: 0 }

export class MessageMeter {
  readonly #clock: Clock
  readonly #window: RateWindow
  readonly #limits: () => ClientLimits | null

  /** `limits` returns the client's current limits. */
  constructor(clock: Clock, window: RateWindow, limits: () => ClientLimits | null) {
    this.#clock = clock
    this.#window = window
    this.#limits = limits
  }

  /** Records usage against producer_byte_rate. */
  produced(bytes: number): number {
    const limit = this.#limits()?.produce ?? null
    return limit === null ? 0 : recordAndGetThrottleMs(limit, bytes, this.#clock.monotonic())
  }

  /** Records usage against consumer_byte_rate, and returns the throttle time in milliseconds. */
  fetched(bytes: number): number {
    const limit = this.#limits()?.fetch ?? null
    return limit === null ? 0 : recordAndGetThrottleMs(limit, bytes, this.#clock.monotonic())
  }

  /**
   * Records usage against request_percentage. `elapsedMs` returns the event loop time that the
   * client used.
   */
  recordRequestTime(elapsedMs: () => number): number {
    const limit = this.#limits()?.request ?? null
    if (limit === null) return 0
    const ms = recordAndGetThrottleMs(limit, percentSeconds(elapsedMs()), this.#clock.monotonic())
    return Math.min(ms, this.#window.sampleMs)
  }

  /** Records usage against controller_mutation_rate. */
  recordMutations(partitions: number): number {
    const limit = this.#limits()?.mutation ?? null
    if (limit === null) return 0
    const meter = new MutationMeter(this.#clock, limit, THROTTLE_ONLY)
    meter.take(partitions)
    return meter.throttleMs()
  }
}
