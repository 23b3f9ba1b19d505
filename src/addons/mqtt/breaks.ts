// Finds the message for which an MQTT broker closes the connection (too many levels, too large, not
// allowed), and which would be sent again for ever. The broker does not say which one it was, and
// connections end for other reasons too. So messages go on trial: alone, and on a connection that
// has lasted for a while without them.

/** A connection has to last so long before a message on trial is sent. */
export const QUIET_MS = 1000
/** An end that comes later is not the broker's answer to the message. */
const ANSWER_MS = 5000
const BREAKS_BEFORE_TRIAL = 2
const FAILED_TRIALS = 3

export class Breaks<Message> {
  #oldest: Message | undefined
  #count = 0
  #isOnTrial = false

  isOnTrial(): boolean {
    return this.#isOnTrial
  }

  /** A connection has ended `ageMs` after its last message, and `oldest` is the first without an
   * acknowledgement. True: that one is the reason. */
  isCausedBy(oldest: Message, ageMs: number): boolean {
    if (oldest !== this.#oldest || ageMs > ANSWER_MS) this.#count = 0
    this.#oldest = oldest
    if (ageMs > ANSWER_MS) return false
    this.#count++
    if (this.#isOnTrial) return this.#count >= FAILED_TRIALS
    if (this.#count >= BREAKS_BEFORE_TRIAL) {
      this.#isOnTrial = true
      this.#count = 0
    }
    return false
  }

  /** No message is without an acknowledgement. */
  endTrial(): void {
    this.#isOnTrial = false
    this.#oldest = undefined
  }
}
