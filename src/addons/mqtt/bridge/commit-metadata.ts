// The metadata of the bridge's committed offsets: `routes HASH HASH@OFFSET at=HOST:PORT run=MS`.
//
// A hash names a route that has published the records before the committed offset, or before its
// own OFFSET. `at` is the MQTT broker, and `run` is the time at which the bridge started. Releases
// up to 0.10.0 wrote only plain hashes. An offset without this metadata applies to all routes.
import type { TopicPartitionOffset } from '../../../client/index.ts'
import { murmur2 } from '../../../client/partitioner.ts'
import type { OutwardRoute } from '../outward-routes.ts'

export interface BridgeRun {
  /** The MQTT broker's address. */
  readonly at: string
  readonly startedAt: number
}

export interface BridgeCommit extends Partial<BridgeRun> {
  /** The next offset of each route, by its hash. */
  readonly positions: ReadonlyMap<string, number>
}

/** The default of offset.metadata.max.bytes. */
const MAX_METADATA_LENGTH = 4096

export function hashOf(name: OutwardRoute['name']): string {
  return (murmur2(Buffer.from(name)) >>> 0).toString(16)
}

/** Returns undefined for an offset that no bridge has committed. */
export function readCommit({
  offset,
  metadata,
}: Pick<TopicPartitionOffset, 'offset' | 'metadata'>): BridgeCommit | undefined {
  const [first, ...words] = metadata?.split(' ') ?? []
  if (first !== 'routes') return undefined
  const positions = new Map<string, number>()
  const run: { at?: string; startedAt?: number } = {}
  for (const word of words) {
    const [hash, own = offset] = word.split('@')
    if (word.startsWith('at=')) run.at = word.slice(3)
    else if (word.startsWith('run=')) run.startedAt = Number(word.slice(4))
    else positions.set(hash!, Number(own))
  }
  return { positions, ...run }
}

export function metadataOf(
  offset: number,
  positions: ReadonlyMap<string, number>,
  { at, startedAt }: BridgeRun,
): string {
  const routes = Array.from(positions, ([hash, own]) => (own === offset ? hash : `${hash}@${own}`))
  const text = ['routes', ...routes, `at=${at}`, `run=${startedAt}`].join(' ')
  return text.length > MAX_METADATA_LENGTH ? '' : text
}
