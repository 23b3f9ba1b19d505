// Starts a broker with the real network, clock and random numbers, and with either the real disk or
// an in-memory file system.
//
// A producer can outlive a broker in memory, so such a broker starts its producer IDs at a random
// number, except on port 0 or with samsa.profile=kafka.
import { keepProcessAlive, systemClock } from '../../base/clock.ts'
import { randomBelow, systemRandom } from '../../base/random.ts'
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
import { memoryLimit, memoryStorage } from './memory-storage.ts'

/** The number of blocks of 1,000 IDs to choose from. The IDs then still fit in 31 bits. */
const PRODUCER_ID_BLOCKS = 2_000_000

/** `watch` is called with the broker's components before they start. */
export async function startBroker(
  options: BrokerOptions,
  network: Network = tcpNetwork(),
  watch?: (parts: BrokerInternals) => void,
): Promise<RunningBroker> {
  const clock = systemClock()
  const memory = options.memory === true ? memoryStorage(clock) : undefined
  const random = systemRandom()
  // Producers can outlive a broker in memory. If the next broker at its address reused their IDs,
  // it would drop their records as duplicates. A broker on port 0 has a new address, so its IDs
  // start at 0, and all random ones are above that first block.
  const hasFixedPort = options.config.listeners.some(
    ({ isController, port, advertised }) =>
      !isController && (port > 0 || (advertised?.port ?? 0) > 0),
  )
  const hasRandomIds =
    memory !== undefined && hasFixedPort && options.config.get('samsa.profile') !== 'kafka'
  const starting = startBrokerOn(
    {
      clock,
      random,
      firstProducerId: hasRandomIds ? 1000 * (1 + randomBelow(random, PRODUCER_ID_BLOCKS)) : 0,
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
