// Detects messages that the MQTT broker counts as sent, although they never reached the socket.
// Newer versions of Mosquitto 2 discard a packet while max_queued_messages others wait for a slow
// reader, and send its message again only on the next connection.
import type { Publish } from '../protocol/publish.ts'

/** Mosquitto's default. At least this many consecutive messages precede a discarded one. */
const QUEUED_PACKETS = 1000

/** Follows the packet identifiers of one connection. Mosquitto assigns them consecutively. */
export class WithheldMessages {
  /** True once a message is missing. The later ones must wait too, to keep their order. */
  hasGap = false
  #lastId = 0
  #consecutive = 0
  /** The number of messages in this interval, and in the last two intervals that had any. */
  #counts = [0, 0, 0]

  note({ qos, messageId }: Publish): void {
    if (qos === 0) return
    // A lower identifier is no gap, because brokers reuse them at different points.
    this.hasGap ||= this.#consecutive >= QUEUED_PACKETS && messageId > this.#lastId + 1
    this.#consecutive = messageId > this.#lastId + 1 ? 1 : this.#consecutive + 1
    this.#lastId = messageId
    this.#counts[0]!++
  }

  /** Ends an interval. Returns true if a burst has ended, whose last messages may be missing. */
  mayHaveTail(): boolean {
    const [now = 0, last = 0, before = 0] = this.#counts
    if (now > 0) this.#counts = [0, now, last]
    return now === 0 && last + before >= QUEUED_PACKETS
  }
}
