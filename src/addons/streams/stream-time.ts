// The stream time of a task and of its operators. A timestamp counts only once it is within the
// task's limit. On a cluster, that is the clock, or the watermark of the upstream tasks if it is
// lower. A record beyond the limit is processed at once, but its timestamp is deferred, so that it
// closes no window that is still waiting for records.
import { lowerBound, type StoreBuilder, storeKind } from './state/state-store.ts'
import type { SubTopology, Topology } from './topology.ts'

/** Beyond this many, close timestamps are merged into the later one, which only delays them. */
const MAX_DEFERRED = 16

export class DeferredTimes {
  /** The highest timestamp that counts at once. */
  limit = Infinity
  /** In ascending order. */
  readonly times: number[] = []
  readonly #onDefer: () => void

  constructor(onDefer: () => void) {
    this.#onDefer = onDefer
  }

  add(timestamp: number): void {
    const { times } = this
    const at = lowerBound(times, (time) => time < timestamp)
    if (times[at] !== timestamp) times.splice(at, 0, timestamp)
    if (times.length > MAX_DEFERRED) times.splice(closestIn(times), 1)
    this.#onDefer()
  }

  /** Returns the highest timestamp up to `bound`, or undefined if there is none. */
  highestUpTo(bound: number): number | undefined {
    return this.times.findLast((time) => time <= bound)
  }

  removeUpTo(bound: number): void {
    const count = lowerBound(this.times, (time) => time <= bound)
    this.times.splice(0, count)
  }
}

/** Returns the index of the time that is closest to the next one. The first time always stays. */
function closestIn(times: readonly number[]): number {
  let closest = 1
  for (let i = 2; i < times.length - 1; i++)
    if (times[i + 1]! - times[i]! < times[closest + 1]! - times[closest]!) closest = i
  return closest
}

/**
 * The stream time of an operator. It is committed with the offsets, so a window that has closed
 * stays closed after a restart.
 */
export class ObservedTime {
  ms = 0
  /** The highest timestamp that the operator has seen beyond the limit. */
  deferredMs = 0
  readonly #deferred: DeferredTimes

  constructor(deferred: DeferredTimes) {
    this.#deferred = deferred
  }

  get isHeld(): boolean {
    return this.deferredMs > this.ms
  }

  observe(timestamp: number): void {
    if (timestamp <= this.ms) return
    if (timestamp <= this.#deferred.limit) {
      this.ms = timestamp
      return
    }
    this.deferredMs = Math.max(this.deferredMs, timestamp)
    this.#deferred.add(timestamp)
  }

  /** Lets a deferred timestamp of the task count. Returns true if the time has advanced. */
  release(timestamp: number): boolean {
    const reached = Math.min(this.deferredMs, timestamp)
    if (reached <= this.ms) return false
    this.ms = reached
    return true
  }
}

/** Whether stream time decides when one of these stores expires or emits its entries. */
export function hasWindows(stores: readonly StoreBuilder[]): boolean {
  return stores.some((store) => store.retentionMs !== null || storeKind(store) === 'suppression')
}

/** Whether a sub-topology has windows, or writes a repartition topic that may lead to some. */
export function feedsWindows(topology: Topology, { nodes, stores }: SubTopology): boolean {
  const repartitions = nodes.some(
    (node) =>
      node.kind === 'sink' &&
      typeof node.topic === 'string' &&
      topology.repartitionTopics.has(node.topic),
  )
  return hasWindows(repartitions ? topology.stores() : stores)
}
