// One request of a client that has quotas: its bytes, the time it takes on the event loop, and so
// for how long the client is held up after the answer (KIP-219). Clients without quotas have none.
import type { Clock } from '../../../base/clock.ts'
import { WriteTxnMarkers } from '../../../protocol/api/27-write-txn-markers.ts'
import { Produce } from '../../../protocol/api/00-produce.ts'
import { type MutationLimit, MutationMeter } from './mutation-meter.ts'
import type { RateWindow, WindowedRate } from './windowed-rate.ts'

/** Brokers ask for it, and a transaction stays open until it is answered. */
const EXEMPT = WriteTxnMarkers.key

/** A quota in bytes or per cent: an average that may be exceeded, and is waited off then. */
export interface RateLimit {
  readonly perSecond: number
  readonly used: WindowedRate
}

/** What one client may do; null: as much as it likes. */
export interface ClientLimits {
  readonly produce: RateLimit | null
  readonly fetch: RateLimit | null
  readonly request: RateLimit | null
  readonly mutation: MutationLimit | null
}

export interface MeteredRequest {
  readonly apiKey: number
  /** Of its frame. */
  readonly bytes: number
}

export class RequestMeter {
  readonly #clock: Clock
  readonly #limits: ClientLimits
  readonly #window: RateWindow
  readonly #request: MeteredRequest
  readonly #startedAt: number
  /** Of the event loop, up to its answer or until it had to wait for it. */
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

  /** Its answer comes later: waiting costs nothing. */
  waits(): void {
    this.#busyMs ??= this.#clock.monotonic() - this.#startedAt
  }

  /** It comes from another broker, which the clients' quotas must not hold up. */
  exempt(): void {
    this.#isExempt = true
  }

  /** The most records that an answer may hold: more would always exceed the quota. */
  mostFetched(): number {
    const { fetch } = this.#limits
    if (fetch === null || this.#isExempt) return Infinity
    const { samples, sampleMs } = this.#window
    return Math.floor((fetch.perSecond * (samples - 1) * sampleMs) / 1000)
  }

  /** Milliseconds for which the client has to wait before it gets an answer with so many bytes of
   * records. They count when that is 0; else the client asks for them again. */
  fetched(bytes: number): number {
    const now = this.#clock.monotonic()
    const requestMs = this.#requestThrottle(now)
    const { fetch } = this.#limits
    const bytesMs = fetch === null ? 0 : exceeded(fetch, bytes, now)
    this.#throttleMs = Math.max(requestMs, bytesMs)
    if (this.#throttleMs > 0) fetch?.used.record(-bytes, now)
    return this.#throttleMs
  }

  /** For a request that the controller decides; undefined where no quota is about it. */
  mutations(asked: { kind: string; version: number }): MutationMeter | undefined {
    const { mutation } = this.#limits
    if (mutation !== null) this.#mutations = new MutationMeter(this.#clock, mutation, asked)
    return this.#mutations
  }

  /** Milliseconds for which the connection rests behind the answer. */
  throttleMs(hasReply = true): number {
    if (this.#throttleMs !== undefined) return this.#throttleMs
    const now = this.#clock.monotonic()
    const { produce } = this.#limits
    const isProduce = this.#request.apiKey === Produce.key
    const bytesMs = isProduce && produce !== null ? exceeded(produce, this.#request.bytes, now) : 0
    const requestMs = hasReply ? this.#requestThrottle(now) : 0
    this.#throttleMs = Math.max(bytesMs, requestMs, this.#mutations?.throttleMs() ?? 0)
    return this.#throttleMs
  }

  /** The reply with how long the client has to wait, which a controller may have said before. */
  tell<Reply>(reply: Reply): Reply {
    const { throttleTimeMs: byController = 0 } = reply as { readonly throttleTimeMs?: number }
    const throttleTimeMs = Math.max(byController, this.throttleMs())
    return throttleTimeMs === 0 ? reply : { ...reply, throttleTimeMs }
  }

  /** The answer is written: that time counts for the next request. */
  written(): void {
    const { request } = this.#limits
    if (request === null || this.#isExempt) return
    const now = this.#clock.monotonic()
    request.used.record(percentSeconds(now - this.#countedAt), now)
  }

  /** Of one sample at most: a request that took long is no reason to stand still for longer. */
  #requestThrottle(now: number): number {
    const { request } = this.#limits
    if (request === null || this.#isExempt) return 0
    this.waits()
    this.#countedAt = now
    const ms = exceeded(request, percentSeconds(this.#busyMs!), now)
    return Math.min(ms, this.#window.sampleMs)
  }
}

/** 100 per cent are the whole event loop, as in Apache Kafka they are one whole thread. */
export function percentSeconds(ms: number): number {
  return (ms / 1000) * 100
}

/** Counts `value`, and returns the milliseconds to wait. */
export function exceeded({ perSecond, used }: RateLimit, value: number, now: number): number {
  used.record(value, now)
  return used.excessMs(perSecond, now)
}
