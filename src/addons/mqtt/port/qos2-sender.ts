// The sending side of QoS 2 for one session: packet identifiers and PUBREL (MQTT 5, section 4.3.3).
//
// A client treats a PUBLISH as a duplicate while it holds the packet identifier, that is, until it
// receives PUBREL. Identifiers are not stored, so after a restart a new message could be mistaken
// for an old one and dropped. QoS 2 therefore uses a small fixed range of identifiers. A restored
// session marks the whole range as stale, and uses an identifier only after PUBREL and PUBCOMP.
//
// Some clients ignore a PUBREL for an identifier that they do not hold, and others, such as
// rumqttc, close the connection. They look like a conforming client on a bad network, so reusing
// the identifiers could lose messages. The session falls back to QoS 1 instead.
//
// QoS 2 uses 65516 to 65535. A client that ignores the PUBREL packets waits ten seconds for the
// fallback.
import type { Alarm, Clock } from '../../../../base/clock.ts'
import type { PacketLink } from '../protocol/packet-link.ts'
import { REASONS } from '../protocol/reasons.ts'
import { QOS_2_IDS } from '../protocol/send-window.ts'

/** How long QoS 2 messages wait for the PUBCOMP of a stale identifier. */
const STALE_RELEASE_TIMEOUT_MS = 10_000
/**
 * After this many connections have failed to release the stale identifiers, only every second
 * connection tries to release them.
 */
const MAX_STALE_RELEASE_ATTEMPTS = 3

export class Qos2Sender {
  readonly #clock: Clock
  readonly #inFlight: ReadonlyMap<number, unknown>
  readonly #onTimeout: () => void
  /**
   * The identifiers of the messages that are between PUBREC and PUBCOMP, in the order of PUBREC
   * [MQTT-4.6.0-4].
   */
  readonly #releasedIds = new Set<number>()
  /** Identifiers that the client may still hold for a message that the session has forgotten. */
  readonly #staleIds = new Set<number>()
  /** Identifiers whose PUBREL is scheduled but not yet sent on the current connection. */
  readonly #unsentReleases = new Set<number>()
  /** The state of releasing the stale identifiers on the current connection. */
  #staleRelease: 'not started' | 'waiting' | 'timed out' | 'skipped' = 'not started'
  #failedAttempts = 0
  #timeout: Alarm | null = null

  /** `onTimeout` is called when the client has not confirmed the stale identifiers in time. */
  constructor(clock: Clock, inFlight: ReadonlyMap<number, unknown>, onTimeout: () => void) {
    this.#clock = clock
    this.#inFlight = inFlight
    this.#onTimeout = onTimeout
  }

  /** Returns an identifier for a new message, or undefined if all are in use. */
  freeId(): number | undefined {
    return QOS_2_IDS.find((id) => !this.#inFlight.has(id) && !this.#staleIds.has(id))
  }

  /** Whether messages must be sent with QoS 1, because no identifier is expected to become free. */
  isUnavailable(): boolean {
    if (this.#staleIds.size < QOS_2_IDS.length) return false
    return this.#staleRelease === 'timed out' || this.#staleRelease === 'skipped'
  }

  /** Schedules a PUBREL for an identifier that the client may hold, so that it can be reused. */
  markStale(id: number): void {
    this.#staleIds.add(id)
    if (this.#staleRelease !== 'skipped') this.#unsentReleases.add(id)
  }

  isReleased(id: number): boolean {
    return this.#releasedIds.has(id)
  }

  /** Handles a successful PUBREC. */
  received(id: number): void {
    this.#releasedIds.add(id)
    this.#unsentReleases.add(id)
  }

  /** Handles PUBCOMP. Returns true if it completes a message that is in flight. */
  completed(id: number): boolean {
    this.#staleIds.delete(id)
    this.#unsentReleases.delete(id)
    return this.#releasedIds.delete(id)
  }

  /** Sends the scheduled PUBREL packets. Receive Maximum does not limit them [MQTT-4.9.0-3]. */
  flush(link: PacketLink): void {
    for (const messageId of this.#unsentReleases) {
      link.send({ cmd: 'pubrel', messageId, reasonCode: REASONS.SUCCESS })
      if (this.#staleIds.has(messageId)) this.#awaitStaleRelease()
    }
    if (this.#unsentReleases.size > 0) this.#unsentReleases.clear()
  }

  #awaitStaleRelease(): void {
    this.#staleRelease = 'waiting'
    this.#timeout?.cancel()
    this.#timeout = this.#clock.at(this.#clock.monotonic() + STALE_RELEASE_TIMEOUT_MS, () => {
      this.#staleRelease = 'timed out'
      this.#onTimeout()
    })
  }

  /**
   * Schedules each unconfirmed PUBREL for the next connection [MQTT-4.4.0-1]. Stale identifiers are
   * left out if that connection skips their release.
   */
  disconnect(): void {
    this.#timeout?.cancel()
    this.#timeout = null
    const wasAttempted = this.#staleRelease === 'waiting' || this.#staleRelease === 'timed out'
    if (this.#staleIds.size === 0) this.#failedAttempts = 0
    else if (wasAttempted) this.#failedAttempts++
    const skipsNext = wasAttempted && this.#failedAttempts >= MAX_STALE_RELEASE_ATTEMPTS
    this.#staleRelease = skipsNext ? 'skipped' : 'not started'
    this.#unsentReleases.clear()
    for (const id of this.#staleIds) this.markStale(id)
    for (const id of this.#releasedIds) this.#unsentReleases.add(id)
  }
}
