// Connects the guards of a fixture's schema registry and MQTT port to its brokers.
import type { Logger } from '../../../base/logger.ts'
import { systemRandom } from '../../../base/random.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import type { FixtureControls } from '../../broker/lifecycle/fixture-hooks.ts'
import { staticLayers } from '../../config/layers.ts'
import { listenerValues } from '../../config/listener-values.ts'
import type { Listener } from '../../config/listeners.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { acceptsOnlyUnsignedTokens } from '../../security/sasl-listener.ts'
import { guardingListener, rejectionLogger } from '../../addons/access/port-access.ts'
import { runningBrokers, type StartedCluster } from './started.ts'

/** Returns a GuardEnvironment with its listener. `client` names the port's clients in the log. */
export function guardEnvironment(started: StartedCluster, log: Logger, client: string) {
  const { instruments } = started
  const parts = (): FixtureControls => {
    const { nodeId } = runningBrokers(started)[0] ?? started.broker
    return instruments.internals.get(nodeId)!
  }
  const config = parts().configLayers().broker
  return {
    listener: started.access === undefined ? listenerIn(config) : guardingListener(config)!,
    context: { fs: nodeFileSystem(), random: systemRandom() },
    config,
    rejected: rejectionLogger(instruments.machineClock, instruments.recordingLogger(log), client),
    parts,
    warn: (warning: string) => instruments.warnOnce(warning),
  }
}

/**
 * Chooses among the listeners of the `config` option. If none has passwords and one admits anybody,
 * the ports stay plaintext and anonymous, so that they admit the same clients.
 *
 * The first listener with PLAIN or SCRAM takes precedence, and the last resort is the first
 * listener. The ports cannot check OAUTHBEARER tokens, so they reject every client if the chosen
 * listener requires signed tokens.
 */
function listenerIn(config: BrokerConfig): Listener {
  let open: Listener | undefined
  for (const listener of config.listeners.filter(({ isController }) => !isController)) {
    const value = listenerValues(staticLayers(config), listener.name)
    const hasSasl = listener.protocol.startsWith('SASL')
    if (hasSasl && value('sasl.enabled.mechanisms').some((one) => one !== 'OAUTHBEARER'))
      return listener
    if (listener.protocol.endsWith('SSL') && value('ssl.client.auth') === 'required') continue
    if (!hasSasl || acceptsOnlyUnsignedTokens(value)) open = { ...listener, protocol: 'PLAINTEXT' }
  }
  return open ?? guardingListener(config)!
}
