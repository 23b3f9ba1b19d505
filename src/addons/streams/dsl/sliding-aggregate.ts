// The processor for sliding windows (KIP-450). The set of a key's records in a window changes only
// when a record enters or leaves it. Each record therefore defines two windows: the left window,
// which ends at the record, and the right window, which starts just after it and is created once it
// contains a later record. Windows never start before time 0. Results are emitted in the same order
// as in Kafka Streams.
import { isMissing } from '../callback-results.ts'
import type { OperatorSupplier } from '../processor.ts'
import type { Change, StreamRecord, Windowed } from '../record.ts'
import type { StoreBuilder, Stored } from '../state/state-store.ts'
import type { WindowStore } from '../state/window-store.ts'
import type { SlidingWindows } from '../windows.ts'
import { expiredAtRestore, type Input, windowUpdater } from './aggregate-processors.ts'
import { type TableFlags, windowedCache, windowedId } from './table-cache.ts'

/** The updates that one record can apply to the windows of its key. */
interface WindowUpdates {
  readonly timestamp: number
  readonly sizeMs: number
  /**
   * Maps the start of each nearby window to the timestamp of its latest record. It is ordered by
   * start, from the windows that have just ended up to the record's right window.
   */
  readonly latest: ReadonlyMap<number, number>
  /**
   * Writes the window at `start`. Its value is the previous aggregate of the window at `base` plus
   * this record.
   */
  add(start: number, base: number | null): void
  /**
   * Writes the window at `start`. Its value is the previous aggregate of the window at `base`,
   * without this record.
   */
  copy(start: number, base: number): void
  /** Writes the changes to the changelog. */
  log(): void
}

interface WrittenWindow {
  readonly start: number
  readonly after: Stored | null
  readonly timestamp: number
  readonly isNew: boolean
}

export function aggregateSliding<K, V, VR>(
  store: StoreBuilder<WindowStore<K, VR>>,
  { timeDifferenceMs: sizeMs, graceMs }: SlidingWindows,
  { name, fold }: Input<K, V, VR>,
  flags: TableFlags,
): OperatorSupplier<K, V, Windowed<K>, Change<VR>> {
  return (context) => {
    const kept = context.getStateStore(store)
    const time = context.observedTime(name)
    const expired = expiredAtRestore(context, kept)
    const cache = windowedCache(context, kept.codec, flags)
    const movesOf = (record: StreamRecord<K, V>): WindowUpdates => {
      const { key, value, timestamp, headers } = record
      const id = kept.codec.idOf(key)
      context.keys?.enter(id, timestamp, true)
      // Aggregates stay serialized, because the user's function may modify its copy.
      const nearby = kept.readRange(id, timestamp - 2 * sizeMs, timestamp + 1)
      const before = new Map(nearby.map(({ time, stored }) => [time, stored]))
      const written: WrittenWindow[] = []
      const write = (start: number, newValue: VR | null, timestamp: number) => {
        const after = kept.codec.storedOf(newValue, timestamp)
        // As in Kafka Streams, a record can create the same window twice, so `before` may be stale.
        const old = cache !== null || flags.sendsOldValues ? kept.read(id, start) : null
        kept.apply(id, start, after)
        written.push({ start, after, timestamp, isNew: !before.has(start) })
        const window = { start, end: start + sizeMs }
        if (cache !== null) {
          return cache.put({ id: windowedId(id, window), before: old, after, timestamp, headers })
        }
        const oldValue = kept.codec.valueOrNull(old)
        context.forward({ key: { key, window }, value: { newValue, oldValue }, timestamp, headers })
      }
      const read = (start: number) => kept.codec.value(before.get(start)!.value)
      let hasAdded = false
      let hasFailed = false
      const attempt = windowUpdater(context)
      return {
        timestamp,
        sizeMs,
        latest: new Map(Array.from(before, ([start, stored]) => [start, stored.timestamp])),
        add(start, base) {
          if (start + sizeMs < time.ms - graceMs || start < expired) return context.drop('late')
          const isAdded = attempt(() => {
            const sum = fold(key, value, base === null ? null : read(base))
            const latest = Math.max(timestamp, base === start ? before.get(start)!.timestamp : 0)
            write(start, sum, latest)
          })
          hasAdded ||= isAdded
          hasFailed ||= !isAdded
        },
        copy(start, base) {
          // A record that failed in every window does not create a right window.
          if (hasFailed && !hasAdded) return
          attempt(() => write(start, read(base), before.get(base)!.timestamp))
        },
        log: () => logWindows(kept, id, written),
      }
    }
    return (record) => {
      const { key, value, timestamp } = record
      if (isMissing(key) || isMissing(value)) return context.dropIncomplete(key)
      time.observe(timestamp)
      // The window that ends at the record is the first to close.
      const isLate = Math.max(timestamp, sizeMs) < Math.max(time.ms - graceMs, expired + sizeMs)
      if (isLate) context.reportLate(store.name, timestamp, Math.max(time.ms, expired + sizeMs))
      if (timestamp + sizeMs < time.ms - graceMs) return context.drop('late')
      updateWindows(movesOf(record))
    }
  }
}

