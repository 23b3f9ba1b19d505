// Maps Kafka records to the MQTT topics under which subscribers of the MQTT port receive them: the
// topic that the message was published to, the topics of the outbound routes, or kafka/TOPIC if
// there is no other. Also maps in reverse, from a topic filter to the Kafka topics that it can
// match.
import type { DecodedRecord, RecordHeader } from '../../../../protocol/records/index.ts'
import { murmur2 } from '../../../client/partitioner.ts'
import { COPY, headerText, qosOf, TOPIC_HEADER } from '../headers.ts'
import { type OutwardRoute, topicOfRecord } from '../outward-routes.ts'
import type { Qos } from '../protocol/publish.ts'
import { type AnyRoute, inboundRoutes, outboundRoutes, patternOf, type Route } from '../routes.ts'
import { RETAINED_TOPIC, SESSIONS_TOPIC } from '../own-topics.ts'
import { invalidTopicName, matchTopic, MAX_TEXT_BYTES, overlap } from '../protocol/topic-filter.ts'
import type { Forwarder } from '../forwarder.ts'

export interface TopicMapperOptions {
  readonly routes: readonly AnyRoute[]
  /**
   * The Kafka topic for dead letters. The MQTT topic in a dead letter's header is ignored. Unless
   * an outbound route applies, the record is delivered under kafka/TOPIC.
   */
  readonly deadLetterTopic: string
  readonly forwarder: Pick<Forwarder, 'topicOf' | 'destinations'>
  readonly warn: (route: AnyRoute, line: string) => void
}

export interface MappedTopic {
  readonly topic: string
  readonly qos: Qos
  /** The record's headers that apply to the message. */
  readonly headers: readonly RecordHeader[]
  /**
   * The outbound route that produced the topic. Null if the topic comes from the record's header or
   * is kafka/TOPIC.
   */
  readonly route: OutwardRoute | null
}

/** The MQTT topic prefix for records that have no other MQTT topic. */
export const KAFKA_PREFIX = 'kafka/'

export class TopicMapper {
  readonly #options: TopicMapperOptions
  readonly #writers: readonly { readonly filter: string; readonly topic: RegExp }[]
  readonly #readers: readonly OutwardRoute[]
  readonly #warned = new Set<Route | string>()

