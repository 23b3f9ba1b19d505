// Implements suppress, which buffers the updates of a table and emits the latest update of each key
// when its window closes or its time limit passes. Time is measured in stream time.
//
// As in Kafka Streams:
// - untilWindowCloses emits two results for a session or sliding window that receives a record in
//   the last millisecond of its grace period.
// - A stream that is derived from a table can see that table's latest update through suppress, if
//   the stream was added to the topology first.
// Unlike in Kafka Streams, maxBytes limits the size of the keys and values in the buffer's
// changelog, not an estimate of the memory used.
import { invalid, kindOf } from '../arguments.ts'
import { isStreamsError, StreamsError } from '../errors.ts'
import type { OperatorSupplier } from '../processor.ts'
import type { Change, Windowed } from '../record.ts'
import type { Serde } from '../serdes.ts'
import { markResumable, type StoreBuilder } from '../state/state-store.ts'
import { SuppressBuffer } from '../state/suppress-buffer.ts'
import { requireNonNegative, requirePositive } from '../windows.ts'
import type { KTable } from './k-table.ts'
import { keySerde, valueSerde } from './stage.ts'
import type { TableParts, TableView } from './table-view.ts'

/** Limits the buffer of `suppress` in each task. Default: no limit. */
export interface BufferConfig {
  readonly maxRecords?: number
  readonly maxBytes?: number
  /**
   * What to do when the buffer is full: 'emit' forwards the oldest updates early, and 'fail' stops
   * the application. `untilTimeLimit` defaults to 'emit'. `untilWindowCloses` supports only 'fail'.
   */
  readonly whenFull?: 'emit' | 'fail'
  /**
   * A name for the operator. Its store is then called '<name>-store' and keeps that name when the
   * topology changes.
   */
  readonly name?: string
}

/** Defines how long KTable.suppress() buffers updates. */
export class Suppressed {
  /** The time limit in milliseconds, or null to buffer until the window closes. */
  readonly limitMs: number | null
  readonly buffer: BufferConfig

  private constructor(limitMs: number | null, buffer: BufferConfig) {
    const { maxRecords = 1, maxBytes = 1, whenFull = limitMs === null ? 'fail' : 'emit' } = buffer
    requirePositive('maxRecords of suppress', maxRecords)
    requirePositive('maxBytes of suppress', maxBytes)
    if (whenFull !== 'fail' && (whenFull !== 'emit' || limitMs === null)) {
      const allowed = limitMs === null ? "'fail' with untilWindowCloses" : "'emit' or 'fail'"
      throw invalid(`Invalid value for whenFull: expected ${allowed}, but got ${kindOf(whenFull)}`)
    }
    this.limitMs = limitMs
    this.buffer = { ...buffer, whenFull }
  }

  /** Emits only the final result of each window or session. */
  static untilWindowCloses(buffer: BufferConfig = {}): Suppressed {
    return new Suppressed(null, buffer)
  }

  /** Emits the latest update of a key `limitMs` of stream time after its first buffered update. */
  static untilTimeLimit(limitMs: number, buffer: BufferConfig = {}): Suppressed {
    return new Suppressed(requireNonNegative('the time limit of suppress', limitMs), buffer)
  }
}

export function suppress<K, V>({ stage, view }: TableParts<K, V>, how: Suppressed): KTable<K, V> {
  if (!(how instanceof Suppressed)) {
    const kinds = 'Suppressed.untilWindowCloses() or untilTimeLimit(ms)'
    throw invalid(`suppress expects ${kinds}, but got ${kindOf(how)}`)
  }
  const waitMs = how.limitMs ?? stage.closesAfterMs
  if (waitMs === undefined) throw withoutWindows()
  const { graph } = stage
  const given = how.buffer.name
  const name = given ?? graph.newName('KTABLE-SUPPRESS-')
  const storeName = given === undefined ? graph.newStoreName('KTABLE-SUPPRESS-') : `${given}-store`
  const serdes = {
    key: keySerde(stage, undefined, 'suppress'),
    value: valueSerde(stage, undefined, 'suppress'),
  }
  const store = markResumable('suppression', {
    name: storeName,
    retentionMs: null,
    build: (context) => new SuppressBuffer(storeName, serdes, context),
  })
  view.sendOldValues(true)
  // The buffer measures time by the updates that it receives, so a cache would change its results.
  view.disableCache()
  graph.process(
    { name, operator: 'table-operator' },
    suppressProcessor(store, serdes.key, how, waitMs),
    [stage.name],
    [store],
  )
  return graph.factories.table({ ...stage, name }, viewOf(view, store))
}

function suppressProcessor<K, V>(
  store: StoreBuilder<SuppressBuffer<K, V>>,
  keys: Serde<K>,
  { limitMs, buffer: config }: Suppressed,
  waitMs: number,
): OperatorSupplier<K, Change<V>, K, Change<V>> {
  const { maxRecords = Infinity, maxBytes = Infinity, whenFull } = config
  const isFinal = limitMs === null
  return (context) => {
    const buffer = context.getStateStore(store)
    const time = context.observedTime(store.name, () => emitDue())
    const isFull = () => buffer.records > maxRecords || buffer.bytes > maxBytes
    const takeDue = () => {
      for (;;) {
        try {
          return buffer.takeFirst(whenFull === 'emit' && isFull() ? Infinity : time.ms - waitMs)
        } catch (error) {
          // The unreadable entry has been removed, and the next one may be due too.
          if (!isStreamsError(error, 'UNREADABLE_RECORD')) throw error
          context.reportFailure(error)
        }
      }
    }
    const emitDue = (): void => {
      for (let due = takeDue(); due !== null; due = takeDue()) {
        // Skip a tombstone for a closed window. No earlier result of the window was emitted, so
        // there is nothing to delete.
        if (isFinal && due.value.newValue === null) continue
        const held = { serializeKey: () => keys.serialize(due.key), timestamp: due.timestamp }
        context.emitHeldResult(held, () => context.forward(due))
      }
    }
    return (record) => {
      time.observe(record.timestamp)
      buffer.hold(isFinal ? endOf(record.key) : record.timestamp, record)
      emitDue()
      if (!isFull()) return
      const what =
        `the suppress buffer ${store.name} is full with ${buffer.records} records in ` +
        `${buffer.bytes} bytes`
      throw new StreamsError('BUFFER_FULL', `${what}: raise maxRecords or maxBytes of suppress`)
    }
  }
}

/**
 * Returns a view of the table that shows only the updates emitted so far. Joins use it for lookups.
 */
function viewOf<K, V>(
  parent: TableView<K, V>,
  store: StoreBuilder<SuppressBuffer<K, V>>,
): TableView<K, V> {
  return {
    stores: () => [store, ...parent.stores()],
    sendOldValues: () => true,
    disableCache: () => undefined,
    getter(context, version) {
      const buffer = context.getStateStore(store)
      const latest = parent.getter(context, version)
      return (key) => {
        const value = buffer.oldValue(key)
        if (value === undefined) return latest(key)
        return value === null ? null : { value, timestamp: 0 }
      }
    },
  }
}

function endOf(key: unknown): number {
  const end = (key as Partial<Windowed<unknown>> | null)?.window?.end
  if (end === undefined) throw withoutWindows()
  return end
}

function withoutWindows(): StreamsError {
  return invalid(
    'untilWindowCloses requires a windowed table, such as the result of an aggregation after ' +
      'windowedBy()',
  )
}
