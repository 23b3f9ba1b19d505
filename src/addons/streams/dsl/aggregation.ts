// The kinds of stream aggregation: unwindowed, in time windows, in sliding windows and in sessions.
// Each kind provides a state store, and a processor for every input stream.
//
// As in Kafka Streams, a session expires 1 ms before a record at its end is late. Such a record
// starts a new session, and a regrouped table counts both. A retentionMs above the gap plus the
// grace period prevents this.
import { invalid, kindOf, requireSynchronous } from '../arguments.ts'
import type { OperatorSupplier } from '../processor.ts'
import type { Change, Windowed } from '../record.ts'
import { type Serde, Serdes } from '../serdes.ts'
import { keyValueStoreBuilder } from '../state/key-value-store.ts'
import { sessionStoreBuilder } from '../state/session-store.ts'
import type { StateStore, StoreBuilder, StoreSerdes } from '../state/state-store.ts'
import { windowStoreBuilder } from '../state/window-store.ts'
import { type SessionWindows, SlidingWindows, TimeWindows } from '../windows.ts'
import {
  aggregateSessions,
  aggregateStream,
  aggregateWindows,
  type Fold,
  type Input,
  type Merge,
} from './aggregate-processors.ts'
import { aggregateSliding } from './sliding-aggregate.ts'
import { StoredView, type TableView } from './table-view.ts'
import { sessionGetter, windowGetter, WindowView } from './windowed-view.ts'
import { describeNamed } from '../describe.ts'
import type { EntryTime, Meeting } from '../meetings.ts'

/** The store and the processors of one aggregation. `KR` is the key type of the results. */
export interface Aggregation<K, KR, VR> {
  readonly store: StoreBuilder
  readonly view: TableView<KR, VR>
  readonly key: Serde<KR>
  readonly closesAfterMs?: number
  /** Two records of a key must meet if their times differ by at most `reachMs`. */
  readonly meets: { readonly time: EntryTime; readonly reachMs: number }
  processor<V>(input: Input<K, V, VR>): OperatorSupplier<K, V, KR, Change<VR>>
}

export interface StorePlan<K, VR> {
  readonly name: string
  readonly serdes: StoreSerdes<K, VR>
  /** The retention that the user requested, or 0. */
  readonly retentionMs: number
  /** True if several streams write to the store, as in a cogroup. */
  readonly isShared: boolean
}

export type AggregationKind<K, KR, VR> = (plan: StorePlan<K, VR>) => Aggregation<K, KR, VR>

/** Returns the meeting of the processors that write an aggregation. */
export function meetingOf(
  {
    store,
    meets: { time, reachMs },
  }: Pick<Aggregation<unknown, unknown, unknown>, 'store' | 'meets'>,
  nodes: readonly string[],
): Meeting {
  // The changelog does not tell the streams of a cogroup apart, so it counts for the first.
  const sides = nodes.map((node, i) =>
    i > 0 ? { node } : { node, stored: { store: store.name, time } },
  )
  const by = describeNamed('the aggregation', store.name)
  return { by, rule: 'all', sides, beforeMs: reachMs, afterMs: reachMs }
}

export function unwindowedKind<K, VR>({ name, serdes }: StorePlan<K, VR>): Aggregation<K, K, VR> {
  const store = keyValueStoreBuilder(name, serdes)
  const view = new StoredView(store)
  const { key } = serdes
  const meets = { time: 'timestamp', reachMs: Infinity } as const
  return { store, view, key, meets, processor: ({ fold }) => aggregateStream(store, fold, view) }
}

export function windowedKind<K, VR>(
  windows: TimeWindows | SlidingWindows,
): AggregationKind<K, Windowed<K>, VR> {
  const isSliding = windows instanceof SlidingWindows
  const windowSizeMs = isSliding ? windows.timeDifferenceMs : windows.sizeMs
  // Sliding windows need twice the retention, because a new window is computed from one that has
  // ended.
  const neededMs = (isSliding ? 2 : 1) * windowSizeMs + windows.graceMs
  const shape = isSliding
    ? `sliding windows of ${windowSizeMs} ms`
    : `windows of ${windowSizeMs} ms every ${windows.advanceMs} ms`
  return ({ name, serdes, retentionMs: wantedMs, isShared }) => {
    const build = (retentionMs: number) =>
      windowStoreBuilder(name, serdes, { windowSizeMs, retentionMs })
    const retentionMs = Math.max(neededMs, wantedMs)
    // Retention is inclusive here, so a store keeps entries 1 ms longer than in Kafka Streams,
    // which lets queries see the window that has just closed. Sliding-window and shared stores use
    // exclusive retention, because the extra millisecond would change their results.
    const store =
      isSliding || isShared ? withExclusiveRetention(retentionMs, build) : build(retentionMs)
    const view = new WindowView(store, windowGetter)
    return {
      store: Object.assign(store, { windows: shape }),
      view,
      key: Serdes.timeWindowed(serdes.key, windowSizeMs),
      closesAfterMs: windows.graceMs,
      meets: isSliding
        ? { time: 'window-timestamp', reachMs: windowSizeMs }
        : { time: 'window-start', reachMs: 0 },
      processor: (input) =>
        isSliding
          ? aggregateSliding(store, windows, input, view)
          : aggregateWindows(store, windows, input, view),
    }
  }
}

export function sessionKind<K, VR>(
  windows: SessionWindows,
  merge: Merge<K, VR>,
): AggregationKind<K, Windowed<K>, VR> {
  const closesAfterMs = windows.gapMs + windows.graceMs
  return ({ name, serdes, retentionMs }) => {
    const store = withExclusiveRetention(Math.max(closesAfterMs, retentionMs), (keptMs) =>
      sessionStoreBuilder(name, serdes, keptMs),
    )
    const view = new WindowView(store, sessionGetter)
    return {
      store: Object.assign(store, { windows: `sessions with a gap of ${windows.gapMs} ms` }),
      view,
      key: Serdes.sessionWindowed(serdes.key),
      closesAfterMs,
      meets: { time: 'session-bounds', reachMs: windows.gapMs },
      processor: (input) => aggregateSessions(store, windows, input, { merge, flags: view }),
    }
  }
}

/**
 * Builds a store that hides an entry as soon as its age equals the retention, as the stores of
 * Kafka Streams do. The results for late records depend on this.
 */
export function withExclusiveRetention<S extends StateStore>(
  retentionMs: number,
  build: (keptMs: number) => StoreBuilder<S>,
): StoreBuilder<S> {
  return { ...build(Math.max(0, retentionMs - 1)), retentionMs }
}

export function timeWindowsOf(windows: unknown): TimeWindows | SlidingWindows {
  if (windows instanceof TimeWindows || windows instanceof SlidingWindows) return windows
  const kinds = 'TimeWindows, SlidingWindows or SessionWindows'
  throw invalid(`windowedBy expects ${kinds}, but got ${kindOf(windows)}`)
}

export function foldOf<K, V, VR>(
  initializer: () => VR,
  aggregator: (key: K, value: V, aggregate: VR) => VR,
): Fold<K, V, VR> {
  const first = requireSynchronous('aggregate', initializer)
  const add = requireSynchronous('aggregate', aggregator)
  return (key, value, sum, isMerged = false) =>
    add(key, value, isMerged ? sum! : (sum ?? first())) ?? null
}

export function mergeOf<K, VR>(
  initializer: () => VR,
  merger: (key: K, one: VR, other: VR) => VR,
): Merge<K, VR> {
  const merge = requireSynchronous('aggregate', merger)
  return (key, one, other, isMerged) => merge(key, isMerged ? one! : initializer(), other) ?? null
}
