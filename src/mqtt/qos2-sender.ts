// The sending side of QoS 2 for one session: packet identifiers and PUBREL (MQTT 5, section 4.3.3).
//
// A client treats a PUBLISH as a duplicate while it holds the packet identifier, that is, until it
// receives PUBREL. Identifiers are not stored, so after a restart a new message could be mistaken
// for an old one and dropped. QoS 2 therefore uses a small fixed range of identifiers, and a
// restored session releases the whole range before it uses any of them.
import type { Alarm, Clock } from '../../base/clock.ts'
import type { PacketLink } from './packet-link.ts'
import { REASONS } from './reasons.ts'
import { QOS_2_IDS } from './send-window.ts'

/** Some old clients do not respond to PUBREL for an identifier that they do not hold. */
const STALE_RELEASE_TIMEOUT_MS = 10_000

export class Qos2Sender {
  readonly #clock: Clock
  readonly #inFlight: ReadonlyMap<number, unknown>
  readonly #onTimeout: () => void
  /** Messages that are between PUBREC and PUBCOMP, in the order of PUBREC [MQTT-4.6.0-4]. */
  readonly #released = new Set<number>()
  /** Identifiers that the client may still hold for a message that the session has forgotten. */
  readonly #stale = new Set<number>()
  /** Identifiers whose PUBREL has not been sent on the current connection. */
  readonly #unsent = new Set<number>()
  /** Stale identifiers are not used while this is set. */
  #timeout: Alarm | null = null

  /** `onTimeout` is called when stale identifiers become usable without a response. */
  constructor(clock: Clock, inFlight: ReadonlyMap<number, unknown>, onTimeout: () => void) {
    this.#clock = clock
    this.#inFlight = inFlight
    this.#onTimeout = onTimeout
  }

  /** Returns an identifier for a new message, or undefined if all are in use. */
  freeId(): number | undefined {
    return QOS_2_IDS.find((id) => !this.#inFlight.has(id) && !this.#isBlocked(id))
  }

  #isBlocked(id: number): boolean {
    return this.#stale.has(id) && (this.#timeout !== null || this.#unsent.has(id))
  }

  /** Schedules a PUBREL for an identifier that the client may hold, so that it can be reused. */
  markStale(id: number): void {
    this.#stale.add(id)
    this.#unsent.add(id)
  }

  isReleased(id: number): boolean {
    return this.#released.has(id)
  }

  /** Handles a successful PUBREC. */
  received(id: number): void {
    this.#stale.delete(id)
    this.#released.add(id)
    this.#unsent.add(id)
  }

  /** Handles PUBCOMP. Returns true if it completes a message that is in flight. */
  completed(id: number): boolean {
    this.#stale.delete(id)
    this.#unsent.delete(id)
    return this.#released.delete(id)
  }

  /** Sends the scheduled PUBREL packets. Receive Maximum does not limit them [MQTT-4.9.0-3]. */
  flush(link: PacketLink): void {
    for (const messageId of this.#unsent) {
      link.send({ cmd: 'pubrel', messageId, reasonCode: REASONS.SUCCESS })
      if (!this.#stale.has(messageId)) continue
      this.#timeout?.cancel()
      this.#timeout = this.#clock.at(this.#clock.monotonic() + STALE_RELEASE_TIMEOUT_MS, () => {
        this.#timeout = null
        this.#onTimeout()
      })
    }
    if (this.#unsent.size > 0) this.#unsent.clear()
  }

  /** Schedules every PUBREL without a PUBCOMP for the next connection [MQTT-4.4.0-1]. */
  disconnect(): void {
    this.#timeout?.cancel()
    this.#timeout = null
    this.#unsent.clear()
    for (const id of [...this.#stale, ...this.#released]) this.#unsent.add(id)
  }
}
