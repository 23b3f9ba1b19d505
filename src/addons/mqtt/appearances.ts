// Under which MQTT topics subscribers of our own port see a record: the one that it came with,
// those of the routes out of its Kafka topic, and else kafka/TOPIC. Also the other way round: which
// Kafka topics stand behind a filter.
import type { DecodedRecord } from '../../../protocol/records/index.ts'
import { COPY, headerText, qosOf, TOPIC_HEADER } from './headers.ts'
import { type OutwardRoute, topicOfRecord } from './outward-routes.ts'
import type { Qos } from './publish.ts'
import {
  type AnyRoute,
  inward,
  outward,
  RETAINED_TOPIC,
  type Route,
  SESSIONS_TOPIC,
} from './routes.ts'
import { invalidTopicName, matchTopic, MAX_TEXT_BYTES, overlap } from './topic-filter.ts'

export interface AppearancesOptions {
  readonly routes: readonly AnyRoute[]
  /** Its records appear under kafka/TOPIC, whatever their header says. */
  readonly deadLetterTopic: string
  /** The Kafka topic that takes the messages of an MQTT topic. */
  readonly topicOf: (mqttTopic: string) => string
  /** A route finds no MQTT topic for a record. */
  readonly unplaced: (route: OutwardRoute, reason: string) => void
}

export interface Appearance {
  readonly topic: string
  readonly qos: Qos
  /** The route that has made the topic; null where the record has brought it or has none. */
  readonly route: OutwardRoute | null
}

/** Where records appear that have no other MQTT topic. */
export const KAFKA_PREFIX = 'kafka/'

export class Appearances {
  readonly #options: AppearancesOptions
  readonly #writers: readonly { readonly filter: string; readonly topic: RegExp }[]
  readonly #readers: readonly OutwardRoute[]

  constructor(options: AppearancesOptions) {
    this.#options = options
    const { routes } = options
    this.#writers = inward(routes).map(({ filter, topic }) => ({ filter, topic: patternOf(topic) }))
    this.#readers = outward(routes)
  }

  /** The Kafka topics whose records are retained. */
  retainedTopics(): Set<string> {
    return new Set(this.#readers.filter(({ retain }) => retain).map((route) => route.kafkaTopic))
  }

  /** A function for the records of one Kafka topic. */
  of(kafkaTopic: string): (record: DecodedRecord) => Appearance[] {
    const isRouted = this.#filtersInto(kafkaTopic).length > 0
    const routes = this.#readers.filter((route) => route.kafkaTopic === kafkaTopic)
    const own = `${KAFKA_PREFIX}${kafkaTopic}`
    return (record) => {
      const { headers } = record
      const found: Appearance[] = []
      const qos = qosOf(headers)
      const named = isRouted ? headerText(headers, TOPIC_HEADER) : undefined
      const isCopy = headers.some(({ key }) => key === COPY.key)
      if (named && !isCopy && isSendable(named)) found.push({ topic: named, qos, route: null })
      for (const route of routes) {
        const topic = topicOfRecord(route, record)
        if (typeof topic !== 'string') this.#options.unplaced(route, topic.reason)
        else if (topic !== named && found.every((one) => one.topic !== topic))
          found.push({ topic, qos: qos === 2 ? 2 : 1, route })
      }
      if (found.length === 0) found.push({ topic: own, qos, route: null })
      return found
    }
  }

  /** Whether one of the filters may match records of a Kafka topic. */
  isWanted(kafkaTopic: string, filters: Iterable<string>): boolean {
    if (kafkaTopic === RETAINED_TOPIC || kafkaTopic === SESSIONS_TOPIC) return false
    const routed = [
      ...this.#filtersInto(kafkaTopic),
      ...this.#readers.filter((route) => route.kafkaTopic === kafkaTopic).map((one) => one.filter),
    ]
    const own = `${KAFKA_PREFIX}${kafkaTopic}`.split('/')
    for (const filter of filters) {
      // A start asks this for every topic and the filters of all kept sessions.
      const mayBeOwn = /^(kafka|\+|#)/.test(filter)
      if (mayBeOwn && matchTopic(filter.split('/'), own) !== undefined) return true
      if (routed.some((other) => overlap(other, filter))) return true
    }
    return false
  }

  /** The Kafka topic that an MQTT topic leads to, or names. */
  topicBehind(topic: string): string {
    return topic.startsWith(KAFKA_PREFIX)
      ? topic.slice(KAFKA_PREFIX.length)
      : this.#options.topicOf(topic)
  }

  /** Every Kafka topic whose records may appear under an MQTT topic. */
  topicsBehind(topic: string): string[] {
    const routes = this.#readers.filter(({ filter }) => overlap(filter, topic))
    return [this.topicBehind(topic), ...routes.map(({ kafkaTopic }) => kafkaTopic)]
  }

  /** The filters of the routes that can write to a topic. */
  #filtersInto(kafkaTopic: string): string[] {
    if (kafkaTopic === this.#options.deadLetterTopic) return []
    return this.#writers.filter(({ topic }) => topic.test(kafkaTopic)).map(({ filter }) => filter)
  }
}

/** Any client of Kafka can write the header. */
function isSendable(topic: string): boolean {
  return invalidTopicName(topic) === undefined && Buffer.byteLength(topic) <= MAX_TEXT_BYTES
}

/** The Kafka topics that a route can write to. */
function patternOf(template: Route['topic']): RegExp {
  const pieces = template.map((piece) =>
    typeof piece === 'string' ? piece.replaceAll('.', '\\.') : '.*',
  )
  return new RegExp(`^${pieces.join('')}$`)
}
