// The messages of QoS 1 that were sent and have no acknowledgement, by their packet identifiers. A
// new connection gets them again, in their order and no more at a time than it allows.
import { MAX_UNACKNOWLEDGED } from './limits.ts'

const MAX_MESSAGE_ID = 65_535

export class SendWindow<Item> {
  /** In the order in which they were sent. */
  readonly items = new Map<number, Item>()
  /** Identifiers that the connection of now has not had yet. */
  readonly #again = new Set<number>()
  #size = MAX_UNACKNOWLEDGED
  #lastId = 0

  /** A new connection, with the Receive Maximum of its peer. */
  reopen(receiveMaximum: number): void {
    this.#size = Math.min(receiveMaximum, MAX_UNACKNOWLEDGED)
    this.#again.clear()
    for (const messageId of this.items.keys()) this.#again.add(messageId)
  }

  /** Calls `send` for those that are due again and have room [MQTT-4.4.0-1]. It may remove them. */
  resend(send: (item: Item, messageId: number) => void): void {
    for (const messageId of this.#again) {
      if (this.items.size - this.#again.size >= this.#size) return
      this.#again.delete(messageId)
      send(this.items.get(messageId)!, messageId)
    }
  }

  hasRoom(): boolean {
    return this.#again.size === 0 && this.items.size < this.#size
  }

  /** Returns its identifier. */
  add(item: Item): number {
    do this.#lastId = (this.#lastId % MAX_MESSAGE_ID) + 1
    while (this.items.has(this.#lastId))
    this.items.set(this.#lastId, item)
    return this.#lastId
  }

  remove(messageId: number): Item | undefined {
    const item = this.items.get(messageId)
    this.items.delete(messageId)
    this.#again.delete(messageId)
    return item
  }
}