function updateWindows(moves: WindowUpdates): void {
  if (moves.timestamp < moves.sizeMs) slideFromZero(moves)
  else slide(moves)
  moves.log()
}

/**
 * Logs the windows of one record, in an order in which a crash between any two is harmless. New
 * windows come first, because the repeated record would otherwise copy them from windows that
 * already contain it. Among them, the left window is last, because it marks the others as created.
 */
function logWindows<K, V>(store: WindowStore<K, V>, id: string, windows: WrittenWindow[]): void {
  windows.sort((one, other) => Number(other.isNew) - Number(one.isNew) || other.start - one.start)
  for (const { start, after, timestamp } of windows) store.log(id, start, after, timestamp)
}

function slide(moves: WindowUpdates): void {
  const { timestamp, sizeMs, latest } = moves
  const own = timestamp - sizeMs
  const starts = [...latest.keys()]
  const containing = starts.filter((start) => start >= own && start <= timestamp)
  for (const start of containing.toReversed()) moves.add(start, start)
  // An earlier record with the same timestamp has already created all the windows.
  if ((latest.get(own) ?? -1) >= timestamp) return
  // Find the window that contains the previous record. Like Kafka Streams, prefer a window that
  // ends before this record, even though that window may lack a late record.
  const neighbour = starts.findLast((start) => start < own) ?? (latest.has(own) ? own : undefined)
  const previous = neighbour === undefined ? -Infinity : latest.get(neighbour)!
  if (previous + 1 >= own && !latest.has(previous + 1)) moves.add(previous + 1, null)
  if (!latest.has(own)) moves.add(own, previous >= own ? neighbour! : null)
  createRightWindow(
    moves,
    containing.findLast((start) => start > own),
  )
}

/**
 * Handles a record whose timestamp is less than the window size. All such records share the window
 * that starts at 0.
 */
function slideFromZero(moves: WindowUpdates): void {
  const { timestamp, latest } = moves
  const containing = [...latest.keys()].filter((start) => start > 0 && start <= timestamp)
  for (const start of containing) moves.add(start, start)
  const first = latest.has(0) ? 0 : undefined
  createRightWindow(moves, containing.at(-1) ?? first)
  const previous = latest.get(0) ?? Infinity
  if (previous < timestamp && !latest.has(previous + 1)) moves.add(previous + 1, null)
  moves.add(0, first ?? null)
}

/**
 * Creates the right window of an out-of-order record from the last window that contains the record.
 */
function createRightWindow(moves: WindowUpdates, base: number | undefined): void {
  const { timestamp, latest } = moves
  if (base === undefined || latest.has(timestamp + 1)) return
  if (latest.get(base)! > timestamp) moves.copy(timestamp + 1, base)
}
