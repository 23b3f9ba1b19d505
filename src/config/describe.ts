// Builds the entries of a DescribeConfigs response: the value, source and synonyms of each key of a
// broker, topic or group. The counterpart in Apache Kafka is ConfigHelper. This file does not
// depend on the wire format.
import { CONFIG_SOURCE } from '../../protocol/codes.ts'
import { effectiveText, type ConfigLayers, type Overrides } from './layers.ts'
import {
  type BrokerKeyName,
  brokerKey,
  groupKey,
  groupKeys,
  listedBrokerKeyNames,
  topicKey,
  topicKeys,
  withoutListenerPrefix,
} from './keys/index.ts'
import type { ConfigValue, Key, Kind } from './keys/key.ts'
import { clientMetricsKey } from './client-metrics.ts'
import { clientMetricsKeys } from './keys/client-metrics.ts'
import { groupConfig } from './group.ts'
import { remembered } from './remembered.ts'
import { topicConfig } from './topic.ts'
import { canonicalText, initialValue, parseLenient, printValue } from './value.ts'

type ConfigSource = (typeof CONFIG_SOURCE)[keyof typeof CONFIG_SOURCE]

/** Kafka's protocol codes for value types. The code 0 means unknown. */
const CONFIG_TYPE: Readonly<Record<Kind, number>> = {
  boolean: 1,
  string: 2,
  int: 3,
  short: 4,
  long: 5,
  double: 6,
  list: 7,
  class: 8,
  password: 9,
}

interface DescribedSynonym {
  readonly name: string
  readonly value: string | null
  readonly source: ConfigSource
}

export interface DescribedConfig {
  readonly name: string
  readonly value: string | null
  readonly source: ConfigSource
  readonly isReadOnly: boolean
  readonly isSensitive: boolean
  readonly synonyms: readonly DescribedSynonym[]
  readonly type: number
  readonly documentation: string | null
}

/**
 * Describes the topic keys in alphabetical order. Internal keys are included only if they are set.
 */
export const describeTopicConfigs = remembered((layers, overrides): readonly DescribedConfig[] => {
  const config = topicConfig(layers, overrides)
  return resourceKeys(topicKeys, overrides).map((name) => {
    const key = topicKey(name)
    const value = (config as Record<string, ConfigValue>)[name]
    const inherited = key?.from ? brokerSynonyms(layers, key.from[0]!.name) : []
    return resourceEntry({ name, key, value, overrides, inherited, source: CONFIG_SOURCE.topic })
  })
})

/**
 * Describes the group keys in alphabetical order. Internal keys are included only if they are set.
 */
export function describeGroupConfigs(
  layers: ConfigLayers,
  overrides: Overrides,
): DescribedConfig[] {
  const config = groupConfig(layers, overrides)
  return resourceKeys(groupKeys, overrides).map((name) => {
    const key = groupKey(name)
    const value = (config as Record<string, ConfigValue>)[name]
    const own = { name, value: key?.defaultValue ?? null, source: CONFIG_SOURCE.default }
    const inherited = key?.from ? brokerSynonyms(layers, key.from[0]!.name) : [own]
    return resourceEntry({ name, key, value, overrides, inherited, source: CONFIG_SOURCE.group })
  })
}

/**
 * Describes the keys of a client metrics subscription in alphabetical order. A subscription that
 * does not exist is described with the defaults.
 */
export function describeClientMetricsConfigs(overrides: Overrides): DescribedConfig[] {
  return resourceKeys(clientMetricsKeys, overrides).map((name) => {
    const key = clientMetricsKey(name)
    const value = key === undefined ? undefined : clientMetricsValue(key, overrides.get(name))
    const source = CONFIG_SOURCE.clientMetrics
    return resourceEntry({ name, key, value, overrides, inherited: [], source })
  })
}

/**
 * Returns the parsed value, or the default if the key is not set or its stored value no longer
 * parses.
 */
function clientMetricsValue(key: Key, text: string | undefined): ConfigValue {
  const parsed = text === undefined ? undefined : parseLenient(key, text)
  return parsed === undefined || typeof parsed === 'string' ? initialValue(key) : parsed.value
}

/**
 * Describes the broker keys that are always listed, and any other key that is set. If `isPerBroker`
 * is false, describes only the cluster-wide dynamic defaults.
 */
export function describeBrokerConfigs(
  layers: ConfigLayers,
  isPerBroker: boolean,
): DescribedConfig[] {
  const { broker, brokerOverrides, clusterOverrides } = layers
  if (!isPerBroker) {
    const names = [...clusterOverrides.keys()].sort()
    return names.map((name) => clusterEntry(layers, name))
  }
  const names = new Set<string>(listedBrokerKeyNames())
  for (const layer of [broker.explicit, brokerOverrides, clusterOverrides]) {
    for (const name of layer.keys()) names.add(name)
  }
  return [...names].sort().map((name) => brokerEntry(layers, name))
}

function resourceKeys(keys: Readonly<Record<string, Key>>, overrides: Overrides): string[] {
  const publicNames = Object.keys(keys).filter((name) => !keys[name]!.internal)
  return [...new Set([...publicNames, ...overrides.keys()])].sort()
}

