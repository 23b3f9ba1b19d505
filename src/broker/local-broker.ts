// Starts a broker with the real network, clock and random numbers, and with either the real disk or
// an in-memory file system.
import { keepProcessAlive, systemClock } from '../../base/clock.ts'
import { systemRandom } from '../../base/random.ts'
import { nodeFileSystem } from '../../storage/fs/node-fs.ts'
import {
  type BrokerOptions,
  type BrokerInternals,
  type RunningBroker,
  startBrokerOn,
} from './broker.ts'
import type { Network } from '../net/network.ts'
import { tcpNetwork, webAccess } from '../net/tcp-network.ts'
import { clientProcesses } from '../platform/client-process.ts'
import { firstProducerIdOf } from './lifecycle/first-producer-id.ts'
import { memoryLimit, memoryStorage } from './memory-storage.ts'

/** `watch` is called with the broker's components before they start. */
export async function startBroker(
  options: BrokerOptions,
  network: Network = tcpNetwork(),
  watch?: (parts: BrokerInternals) => void,
): Promise<RunningBroker> {
  const clock = systemClock()
  const memory = options.memory === true ? memoryStorage(clock) : undefined
  const random = systemRandom()
  const starting = startBrokerOn(
    {
      clock,
      random,
      firstProducerId: firstProducerIdOf(options, random),
      fs: memory ?? nodeFileSystem(),
      storageLimit:
        memory &&
        memoryLimit(
          options.config,
          (line) => options.log.warn(line),
          (line) => options.log.info(line),
        ),
      workingDirectory: process.cwd(),
      network,
      configFiles: nodeFileSystem(),
      webAccess,
      processOf: clientProcesses(),
      security: () => import('./listeners/listener-security.ts'),
      reports: () => import('./metrics/node-report.ts'),
    },
    options,
    watch,
  )
  // Once the listeners are closed, by a stop or a failed start, only Clock alarms may be left.
  const broker = await keepProcessAlive(() => starting).catch((error: unknown) => {
    memory?.discard()
    throw error
  })
  return {
    ...broker,
    stop: (ending) => keepProcessAlive(() => broker.stop(ending)).finally(() => memory?.discard()),
  }
}
