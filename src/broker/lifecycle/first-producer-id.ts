// Chooses the first producer ID of a new broker. Producers can outlive a broker in memory. If the
// next broker at its address reused their IDs, it would drop their records as duplicates.
import { type Random, randomBelow } from '../../../base/random.ts'
import type { BrokerOptions } from './broker-options.ts'

/** The number of blocks of 1,000 IDs to choose from. The IDs then still fit in 31 bits. */
const PRODUCER_ID_BLOCKS = 2_000_000

/**
 * A broker in memory starts at a random block, except with samsa.profile=kafka. On port 0 it has a
 * new address, so its IDs start at 0, and all random ones are above that first block.
 */
export function firstProducerIdOf({ config, memory }: BrokerOptions, random: Random): number {
  const hasFixedPort = config.listeners.some(
    ({ isController, port, advertised }) =>
      !isController && (port > 0 || (advertised?.port ?? 0) > 0),
  )
  const isRandom = memory === true && hasFixedPort && config.get('samsa.profile') !== 'kafka'
  return isRandom ? 1000 * (1 + randomBelow(random, PRODUCER_ID_BLOCKS)) : 0
}