interface ResourceEntry {
  readonly name: string
  readonly key: Key | undefined
  readonly value: ConfigValue | undefined
  readonly overrides: Overrides
  readonly inherited: readonly DescribedSynonym[]
  readonly source: ConfigSource
}

function resourceEntry(entry: ResourceEntry): DescribedConfig {
  const { name, key, overrides, inherited, source } = entry
  // Treat a key that is no longer known as sensitive, because it might hold a secret.
  const isSensitive = key === undefined || key.kind === 'password'
  const value = isSensitive ? null : entryText(key, entry)
  const synonyms = overrides.has(name) ? [{ name, value, source }, ...inherited] : inherited
  return {
    name,
    value,
    source: synonyms[0]?.source ?? CONFIG_SOURCE.default,
    isReadOnly: false,
    isSensitive,
    synonyms,
    type: key ? CONFIG_TYPE[key.kind] : 0,
    documentation: key?.doc ?? null,
  }
}

/**
 * Returns the value to report. Parsing turns a number beyond 2^53 into Infinity, so the original
 * text is used for such a number.
 */
function entryText(key: Key, { name, value, overrides }: ResourceEntry): string | null {
  const isBeyond = typeof value === 'number' && !Number.isFinite(value)
  const own = isBeyond ? canonicalText(key, overrides.get(name) ?? '') : undefined
  return own ?? printValue(key, value ?? null)
}

function brokerEntry(layers: ConfigLayers, name: string): DescribedConfig {
  const key = brokerKey(withoutListenerPrefix(name))
  const isSensitive = key === undefined || key.kind === 'password'
  const synonyms = brokerSynonyms(layers, name)
  const isOwnKey = brokerKey(name) !== undefined
  const text = isOwnKey
    ? effectiveText(layers, name as BrokerKeyName)
    : configuredText(layers, name)
  return {
    name,
    value: isSensitive ? null : text,
    source: synonyms[0]?.source ?? CONFIG_SOURCE.default,
    isReadOnly: !isOwnKey || key?.dynamic === 'read-only',
    isSensitive,
    synonyms,
    type: key ? CONFIG_TYPE[key.kind] : 0,
    documentation: isOwnKey ? (key?.doc ?? null) : null,
  }
}

function clusterEntry(layers: ConfigLayers, name: string): DescribedConfig {
  const entry = brokerEntry(layers, name)
  const synonyms = entry.synonyms.filter((one) => one.source === CONFIG_SOURCE.clusterDefault)
  const value = entry.isSensitive ? null : (layers.clusterOverrides.get(name) ?? null)
  return { ...entry, value, source: synonyms[0]?.source ?? CONFIG_SOURCE.default, synonyms }
}

function configuredText(layers: ConfigLayers, name: string): string | null {
  const { brokerOverrides, clusterOverrides, broker } = layers
  return (
    brokerOverrides.get(name) ?? clusterOverrides.get(name) ?? broker.explicit.get(name) ?? null
  )
}

/**
 * Keys that Kafka treats as one setting in different units. Each list is in order of precedence.
 */
const UNIT_SYNONYMS: readonly (readonly string[])[] = [
  ['log.roll.ms', 'log.roll.hours'],
  ['log.roll.jitter.ms', 'log.roll.jitter.hours'],
  ['log.retention.ms', 'log.retention.minutes', 'log.retention.hours'],
]

function unitSynonymsOf(name: string): readonly string[] {
  if (name === 'log.flush.interval.ms') return [name, 'log.flush.scheduler.interval.ms']
  const family = UNIT_SYNONYMS.find((one) => one.includes(name))
  if (family) return family
  const base = withoutListenerPrefix(name)
  return base === name ? [name] : [name, base]
}

/**
 * Returns the synonyms of a broker key in order of precedence: by layer, and within a layer by the
 * order of the key's family. As in Kafka, entries before the first one for `name` itself are
 * dropped.
 */
function brokerSynonyms(layers: ConfigLayers, name: string): DescribedSynonym[] {
  const family = unitSynonymsOf(name)
  const isSensitive = isSecret(name)
  const found: DescribedSynonym[] = []
  function add(layer: Overrides, source: ConfigSource): void {
    for (const member of family) {
      const text = layer.get(member)
      if (text !== undefined) {
        found.push({ name: member, value: isSensitive ? null : text, source })
      }
    }
  }
  add(layers.brokerOverrides, CONFIG_SOURCE.broker)
  add(layers.clusterOverrides, CONFIG_SOURCE.clusterDefault)
  add(layers.broker.explicit, CONFIG_SOURCE.static)
  for (const member of family) {
    const key = brokerKey(member)
    // A null default is not listed as a synonym. If no entry for `name` itself is found, the result
    // is empty.
    if (key === undefined || key.required || key.defaultValue === null) continue
    found.push({ name: member, value: key.defaultValue, source: CONFIG_SOURCE.default })
  }
  const first = found.findIndex((synonym) => synonym.name === name)
  return first < 0 ? [] : found.slice(first)
}

export function isSecret(name: string): boolean {
  const key = brokerKey(withoutListenerPrefix(name))
  return key === undefined || key.kind === 'password'
}
