// Negotiates the MQTT version between the bridge and the remote broker, and prefers MQTT 5. Some
// 3.1.1 brokers reject MQTT 5 by closing the connection, but so does a proxy in front of a broker
// that is down. A closed connection therefore counts as a rejection only directly after the broker
// has accepted 3.1.1.
import type { Version } from '../protocol/publish.ts'

export class VersionChoice {
  /** The version to use for the next connection. */
  version: Version
  #state: 'open' | 'speaks 3.1.1' | 'settled'

  /** If `wanted` is given, only that version is used. */
  constructor(wanted: Version | undefined) {
    this.version = wanted ?? 5
    this.#state = wanted === undefined ? 'open' : 'settled'
  }

  /**
   * Records that the broker accepted a connection. Returns false if the caller should reconnect to
   * try MQTT 5 once more.
   */
  accepted(): boolean {
    const isFinal = this.#state === 'settled' || this.version === 5
    this.#state = isFinal ? 'settled' : 'speaks 3.1.1'
    if (!isFinal) this.version = 5
    return isFinal
  }

  /**
   * Records that the broker does not support the version. Returns false if there is no other
   * version to try.
   */
  rejected(): boolean {
    if (this.#state === 'settled') return false
    this.#state = 'settled'
    this.version = this.version === 5 ? 4 : 5
    return true
  }

  /** Records that a connection was established but closed without a CONNACK. */
  receivedNoResponse(): void {
    if (this.#state === 'settled') return
    if (this.#state === 'speaks 3.1.1') this.#state = 'settled'
    this.version = this.version === 5 ? 4 : 5
  }
}
