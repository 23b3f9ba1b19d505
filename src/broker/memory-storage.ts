// The storage of brokers in memory, and its limit. All brokers of a process share one count,
// because they share its memory. Simulations have their own file systems, which are not counted.
//
// The copy that saveState() keeps is not counted. The default limit cannot see a memory limit that
// only a parent cgroup has, so users must then set samsa.memory.max.bytes.
import { totalmem } from 'node:os'
import type { Clock } from '../../base/clock.ts'
import { size } from '../../base/number-text.ts'
import { MemoryFileSystem } from '../../storage/fs/memory-fs.ts'
import type { BrokerConfig } from '../config/load.ts'
import { containerMemory } from '../platform/container-memory.ts'
import type { StorageLimit } from './partition/append.ts'

/** The default limit leaves at least this much for the heap, the caches and the requests. */
const RESERVED_BYTES = 96 * 1024 * 1024
/** Other processes need memory too, so with the default limit the first warning is no later. */
const EARLY_WARNING_BYTES = 2 * 1024 ** 3
/** Usage that hovers at the limit must not fill the log. */
const RECOVERED_SHARE = 0.9
/** The count is global, because the library's two builds and the fixture each have this module. */
const USAGE = Symbol.for('samsa.memoryStorage')

function processUsage(): { bytes: number } {
  // Jest 30 breaks the configurable properties of a test's globals when its file ends.
  return ((globalThis as { [USAGE]?: { bytes: number } })[USAGE] ??= Object.seal({ bytes: 0 }))
}

/** Creates a file system that counts toward the limit until its `discard` is called. */
export function memoryStorage(clock: Clock): MemoryFileSystem {
  const defer = (run: () => void): void => clock.endOfTurn(run)
  return new MemoryFileSystem({ defer, now: () => clock.now(), usage: processUsage() })
}

/** Warns once before the limit and once at it. Calls `inform` at the first write after a recovery. */
export function memoryLimit(
  config: BrokerConfig,
  warn: (line: string) => void,
  inform?: (line: string) => void,
): StorageLimit {
  const usage = processUsage()
  const configured = config.get('samsa.memory.max.bytes')
  const maxBytes = configured ?? defaultMaxBytes()
  const earlyBytes = Math.min(maxBytes / 2, configured ?? EARLY_WARNING_BYTES)
  const limit = `its limit of ${size(maxBytes)} (samsa.memory.max.bytes)`
  const checkSeconds = Math.ceil(config.get('log.retention.check.interval.ms') / 1000)
  const advice =
    'Delete topics, or restart with a higher limit, which loses all data. A lower retention.ms ' +
    `frees memory too, but takes up to ${checkSeconds} seconds plus file.delete.delay.ms.`
  const full = `Storage in memory has reached ${limit}, so new records are rejected.`
  let warnAtBytes = earlyBytes
  return () => {
    const isFull = usage.bytes >= maxBytes
    if (inform && warnAtBytes === Infinity && usage.bytes < maxBytes * RECOVERED_SHARE) {
      warnAtBytes = maxBytes
      inform('Storage in memory is below its limit, so records are accepted again.')
    }
    if (usage.bytes < earlyBytes / 2) warnAtBytes = earlyBytes
    else if (usage.bytes >= warnAtBytes) {
      warnAtBytes = isFull ? Infinity : maxBytes
      warn(`${isFull ? full : `Storage in memory uses ${size(earlyBytes)} of ${limit}.`} ${advice}`)
    }
    return isFull ? full : undefined
  }
}

export function defaultMaxBytes(machine = totalmem(), container = containerMemory()): number {
  // Without a container limit, Node.js reports 0, undefined or a huge number.
  const total = Math.min(machine, container || Infinity)
  return Math.max(total / 2, total - Math.max(total / 10, RESERVED_BYTES))
}
