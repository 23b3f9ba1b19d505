// Answers questions about one set of routes: which Kafka topics a filter can get messages from, and
// whether a record is an MQTT message that these routes have written.
import type { RecordHeader } from '../../../../protocol/records/index.ts'
import { Destinations } from '../destinations.ts'
import { DELIVERED, ERROR_HEADER } from '../headers.ts'
import type { OutwardRoute } from '../outward-routes.ts'
import { RETAINED_TOPIC, SESSIONS_TOPIC } from '../own-topics.ts'
import { isSystemTopic, overlap } from '../protocol/topic-filter.ts'
import { type AnyRoute, inboundRoutes, outboundRoutes, patternOf, type Route } from '../routes.ts'
import { parseStoredRoutes } from '../routes.ts'

/** A set of routes in the form in which it is saved. */
export interface StoredRoutes {
  readonly routes: readonly string[]
  readonly deadLetterTopic: string
}

export class TopicMapper {
  readonly destinations: Destinations
  readonly stored: StoredRoutes
  readonly #inbound: readonly { readonly route: Route; readonly topic: RegExp }[]
  readonly #outbound: readonly OutwardRoute[]

  static parse({ routes, deadLetterTopic }: StoredRoutes): TopicMapper {
    const parsed = parseStoredRoutes(routes)
    return new TopicMapper(parsed, new Destinations(inboundRoutes(parsed), deadLetterTopic))
  }

  constructor(routes: readonly AnyRoute[], destinations: Destinations) {
    this.destinations = destinations
    const { deadLetterTopic } = destinations
    this.stored = { routes: routes.map(({ text }) => text), deadLetterTopic }
    this.#inbound = inboundRoutes(routes).map((route) => ({ route, topic: patternOf(route.topic) }))
    this.#outbound = outboundRoutes(routes)
  }

  /** Returns the Kafka topics that have an outbound route with the `retain` option. */
  retainedTopics(): Set<string> {
    return new Set(this.#outbound.filter(({ retain }) => retain).map((route) => route.kafkaTopic))
  }

  routesFrom(kafkaTopic: string): OutwardRoute[] {
    return this.#outbound.filter((route) => route.kafkaTopic === kafkaTopic)
  }

  /** Returns the inbound routes that decide which messages are written to a Kafka topic. */
  storedInto(kafkaTopic: string): StoredRoutes {
    const isWritten = this.filterTest(kafkaTopic)
    const routes = this.#inbound.flatMap(({ route }) =>
      isWritten?.(route.filter) ? route.text : [],
    )
    return { routes, deadLetterTopic: this.stored.deadLetterTopic }
  }

  /**
   * Returns a test of whether a filter can match the MQTT messages in a Kafka topic, or undefined
   * if no message is written there.
   */
  filterTest(kafkaTopic: string): ((filter: string) => boolean) | undefined {
    if (kafkaTopic === this.stored.deadLetterTopic) return (filter) => !isSystemTopic(filter)
    if (kafkaTopic === RETAINED_TOPIC || kafkaTopic === SESSIONS_TOPIC) return undefined
    const writers = this.#inbound.filter(({ topic }) => topic.test(kafkaTopic))
    if (writers.length === 0) return undefined
    return (filter) => writers.some(({ route }) => overlap(route.filter, filter))
  }

  /** Returns true if any of the filters can match messages from the Kafka topic. */
  isWanted(kafkaTopic: string, filters: Iterable<string>): boolean {
    const isWritten = this.filterTest(kafkaTopic)
    const routes = this.routesFrom(kafkaTopic)
    if (isWritten === undefined && routes.length === 0) return false
    for (const filter of filters) {
      if (isWritten?.(filter) || routes.some((route) => overlap(route.filter, filter))) return true
    }
    return false
  }

  /** Returns true if a record is a message that a client has published to `mqttTopic`. */
  hasWritten(kafkaTopic: string, mqttTopic: string, headers: readonly RecordHeader[]): boolean {
    const has = (name: string): boolean => headers.some(({ key }) => key === name)
    if (kafkaTopic === this.stored.deadLetterTopic && has(ERROR_HEADER)) return has(DELIVERED.key)
    return this.destinations.mayReach(mqttTopic, kafkaTopic)
  }

  /** Returns true if permission to write to a Kafka topic must not allow this MQTT topic. */
  isForged(mqttTopic: string, kafkaTopic: string): boolean {
    if (this.destinations.topicOf(mqttTopic) !== kafkaTopic) return true
    // Any device that may write dead letters could otherwise send commands to the others.
    return kafkaTopic === this.stored.deadLetterTopic && this.kafkaTopicsFor(mqttTopic).length > 1
  }

  /** Returns the Kafka topics whose ACLs can apply to a message on an MQTT topic. */
  kafkaTopicsFor(topic: string): string[] {
    const routes = this.#outbound.filter(({ filter }) => overlap(filter, topic))
    return [this.destinations.topicOf(topic), ...routes.map(({ kafkaTopic }) => kafkaTopic)]
  }
}
