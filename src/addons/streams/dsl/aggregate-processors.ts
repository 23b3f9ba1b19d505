// The processors that implement count, reduce and aggregate for streams, windowed streams, sessions
// and tables. Late records are dropped and counted. A result has the highest timestamp of the
// records that contributed to it.
//
// Two results for windows differ from Kafka Streams 4.4:
// - If a record updates a session that starts and ends at its timestamp, Kafka Streams omits the
//   old value, so a regrouped table counts the session twice. Here it counts once.
// - If the aggregate of the newest session or sliding window is null, Kafka Streams expires older
//   windows. Here they are kept until a newer window has a value.
import { isMissing } from '../callback-results.ts'
import { messageOf, StreamsError } from '../errors.ts'
import type { OperatorContext, OperatorSupplier } from '../processor.ts'
import type { Change, StreamRecord, Window, Windowed } from '../record.ts'
import type { KeyValueStore } from '../state/key-value-store.ts'
import type { SessionStore } from '../state/session-store.ts'
import type { Expiry, StoreBuilder, Stored } from '../state/state-store.ts'
import type { WindowStore } from '../state/window-store.ts'
import type { SessionWindows, TimeWindows } from '../windows.ts'
import { tableCache, type TableFlags, windowedCache, windowedId } from './table-cache.ts'

/**
 * Adds a value to an aggregate. `aggregate` is null for the first record of a key. `isMerged` is true
 * if it is the result of a session merger, which may be null too.
 */
export type Fold<K, V, VR> = (
  key: K,
  value: V,
  aggregate: VR | null,
  isMerged?: boolean,
) => VR | null

export type Merge<K, VR> = (key: K, one: VR | null, other: VR, isMerged: boolean) => VR | null

/** One input stream of an aggregation. */
export interface Input<K, V, VR> {
  /** The name under which the input's processor tracks its observed stream time. */
  readonly name: string
  readonly fold: Fold<K, V, VR>
}

/**
 * Returns a function that runs the update of one window. That function returns false if the update
 * failed. A record that fails in several windows is reported only once.
 */
export function windowUpdater(context: OperatorContext): (update: () => void) => boolean {
  let hasFailed = false
  return (update) => {
    try {
      update()
      return true
    } catch (error) {
      if (hasFailed) context.ignoreFailure(error)
      else context.reportFailure(error)
      hasFailed = true
      return false
    }
  }
}

/**
 * Returns the time before which a restored store lacks windows that may look open. A record must
 * not start such a window again, because the result would replace the complete one. This happens
 * after the grace period was raised, and with at-least-once processing, where the changelog can be
 * ahead of the committed offsets.
 */
export function expiredAtRestore(
  context: OperatorContext,
  { expiry: { expiredBefore, removedBefore } }: { readonly expiry: Expiry },
): number {
  return context.isExactlyOnce && removedBefore === expiredBefore ? -Infinity : removedBefore
}

export function aggregateStream<K, V, VR>(
  store: StoreBuilder<KeyValueStore<K, VR>>,
  fold: Fold<K, V, VR>,
  flags: TableFlags,
): OperatorSupplier<K, V, K, Change<VR>> {
  return (context) => {
    const kept = context.getStateStore(store)
    const { codec } = kept
    const cache = tableCache(context, kept, flags)
    return (record) => {
      const { key, value, headers } = record
      if (isMissing(key) || isMissing(value)) return context.dropIncomplete(key)
      const id = codec.idOf(key)
      const before = kept.read(id)
      context.keys?.enter(id, record.timestamp, before === null)
      const newValue = fold(key, value, codec.valueOrNull(before))
      const timestamp = Math.max(record.timestamp, before?.timestamp ?? 0)
      const after = codec.storedOf(newValue, timestamp)
      if (cache !== null) return cache.put({ id, before, after, timestamp, headers })
      kept.write(id, after, timestamp)
      // The old value is deserialized again, because `fold` may have modified its aggregate.
      const oldValue = flags.sendsOldValues ? codec.valueOrNull(before) : null
      context.forward({ key, value: { newValue, oldValue }, timestamp, headers })
    }
  }
}

export function aggregateWindows<K, V, VR>(
  store: StoreBuilder<WindowStore<K, VR>>,
  windows: TimeWindows,
  { name, fold }: Input<K, V, VR>,
  flags: TableFlags,
): OperatorSupplier<K, V, Windowed<K>, Change<VR>> {
  return (context) => {
    const kept = context.getStateStore(store)
    const time = context.observedTime(name)
    const expired = expiredAtRestore(context, kept)
    const { codec } = kept
    const cache = windowedCache(context, codec, flags)
    const update = (record: StreamRecord<K, V>, window: Window) => {
      const { key, value, headers } = record
      const id = codec.idOf(key)
      const before = kept.read(id, window.start)
      context.keys?.enter(id, window.start, before === null)
      const newValue = fold(key, value, codec.valueOrNull(before))
      const timestamp = Math.max(record.timestamp, before?.timestamp ?? 0)
      const after = codec.storedOf(newValue, timestamp)
      kept.write(id, window.start, after, timestamp)
      if (cache !== null) {
        return cache.put({ id: windowedId(id, window), before, after, timestamp, headers })
      }
      const oldValue = flags.sendsOldValues ? codec.valueOrNull(before) : null
      context.forward({ key: { key, window }, value: { newValue, oldValue }, timestamp, headers })
    }
    return (record) => {
      if (isMissing(record.key)) return context.dropIncomplete(record.key)
      // This throws for an invalid timestamp, which must not close the open windows.
      const containing = windows.windowsFor(record.timestamp)
      time.observe(record.timestamp)
      const attempt = windowUpdater(context)
      const isLate = (containing[0]?.end ?? Infinity) <= time.ms - windows.graceMs
      if (isLate || (containing[0]?.start ?? Infinity) < expired)
        context.reportLate(store.name, record.timestamp, Math.max(time.ms, expired))
      for (const window of containing) {
        if (window.end <= time.ms - windows.graceMs || window.start < expired) context.drop('late')
        else attempt(() => update(record, window))
      }
    }
  }
}

