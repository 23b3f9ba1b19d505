// TopologyTestDriver runs a topology in memory, one record at a time, without a broker. Records
// that the topology writes to its own input topics are fed back in, as they would be by a broker.
//
// The driver warns only about unreadable global rows. Names, headers and timestamps that would stop
// an application fail here too.
import { Warnings } from '../../../base/warnings.ts'
import { binaryString, bytesOf } from '../../../protocol/records/binary.ts'
import { invalidTopicName } from '../../broker/controller/topic-name.ts'
import { invalid } from './arguments.ts'
import { isMissing, pairOf, wrongType } from './callback-results.ts'
import { patternProblem } from './checks/patterns.ts'
import { throwIfAny } from './errors.ts'
import { deadLetterTopicsOf, type ErrorPolicy, requirePolicies } from './failure-policy.ts'
import { globalRowFilter } from './global-rows.ts'
import type { ReadOnlyKeyValueStore } from './state/key-value-store.ts'
import { keyValueReader, sessionReader, windowReader } from './state/readers.ts'
import type { ReadOnlySessionStore } from './state/session-store.ts'
import type { StateStore } from './state/state-store.ts'
import type { ReadOnlyWindowStore } from './state/window-store.ts'
import type { Cancellable, DropReason } from './processor.ts'
import type { Headers, StreamRecord } from './record.ts'
import { RecordCounts, type StepCounts } from './record-counts.ts'
import type { RawRecord } from './record-queue.ts'
import { checkedTimestamp, checkHeaders } from './runtime/outbox.ts'
import type { Serde } from './serdes.ts'
import { type OutgoingRecord, Task } from './task.ts'
import type { GlobalTable, Topology } from './topology.ts'

/** Options of TopologyTestDriver. */
export interface TopologyTestDriverOptions {
  /** The initial wall-clock time, in milliseconds since the epoch. Default: 0. */
  readonly initialWallClockTimeMs?: number
  /** How to handle a record that a serde cannot deserialize. Default: 'fail'. */
  readonly unreadableRecords?: ErrorPolicy
  /** How to handle a record for which your code throws. Default: 'fail'. */
  readonly failedRecords?: ErrorPolicy
}

/** A record for `pipeRecordList`. */
export interface TestInputRecord<K, V> {
  /** Default: null. */
  readonly key?: K | null
  readonly value: V | null
  /** Default: the driver's wall-clock time. */
  readonly timestamp?: number
  readonly headers?: Headers
}

/** Sends records to a topic of the topology. */
export interface TestInputTopic<K, V> {
  /** Sends one record and processes it. Default timestamp: the driver's wall-clock time. */
  pipeInput(key: K | null, value: V | null, timestamp?: number, headers?: Headers): void
  /**
   * Sends [key, value] pairs, and processes each before the next. Their timestamps start at
   * `startTimestamp` (default: the driver's wall-clock time) and grow by `advanceMs` (default: 0).
   */
  pipeKeyValueList(
    pairs: readonly (readonly [K | null, V | null])[],
    startTimestamp?: number,
    advanceMs?: number,
  ): void
  /** Like `pipeKeyValueList`, for records without keys. */
  pipeValueList(values: readonly (V | null)[], startTimestamp?: number, advanceMs?: number): void
  /** Sends records with their own timestamps and headers, and processes each before the next. */
  pipeRecordList(records: readonly TestInputRecord<K, V>[]): void
}

/** Reads the records that the topology wrote to a topic. */
export interface TestOutputTopic<K, V> {
  /** Removes and returns the next record. Throws if there is none. */
  readRecord(): StreamRecord<K | null, V | null>
  /** Removes and returns all remaining records. */
  readRecordsToList(): StreamRecord<K | null, V | null>[]
  readKeyValuesToList(): [K | null, V | null][]
  readValuesToList(): (V | null)[]
  /**
   * Removes all remaining records, and returns the last value of each key, which is null after a
   * tombstone. Keys with the same bytes are one entry.
   */
  readKeyValuesToMap(): Map<K | null, V | null>
  isEmpty(): boolean
}

type SentRecord = Omit<RawRecord, 'partition' | 'offset'>

/**
 * Runs a topology in a test, without a broker.
 *
 * @example
 * ```js
 * const driver = new TopologyTestDriver(topology)
 * const logs = driver.createInputTopic('logs', Serdes.string, Serdes.string)
 * const errors = driver.createOutputTopic('errors', Serdes.string, Serdes.string)
 * logs.pipeInput('web', 'ERROR disk full')
 * errors.readKeyValuesToList() // [['web', 'ERROR disk full']]
 * ```
 */
