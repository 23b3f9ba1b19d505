// The time up to which a timestamp counts as past. It is the application's clock, plus the time by
// which a test has advanced the fixture's clock since its last reset.
import type { Clock } from '../../../../base/clock.ts'
import { CLOCK_ADVANCE, RESOURCE_BROKER } from '../../../../protocol/codes.ts'
import { errors } from '../../../../protocol/errors.ts'
import { describeConfigs } from '../../../client/admin/configs.ts'
import type { Client } from '../../../client/index.ts'

export class EventClock {
  /** False once a broker has responded that is not a test's fixture. */
  mayBeFixture = true
  readonly #clock: Clock
  #advanceMs = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  now(): number {
    return this.#clock.now() + this.#advanceMs
  }

  /**
   * Returns true if `update` is due. Only a future timestamp starts the requests. They continue
   * while there is an advance, because a reset removes it.
   */
  mayBeStale(hasTimeAfter: (now: number) => boolean): boolean {
    return this.mayBeFixture && (this.#advanceMs > 0 || hasTimeAfter(this.now()))
  }

  /** Asks the broker for the advance. If the request fails, the known one stays. */
  async update(client: Client): Promise<void> {
    const [result] = await describeConfigs(client, RESOURCE_BROKER, [CLOCK_ADVANCE]).catch(() => [])
    if (result === undefined) return
    const advanceMs = Number(result.configs.find(({ name }) => name === '0')?.value ?? NaN)
    this.mayBeFixture = result.errorCode === errors.NONE && advanceMs >= 0
    this.#advanceMs = this.mayBeFixture ? advanceMs : 0
  }
}
