// The life of a broker as its controller sees it (KIP-631): registered and fenced, caught up with
// the metadata, unfenced while it serves, and relieved of its leaderships before it stops. It sends
// heartbeats in between, so that the controller knows that it lives.
import type { Clock } from '../../../base/clock.ts'
import type { Deadline, Deadlines } from '../../../base/deadlines.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ReplyTo, RequestTo } from './calls.ts'

export interface LifecycleOptions {
  readonly clock: Clock
  readonly deadlines: Deadlines
  register(answer: (reply: ReplyTo<'registerBroker'> | { readonly refused: number }) => void): void
  heartbeat(
    request: RequestTo<'brokerHeartbeat'>,
    answer: (reply: ReplyTo<'brokerHeartbeat'> | { readonly refused: number }) => void,
  ): void
  readonly brokerId: number
  /** The offset of the newest metadata record that this broker has applied. */
  appliedOffset(): number
  /** Log directories that have failed, and those that take no new partitions. */
  directories(): Pick<RequestTo<'brokerHeartbeat'>, 'offlineLogDirs' | 'cordonedLogDirs'>
  /** broker.heartbeat.interval.ms */
  readonly heartbeatMs: number
  /** False while this broker cannot write what it has replicas of: others should lead it. */
  isFit(): boolean
  /** How long a registration is tried: initial.broker.registration.timeout.ms */
  readonly registrationMs: number
  /** Another process has registered as this broker: this one must not serve any more. */
  replaced(): void
}

/** Until the broker has caught up, while it waits to be let go, and without a controller. */
const HURRIED_MS = 50
/** A registration that is refused for now is tried again after this, then after twice as long. */
const FIRST_RETRY_MS = 100

/** After kill -9 the controller may believe for a while that the former process lives, and one
 * whose disk is full goes on when there is room. */
const PASSING: ReadonlySet<number> = new Set([
  errors.NOT_CONTROLLER,
  errors.DUPLICATE_BROKER_REGISTRATION,
  errors.KAFKA_STORAGE_ERROR,
])

export class BrokerLifecycle {
  readonly #options: LifecycleOptions
  #epoch = -1
  #wish: 'fenced' | 'serving' | 'leaving' | 'gone' = 'fenced'
  #isAsking = false
  /** Something changed while a heartbeat was on its way: the next one follows at once. */
  #isDue = false
  /** The controller holds this broker back, although it could serve. */
  #isHeldBack = false
  #next: Deadline | undefined
  /** Called when the controller has done what was wished. */
  #granted: (() => void) | undefined

  constructor(options: LifecycleOptions) {
    this.#options = options
  }

  /** -1 before the registration. */
  get epoch(): number {
    return this.#epoch
  }

  /** `done` gets an error code: NONE when this process is registered, fenced for now. */
  register(done: (errorCode: number) => void): void {
    const { clock, registrationMs } = this.#options
    this.#register({ until: clock.monotonic() + registrationMs, waitMs: FIRST_RETRY_MS, done })
  }

  /** Everything that the broker leads is open: `done` is called when clients may be sent here. */
  serve(done: () => void): void {
    this.#want('serving', done)
  }

  /** This process is registered with that epoch and serves: from now on it says so. */
  adopt(epoch: number): void {
    this.#epoch = epoch
    this.serve(() => undefined)
  }

  /** Gives leaderships away; `done` is called when nothing keeps this broker any more. */
  leave(done: () => void): void {
    if (this.#epoch < 0) done()
    else this.#want('leaving', done)
  }

  /** The controller may take this process for dead: it hears otherwise now. */
  beatNow(): void {
    if (this.#epoch < 0 || this.#wish === 'gone') return
    this.#cancel()
    this.#beat()
  }

  stop(): void {
    this.#wish = 'gone'
    this.#granted = undefined
    this.#cancel()
  }

  #register(attempt: {
    readonly until: number
    readonly waitMs: number
    readonly done: (errorCode: number) => void
  }): void {
    const { clock, deadlines } = this.#options
    this.#options.register((reply) => {
      if (this.#wish === 'gone') return
      const errorCode = 'refused' in reply ? reply.refused : reply.errorCode
      if ('brokerEpoch' in reply && errorCode === errors.NONE) {
        this.#epoch = reply.brokerEpoch
        attempt.done(errorCode)
        this.#beat()
        return
      }
      const isPassing = PASSING.has(errorCode)
      const at = clock.monotonic() + attempt.waitMs
      if (!isPassing || at >= attempt.until) return attempt.done(errorCode)
      const waitMs = Math.min(attempt.waitMs * 2, 1000)
      deadlines.set(at, () => {
        if (this.#wish !== 'gone') this.#register({ ...attempt, waitMs })
      })
    })
  }

  #want(wish: 'serving' | 'leaving', done: () => void): void {
    this.#wish = wish
    this.#granted = done
    this.#cancel()
    this.#beat()
  }

  #beat(): void {
    if (this.#wish === 'gone') return
    if (this.#isAsking) {
      this.#isDue = true
      return
    }
    this.#isAsking = true
    this.#isDue = false
    const wish = this.#wish
    const isFit = this.#options.isFit()
    const request = {
      brokerId: this.#options.brokerId,
      brokerEpoch: this.#epoch,
      currentMetadataOffset: this.#options.appliedOffset(),
      wantFence: wish === 'fenced' || (wish === 'serving' && !isFit),
      wantShutDown: wish === 'leaving',
      ...this.#options.directories(),
    }
    this.#options.heartbeat(request, (reply) => {
      this.#isAsking = false
      if (this.#wish === 'gone') return
      if (!('refused' in reply)) {
        this.#answered(wish, reply)
        this.#isHeldBack = wish === 'serving' && isFit && reply.isFenced
      }
      if (this.#isDue) return this.#beat()
      // A new controller wants to hear soon that this broker lives.
      this.#later('refused' in reply || reply.errorCode === errors.NOT_CONTROLLER)
    })
  }

  #answered(wish: 'fenced' | 'serving' | 'leaving', reply: ReplyTo<'brokerHeartbeat'>): void {
    if (reply.errorCode === errors.STALE_BROKER_EPOCH) {
      this.stop()
      this.#options.replaced()
      return
    }
    if (reply.errorCode !== errors.NONE || wish !== this.#wish) return
    const isGranted = wish === 'leaving' ? reply.shouldShutDown : !reply.isFenced
    if (!isGranted || wish === 'fenced') return
    const granted = this.#granted
    this.#granted = undefined
    if (wish === 'leaving') this.stop()
    granted?.()
  }

  #later(isLookingForController: boolean): void {
    const { clock, deadlines, heartbeatMs } = this.#options
    const isHurried = isLookingForController || this.#isHeldBack || this.#granted !== undefined
    if (this.#wish === 'gone') return
    const waitMs = isHurried ? Math.min(HURRIED_MS, heartbeatMs) : heartbeatMs
    this.#cancel()
    this.#next = deadlines.set(clock.monotonic() + waitMs, () => this.#beat())
  }

  #cancel(): void {
    if (this.#next !== undefined) this.#options.deadlines.cancel(this.#next)
    this.#next = undefined
  }
}
