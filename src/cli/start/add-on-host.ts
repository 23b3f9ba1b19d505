// Chooses the host on which the REST proxy, the schema registry and the MQTT port listen.
import type { Listener } from '../../config/listeners.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { isWildcard } from '../shared/servers/rest-ports.ts'

/**
 * Returns the host of the listener that guards the port. In a container, that is often an internal
 * listener which a published port cannot reach, so an equally open one on all interfaces wins.
 */
export function addOnHost(config: BrokerConfig, guard: Listener): string {
  if (!config.get('samsa.container') || guard.protocol !== 'PLAINTEXT') return guard.host
  return (config.listeners.find((one) => !one.isController && isWildcard(one.host)) ?? guard).host
}
