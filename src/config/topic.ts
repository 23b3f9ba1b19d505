// Computes and validates a topic's configuration. A key that the topic does not set falls back to
// broker keys, in Kafka's order and with unit conversion (for example, from log.retention.hours to
// retention.ms). The result is one typed object, built once per change, which the log and the
// partition read on the hot path.
import { type ConfigLayers, effectiveValue, isSet, type Overrides } from './layers.ts'
import {
  type BrokerKeyName,
  type TopicKeyName,
  type TopicValue,
  topicKey,
  topicKeys,
} from './keys/index.ts'
import type { ConfigValue, Key } from './keys/key.ts'
import { closestMatch } from '../../base/nearest.ts'
import { remembered } from './remembered.ts'
import { initialValue, parseLenient, parseValue } from './value.ts'

/**
 * The effective value of every topic key, by its Kafka name, as in `config['max.message.bytes']`.
 */
export type TopicConfig = { readonly [Name in TopicKeyName]: TopicValue<Name> }

/**
 * Returns a topic's effective configuration. `overrides` are the values set on the topic itself.
 */
export const topicConfig = remembered(
  (layers, overrides) => effectiveConfig(layers, overrides, topicKeys) as TopicConfig,
)

/** Validates one topic setting. Returns an error message, or undefined if it is valid. */
export function validateTopicConfig(name: string, value: string): string | undefined {
  const key = topicKey(name)
  if (key === undefined) return unknownKey('topic', name, Object.keys(topicKeys))
  // A list in a topic configuration may contain duplicates, unlike a list in a dynamic broker or
  // group configuration.
  return validateValue(key, name, value, parseLenient) ?? validateWildcard(name, value)
}

/** The parser does not check this, because a value that is already stored must remain readable. */
function validateWildcard(name: string, value: string): string | undefined {
  if (!name.endsWith('.throttled.replicas') || !value.includes('*')) return undefined
  if (value.replaceAll(/[\s,]/g, '') === '*') return undefined
  return `Invalid value '${value}' for ${name}: expected * to be the only entry.`
}

/**
 * Validates a topic's overrides, including constraints between keys of the resulting configuration.
 * Returns an error message, or undefined if they are valid.
 */
export function validateTopicConfigs(
  layers: ConfigLayers,
  overrides: Overrides,
): string | undefined {
  for (const [name, value] of overrides) {
    const message = validateTopicConfig(name, value)
    if (message !== undefined) return message
  }
  const config = topicConfig(layers, overrides)
  if (config['min.compaction.lag.ms'] > config['max.compaction.lag.ms']) {
    return (
      `min.compaction.lag.ms (${config['min.compaction.lag.ms']}) must not be greater than ` +
      `max.compaction.lag.ms (${config['max.compaction.lag.ms']}).`
    )
  }
  if (config['remote.storage.enable']) {
    return (
      'remote.storage.enable cannot be true, because this broker does not support tiered ' +
      'storage.'
    )
  }
  return undefined
}

/**
 * Resolves topic or group keys. Each key takes its override, else the first broker synonym that has
 * a value, else its default.
 */
export function effectiveConfig(
  layers: ConfigLayers,
  overrides: Overrides,
  keys: Readonly<Record<string, Key>>,
): Record<string, ConfigValue> {
  const config: Record<string, ConfigValue> = {}
  for (const [name, key] of Object.entries(keys)) {
    const text = overrides.get(name)
    const parsed = text === undefined ? undefined : parseLenient(key, text)
    config[name] =
      parsed === undefined || typeof parsed === 'string'
        ? inheritedValue(layers, key)
        : parsed.value
  }
  return config
}

function inheritedValue(layers: ConfigLayers, key: Key): ConfigValue {
  for (const { name, times } of key.from ?? []) {
    const value: ConfigValue = effectiveValue(layers, name as BrokerKeyName)
    // If the broker key is a list of assignors and this key holds one name, use the first.
    if (Array.isArray(value) && key.kind !== 'list') return value[0] ?? null
    if (value !== null) return typeof value === 'number' ? convertUnit(value, times) : value
    if (isSet(layers, name as BrokerKeyName)) return value
  }
  return initialValue(key)
}

/**
 * Converts to a smaller unit by multiplying by `times`. A negative value means no limit in every
 * unit, and is left unchanged.
 */
function convertUnit(value: number, times: number): number {
  return value < 0 ? value : value * times
}

export function validateValue(
  key: Key,
  name: string,
  value: string,
  parse = parseValue,
): string | undefined {
  const parsed = parse(key, value)
  if (typeof parsed !== 'string') return undefined
  return invalidValueMessage(name, value, parsed)
}

export function invalidValueMessage(name: string, value: string, allowed: string): string {
  return `Invalid value ${value} for configuration ${name}: expected ${allowed}.`
}

export function unknownKey(kind: string, name: string, known: Iterable<string>): string {
  const near = closestMatch(name, known)
  return `Unknown ${kind} config name: ${name}${near === undefined ? '' : ` (did you mean ${near}?)`}`
}
