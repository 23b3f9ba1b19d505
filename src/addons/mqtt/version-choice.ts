// Which MQTT the bridge speaks with its broker: 5 where the broker does. Some brokers of 3.1.1
// refuse it by closing the connection, which a proxy before a broker that is down does too. So
// silence counts only right after the broker has accepted 3.1.1.
import type { Version } from './publish.ts'

export class VersionChoice {
  /** Of the next connection. */
  version: Version
  #state: 'open' | 'speaks 3.1.1' | 'settled'

  /** `wanted`: that one and no other. */
  constructor(wanted: Version | undefined) {
    this.version = wanted ?? 5
    this.#state = wanted === undefined ? 'open' : 'settled'
  }

  /** The broker has accepted a connection. False: another one is made, to ask for 5 once more. */
  accepted(): boolean {
    const isFinal = this.#state === 'settled' || this.version === 5
    this.#state = isFinal ? 'settled' : 'speaks 3.1.1'
    if (!isFinal) this.version = 5
    return isFinal
  }

  /** The broker says that it does not speak the version. False: there is no other to try. */
  refused(): boolean {
    if (this.#state === 'settled') return false
    this.#state = 'settled'
    this.version = this.version === 5 ? 4 : 5
    return true
  }

  /** The connection was made, and has ended without an answer. */
  unanswered(): void {
    if (this.#state === 'settled') return
    if (this.#state === 'speaks 3.1.1') this.#state = 'settled'
    this.version = this.version === 5 ? 4 : 5
  }
}
