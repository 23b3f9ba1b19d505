// Tells the messages that the bridge has published itself from others, when its subscriptions bring
// them back. It remembers nothing, so it is right after a restart too.
import { createHash } from 'node:crypto'
import type { OutwardRoute } from './outward-routes.ts'
import type { UserProperty } from './properties.ts'
import type { Publish, Version } from './publish.ts'
import type { Route } from './routes.ts'
import { matchTopic, overlap } from './topic-filter.ts'

const MARK = 'samsa-bridge'

export class Echoes {
  readonly #clientId: string
  readonly #subscribed: readonly (readonly string[])[]
  /** Filters of the topics that the bridge publishes to. */
  readonly #published: readonly (readonly string[])[]
  /** Those of them that it also subscribes to. */
  readonly crossing: readonly string[]

  constructor(clientId: string, routesIn: readonly Route[], routesOut: readonly OutwardRoute[]) {
    const filters = [...new Set(routesOut.map(({ filter }) => filter))]
    this.#clientId = clientId
    this.#subscribed = routesIn.map(({ levels }) => levels)
    this.#published = filters.map((filter) => filter.split('/'))
    this.crossing = filters.filter((out) => routesIn.some(({ filter }) => overlap(filter, out)))
  }

  /** No Local does not hold for retained messages and shared subscriptions. */
  markOf(topic: string): UserProperty | undefined {
    return matchesOne(this.#subscribed, topic) ? [MARK, this.#markValue(topic)] : undefined
  }

  /** MQTT 3.1.1 has no place for a mark: everything on the topics of the routes counts as ours. */
  isEcho({ topic, ofFive }: Publish, version: Version): boolean {
    if (version === 4) return matchesOne(this.#published, topic)
    const isOurs = ([name, value]: UserProperty): boolean =>
      name === MARK && value === this.#markValue(topic)
    return ofFive.user?.some(isOurs) === true
  }

  /** With the topic: a device may copy the properties of a command into its answer. */
  #markValue(topic: string): string {
    return createHash('sha256').update(`${this.#clientId}\0${topic}`).digest('hex').slice(0, 16)
  }
}

function matchesOne(filters: readonly (readonly string[])[], topic: string): boolean {
  if (filters.length === 0) return false
  const levels = topic.split('/')
  return filters.some((filter) => matchTopic(filter, levels) !== undefined)
}
