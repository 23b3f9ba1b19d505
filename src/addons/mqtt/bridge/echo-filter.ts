// Recognizes messages that the bridge published itself when its own subscriptions deliver them
// back. In MQTT 5 they have a mark. In MQTT 3.1.1 the bridge remembers what it has sent.
import { createHash } from 'node:crypto'
import { MAX_BRIDGED_MESSAGES } from '../limits.ts'
import type { OutwardRoute } from '../outward-routes.ts'
import type { UserProperty } from '../protocol/properties.ts'
import type { Publish, Version } from '../protocol/publish.ts'
import type { Route } from '../routes.ts'
import { matchTopic } from '../protocol/topic-filter.ts'

const MARK = 'samsa-bridge'

export class EchoFilter {
  readonly #clientId: string
  readonly #subscribed: readonly (readonly string[])[]
  /** Filters of the topics on which an earlier run may have left retained messages. */
  readonly #retained: readonly (readonly string[])[]
  /** The number of outstanding echoes, by the hash of their topic and payload. */
  readonly #expected = new Map<string, number>()
  /** The hashes of the echoes that have arrived, by packet identifier, in case they are resent. */
  readonly #arrived = new Map<number, string>()

  /** `earlierRoutes` are the outbound routes that have published before this run. */
  constructor(
    clientId: string,
    routesIn: readonly Route[],
    earlierRoutes: readonly OutwardRoute[],
  ) {
    this.#clientId = clientId
    this.#subscribed = routesIn.map(({ levels }) => levels)
    this.#retained = earlierRoutes.flatMap(({ filter, retain }) =>
      retain ? [filter.split('/')] : [],
    )
  }

  /**
   * Returns the user property that marks a message as the bridge's own, if it can come back. No
   * Local is not enough, because it does not apply to retained messages and shared subscriptions.
   */
  markOf(topic: string, isRetained: boolean): UserProperty | undefined {
    const canReturn = isRetained || matchesOne(this.#subscribed, topic)
    return canReturn ? [MARK, this.#markValue(topic)] : undefined
  }

  /** Notes a message that is sent in MQTT 3.1.1. */
  sent(topic: string, payload: Buffer): void {
    if (!matchesOne(this.#subscribed, topic)) return
    const hash = hashOf(topic, payload)
    this.#expected.set(hash, (this.#expected.get(hash) ?? 0) + 1)
    // The broker may have dropped the oldest message, or its echo.
    if (this.#expected.size > MAX_BRIDGED_MESSAGES)
      this.#expected.delete(this.#expected.keys().next().value!)
  }

  isWaiting(): boolean {
    return this.#expected.size > 0
  }

  /** Returns true if the bridge published this message. Call it once for each message. */
  isEcho({ topic, payload, retain, dup, messageId, ofFive }: Publish, version: Version): boolean {
    if (version === 5) {
      const isOurs = ([name, value]: UserProperty): boolean =>
        name === MARK && value === this.#markValue(topic)
      return ofFive.user?.some(isOurs) === true
    }
    if (retain && matchesOne(this.#retained, topic)) return true
    if (!dup) this.#arrived.delete(messageId)
    if (this.#expected.size === 0 && !dup) return false
    const hash = hashOf(topic, payload)
    if (dup && this.#arrived.get(messageId) === hash) return true
    const count = this.#expected.get(hash) ?? 0
    if (count > 1) this.#expected.set(hash, count - 1)
    else this.#expected.delete(hash)
    if (count > 0) this.#arrived.set(messageId, hash)
    return count > 0
  }

  /**
   * The marker depends on the topic, because a device may copy the properties of a command into its
   * response.
   */
  #markValue(topic: string): string {
    return hashOf(this.#clientId, topic)
  }
}

function hashOf(name: string, content: string | Buffer): string {
  return createHash('sha256').update(`${name}\0`).update(content).digest('hex').slice(0, 16)
}

function matchesOne(filters: readonly (readonly string[])[], topic: string): boolean {
  if (filters.length === 0) return false
  const levels = topic.split('/')
  return filters.some((filter) => matchTopic(filter, levels) !== undefined)
}
