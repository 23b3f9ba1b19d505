// The time of a broker under test, as the test sees and moves it.
import { keepProcessAlive } from '../../base/clock.ts'
import { usageFailure } from '../config/start-failure.ts'
import { checkFields, refuseValue } from './arguments.ts'
import { type Duration, milliseconds } from './duration.ts'
import { runningBrokers, type Started } from './started.ts'

/** Options of advance. */
export interface AdvanceOptions {
  /** Also ends what waits for a sign of life: group members whose session is shorter, locks of
   * records in share groups, idle connections. Default: false. */
  readonly sessions?: boolean
}

export class TestClock {
  readonly #running: () => Started
  readonly #sessionsEnded: () => Promise<void>

  /** `running` returns a Started. `sessionsEnded` is called when idle connections may have been
   * closed. */
  constructor(running: () => object, sessionsEnded: () => Promise<void>) {
    this.#running = running as () => Started
    this.#sessionsEnded = sessionsEnded
  }

  /** The broker's time, in milliseconds since the epoch. */
  now(): number {
    return this.#running().instruments.clock.now()
  }

  /**
   * Moves the broker's time ahead: '7d', '90m', 500. Resolves when everything is gone that has
   * grown too old by then: records by retention and compaction, committed offsets of idle groups,
   * transactions. Time never goes back, not even by `reset`.
   */
  async advance(by: Duration, options: AdvanceOptions = {}): Promise<void> {
    const ms = milliseconds(by, 'advance')
    if (ms === 0) throw usageFailure('advance moves time by at least a millisecond.')
    checkFields('The options of advance', options, ['sessions'])
    const { sessions = false } = options
    if (typeof sessions !== 'boolean') refuseValue('sessions', sessions, 'true or false')
    await keepProcessAlive(() => this.#advance(ms, sessions))
  }

  async #advance(ms: number, sessions: boolean): Promise<void> {
    const { instruments } = this.#running()
    const brokers = runningBrokers(this.#running())
    const expire = (): Promise<unknown> => Promise.all(brokers.map((one) => one.expire()))
    // In so much time a broker begins new segments, and only closed ones are compacted. What is
    // compacted before the move begins to age as a tombstone does.
    await Promise.all(brokers.map((one) => one.logs.roll()))
    await expire()
    instruments.clock.advance(ms)
    if (sessions) {
      instruments.clock.advanceMonotonic(ms)
      await this.#sessionsEnded()
    }
    await expire()
  }
}
