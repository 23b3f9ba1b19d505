// The QoS 1 and QoS 2 messages that are in flight, by packet identifier. They are resent on a new
// connection in their original order, within its Receive Maximum.
import { MAX_UNACKNOWLEDGED, MAX_UNACKNOWLEDGED_QOS_2 } from '../limits.ts'

const MAX_QOS_1_ID = 65_535 - MAX_UNACKNOWLEDGED_QOS_2
/**
 * The packet identifiers reserved for QoS 2. Clients may still hold them after the broker restarts,
 * so the range must never shrink.
 */
export const QOS_2_IDS: readonly number[] = Array.from(
  { length: MAX_UNACKNOWLEDGED_QOS_2 },
  (_, index) => MAX_QOS_1_ID + 1 + index,
)

export class SendWindow<Item> {
  /** The in-flight messages by packet identifier, in the order in which they were sent. */
  readonly items = new Map<number, Item>()
  /** The identifiers of the messages that still have to be resent on the current connection. */
  readonly #idsToResend = new Set<number>()
  #size = MAX_UNACKNOWLEDGED
  #lastId = 0

  /**
   * Prepares for a new connection: applies the peer's Receive Maximum and schedules all messages
   * for resending.
   */
  reopen(receiveMaximum: number): void {
    this.#size = Math.min(receiveMaximum, MAX_UNACKNOWLEDGED)
    this.#idsToResend.clear()
    for (const messageId of this.items.keys()) this.#idsToResend.add(messageId)
  }

  /**
   * Calls `send` for the messages that must be resent, as far as Receive Maximum allows
   * [MQTT-4.4.0-1]. `send` may remove them.
   */
  resend(send: (item: Item, messageId: number) => void): void {
    for (const messageId of this.#idsToResend) {
      if (this.items.size - this.#idsToResend.size >= this.#size) return
      this.#idsToResend.delete(messageId)
      send(this.items.get(messageId)!, messageId)
    }
  }

  hasRoom(): boolean {
    return this.#idsToResend.size === 0 && this.items.size < this.#size
  }

  /** Adds a message and returns its packet identifier. The caller chooses it for QoS 2. */
  add(item: Item, messageId = this.#nextId()): number {
    this.items.set(messageId, item)
    return messageId
  }

  #nextId(): number {
    do this.#lastId = (this.#lastId % MAX_QOS_1_ID) + 1
    while (this.items.has(this.#lastId))
    return this.#lastId
  }

  /**
   * Marks a message as received by the peer. It is not resent, but still counts against Receive
   * Maximum.
   */
  skipResend(messageId: number): void {
    this.#idsToResend.delete(messageId)
  }

  remove(messageId: number): Item | undefined {
    const item = this.items.get(messageId)
    this.items.delete(messageId)
    this.#idsToResend.delete(messageId)
    return item
  }
}
