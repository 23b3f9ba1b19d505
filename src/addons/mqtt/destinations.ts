// Resolves an MQTT topic to its Kafka destinations. Results are cached, because devices publish to
// few topics. Also extracts the record key and value from a payload.
//
// A bridge without the inbound route cannot recognize derived records. An ignored QoS 2 or expiry
// of a derived record causes one warning.
// Routes cannot write to mqtt-retained or to topics that start with `__`.
import { isError } from '../../../base/built-in-types.ts'
import { copyUnpooled } from '../../../base/unpooled.ts'
import type { RecordHeader } from '../../../protocol/records/index.ts'
import { COPY, hasExpiry, headerText, qosOf, TOPIC_HEADER, withoutDelivery } from './headers.ts'
import { fieldText } from './json-text.ts'
import { MAX_REMEMBERED_TOPICS } from './limits.ts'
import {
  fillTemplate,
  findRoutes,
  invalidKafkaTopic,
  type Route,
  type RouteMatch,
} from './routes.ts'
import { MAX_TEXT_BYTES } from './protocol/topic-filter.ts'

/** The dead-letter reason for a message that matches no route. */
export const NO_ROUTE = 'no route matches the MQTT topic'

export interface Destination {
  /** The Kafka topic, or null if there is none. In that case `reason` says why. */
  readonly topic: string | null
  readonly reason: string
  readonly key: Buffer
  readonly headers: readonly RecordHeader[]
  readonly route: Route | undefined
}

export class Destinations {
  readonly #routes: readonly Route[]
  readonly deadLetterTopic: string
  readonly #cache = new Map<string, readonly Destination[]>()
  /** Warns of ignored headers. It is removed after its first call. */
  #warn: ((message: string) => void) | undefined

  constructor(routes: readonly Route[], deadLetterTopic: string, warn?: (message: string) => void) {
    this.#warn = warn
    this.#routes = routes
    this.deadLetterTopic = deadLetterTopic
  }

  /** Returns the destinations of an MQTT topic. There is always at least one. */
  of(mqttTopic: string): readonly Destination[] {
    const known = this.#cache.get(mqttTopic)
    if (known !== undefined) return known
    const [first, ...others] = findRoutes(this.#routes, mqttTopic)
    const found = [
      this.#find(mqttTopic, first, []),
      ...others.map((match) => this.#find(mqttTopic, match, [COPY])),
    ]
    if (this.#cache.size >= MAX_REMEMBERED_TOPICS) this.#cache.clear()
    this.#cache.set(mqttTopic, found)
    return found
  }

  /**
   * Returns the Kafka topic of the first route that matches an MQTT topic. Returns the dead-letter
   * topic if no route matches, or if that route yields no valid topic.
   */
  topicOf(mqttTopic: string): string {
    return this.of(mqttTopic)[0]!.topic ?? this.deadLetterTopic
  }

  /** Returns all Kafka topics that the messages of an MQTT topic are written to. */
  topicsOf(mqttTopic: string): string[] {
    return this.of(mqttTopic).map(({ topic }) => topic ?? this.deadLetterTopic)
  }

  /**
   * Returns true if a route maps an MQTT topic to a Kafka topic. Routes after the first match count
   * too, because another process may have them in another order.
   */
  mayReach(mqttTopic: string, kafkaTopic: string): boolean {
    if (this.of(mqttTopic).some(({ topic }) => topic === kafkaTopic)) return true
    const matches = this.#routes.flatMap((route) => findRoutes([route], mqttTopic))
    return matches.some((one) => this.#find(mqttTopic, one, []).topic === kafkaTopic)
  }

  /**
   * Returns the headers that apply to a record's delivery. Stream processors copy the headers of
   * their input, so a record whose MQTT topic is routed only to other Kafka topics is a derived
   * one.
   */
  deliveryHeaders(kafkaTopic: string, headers: readonly RecordHeader[]): readonly RecordHeader[] {
    const mqttTopic = headerText(headers, TOPIC_HEADER)
    if (mqttTopic === undefined || mqttTopic.length > MAX_TEXT_BYTES) return headers
    const isRouted = this.of(mqttTopic)[0]!.route !== undefined
    const isDerived = isRouted && !this.mayReach(mqttTopic, kafkaTopic)
    if (isDerived && this.#warn && (qosOf(headers) === 2 || hasExpiry(headers))) {
      this.#warn(
        `Ignoring mqtt.qos and mqtt.message-expiry of a record in ${kafkaTopic}, whose headers ` +
          'were copied from an MQTT message. To apply them, remove the header mqtt.topic.',
      )
      this.#warn = undefined
    }
    return isDerived ? withoutDelivery(headers) : headers
  }

  #find(mqttTopic: string, match: RouteMatch | undefined, more: RecordHeader[]): Destination {
    const name = copyUnpooled(mqttTopic)
    const headers = [{ key: TOPIC_HEADER, value: name }, ...more]
    const nowhere = { topic: null, key: name, headers, route: match?.route }
    if (match === undefined) return { ...nowhere, reason: NO_ROUTE }
    const { route, found } = match
    const topic = fillTemplate(route.topic, mqttTopic, found).replaceAll('/', '.')
    const rejection = invalidKafkaTopic(topic) ?? this.#forgedTopicError(topic, route)
    if (rejection !== undefined) return { ...nowhere, reason: `'${topic}' ${rejection}` }
    const key = copyUnpooled(fillTemplate(route.key, mqttTopic, found))
    return { topic, reason: '', key, headers, route }
  }

  /**
   * Returns an error message if a route reaches the dead-letter topic through a placeholder, which
   * would let devices forge dead letters. Only a route that names that topic literally may write to
   * it.
   */
  #forgedTopicError(topic: string, route: Route): string | undefined {
    const isNamed = route.topic.length === 1 && route.topic[0] === topic
    return topic !== this.deadLetterTopic || isNamed ? undefined : 'is reserved for dead letters'
  }
}

/**
 * Returns the record key and value that the route extracts from a payload, or an error message if
 * the payload does not contain them or has no topic to go to.
 */
export function readPayload(
  payload: Buffer,
  { topic, reason, key, route }: Destination,
): { readonly key: Buffer; readonly value: Buffer | null } | string {
  if (topic === null) return reason
  const { keyField, field, isEmptyNull } = route!
  if (isEmptyNull && payload.length === 0) return { key, value: null }
  if (keyField === null && field === null) return { key, value: payload }
  const text = payload.toString('utf8')
  try {
    JSON.parse(text)
  } catch (error) {
    return `the payload is not JSON: ${isError(error) ? error.message : String(error)}`
  }
  const foundKey = keyField === null ? key : fieldOf(text, keyField)
  if (typeof foundKey === 'string') return foundKey
  const value = field === null || field.length === 0 ? payload : fieldOf(text, field)
  return typeof value === 'string' ? value : { key: foundKey, value }
}

/** Returns the bytes of a JSON field, or an error message if the field is missing. */
function fieldOf(json: string, field: readonly string[]): Buffer | string {
  const found = fieldText(json, field)
  if (typeof found === 'string') return copyUnpooled(found)
  return `the payload has no field $.${field.slice(0, found.depth + 1).join('.')}`
}
