// What one broker may use of the process: descriptors for files and for connections, memory for
// the tails and the indexes of logs. Descriptors are shared out once, at the start, so that a crowd
// of clients cannot take those that partitions need, nor the other way round.
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { type LogShared, logShared } from '../../../storage/segment/log-context.ts'
import { TailCache } from '../../../storage/segment/tail-cache.ts'
import type { BrokerConfig } from '../../config/load.ts'

export interface Budgets {
  readonly logs: LogShared
  readonly tail: TailCache
  /** Descriptors for connections. */
  readonly connections: number
}

/** For Node itself, listeners, the lock, and files that are open for a moment. */
const RESERVED_DESCRIPTORS = 64
const LEAST_DESCRIPTORS = 16
/** More open files hold kernel memory and make no log faster. */
const MOST_OPEN_FILES = 8192

export function budgets(fs: FileSystem, config: BrokerConfig): Budgets {
  const shares = descriptorShares(fs.descriptorLimit(), config.get('samsa.open.files.max'))
  return {
    logs: logShared(fs, {
      openFiles: shares.files,
      indexBytes: config.get('samsa.index.cache.bytes'),
    }),
    tail: new TailCache(config.get('samsa.tail.cache.bytes')),
    connections: shares.connections,
  }
}

/** Half of `limit` for log files, unless `configured` says how many, and the rest for sockets. */
export function descriptorShares(
  limit: number,
  configured: number | null,
): { readonly files: number; readonly connections: number } {
  const free = limit - RESERVED_DESCRIPTORS
  const half = Math.min(Math.floor(free / 2), MOST_OPEN_FILES)
  const files = configured ?? Math.max(LEAST_DESCRIPTORS, half)
  return { files, connections: Math.max(LEAST_DESCRIPTORS, free - files) }
}
