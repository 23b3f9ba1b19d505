// Implements cogroup, which aggregates several grouped streams into one value per key, in a single
// state store.
import { invalid, kindOf, requireSynchronous } from '../arguments.ts'
import { describeNamed } from '../describe.ts'
import type { Windowed } from '../record.ts'
import { SessionWindows, type SlidingWindows, type TimeWindows } from '../windows.ts'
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
import type { KGroupedStream } from './k-grouped-stream.ts'
import type { KTable } from './k-table.ts'
import { type MaterializedAnew, storeSerdes } from './materialized.ts'
import { copartition, forwardAll, repartitionIfNeeded, type Stage } from './stage.ts'

/** A stream that is grouped by key. */
export interface Grouping<K, V> {
  readonly stage: Stage<K, V>
  /** The user's name for the repartition topic. */
  readonly topic: string | null
}

interface Member<K, VR> extends Grouping<K, unknown> {
  readonly aggregator: (key: K, value: unknown, aggregate: VR) => VR
}

/**
 * Several grouped streams that contribute to one aggregate per key. Created by
 * KGroupedStream.cogroup().
 */
export class CogroupedKStream<K, VR> {
  readonly #members: Member<K, VR>[]

  /** Internal: use KGroupedStream.cogroup(). */
  constructor(members: Member<K, VR>[]) {
    this.#members = members
  }

  /** Adds a stream, and the function that adds its values to the aggregate. */
  cogroup<V>(
    grouped: KGroupedStream<K, V>,
    aggregator: (key: K, value: V, aggregate: VR) => VR,
  ): this {
    if (typeof grouped?.cogroup !== 'function' || grouped.grouping === undefined) {
      throw invalid(
        `cogroup expects the result of groupByKey() or groupBy(), but got ${kindOf(grouped)}`,
      )
    }
    const add = requireSynchronous('cogroup', aggregator) as Member<K, VR>['aggregator']
    this.#members.push({ ...grouped.grouping, aggregator: add })
    return this
  }

  /** Aggregates the values of each key, starting with `initializer()`. */
  aggregate(initializer: () => VR, materialized: MaterializedAnew<K, VR>): KTable<K, VR> {
    return cogrouped(this.#members, unwindowedKind<K, VR>, initializer, materialized)
  }

  /** Aggregates the records of each key separately per window or session. */
  windowedBy(windows: TimeWindows | SlidingWindows): TimeWindowedCogroupedKStream<K, VR>
  windowedBy(windows: SessionWindows): SessionWindowedCogroupedKStream<K, VR>
  windowedBy(
    windows: TimeWindows | SlidingWindows | SessionWindows,
  ): TimeWindowedCogroupedKStream<K, VR> | SessionWindowedCogroupedKStream<K, VR> {
    const members = this.#members
    if (windows instanceof SessionWindows) {
      const sessions: SessionWindowedCogroupedKStream<K, VR> = {
        aggregate(initializer, merger, materialized) {
          const kind = sessionKind(windows, mergeOf(initializer, merger))
          return cogrouped(members, kind, initializer, materialized)
        },
      }
      return sessions
    }
    const kind = windowedKind<K, VR>(timeWindowsOf(windows))
    const timed: TimeWindowedCogroupedKStream<K, VR> = {
      aggregate: (initializer, materialized) => cogrouped(members, kind, initializer, materialized),
    }
    return timed
  }
}

/** Cogrouped streams in time windows or sliding windows. */
export interface TimeWindowedCogroupedKStream<K, VR> {
  aggregate(initializer: () => VR, materialized: MaterializedAnew<K, VR>): KTable<Windowed<K>, VR>
}

/** Cogrouped streams in sessions. */
export interface SessionWindowedCogroupedKStream<K, VR> {
  /**
   * Aggregates the values of each session. `merger` combines two aggregates when a record causes
   * their sessions to merge.
   */
  aggregate(
    initializer: () => VR,
    merger: (key: K, one: VR, other: VR) => VR,
    materialized: MaterializedAnew<K, VR>,
  ): KTable<Windowed<K>, VR>
}

function cogrouped<K, KR, VR>(
  members: readonly Member<K, VR>[],
  kind: AggregationKind<K, KR, VR>,
  initializer: () => VR,
  materialized: MaterializedAnew<K, VR>,
): KTable<KR, VR> {
  const { graph } = members[0]!.stage
  const storeName = materialized?.as ?? graph.newStoreName('COGROUPKSTREAM-AGGREGATE-')
  const unnamed = members.filter(({ stage, topic }) => stage.isMisplaced && topic === null)
  const stages = members.map((member) => {
    const index = unnamed.indexOf(member)
    return repartitionIfNeeded(
      member.stage,
      member.topic ?? (index > 0 ? `${storeName}-${index}` : storeName),
    )
  })
  const serdes = storeSerdes(
    stages[0]!,
    materialized ?? {},
    null,
    describeNamed('the aggregation', storeName),
  )
  const { retentionMs = 0 } = materialized
  const created = kind({ name: storeName, serdes, retentionMs, isShared: true })
  const parents = members.map(({ aggregator }, i) => {
    const name = graph.newName('COGROUPKSTREAM-AGGREGATE-')
    const input = { name: `${storeName}-${i}`, fold: foldOf(initializer, aggregator) }
    graph.process(
      { name, operator: 'aggregate' },
      created.processor(input),
      [stages[i]!.name],
      [created.store],
    )
    return name
  })
  graph.topology.meetings.push(meetingOf(created, parents))
  const name = graph.newName('COGROUPKSTREAM-MERGE-')
  graph.process({ name, operator: 'table-operator' }, forwardAll, parents)
  const sources = copartition(`the cogroup ${name}`, ...stages)
  const { key, closesAfterMs } = created
  const result = { ...stages[0]!, name, key, value: serdes.value, sources, closesAfterMs }
  return graph.factories.table(result, created.view)
}
