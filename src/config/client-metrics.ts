// Validates client metrics subscriptions (KIP-714) and matches clients against their patterns.
import { JavaPattern, MatchTooCostly, PatternError } from '../../base/java-pattern.ts'
import { ownValue } from '../../base/own-value.ts'
import { clientMetricsKeys } from './keys/client-metrics.ts'
import type { Key } from './keys/key.ts'
import type { Overrides } from './layers.ts'
import { invalidValueMessage } from './topic.ts'
import { parseLenient } from './value.ts'

/** The client properties that a match pattern can test. */
const PROPERTIES = [
  'client_instance_id',
  'client_id',
  'client_software_name',
  'client_software_version',
  'client_source_address',
  'client_source_port',
] as const

export type ClientProperty = (typeof PROPERTIES)[number]

interface ClientPattern {
  readonly property: ClientProperty
  /** Must match the entire property value. */
  readonly pattern: JavaPattern
}

export interface SubscriptionError {
  /** Selects the error code: INVALID_REQUEST for 'request', INVALID_CONFIG for 'value'. */
  readonly kind: 'request' | 'value'
  readonly message: string
}

export function clientMetricsKey(name: string): Key | undefined {
  return ownValue<Key>(clientMetricsKeys, name)
}

/** Validates the configuration of a subscription. Returns undefined if it is valid. */
export function validateClientMetricsConfigs(
  subscription: string,
  values: Overrides,
): SubscriptionError | undefined {
  if (subscription === '') return requestError("Subscription name can't be empty")
  for (const name of values.keys()) {
    if (clientMetricsKey(name) !== undefined) continue
    return requestError(`Unknown client metrics configuration: ${name}`)
  }
  for (const [name, value] of values) {
    const parsed = parseLenient(clientMetricsKey(name)!, value)
    if (typeof parsed !== 'string') continue
    const isNumber = name === 'interval.ms' && /^\s*[+-]?\d{1,9}\s*$/.test(value)
    return {
      kind: isNumber ? 'request' : 'value',
      message: invalidValueMessage(name, value, parsed),
    }
  }
  const match = parseLenient(clientMetricsKeys.match, values.get('match') ?? '')
  const patterns = typeof match === 'string' ? [] : (match.value as readonly string[])
  for (const text of patterns) {
    const parsed = parseClientPattern(text)
    if (typeof parsed !== 'string') continue
    return { kind: 'value', message: `Illegal client matching pattern: ${text} (${parsed})` }
  }
  return undefined
}

/**
 * Returns true if the client matches all of a subscription's patterns. If several patterns test the
 * same property, the last one wins, as in Apache Kafka. A pattern that is invalid or too expensive
 * to evaluate matches no client.
 */
export function matchesClient(
  patterns: readonly string[],
  client: Readonly<Record<ClientProperty, string>>,
): boolean {
  const byProperty = new Map<ClientProperty, JavaPattern>()
  for (const text of patterns) {
    const read = parseClientPattern(text)
    if (typeof read === 'string') return false
    byProperty.set(read.property, read.pattern)
  }
  try {
    return [...byProperty].every(([property, pattern]) => pattern.matches(client[property]))
  } catch (error) {
    if (error instanceof MatchTooCostly) return false
    throw error
  }
}

/**
 * Parses a pattern such as `client_id=payments-.*` (a Java regular expression). Returns an error
 * message if it is invalid.
 */
function parseClientPattern(text: string): ClientPattern | string {
  const [name = '', expression, ...rest] = text.split('=')
  const property = PROPERTIES.find((one) => one === name.trim())
  if (property === undefined)
    return `expected one of these properties before '=': ${PROPERTIES.join(', ')}`
  if (!expression || rest.some((more) => more !== ''))
    return "expected PROPERTY=REGEX with a single '='"
  try {
    return { property, pattern: new JavaPattern(expression.trim()) }
  } catch (error) {
    if (error instanceof PatternError) return error.message
    throw error
  }
}

function requestError(message: string): SubscriptionError {
  return { kind: 'request', message }
}
