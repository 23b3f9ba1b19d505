// Drives a broker's lifecycle with the controller (KIP-631), like Apache Kafka's
// BrokerLifecycleManager. The broker registers as fenced, catches up with the metadata, is unfenced
// to serve clients, and hands over its leaderships before it stops. It sends heartbeats throughout.
import type { Clock } from '../../../base/clock.ts'
import type { Deadline, Deadlines } from '../../../base/deadlines.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseTo, RequestTo } from './calls.ts'

export interface LifecycleOptions {
  readonly clock: Clock
  readonly deadlines: Deadlines
  register(
    respond: (response: ResponseTo<'registerBroker'> | { readonly rejected: number }) => void,
  ): void
  heartbeat(
    request: RequestTo<'brokerHeartbeat'>,
    respond: (response: ResponseTo<'brokerHeartbeat'> | { readonly rejected: number }) => void,
  ): void
  readonly brokerId: number
  /** The offset of the newest metadata record that this broker has applied. */
  appliedOffset(): number
  /** Returns the log directories that have failed and those that are cordoned. */
  directories(): Pick<RequestTo<'brokerHeartbeat'>, 'offlineLogDirs' | 'cordonedLogDirs'>
  /** The value of broker.heartbeat.interval.ms. */
  readonly heartbeatMs: number
  /**
   * Returns false while this broker cannot write a replicated partition and should be fenced, so
   * that other brokers take over its leaderships.
   */
  isHealthy(): boolean
  /** How long registration is retried (initial.broker.registration.timeout.ms). */
  readonly registrationMs: number
  /**
   * True after a clean shutdown, if the controller may end the old session as soon as the other
   * brokers are back. The registration is then retried without a backoff.
   */
  readonly expectsEarlySessionEnd?: boolean
  /**
   * Called when this broker was unregistered, or another process has registered with its ID. This
   * broker must then stop serving.
   */
  replaced(): void
}

/**
 * The shorter heartbeat interval that applies while the broker waits to be unfenced or to shut
 * down, or has no controller.
 */
const FAST_HEARTBEAT_MS = 50
/**
 * The initial backoff after a retriable registration error. It doubles with each attempt, up to one
 * second.
 */
const FIRST_RETRY_MS = 100

/**
 * The retriable registration errors. After kill -9, the controller may consider the previous
 * process alive for a while. A controller with a full disk resumes once space is freed.
 */
const RETRIABLE_ERRORS: ReadonlySet<number> = new Set([
  errors.NOT_CONTROLLER,
  errors.DUPLICATE_BROKER_REGISTRATION,
  errors.KAFKA_STORAGE_ERROR,
])

export class BrokerLifecycleManager {
  readonly #options: LifecycleOptions
  #epoch = -1
  #target: 'fenced' | 'serving' | 'leaving' | 'gone' = 'fenced'
  #isInFlight = false
  /**
   * True if another heartbeat was requested while one was in flight, so the next one must follow
   * immediately.
   */
  #isHeartbeatDue = false
  /** True if the controller keeps this broker fenced although it is ready to serve. */
  #isKeptFenced = false
  #heartbeatTimer: Deadline | undefined
  /** Called when the controller has granted the requested state. */
  #onGranted: (() => void) | undefined

  constructor(options: LifecycleOptions) {
    this.#options = options
  }

  /** The broker epoch, or -1 before registration. */
  get epoch(): number {
    return this.#epoch
  }

  /**
   * Registers the broker and calls `done` with the error code. After a successful registration, the
   * broker is still fenced.
   */
  register(done: (errorCode: number) => void): void {
    const { clock, registrationMs } = this.#options
    this.#register({ until: clock.monotonic() + registrationMs, waitMs: FIRST_RETRY_MS, done })
  }

  /**
   * Asks to be unfenced, and calls `done` once the broker is. Call this when all partitions that
   * the broker leads are open.
   */
  serve(done: () => void): void {
    this.#setTarget('serving', done)
  }

  /**
   * Starts sending heartbeats for a broker that is already registered with this epoch and serving.
   */
  adopt(epoch: number): void {
    this.#epoch = epoch
    this.serve(() => undefined)
  }