  constructor(options: TopicMapperOptions) {
    this.#options = options
    const { routes } = options
    this.#writers = inboundRoutes(routes).map(({ filter, topic }) => ({
      filter,
      topic: patternOf(topic),
    }))
    this.#readers = outboundRoutes(routes)
  }

  /** Returns the Kafka topics that have an outbound route with the `retain` option. */
  retainedTopics(): Set<string> {
    return new Set(this.#readers.filter(({ retain }) => retain).map((route) => route.kafkaTopic))
  }

  /** Returns the names of a Kafka topic's routes with `retain`. */
  retainingRoutes(topic: string): string[] {
    return this.#readers.flatMap((one) => (one.retain && one.kafkaTopic === topic ? one.name : []))
  }

  /** Warns once for each route that subscribers get its record instead of the device's payload. */
  warnIfRewritten(topic: string): void {
    const { route } = this.#options.forwarder.destinations.of(topic)[0]!
    if (!route?.field?.length || this.#warned.has(route)) return
    this.#warned.add(route)
    this.#options.warn(
      route,
      `Route '${route.text}': subscribers of ${topic} get only this field. To give them the whole ` +
        "payload, put a route without value= first, and end it with 'continue'",
    )
  }

  /** Warns once for each Kafka topic that its queued records have lost their MQTT topic. */
  warnOfRerouted(topic: string, kafkaTopic: string): void {
    if (this.#warned.has(kafkaTopic)) return
    this.#warned.add(kafkaTopic)
    const route = this.#options.forwarder.destinations.of(topic)[0]!.route!
    this.#options.warn(
      route,
      `Subscribers of ${topic} do not get its records in Kafka topic ${kafkaTopic}, because its ` +
        `route is '${route.text}'. If you have edited that route, publish those messages again`,
    )
  }

  /** Returns a function that lists the MQTT topics of a record from `kafkaTopic`. */
  of(kafkaTopic: string): (record: DecodedRecord) => MappedTopic[] {
    const isRouted = this.#filtersInto(kafkaTopic).length > 0
    const routes = this.#readers.filter((route) => route.kafkaTopic === kafkaTopic)
    const own = `${KAFKA_PREFIX}${kafkaTopic}`
    const { forwarder, warn } = this.#options
    return (record) => {
      const headers = forwarder.destinations.deliveryHeaders(kafkaTopic, record.headers)
      const found: MappedTopic[] = []
      const qos = qosOf(headers)
      const named = isRouted ? headerText(headers, TOPIC_HEADER) : undefined
      const isCopy = headers.some(({ key }) => key === COPY.key)
      if (named && !isCopy && isSendable(named))
        found.push({ topic: named, qos, headers, route: null })
      for (const route of routes) {
        const topic = topicOfRecord(route, record)
        if (typeof topic !== 'string')
          warn(route, `Kafka-to-MQTT route '${route.text}' skipped a record: ${topic.reason}`)
        else if (topic !== named && found.every((one) => one.topic !== topic))
          found.push({ topic, qos: qos === 2 ? 2 : 1, headers, route })
      }
      if (found.length === 0) found.push({ topic: own, qos, headers, route: null })
      return found
    }
  }

  /** Returns true if any of the filters can match records of the Kafka topic. */
  isWanted(kafkaTopic: string, filters: Iterable<string>): boolean {
    if (kafkaTopic === RETAINED_TOPIC || kafkaTopic === SESSIONS_TOPIC) return false
    const routed = this.#routedFilters(kafkaTopic)
    const own = `${KAFKA_PREFIX}${kafkaTopic}`.split('/')
    for (const filter of filters) {
      // Skip the full match when possible: at startup this runs for every topic and every filter of
      // the persistent sessions.
      const mayBeOwn = /^(kafka|\+|#)/.test(filter)
      if (mayBeOwn && matchTopic(filter.split('/'), own) !== undefined) return true
      if (routed.some((other) => overlap(other, filter))) return true
    }
    return false
  }

  /** Returns a hash that changes with the MQTT topics under which a Kafka topic is delivered. */
  routesHash(kafkaTopic: string): string {
    const filters = JSON.stringify(this.#routedFilters(kafkaTopic).toSorted())
    return (murmur2(Buffer.from(filters)) >>> 0).toString(16)
  }

  #routedFilters(kafkaTopic: string): string[] {
    return [
      ...this.#filtersInto(kafkaTopic),
      ...this.#readers.filter((route) => route.kafkaTopic === kafkaTopic).map((one) => one.filter),
    ]
  }

  /**
   * Returns the Kafka topic that an MQTT topic is routed to. An MQTT topic of the form kafka/NAME
   * refers directly to the Kafka topic NAME.
   */
  kafkaTopicFor(topic: string): string {
    return topic.startsWith(KAFKA_PREFIX)
      ? topic.slice(KAFKA_PREFIX.length)
      : this.#options.forwarder.topicOf(topic)
  }

  /**
   * Returns the Kafka topics that the configuration maps to an MQTT topic: the result of
   * `kafkaTopicFor`, and the topics of the matching outbound routes.
   */
  kafkaTopicsFor(topic: string): string[] {
    const routes = this.#readers.filter(({ filter }) => overlap(filter, topic))
    return [this.kafkaTopicFor(topic), ...routes.map(({ kafkaTopic }) => kafkaTopic)]
  }

  /** Returns the filters of the inbound routes that can write to a Kafka topic. */
  #filtersInto(kafkaTopic: string): string[] {
    if (kafkaTopic === this.#options.deadLetterTopic) return []
    return this.#writers.filter(({ topic }) => topic.test(kafkaTopic)).map(({ filter }) => filter)
  }
}

/** Validates an MQTT topic from a record header, which any Kafka client could have written. */
function isSendable(topic: string): boolean {
  return invalidTopicName(topic) === undefined && Buffer.byteLength(topic) <= MAX_TEXT_BYTES
}
