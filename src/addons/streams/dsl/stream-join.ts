// Implements stream-stream joins. Each side stores its records for the length of the join window,
// and each new record is matched against the other side's store. In left and outer joins, an
// unmatched record waits in a third store until its window closes.
//
// Closed windows are checked after every input record. Kafka Streams checks once per second.
import { invalid, kindOf, requireSynchronous } from '../arguments.ts'
import { isMissing } from '../callback-results.ts'
import type { OperatorContext, OperatorSupplier } from '../processor.ts'
import type { StreamRecord } from '../record.ts'
import type { Serde } from '../serdes.ts'
import type { StoreBuilder, Stored } from '../state/state-store.ts'
import { type Sides, type UnmatchedStore, unmatchedStoreBuilder } from '../state/unmatched-store.ts'
import { type WindowStore, windowStoreBuilder } from '../state/window-store.ts'
import { JoinWindows } from '../windows.ts'
import { withExclusiveRetention } from './aggregation.ts'
import {
  copartition,
  forwardAll,
  keySerde,
  repartitionIfNeeded,
  type Stage,
  valueSerde,
} from './stage.ts'
import type { JoinKind } from './table-join.ts'

/** Options of a stream-stream join. */
export interface StreamJoined<K, V, VO> {
  /**
   * `key`, `value` and `otherValue` are the serdes for the join's stores. Default: the serdes of
   * the streams.
   */
  readonly key?: Serde<K>
  readonly value?: Serde<V>
  readonly otherValue?: Serde<VO>
  /**
   * A name for the join. It is used in the names of the stores and internal topics, which then stay
   * the same when the topology changes.
   */
  readonly name?: string
}

export interface StreamJoin<K, V, VO, VR> {
  readonly kind: JoinKind
  readonly joiner: (value: V | null, other: VO | null, key: K) => VR
  readonly windows: JoinWindows
  readonly joined: StreamJoined<K, V, VO>
}

interface Parts<K> {
  readonly kind: JoinKind
  readonly joiner: (left: unknown, right: unknown, key: K) => unknown
  readonly windows: JoinWindows
  readonly stores: Sides<StoreBuilder<WindowStore<K, unknown>>>
  readonly unmatched: StoreBuilder<UnmatchedStore<K>> | null
}

export function joinStreams<K, V, VO, VR>(
  one: Stage<K, V>,
  other: Stage<K, VO>,
  { kind, joiner, windows, joined }: StreamJoin<K, V, VO, VR>,
): Stage<K, VR> {
  const operator = kind === 'inner' ? 'join' : `${kind}Join`
  const join = requireSynchronous(operator, joiner) as Parts<K>['joiner']
  if (!(windows instanceof JoinWindows)) {
    throw invalid(`${operator} of two streams expects JoinWindows, but got ${kindOf(windows)}`)
  }
  const { graph } = one
  const key = keySerde(one, joined.key ?? one.key ?? other.key ?? undefined, operator)
  const values = {
    left: valueSerde(one, joined.value, operator),
    right: valueSerde(other, joined.otherValue, operator),
  }
  const place = (stage: Stage<K, unknown>, side: keyof Sides<unknown>) => {
    const topic = joined.name === undefined ? graph.namesakeOf(stage) : `${joined.name}-${side}`
    return repartitionIfNeeded<K, unknown>({ ...stage, key, value: values[side] }, topic)
  }
  const left = place(one, 'left')
  const right = place(other, 'right')
  const names = namesOf(one, kind, joined.name)
  const windowSizeMs = windows.beforeMs + windows.afterMs
  const storeOf = (name: string, value: Serde<unknown>) =>
    withExclusiveRetention(windowSizeMs + windows.graceMs, (retentionMs) =>
      windowStoreBuilder(
        name,
        { key, value },
        { windowSizeMs, retentionMs, retainDuplicates: true },
      ),
    )
  const shape = `join windows of ${windows.beforeMs} ms before and ${windows.afterMs} ms after`
  const stores = {
    left: { ...storeOf(`${names.left}-store`, values.left), windows: shape },
    right: storeOf(`${names.right}-store`, values.right),
  }
  const unmatched = kind === 'inner' ? null : unmatchedStoreBuilder(names.unmatched, key, values)
  const parts = { kind, joiner: join, windows, stores, unmatched }
  const all = [stores.left, stores.right, ...(unmatched === null ? [] : [unmatched])]
  graph.process(
    { name: names.left, operator: 'join-left' },
    sideOf(parts, 'left'),
    [left.name],
    all,
  )
  graph.process(
    { name: names.right, operator: 'join-right' },
    sideOf(parts, 'right'),
    [right.name],
    all,
  )
  graph.process({ name: names.merge, operator: 'stateless' }, forwardAll, [names.left, names.right])
  if (kind !== 'inner') graph.keepNullKeysBefore(names.merge)
  const by = `the ${kind} join ${names.merge}`
  const sources = copartition(by, left, right)
  const sides = (['left', 'right'] as const).map((side) => ({
    node: names[side],
    stored: { store: stores[side].name, time: 'window-start' as const },
  }))
  const { beforeMs, afterMs } = windows
  graph.topology.meetings.push({ by, rule: 'pair', sides, beforeMs, afterMs })
  return { ...left, name: names.merge, key, value: null, sources }
}