export class TopologyTestDriver {
  readonly #task: Task
  readonly #counts: RecordCounts
  readonly #warnings = new Warnings((message) => process.emitWarning(message, 'SamsaWarning'))
  readonly #globalTables: readonly (GlobalTable & { accepts: (row: RawRecord) => boolean })[]
  readonly #globalStores = new Map<string, StateStore>()
  readonly #sent: SentRecord[] = []
  readonly #outputs = new Map<string, SentRecord[]>()
  readonly #endOffsets = new Map<string, number>()
  /** The timers for the timeouts of asynchronous functions. */
  readonly #alarms = new Set<{ readonly at: number; readonly run: () => void }>()
  #settling: Promise<void> | null = null
  #isClosed = false
  #now: number

  constructor(topology: Topology, options: TopologyTestDriverOptions = {}) {
    requirePolicies(options)
    const deadLetterTopics = deadLetterTopicsOf(options.unreadableRecords, options.failedRecords)
    throwIfAny(patternProblem(topology, deadLetterTopics))
    const counts = (this.#counts = new RecordCounts(topology))
    const { unreadableRecords: unreadable = 'fail' } = options
    this.#now = options.initialWallClockTimeMs ?? 0
    const log = () => undefined
    for (const { store } of topology.globalTables) {
      this.#globalStores.set(store.name, store.build({ log, timestamp: () => this.#now }))
    }
    this.#task = new Task({
      topology,
      part: topology.whole(),
      partition: 0,
      now: () => this.#now,
      after: (ms, run) => this.#setTimer(ms, run),
      send: (record) => this.#send(record),
      counts,
      log,
      globalStores: this.#globalStores,
      unreadable,
      failed: options.failedRecords ?? 'fail',
    })
    const rows = { unreadable, counts, dropped: this.#task.dropped, warnings: this.#warnings }
    this.#globalTables = topology.globalTables.map((table) => {
      return { ...table, accepts: globalRowFilter(table.source, rows) }
    })
    for (const { name } of topology.stores()) checkName('changelog', `${name}-changelog`)
    for (const { topics } of [topology.whole(), ...topology.globalTables.map((one) => one.source)])
      for (const topic of topics) checkName('input', topic)
    this.#task.start()
    this.#processUntilIdle()
  }

  createInputTopic<K, V>(name: string, key: Serde<K>, value: Serde<V>): TestInputTopic<K, V> {
    const topic: TestInputTopic<K, V> = {
      pipeInput: (k, v, timestamp = this.#now, headers = []) => {
        const keyBytes = isMissing(k) ? null : key.serialize(k)
        const valueBytes = isMissing(v) ? null : value.serialize(v)
        this.pipeBytes(name, { key: keyBytes, value: valueBytes, timestamp, headers })
      },
      pipeKeyValueList: (pairs, start = this.#now, advanceMs = 0) => {
        for (const [i, pair] of pairs.entries()) {
          const [k, v] = pairOf('pipeKeyValueList', pair)
          topic.pipeInput(k, v, start + i * advanceMs)
        }
      },
      pipeValueList(values, start, advanceMs) {
        const pairs = values.map((v) => [null, v] as const)
        topic.pipeKeyValueList(pairs, start, advanceMs)
      },
      pipeRecordList(records) {
        for (const record of records) {
          if (record?.key === undefined && record?.value === undefined)
            throw wrongType('pipeRecordList expects records such as { key, value }', record)
          topic.pipeInput(record.key ?? null, record.value, record.timestamp, record.headers)
        }
      },
    }
    return topic
  }

  createOutputTopic<K, V>(name: string, key: Serde<K>, value: Serde<V>): TestOutputTopic<K, V> {
    const queue = () => this.#outputs.get(name) ?? []
    const read = ({ key: k, value: v, timestamp, headers }: SentRecord) => ({
      key: k === null ? null : key.deserialize(k),
      value: v === null ? null : value.deserialize(v),
      timestamp,
      headers,
    })
    const readRecordsToList = () => queue().splice(0).map(read)
    return {
      readRecordsToList,
      readRecord() {
        const next = queue().shift()
        if (next === undefined) throw new Error(`topic ${name} has no more records`)
        return read(next)
      },
      readKeyValuesToList: () => readRecordsToList().map((record) => [record.key, record.value]),
      readValuesToList: () => readRecordsToList().map((record) => record.value),
      readKeyValuesToMap() {
        const sent = queue().splice(0)
        const latest = new Map(sent.map((one) => [one.key && binaryString(one.key), read(one)]))
        return new Map(Array.from(latest.values(), (record) => [record.key, record.value]))
      },
      isEmpty: () => queue().length === 0,
    }
  }

  /** Sends a record as raw bytes, for example to test a record that a serde cannot deserialize. */
  pipeBytes(topic: string, record: Omit<RawRecord, 'topic' | 'partition' | 'offset'>): void {
    this.#requireOpen()
    if (!this.#append({ ...record, topic }))
      throw new Error(`the topology does not read topic ${topic}`)
    this.#processUntilIdle()
  }

  /** Advances the wall clock and runs the punctuators that are due. */
  advanceWallClockTime(ms: number): void {
    this.#requireOpen()
    this.#now += ms
    for (const { at, run } of this.#alarms) if (at <= this.#now) run()
    this.#task.punctuate()
    this.#processUntilIdle()
  }

  /** Resolves when all asynchronous functions have finished and their results are processed. */
  settled(): Promise<void> {
    const settle = async () => {
      while (this.#task.isWaiting()) {
        await this.#task.release()
        this.#processUntilIdle()
      }
    }
    return (this.#settling ??= settle().finally(() => (this.#settling = null)))
  }

  getKeyValueStore<K, V>(
    name: string,
    key: Serde<K>,
    value: Serde<V>,
  ): ReadOnlyKeyValueStore<K, V> {
    return keyValueReader(this.#store(name), { key, value })
  }

  getWindowStore<K, V>(name: string, key: Serde<K>, value: Serde<V>): ReadOnlyWindowStore<K, V> {
    return windowReader(this.#store(name), { key, value })
  }

  getSessionStore<K, V>(name: string, key: Serde<K>, value: Serde<V>): ReadOnlySessionStore<K, V> {
    return sessionReader(this.#store(name), { key, value })
  }

  /** Number of dropped records by reason. */
  get dropped(): Readonly<Record<DropReason, number>> {
    return this.#task.dropped
  }

  /** Returns how many records each step has received and passed on. */
  recordCounts(): StepCounts[] {
    return this.#counts.list()
  }

  /** Aborts the asynchronous functions that are still running. Results can still be read. */
  close(): void {
    this.#isClosed = true
    this.#task.close()
  }

  [Symbol.dispose](): void {
    this.close()
  }

  #requireOpen(): void {
    if (this.#isClosed) throw new Error('the test driver is closed')
  }

  #store(name: string): StateStore | undefined {
    return this.#task.stores.get(name) ?? this.#globalStores.get(name)
  }

  #setTimer(ms: number, run: () => void): Cancellable {
    const alarm = { at: this.#now + ms, run }
    this.#alarms.add(alarm)
    return { cancel: () => void this.#alarms.delete(alarm) }
  }

  #processUntilIdle(): void {
    do this.#deliver()
    while (this.#task.process() || this.#sent.length > 0)
  }

  #deliver(): void {
    for (const record of this.#sent.splice(0)) {
      const { topic } = record
      const queue = this.#outputs.get(topic)
      if (queue === undefined) this.#outputs.set(topic, [record])
      else queue.push(record)
      this.#append(record)
    }
  }

  /** Passes a record to all readers of its topic. Returns false if there are none. */
  #append(record: SentRecord): boolean {
    const { topic, key, value, timestamp } = record
    const raw = { ...record, partition: 0, offset: this.#endOffsets.get(topic) ?? 0 }
    this.#endOffsets.set(topic, raw.offset + 1)
    const tables = this.#globalTables.filter(({ source }) => source.topics.includes(topic))
    for (const { store, accepts } of tables)
      if (accepts(raw)) this.#globalStores.get(store.name)!.restore(key!, value, timestamp)
    const queue = this.#task.queueOf(topic)
    queue?.add([raw])
    return queue !== undefined || tables.length > 0
  }

  #send({ topic, key, value, timestamp, headers }: OutgoingRecord): void {
    checkName('output', topic)
    checkedTimestamp(topic, timestamp)
    checkHeaders(topic, headers)
    const bytes = (one: typeof key) => (one === null ? null : bytesOf(one))
    this.#sent.push({ topic, key: bytes(key), value: bytes(value), timestamp, headers })
  }
}

function checkName(kind: string, topic: string): void {
  const problem = invalidTopicName(topic)
  if (problem !== undefined) throw invalid(`Invalid ${kind} topic: ${problem}`)
}
