// Aggregates a stream by key: unwindowed, in time windows or in sessions. A stream whose keys may
// have changed passes through a repartition topic first.
import { requireSynchronous } from '../arguments.ts'
import { describeNamed } from '../describe.ts'
import type { Windowed } from '../record.ts'
import { Serdes } from '../serdes.ts'
import { SessionWindows, type SlidingWindows, type TimeWindows } from '../windows.ts'
import type { Fold, Merge } from './aggregate-processors.ts'
import {
  type AggregationKind,
  foldOf,
  sessionKind,
  windowedKind,
  mergeOf,
  unwindowedKind,
  timeWindowsOf,
  meetingOf,
} from './aggregation.ts'
import { CogroupedKStream, type Grouping } from './cogrouped-k-stream.ts'
import type { KTable } from './k-table.ts'
import { type Materialized, type MaterializedAnew, storeSerdes } from './materialized.ts'
import { repartitionIfNeeded, valueSerde } from './stage.ts'

/** The aggregations that grouped and windowed streams share. */
abstract class Aggregations<K, V, KR> {
  /** Internal: used by cogroup. */
  readonly grouping: Grouping<K, V>

  constructor(grouping: Grouping<K, V>) {
    this.grouping = grouping
  }

  /** Counts the records of each key. */
  count(materialized: Materialized<K, number> = {}): KTable<KR, number> {
    const fold: Fold<K, V, number> = (_key, _value, count) => (count ?? 0) + 1
    const merge = (_key: K, one: number | null, other: number) => (one ?? 0) + other
    const how = { value: Serdes.long, ...materialized }
    return this.fold('KSTREAM-AGGREGATE-', fold, this.kind(merge), how)
  }

  /** Combines the values of each key. The first value is the first aggregate. */
  reduce(
    reducer: (aggregate: V, value: V) => V,
    materialized: Materialized<K, V> = {},
  ): KTable<KR, V> {
    const reduce = requireSynchronous('reduce', reducer)
    const fold: Fold<K, V, V> = (_key, value, sum) =>
      (sum === null ? value : reduce(sum, value)) ?? null
    const merge: Merge<K, V> = (_key, one, other) =>
      (one === null ? other : reduce(one, other)) ?? null
    const how = {
      value: valueSerde(this.grouping.stage, materialized.value, 'reduce'),
      ...materialized,
    }
    return this.fold('KSTREAM-REDUCE-', fold, this.kind(merge), how)
  }

  protected abstract kind<VR>(merge: Merge<K, VR>): AggregationKind<K, KR, VR>

  protected fold<VR>(
    prefix: string,
    fold: Fold<K, V, VR>,
    kind: AggregationKind<K, KR, VR>,
    materialized: MaterializedAnew<K, VR>,
  ): KTable<KR, VR> {
    const { stage, topic } = this.grouping
    const { graph } = stage
    const storeName = materialized.as ?? graph.newStoreName(prefix)
    const name = graph.newName(prefix)
    const from = repartitionIfNeeded(stage, topic ?? storeName)
    const serdes = storeSerdes(
      from,
      materialized,
      null,
      describeNamed('the aggregation', storeName),
    )
    const { retentionMs = 0 } = materialized
    const created = kind({ name: storeName, serdes, retentionMs, isShared: false })
    graph.process(
      { name, operator: 'aggregate' },
      created.processor({ name: storeName, fold }),
      [from.name],
      [created.store],
    )
    graph.topology.meetings.push(meetingOf(created, [name]))
    const { key, closesAfterMs = from.closesAfterMs } = created
    const result = { ...from, name, key, value: serdes.value, closesAfterMs }
    return graph.factories.table(result, created.view)
  }
}

/** A stream grouped by key, from KStream.groupByKey() or groupBy(). */
export class KGroupedStream<K, V> extends Aggregations<K, V, K> {
  /** Aggregates the values of each key, starting with `initializer()`. */
  aggregate<VR>(
    initializer: () => VR,
    aggregator: (key: K, value: V, aggregate: VR) => VR,
    materialized: MaterializedAnew<K, VR>,
  ): KTable<K, VR> {
    const fold = foldOf(initializer, aggregator)
    return this.fold('KSTREAM-AGGREGATE-', fold, this.kind(), materialized)
  }

  /**
   * Starts a cogroup, in which several streams contribute to one aggregate per key, each with its
   * own aggregator.
   */
  cogroup<VR>(aggregator: (key: K, value: V, aggregate: VR) => VR): CogroupedKStream<K, VR> {
    return new CogroupedKStream<K, VR>([]).cogroup(this, aggregator)
  }

  /** Aggregates the records of each key separately per window or session. */
  windowedBy(windows: TimeWindows | SlidingWindows): TimeWindowedKStream<K, V>
  windowedBy(windows: SessionWindows): SessionWindowedKStream<K, V>
  windowedBy(
    windows: TimeWindows | SlidingWindows | SessionWindows,
  ): TimeWindowedKStream<K, V> | SessionWindowedKStream<K, V> {
    if (windows instanceof SessionWindows) return new SessionWindowedKStream(this.grouping, windows)
    return new TimeWindowedKStream(this.grouping, timeWindowsOf(windows))
  }

  protected override kind<VR>(): AggregationKind<K, K, VR> {
    return unwindowedKind
  }
}

/** A stream grouped by key and time window. */
export class TimeWindowedKStream<K, V> extends Aggregations<K, V, Windowed<K>> {
  readonly #windows: TimeWindows | SlidingWindows

  /** Internal: use KGroupedStream.windowedBy(). */
  constructor(grouping: Grouping<K, V>, windows: TimeWindows | SlidingWindows) {
    super(grouping)
    this.#windows = windows
  }

  /** Aggregates the values of each window, starting with `initializer()`. */
  aggregate<VR>(
    initializer: () => VR,
    aggregator: (key: K, value: V, aggregate: VR) => VR,
    materialized: MaterializedAnew<K, VR>,
  ): KTable<Windowed<K>, VR> {
    const fold = foldOf(initializer, aggregator)
    return this.fold('KSTREAM-AGGREGATE-', fold, this.kind(), materialized)
  }

  protected override kind<VR>(): AggregationKind<K, Windowed<K>, VR> {
    return windowedKind(this.#windows)
  }
}

/** A stream grouped by key and session. */
export class SessionWindowedKStream<K, V> extends Aggregations<K, V, Windowed<K>> {
  readonly #windows: SessionWindows

  /** Internal: use KGroupedStream.windowedBy(). */
  constructor(grouping: Grouping<K, V>, windows: SessionWindows) {
    super(grouping)
    this.#windows = windows
  }

  /**
   * Aggregates the values of each session. `merger` combines two aggregates when a record causes
   * their sessions to merge.
   */
  aggregate<VR>(
    initializer: () => VR,
    aggregator: (key: K, value: V, aggregate: VR) => VR,
    merger: (key: K, one: VR, other: VR) => VR,
    materialized: MaterializedAnew<K, VR>,
  ): KTable<Windowed<K>, VR> {
    const fold = foldOf(initializer, aggregator)
    const kind = this.kind(mergeOf(initializer, merger))
    return this.fold('KSTREAM-AGGREGATE-', fold, kind, materialized)
  }

  protected override kind<VR>(merge: Merge<K, VR>): AggregationKind<K, Windowed<K>, VR> {
    return sessionKind(this.#windows, merge)
  }
}