export function aggregateSessions<K, V, VR>(
  store: StoreBuilder<SessionStore<K, VR>>,
  windows: SessionWindows,
  { name, fold }: Input<K, V, VR>,
  { merge, flags }: { readonly merge: Merge<K, VR>; readonly flags: TableFlags },
): OperatorSupplier<K, V, Windowed<K>, Change<VR>> {
  const { gapMs, graceMs } = windows
  return (context) => {
    const kept = context.getStateStore(store)
    const time = context.observedTime(name)
    const expired = expiredAtRestore(context, kept)
    const { codec } = kept
    const cache = windowedCache(context, codec, flags)
    return (record) => {
      const { key, value, timestamp, headers } = record
      if (isMissing(key)) return context.dropIncomplete(key)
      time.observe(timestamp)
      let window: Window = { start: timestamp, end: timestamp }
      let aggregate: VR | null = null
      const merged = [...kept.findSessions(key, timestamp - gapMs, timestamp + gapMs)]
      for (const [i, [session, sum]] of merged.entries()) {
        aggregate = merge(key, aggregate, sum, i > 0)
        window = mergeWindows(window, session.window)
      }
      const isLate = window.end < Math.max(time.ms - graceMs - gapMs, expired)
      if (isLate) context.reportLate(store.name, timestamp, Math.max(time.ms, expired))
      if (isLate) return context.drop('late')
      const id = codec.idOf(key)
      context.keys?.enter(id, timestamp, true)
      const update = (of: Window, after: Stored | null, change: Change<VR>) => {
        const before = cache !== null || flags.sendsOldValues ? kept.read(id, of) : null
        kept.apply(id, of, after)
        if (cache !== null) {
          return cache.put({ id: windowedId(id, of), before, after, timestamp: of.end, headers })
        }
        // The old value is deserialized again, because the user's functions may have modified it.
        if (flags.sendsOldValues) change = { ...change, oldValue: codec.valueOrNull(before) }
        context.forward({ key: { key, window: of }, value: change, timestamp: of.end, headers })
      }
      // The user's function and serde run before any session is removed, because they may throw.
      const newValue = fold(key, value, aggregate, merged.length > 0)
      const stored = codec.storedOf(newValue, window.end)
      // The changelog gets the new session first, so that a crash in between loses no events.
      kept.log(id, window, stored)
      for (const [{ window: old }] of merged) {
        if (old.start !== window.start || old.end !== window.end) kept.log(id, old, null)
      }
      // If the session consists only of this timestamp, it is updated in place.
      if (window.start !== timestamp || window.end !== timestamp) {
        for (const [session, oldValue] of merged)
          update(session.window, null, { newValue: null, oldValue })
      }
      update(window, stored, { newValue, oldValue: null })
    }
  }
}

/**
 * Returns the processor that aggregates a grouped table. It subtracts the old value of each change
 * from the key's aggregate and adds the new value. If one of the two steps fails and the error
 * policy tolerates the failure, the other step still takes effect.
 */
export function aggregateTable<K, V, VR>(
  store: StoreBuilder<KeyValueStore<K, VR>>,
  add: Fold<K, V, VR>,
  subtract: (key: K, value: V, aggregate: VR) => VR | null,
  flags: TableFlags,
): OperatorSupplier<K, Change<V>, K, Change<VR>> {
  return (context) => {
    const kept = context.getStateStore(store)
    const { codec } = kept
    const cache = tableCache(context, kept, flags)
    return (record) => {
      const { key, value: change, headers } = record
      const id = codec.idOf(key)
      const before = kept.read(id)
      // The subtractor or adder may modify the aggregate before it throws, so the aggregate is read
      // from the store again after a failure.
      let newValue: VR | null = codec.valueOrNull(before)
      let hasSubtracted = false
      try {
        if (change.oldValue !== null && newValue !== null) {
          newValue = subtract(key, change.oldValue, newValue) ?? null
          hasSubtracted = true
        }
      } catch (error) {
        // If the error policy is 'fail' (the default), this rethrows the user's error without
        // wrapping it.
        context.ignoreFailure(error)
        const what = `the subtractor failed for the previous value of a row: ${messageOf(error)}`
        context.reportFailure(new StreamsError('PROCESSING_FAILED', what, error))
        if (change.newValue === null) return
        newValue = kept.get(key)
      }
      try {
        if (change.newValue !== null) newValue = add(key, change.newValue, newValue) ?? null
      } catch (error) {
        context.reportFailure(error)
        if (!hasSubtracted) return
        newValue = subtract(key, change.oldValue!, kept.get(key)!) ?? null
      }
      const timestamp = Math.max(record.timestamp, before?.timestamp ?? 0)
      const after = codec.storedOf(newValue, timestamp)
      if (cache !== null) return cache.put({ id, before, after, timestamp, headers })
      kept.write(id, after, timestamp)
      const oldValue = flags.sendsOldValues ? codec.valueOrNull(before) : null
      context.forward({ key, value: { newValue, oldValue }, timestamp, headers })
    }
  }
}

function mergeWindows(one: Window, other: Window): Window {
  return { start: Math.min(one.start, other.start), end: Math.max(one.end, other.end) }
}
