// Resolves the current value of a broker key, including dynamic updates (KIP-226). The order of
// precedence is: this broker's dynamic values, cluster-wide dynamic values, the static
// configuration, the default.
import type { BrokerConfig } from './load.ts'
import { type BrokerKeyName, type BrokerValue, brokerKey } from './keys/index.ts'
import { type ParsedValue, parseValue } from './value.ts'

export type Overrides = ReadonlyMap<string, string>

export interface ConfigLayers {
  readonly broker: BrokerConfig
  /** Dynamic values for this broker, from the config records with its id. */
  readonly brokerOverrides: Overrides
  /** Cluster-wide dynamic values, from the config records with an empty resource name. */
  readonly clusterOverrides: Overrides
}

const NONE: Overrides = new Map()

/** Returns the layers of a broker that has no dynamic values. */
export function staticLayers(broker: BrokerConfig): ConfigLayers {
  return { broker, brokerOverrides: NONE, clusterOverrides: NONE }
}

/** Returns the current value of a broker key. */
export function effectiveValue<Name extends BrokerKeyName>(
  layers: ConfigLayers,
  name: Name,
): BrokerValue<Name> {
  const overridden = dynamicValue(layers, name)
  return overridden === undefined
    ? layers.broker.get(name)
    : (overridden.value as BrokerValue<Name>)
}

/** Returns the current value of a broker key as DescribeConfigs prints it. */
export function effectiveText(layers: ConfigLayers, name: BrokerKeyName): string | null {
  const overridden = dynamicValue(layers, name)
  return overridden === undefined ? layers.broker.text(name) : overridden.text
}

/** True when any layer above the default sets the key. */
export function isSet(layers: ConfigLayers, name: BrokerKeyName): boolean {
  return dynamicValue(layers, name) !== undefined || layers.broker.sourceOf(name) !== 'default'
}

/**
 * Returns the dynamic value of a key. A stored value that no longer parses counts as unset, so that
 * an old metadata log cannot prevent startup.
 */
function dynamicValue(layers: ConfigLayers, name: BrokerKeyName): ParsedValue | undefined {
  const key = brokerKey(name)!
  for (const overrides of [layers.brokerOverrides, layers.clusterOverrides]) {
    const text = overrides.get(name)
    if (text === undefined) continue
    const parsed = parseValue(key, text)
    if (typeof parsed !== 'string') return parsed
  }
  return undefined
}
