// Recognizes the retained messages that an MQTT 3.1.1 broker sends again whenever the bridge renews
// its subscriptions [MQTT-3.8.4-3]. The retain flag alone does not identify them, because the
// retained messages of the first subscription may still be queued in the session.
//
// In MQTT 3.1.1, only the records of imported retained messages get mqtt.retain. The MQTT broker
// resends those messages on every reconnect, so its queue needs room for them.
import type { Publish } from '../protocol/publish.ts'
import { matchTopic } from '../protocol/topic-filter.ts'

/** Enough for about 150,000 topics. The retained messages of further topics are written again. */
const MAX_REMEMBERED_BYTES = 16 * 1024 * 1024
const ENTRY_BYTES = 64

/** Follows one MQTT session, across connections. */
export class RetainedRepeats {
  readonly #filters: readonly (readonly string[])[]
  /**
   * For each topic that has had a message, the number of renewals whose repeats have arrived. It is
   * a fraction while only some of the matching filters have delivered theirs.
   */
  readonly #topics = new Map<string, number>()
  #bytes = 0
  #renewals = 0

  constructor(filters: readonly string[]) {
    this.#filters = filters.map((filter) => filter.split('/'))
  }

  renewed(): void {
    this.#renewals++
  }

  /**
   * Must see every message. Only one message per topic, filter and renewal counts as a repeat, in
   * case the broker also leaves the flag on live messages.
   */
  isRepeat({ topic, retain }: Publish): boolean {
    const repeats = this.#topics.get(topic)
    if (repeats === undefined) this.#remember(topic)
    else if (retain && repeats < this.#renewals) {
      const levels = topic.split('/')
      const copies = this.#filters.filter((filter) => matchTopic(filter, levels)).length || 1
      this.#topics.set(topic, (Math.round(repeats * copies) + 1) / copies)
      return true
    }
    return false
  }

  #remember(topic: string): void {
    if (this.#bytes >= MAX_REMEMBERED_BYTES) return
    this.#bytes += ENTRY_BYTES + topic.length
    // The message may have been queued, so the repeat of the last renewal can still follow.
    this.#topics.set(topic, Math.max(0, this.#renewals - 1))
  }
}