  /**
   * Starts a controlled shutdown, and calls `done` when the controller allows the broker to stop.
   */
  leave(done: () => void): void {
    if (this.#epoch < 0) done()
    else this.#setTarget('leaving', done)
  }

  /**
   * Sends a heartbeat immediately, for example because the controller may consider this broker
   * dead.
   */
  sendHeartbeatNow(): void {
    if (this.#epoch < 0 || this.#target === 'gone') return
    this.#cancelHeartbeat()
    this.#sendHeartbeat()
  }

  stop(): void {
    this.#target = 'gone'
    this.#onGranted = undefined
    this.#cancelHeartbeat()
  }

  #register(attempt: {
    readonly until: number
    readonly waitMs: number
    readonly done: (errorCode: number) => void
  }): void {
    const { clock, deadlines } = this.#options
    this.#options.register((response) => {
      if (this.#target === 'gone') return
      const errorCode = 'rejected' in response ? response.rejected : response.errorCode
      if ('brokerEpoch' in response && errorCode === errors.NONE) {
        this.#epoch = response.brokerEpoch
        attempt.done(errorCode)
        this.#sendHeartbeat()
        return
      }
      const isPassing = RETRIABLE_ERRORS.has(errorCode)
      const waitsForOthers =
        errorCode === errors.DUPLICATE_BROKER_REGISTRATION &&
        this.#options.expectsEarlySessionEnd === true
      const at = clock.monotonic() + (waitsForOthers ? FAST_HEARTBEAT_MS : attempt.waitMs)
      if (!isPassing || at >= attempt.until) return attempt.done(errorCode)
      const waitMs = Math.min(attempt.waitMs * 2, 1000)
      deadlines.set(at, () => {
        if (this.#target !== 'gone') this.#register({ ...attempt, waitMs })
      })
    })
  }

  #setTarget(target: 'serving' | 'leaving', done: () => void): void {
    this.#target = target
    this.#onGranted = done
    this.#cancelHeartbeat()
    this.#sendHeartbeat()
  }

  #sendHeartbeat(): void {
    if (this.#target === 'gone') return
    if (this.#isInFlight) {
      this.#isHeartbeatDue = true
      return
    }
    this.#isInFlight = true
    this.#isHeartbeatDue = false
    const target = this.#target
    const isFit = this.#options.isHealthy()
    const request = {
      brokerId: this.#options.brokerId,
      brokerEpoch: this.#epoch,
      currentMetadataOffset: this.#options.appliedOffset(),
      wantFence: target === 'fenced' || (target === 'serving' && !isFit),
      wantShutDown: target === 'leaving',
      ...this.#options.directories(),
    }
    this.#options.heartbeat(request, (response) => {
      this.#isInFlight = false
      if (this.#target === 'gone') return
      if (!('rejected' in response)) {
        this.#onResponse(target, response)
        this.#isKeptFenced = target === 'serving' && isFit && response.isFenced
      }
      if (this.#isHeartbeatDue) return this.#sendHeartbeat()
      // Retry soon if the heartbeat reached no active controller, because a newly elected
      // controller expects a prompt heartbeat.
      this.#scheduleHeartbeat(
        'rejected' in response || response.errorCode === errors.NOT_CONTROLLER,
      )
    })
  }

  #onResponse(
    target: 'fenced' | 'serving' | 'leaving',
    response: ResponseTo<'brokerHeartbeat'>,
  ): void {
    if (response.errorCode === errors.STALE_BROKER_EPOCH) {
      this.stop()
      this.#options.replaced()
      return
    }
    if (response.errorCode !== errors.NONE || target !== this.#target) return
    const isGranted = target === 'leaving' ? response.shouldShutDown : !response.isFenced
    if (!isGranted || target === 'fenced') return
    const granted = this.#onGranted
    this.#onGranted = undefined
    if (target === 'leaving') this.stop()
    granted?.()
  }

  #scheduleHeartbeat(isLookingForController: boolean): void {
    const { clock, deadlines, heartbeatMs } = this.#options
    const isHurried = isLookingForController || this.#isKeptFenced || this.#onGranted !== undefined
    if (this.#target === 'gone') return
    const waitMs = isHurried ? Math.min(FAST_HEARTBEAT_MS, heartbeatMs) : heartbeatMs
    this.#cancelHeartbeat()
    this.#heartbeatTimer = deadlines.set(clock.monotonic() + waitMs, () => this.#sendHeartbeat())
  }

  #cancelHeartbeat(): void {
    if (this.#heartbeatTimer !== undefined) this.#options.deadlines.cancel(this.#heartbeatTimer)
    this.#heartbeatTimer = undefined
  }
}
