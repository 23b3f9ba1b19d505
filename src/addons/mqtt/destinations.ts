// Resolves an MQTT topic to its Kafka destinations. Results are cached, because devices publish to
// few topics. Also extracts the record key and value from a payload.
import { isError } from '../../../base/built-in-types.ts'
import type { RecordHeader } from '../../../protocol/records/index.ts'
import { COPY, TOPIC_HEADER } from './headers.ts'
import { fieldText } from './json-text.ts'
import { MAX_REMEMBERED_TOPICS } from './limits.ts'
import {
  fillTemplate,
  findRoutes,
  invalidKafkaTopic,
  type Route,
  type RouteMatch,
} from './routes.ts'

/** The dead-letter reason for a message that matches no route. */
export const NO_ROUTE = 'no route matches the MQTT topic'

export interface Destination {
  /** The Kafka topic, or null if there is none. In that case `reason` says why. */
  readonly topic: string | null
  readonly reason: string
  readonly key: Buffer
  readonly keyField: Route['keyField']
  readonly headers: readonly RecordHeader[]
  readonly field: Route['field']
  readonly isEmptyNull: boolean
}

export class Destinations {
  readonly #routes: readonly Route[]
  readonly #deadLetterTopic: string
  readonly #cache = new Map<string, readonly Destination[]>()

  constructor(routes: readonly Route[], deadLetterTopic: string) {
    this.#routes = routes
    this.#deadLetterTopic = deadLetterTopic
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

  #find(mqttTopic: string, match: RouteMatch | undefined, more: RecordHeader[]): Destination {
    const name = Buffer.from(mqttTopic)
    const headers = [{ key: TOPIC_HEADER, value: name }, ...more]
    const nowhere = {
      topic: null,
      key: name,
      keyField: null,
      headers,
      field: null,
      isEmptyNull: false,
    }
    if (match === undefined) return { ...nowhere, reason: NO_ROUTE }
    const { route, found } = match
    const topic = fillTemplate(route.topic, mqttTopic, found).replaceAll('/', '.')
    const rejection = invalidKafkaTopic(topic) ?? this.#forgedTopicError(topic, route)
    if (rejection !== undefined) return { ...nowhere, reason: `'${topic}' ${rejection}` }
    const key = Buffer.from(fillTemplate(route.key, mqttTopic, found))
    const { keyField, field, isEmptyNull } = route
    return { topic, reason: '', key, keyField, headers, field, isEmptyNull }
  }

  /**
   * Returns an error message if a route reaches the dead-letter topic through a placeholder, which
   * would let devices forge dead letters. Only a route that names that topic literally may write to
   * it.
   */
  #forgedTopicError(topic: string, route: Route): string | undefined {
    const isNamed = route.topic.length === 1 && route.topic[0] === topic
    return topic !== this.#deadLetterTopic || isNamed ? undefined : 'is reserved for dead letters'
  }
}

/**
 * Returns the record key and value that the route extracts from a payload, or an error message if
 * the payload does not contain them.
 */
export function readPayload(
  payload: Buffer,
  { key, keyField, field, isEmptyNull }: Destination,
): { readonly key: Buffer; readonly value: Buffer | null } | string {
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
  if (typeof found === 'string') return Buffer.from(found)
  return `the payload has no field $.${field.slice(0, found.depth + 1).join('.')}`
}
