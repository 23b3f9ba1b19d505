// Remembers values that are derived from a topic's configuration, because most topics of a broker
// have the same few overrides.
import { getOrCreate, setRecent } from '../../base/maps.ts'
import type { ConfigLayers, Overrides } from './layers.ts'
import type { BrokerConfig } from './load.ts'

/** The number of different configurations whose results are kept. */
const MAX_REMEMBERED = 16

/**
 * Returns a function that calls `derive` only for a configuration that it has not seen recently.
 * Callers share the results, and must not change them.
 */
export function remembered<Result>(
  derive: (layers: ConfigLayers, overrides: Overrides) => Result,
): (layers: ConfigLayers, overrides: Overrides) => Result {
  const byBroker = new WeakMap<BrokerConfig, Map<string, Result>>()
  return (layers, overrides) => {
    const results = getOrCreate(byBroker, layers.broker, () => new Map<string, Result>())
    const key = JSON.stringify([
      [...layers.brokerOverrides],
      [...layers.clusterOverrides],
      [...overrides],
    ])
    const result = results.get(key) ?? derive(layers, overrides)
    setRecent(results, key, result, MAX_REMEMBERED)
    return result
  }
}
