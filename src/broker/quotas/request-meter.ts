// Measures one request's bytes and event loop time against the client's quotas, and computes how
// long the client is throttled after the response (KIP-219). Requests from clients without quotas
// have no meter.
import type { Clock } from '../../../base/clock.ts'
import { WriteTxnMarkers } from '../../../protocol/api/27-write-txn-markers.ts'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { type MutationLimit, MutationMeter } from './mutation-meter.ts'
import type { RateWindow, WindowedRate } from './windowed-rate.ts'

/**
 * WriteTxnMarkers is exempt, because brokers send it and a transaction stays open until it
 * completes.
 */
const EXEMPT = WriteTxnMarkers.key

/**
 * A quota in bytes per second or in percent. It limits an average, so a client may exceed it
 * briefly and is then throttled.
 */
export interface RateLimit {
  readonly perSecond: number
  readonly used: WindowedRate
}

/** The quotas of one client. Null means unlimited. */
export interface ClientLimits {
  readonly produce: RateLimit | null
  readonly fetch: RateLimit | null
  readonly request: RateLimit | null
  readonly mutation: MutationLimit | null
}

export interface MeteredRequest {
  readonly apiKey: number
  /** The size of the request frame. */
  readonly bytes: number
}

export class RequestMeter {
  readonly #clock: Clock
  readonly #limits: ClientLimits
  readonly #window: RateWindow
  readonly #request: MeteredRequest
  readonly #startedAt: number
  /** The event loop time that the request used, until it responded or started to wait. */
  #busyMs: number | undefined
  #isExempt: boolean
  #throttleMs: number | undefined
  #countedAt = 0
  #mutations: MutationMeter | undefined

  constructor(
    clock: Clock,
    limits: ClientLimits,
    { window, request }: { readonly window: RateWindow; readonly request: MeteredRequest },
  ) {
    this.#clock = clock
    this.#limits = limits
    this.#window = window
    this.#request = request
    this.#isExempt = request.apiKey === EXEMPT
    this.#startedAt = clock.monotonic()
  }

  /** Stops the clock because the response is delayed. Waiting time is not charged to the client. */
  pauseTiming(): void {
    this.#busyMs ??= this.#clock.monotonic() - this.#startedAt
  }

  /**
   * Exempts a follower's fetch or a forwarded request from the request and fetch quotas.
   * The controller mutation quota still applies.
   */
  exempt(): void {
    this.#isExempt = true
  }

  /**
   * Returns the maximum bytes of records in a fetch response. A larger response would always exceed
   * the quota.
   */
  maxFetchBytes(): number {
    const { fetch } = this.#limits
    if (fetch === null || this.#isExempt) return Infinity
    const { samples, sampleMs } = this.#window
    return Math.floor((fetch.perSecond * (samples - 1) * sampleMs) / 1000)
  }

  /**
   * Returns the throttle time in milliseconds for a fetch response with this many bytes of records.
   * The bytes are only charged if the result is 0. Otherwise the client has to fetch them again.
   */
  fetched(bytes: number): number {
    if (this.#isExempt) return 0
    const now = this.#clock.monotonic()
    const requestMs = this.#requestThrottle(now)
    const { fetch } = this.#limits
    const bytesMs = fetch === null ? 0 : recordAndGetThrottleMs(fetch, bytes, now)
    this.#throttleMs = Math.max(requestMs, bytesMs)
    if (this.#throttleMs > 0) fetch?.used.record(-bytes, now)
    return this.#throttleMs
  }

  /**
   * Returns the mutation meter for a request to the controller, or undefined if the client has no
   * mutation quota.
   */
  mutations(request: { kind: string; version: number }): MutationMeter | undefined {
    const { mutation } = this.#limits
    if (mutation !== null) this.#mutations = new MutationMeter(this.#clock, mutation, request)
    return this.#mutations
  }

  /** Returns how many milliseconds the connection is muted after the response. */
  throttleMs(hasResponse = true): number {
    if (this.#throttleMs !== undefined) return this.#throttleMs
    const now = this.#clock.monotonic()
    const { produce } = this.#limits
    const isProduce = this.#request.apiKey === Produce.key
    const bytesMs =
      isProduce && produce !== null ? recordAndGetThrottleMs(produce, this.#request.bytes, now) : 0
    const requestMs = hasResponse ? this.#requestThrottle(now) : 0
    this.#throttleMs = Math.max(bytesMs, requestMs, this.#mutations?.throttleMs() ?? 0)
    return this.#throttleMs
  }

  /**
   * Sets `throttleTimeMs` in the response. If the controller already set a longer time, that time
   * is kept.
   */
  setThrottleTime<Response>(response: Response): Response {
    const { throttleTimeMs: byController = 0 } = response as { readonly throttleTimeMs?: number }
    const throttleTimeMs = Math.max(byController, this.throttleMs())
    return throttleTimeMs === 0 ? response : { ...response, throttleTimeMs }
  }

  /** Charges the time spent writing the response. It affects the throttling of the next request. */
  recordWriteTime(): void {
    const { request } = this.#limits
    if (request === null || this.#isExempt) return
    const now = this.#clock.monotonic()
    request.used.record(percentSeconds(now - this.#countedAt), now)
  }

  /**
   * Returns the throttle time for request_percentage. It is capped at quota.window.size.seconds, so
   * that a single slow request cannot stall the client for longer.
   */
  #requestThrottle(now: number): number {
    const { request } = this.#limits
    if (request === null || this.#isExempt) return 0
    this.pauseTiming()
    this.#countedAt = now
    const ms = recordAndGetThrottleMs(request, percentSeconds(this.#busyMs!), now)
    return Math.min(ms, this.#window.sampleMs)
  }
}

/**
 * Converts event loop time to request_percentage units. 100 percent is the whole event loop, just
 * as it is one whole thread in Apache Kafka.
 */
export function percentSeconds(ms: number): number {
  return (ms / 1000) * 100
}

/** Records `value` and returns the throttle time in milliseconds. */
export function recordAndGetThrottleMs(
  { perSecond, used }: RateLimit,
  value: number,
  now: number,
): number {
  used.record(value, now)
  return used.excessMs(perSecond, now)
}
