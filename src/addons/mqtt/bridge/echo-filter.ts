// Recognizes messages that the bridge published itself when its own subscriptions deliver them
// back. It keeps no state, so it also works after a restart.
import { createHash } from 'node:crypto'
import type { OutwardRoute } from '../outward-routes.ts'
import type { UserProperty } from '../protocol/properties.ts'
import type { Publish, Version } from '../protocol/publish.ts'
import type { Route } from '../routes.ts'
import { matchTopic, overlap } from '../protocol/topic-filter.ts'

const MARK = 'samsa-bridge'

export class EchoFilter {
  readonly #clientId: string
  readonly #subscribed: readonly (readonly string[])[]
  /** Filters of the topics that the bridge publishes to. */
  readonly #published: readonly (readonly string[])[]
  /** The filters of the outbound routes that overlap with the bridge's subscriptions. */
  readonly crossing: readonly string[]

  constructor(clientId: string, routesIn: readonly Route[], routesOut: readonly OutwardRoute[]) {
    const filters = [...new Set(routesOut.map(({ filter }) => filter))]
    this.#clientId = clientId
    this.#subscribed = routesIn.map(({ levels }) => levels)
    this.#published = filters.map((filter) => filter.split('/'))
    this.crossing = filters.filter((out) => routesIn.some(({ filter }) => overlap(filter, out)))
  }

  /**
   * Returns the user property that marks a message as the bridge's own, if the bridge subscribes to
   * its topic. No Local is not enough, because it does not apply to retained messages and shared
   * subscriptions.
   */
  markOf(topic: string): UserProperty | undefined {
    return matchesOne(this.#subscribed, topic) ? [MARK, this.#markValue(topic)] : undefined
  }

  /**
   * Returns true if the bridge published this message. MQTT 3.1.1 has no user properties, so in
   * that version every message on a topic of an outbound route counts as an echo.
   */
  isEcho({ topic, ofFive }: Publish, version: Version): boolean {
    if (version === 4) return matchesOne(this.#published, topic)
    const isOurs = ([name, value]: UserProperty): boolean =>
      name === MARK && value === this.#markValue(topic)
    return ofFive.user?.some(isOurs) === true
  }

  /**
   * The marker depends on the topic, because a device may copy the properties of a command into its
   * response.
   */
  #markValue(topic: string): string {
    return createHash('sha256').update(`${this.#clientId}\0${topic}`).digest('hex').slice(0, 16)
  }
}

function matchesOne(filters: readonly (readonly string[])[], topic: string): boolean {
  if (filters.length === 0) return false
  const levels = topic.split('/')
  return filters.some((filter) => matchTopic(filter, levels) !== undefined)
}
