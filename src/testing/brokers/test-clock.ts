// TestClock, with which a test reads and advances the time of its brokers.
import { keepProcessAlive } from '../../../base/clock.ts'
import { durationText } from '../../addons/trace/events.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import { checkFields, rejectValue } from '../arguments/arguments.ts'
import { type Duration, milliseconds } from '../waits/duration.ts'
import { until } from '../waits/waits.ts'
import { runningBrokers, runningInternals, type StartedCluster } from './started.ts'

const FOLLOWER_TIMEOUT_MS = 1000

/** Options of `advance`. */
export interface AdvanceOptions {
  /**
   * Also expires group sessions, record locks of share groups and idle connections. Default: false.
   */
  readonly sessions?: boolean
}

/**
 * The broker's clock, available as `kafka.clock`. It does not affect the test's own timers.
 *
 * @example
 * ```js
 * await kafka.clock.advance('8d') // past the default retention of seven days
 * ```
 */
export class TestClock {
  readonly #runningCluster: () => StartedCluster
  readonly #sessionsEnded: () => Promise<void>

  /**
   * For internal use. `running` must return a `StartedCluster`. `sessionsEnded` is called when idle
   * connections may have been closed.
   */
  constructor(running: () => object, sessionsEnded: () => Promise<void>) {
    this.#runningCluster = running as () => StartedCluster
    this.#sessionsEnded = sessionsEnded
  }

  /** Returns the broker's time, in milliseconds since the epoch. */
  now(): number {
    return this.#runningCluster().instruments.clock.now()
  }

  /**
   * Advances the broker's clock, for example by '7d', '90m' or 500 milliseconds. Resolves after
   * retention, compaction, and the expiry of committed offsets and transactions have run. The clock
   * never moves back, not even on `reset()`.
   *
   * Producers keep their own clocks, so every replica measures the age of a record and of a
   * producer ID from the record's arrival. A transaction marker gets the timestamp of its records,
   * and timestamps far in the future are accepted. The transactional ID of a running producer does
   * not expire.
   */
  async advance(by: Duration, options: AdvanceOptions = {}): Promise<void> {
    const ms = milliseconds(by, 'advance')
    if (ms === 0)
      throw usageFailure('Invalid duration for advance: expected at least 1 millisecond, got 0.')
    checkFields('advance options', options, ['sessions'])
    const { sessions = false } = options
    if (typeof sessions !== 'boolean') rejectValue('sessions', sessions, 'true or false')
    await keepProcessAlive(() => this.#advance(ms, sessions))
  }

  async #advance(ms: number, sessions: boolean): Promise<void> {
    const { instruments } = this.#runningCluster()
    const brokers = runningBrokers(this.#runningCluster())
    const expire = (): Promise<unknown> => Promise.all(brokers.map((one) => one.expire()))
    await untilFollowersCommit(this.#runningCluster())
    // A real broker would roll segments during the skipped time, and only closed segments are
    // compacted. Compacting before the clock advances also starts the retention period of
    // tombstones.
    await Promise.all(brokers.map((one) => one.logs.roll()))
    await expire()
    instruments.clock.advance(ms)
    const text = `Advanced by ${durationText(ms)}${sessions ? ', including sessions' : ''}`
    instruments.traffic.tracer?.recorder.add({ kind: 'clock', text })
    if (sessions) {
      instruments.detectors.disturb()
      instruments.traffic.completeFetches()
      instruments.traffic.activity.outageStarts()
      instruments.traffic.clients.interruptAll()
      instruments.clock.advanceMonotonic(ms)
      instruments.traffic.activity.sessionsEnded()
      await this.#sessionsEnded()
    }
    await expire()
  }
}

/** A follower expires only the records below the high watermark of its last Fetch response. */
async function untilFollowersCommit(started: StartedCluster): Promise<void> {
  const haveCommitted = async (): Promise<true | undefined> => {
    const replicas = runningInternals(started).flatMap(({ partitions }) => [...partitions.opened()])
    const ends = new Map(
      replicas.filter(({ leads }) => leads).map((one) => [one.name, one.highWatermark]),
    )
    if (replicas.every(({ name, highWatermark }) => highWatermark >= (ends.get(name) ?? 0)))
      return true
    started.instruments.traffic.completeFetches()
    return undefined
  }
  await until(haveCommitted, { timeoutMs: FOLLOWER_TIMEOUT_MS })
}
