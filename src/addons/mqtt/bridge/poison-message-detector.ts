// Detects a poison message: one that makes the remote MQTT broker close the connection (too many
// topic levels, too large, not authorized) and that would otherwise be resent forever. The broker
// does not say which message it was, and connections also close for other reasons. A suspect is
// therefore tested in a trial: it is sent alone, on a connection that has stayed open for a while
// without it.

/** How long a new connection must stay open before the suspect message is sent. */
export const QUIET_MS = 1000
/** A disconnect that comes later than this after a message is not attributed to that message. */
const RESPONSE_TIMEOUT_MS = 5000
const DISCONNECTS_BEFORE_TRIAL = 2
const FAILED_TRIALS = 3

export class PoisonMessageDetector<Message> {
  #oldest: Message | undefined
  #count = 0
  #isOnTrial = false

  isOnTrial(): boolean {
    return this.#isOnTrial
  }

  /**
   * Records a disconnect that happened `ageMs` after the last message was sent. `oldest` is the
   * oldest unacknowledged message. Returns true once that message is confirmed as the cause.
   */
  isCausedBy(oldest: Message, ageMs: number): boolean {
    if (oldest !== this.#oldest || ageMs > RESPONSE_TIMEOUT_MS) this.#count = 0
    this.#oldest = oldest
    if (ageMs > RESPONSE_TIMEOUT_MS) return false
    this.#count++
    if (this.#isOnTrial) return this.#count >= FAILED_TRIALS
    if (this.#count >= DISCONNECTS_BEFORE_TRIAL) {
      this.#isOnTrial = true
      this.#count = 0
    }
    return false
  }

  /** Ends the trial. Called when no unacknowledged messages remain. */
  endTrial(): void {
    this.#isOnTrial = false
    this.#oldest = undefined
  }
}
