// Connects the guards of a fixture's schema registry and MQTT port to its brokers.
import type { Logger } from '../../../base/logger.ts'
import { systemRandom } from '../../../base/random.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import type { BrokerInternals } from '../../broker/broker.ts'
import { guardingListener, rejectionLogger } from './port-access.ts'
import { runningBrokers, type StartedCluster } from './started.ts'

/** Returns a GuardEnvironment with its listener. `client` names the port's clients in the log. */
export function guardEnvironment(started: StartedCluster, log: Logger, client: string) {
  const { instruments } = started
  const parts = (): BrokerInternals => {
    const { nodeId } = runningBrokers(started)[0] ?? started.broker
    return instruments.internals.get(nodeId)!
  }
  const config = parts().configLayers().broker
  return {
    listener: guardingListener(config)!,
    context: { fs: nodeFileSystem(), random: systemRandom() },
    config,
    rejected: rejectionLogger(instruments.machineClock, instruments.recordingLogger(log), client),
    parts,
  }
}
