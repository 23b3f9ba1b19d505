// Sets one broker's resource limits: file descriptors for log files and connections, and memory for
// the log tail cache and index cache. Descriptors are divided once at startup, so that clients
// cannot use up the descriptors that partitions need, or vice versa.
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { type LogShared, logShared } from '../../../storage/segment/log-context.ts'
import { TailCache } from '../../../storage/segment/tail-cache.ts'
import type { BrokerConfig } from '../../config/load.ts'

export interface Budgets {
  readonly logs: LogShared
  readonly tail: TailCache
  /** The number of file descriptors available for connections. */
  readonly connections: number
}

/**
 * Descriptors reserved for Node.js itself, listeners, the directory lock and briefly opened files.
 */
const RESERVED_DESCRIPTORS = 64
const MIN_DESCRIPTORS = 16
/** Keeping more files open would use kernel memory without making the logs faster. */
const MAX_OPEN_FILES = 8192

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

/**
 * Divides the descriptor limit between log files and sockets, after setting aside
 * RESERVED_DESCRIPTORS. Log files get `configured` descriptors, or by default about half, up to
 * MAX_OPEN_FILES. Sockets get the rest.
 */
export function descriptorShares(
  limit: number,
  configured: number | null,
): { readonly files: number; readonly connections: number } {
  const free = limit - RESERVED_DESCRIPTORS
  const half = Math.min(Math.floor(free / 2), MAX_OPEN_FILES)
  const files = configured ?? Math.max(MIN_DESCRIPTORS, half)
  return { files, connections: Math.max(MIN_DESCRIPTORS, free - files) }
}