/**
 * Generates the same node names and numbers as Kafka Streams, including the numbers of two
 * processors that exist only there.
 */
function namesOf({ graph }: Stage<unknown, unknown>, kind: JoinKind, name: string | undefined) {
  if (name === undefined) for (let i = 0; i < 2; i++) graph.newName('KSTREAM-WINDOWED-')
  const left = graph.newName(kind === 'outer' ? 'KSTREAM-OUTERTHIS-' : 'KSTREAM-JOINTHIS-')
  const right = graph.newName(kind === 'inner' ? 'KSTREAM-JOINOTHER-' : 'KSTREAM-OUTEROTHER-')
  if (name === undefined) {
    const unmatched = `KSTREAM-OUTERSHARED-${left.slice(left.lastIndexOf('-') + 1)}-store`
    return { left, right, unmatched, merge: graph.newName('KSTREAM-MERGE-') }
  }
  return {
    left: `${name}${kind === 'outer' ? '-outer' : ''}-this-join`,
    right: `${name}${kind === 'inner' ? '' : '-outer'}-other-join`,
    unmatched: `${name}-${kind}-shared-join-store`,
    merge: `${name}-merge`,
  }
}

function sideOf<K>(parts: Parts<K>, side: 'left' | 'right'): OperatorSupplier<K, unknown, K> {
  const { kind, joiner, windows, stores } = parts
  const isLeft = side === 'left'
  const opposite = isLeft ? 'right' : 'left'
  const needsPartner = kind === 'inner' || (kind === 'left' && !isLeft)
  const backMs = maxMatchDelay(windows, opposite)
  const aheadMs = maxMatchDelay(windows, side)
  return (context) => {
    const mine = context.getStateStore(stores[side])
    const theirs = context.getStateStore(stores[opposite])
    const unmatched = parts.unmatched && context.getStateStore(parts.unmatched)
    const time = context.observedTime(stores.left.name, () => {
      if (unmatched !== null) sendUnmatched(parts, context, { timestamp: time.ms, headers: [] })
    })
    const count = context.watchJoin(parts, stores[opposite])
    const send = (record: StreamRecord<K, unknown>, stored: Stored | null, timestamp: number) => {
      const { key, value, headers } = record
      try {
        const partner = theirs.codec.valueOrNull(stored)
        const result = isLeft ? joiner(value, partner, key) : joiner(partner, value, key)
        context.forward({ key, value: result, timestamp, headers })
      } catch (error) {
        context.reportFailure(error)
      }
    }
    return (record) => {
      const { key, value, timestamp } = record
      time.observe(timestamp)
      if (isMissing(key) && !isMissing(value) && !needsPartner) return send(record, null, timestamp)
      if (isMissing(key) || isMissing(value)) return context.dropIncomplete(key)
      const behindMs = time.ms - timestamp
      if (behindMs > aheadMs + windows.graceMs)
        context.reportLate(stores.left.name, timestamp, time.ms)
      // Store the record first, so that later records still find it if a downstream operator fails.
      const id = mine.codec.idOf(key)
      context.keys?.enter(id, timestamp, true)
      mine.write(id, timestamp, mine.codec.storedOf(value, timestamp), timestamp)
      const isDue = unmatched !== null && unmatched.lookedTo + aheadMs + windows.graceMs < time.ms
      if (isDue && timestamp === time.ms) sendUnmatched(parts, context, record)
      let isMatched = false
      const to = Math.max(0, timestamp + aheadMs)
      for (const { time: at, stored } of theirs.readRange(id, timestamp - backMs, to)) {
        isMatched = true
        unmatched?.take({ side: opposite, key, timestamp: at })
        send(record, stored, Math.max(timestamp, at))
      }
      count(key, isMatched)
      if (isMatched || needsPartner) return
      if (to < time.ms) send(record, null, timestamp)
      else unmatched!.add({ side, key, timestamp }, value)
    }
  }
}

/** Returns how much later than a record of this side a matching record may be. */
function maxMatchDelay(windows: JoinWindows, side: 'left' | 'right'): number {
  return side === 'left' ? windows.afterMs : windows.beforeMs
}

/**
 * Emits a join with null for each unmatched record whose window has closed. `latest` is the record
 * that advanced stream time.
 */
function sendUnmatched<K>(
  { joiner, windows, stores, unmatched: store }: Parts<K>,
  context: OperatorContext<K>,
  latest: Pick<StreamRecord<K, unknown>, 'timestamp' | 'headers'>,
): void {
  const unmatched = context.getStateStore(store!)
  const keys = context.getStateStore(stores.left).serdes.key
  const isClosed = (side: 'left' | 'right', timestamp: number) =>
    timestamp + maxMatchDelay(windows, side) + windows.graceMs < latest.timestamp
  for (const place of unmatched.closed(isClosed)) {
    const { side, key, timestamp } = place
    const held = { serializeKey: () => keys.serialize(key), timestamp }
    for (const read of unmatched.take(place)) {
      context.emitHeldResult(held, () => {
        const result = side === 'left' ? joiner(read(), null, key) : joiner(null, read(), key)
        context.forward({ key, value: result, timestamp, headers: latest.headers })
      })
    }
  }
}
