// Adds up a value, such as the received records, over a client's readers. The result is a range,
// because a pool can have the readers of several groups (see consumers/attribution.ts).
import { getOrCreate } from '../../../../base/maps.ts'
import type { Pool } from '../../consumers/attribution.ts'
import type { Reader } from '../../consumers/reader.ts'

export const SHARED_ID_NOTE =
  'Several consumers share a client ID, so some counts of received records are lower bounds. ' +
  'Give each application its own client.id.'

interface Bounds {
  readonly min: number
  readonly max: number
}

export type SumBounds = (pools: readonly Pool[]) => Bounds

/** Returns a function that adds up `valueOf` over a client's pools. It visits each pool once. */
export function sumBoundsOf(valueOf: (reader: Reader) => number): SumBounds {
  const known = new Map<Pool, Bounds>()
  return (pools) => {
    const all = pools.map((pool) => getOrCreate(known, pool, () => boundsOfPool(pool, valueOf)))
    return { min: sum(all.map(({ min }) => min)), max: sum(all.map(({ max }) => max)) }
  }
}

/** Returns the bounds of the share that any one of the pool's groups has. */
function boundsOfPool(pool: Pool, valueOf: (reader: Reader) => number): Bounds {
  const { readers, claims, hasRivals } = pool
  const ascending = Array.from(readers, valueOf).sort((a, b) => a - b)
  const hasOneOwner = claims.size === 0 || (claims.size === 1 && !hasRivals)
  if (hasOneOwner) return { min: sum(ascending), max: sum(ascending) }

  // With fewer readers than consumers, a group may not have fetched at all. The rivals, which have
  // no group, count as one more consumer.
  const consumers = claims.size + (hasRivals ? 1 : 0)
  const min = readers.size >= consumers ? ascending[0]! : 0
  // With more readers than groups, the group may have reconnected, and own all the spare ones.
  const spareReaders = hasRivals ? 0 : Math.max(0, readers.size - claims.size)
  const max = sum(ascending.slice(-(1 + spareReaders)))
  return { min, max }
}

/** Returns the readers that may be the client's, except where too many groups share its ID. */
export function readersIn(pools: readonly Pool[]): Reader[] {
  return pools.flatMap(({ isCrowded, readers }) => (isCrowded ? [] : [...readers]))
}

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}
