// Buffers the output of a task until it is flushed: the records for sink topics, and every change
// of each store, both encoded into the producer's batches. The changes of a key are not combined,
// because a crash can cut a flush short, and the written part must be a consistent state.
import { type Binary, binaryString } from '../../../../protocol/records/binary.ts'
import type { RecordBuffer } from '../../../client/index.ts'
import { invalid, kindOf } from '../arguments.ts'
import type { Headers } from '../record.ts'
import { keyScratch, valueScratch } from '../scratch-bytes.ts'
import type { ChangelogWriter } from '../state/state-store.ts'
import type { OutgoingRecord } from '../task.ts'
import { tooOldError } from './changelog-cleanup.ts'
import { Origins, type OutputSource } from './origins.ts'
import type { Names } from './plan.ts'
import type { TopicWatch } from './topic-watch.ts'

export interface OutboxOptions {
  readonly names: Names
  readonly watch: TopicWatch
  readonly partition: number
  /** The task's stores, in the order in which `take` returns their changes. */
  readonly stores: readonly string[]
  /** Default: the task shares nothing. */
  readonly shared?: SharedOutput
  readonly createBuffer: (topic: string) => RecordBuffer
  /** Called before a store is changed for the first time since the last `take`. */
  readonly changing: (store: string) => void
  /** Returns the lowest timestamp that a changelog's retention keeps. Default: no limit. */
  readonly oldestKept?: (topic: string) => number
}

interface Target {
  readonly buffer: RecordBuffer
  readonly mayCreate: TopicWatch['rejectCreation'] | undefined
}

/** The estimated size of a record in a batch, in addition to its key and value. */
const RECORD_BYTES = 12
/**
 * The producer has to decode the records for a topic whose partitions it does not know yet, which
 * takes much more memory. They count this many times their size, so that they are flushed sooner.
 */
const UNPARTITIONED_WEIGHT = 16

/** The outboxes of a task group fill the same buffers, so that their results stay in order. */
export class SharedOutput {
  /** The sum of the `bytes` of the outboxes. */
  bytes = 0
  /** The buffers of the sink topics, by their names in the topology. */
  readonly targets = new Map<string, Target>()
  /** The most recently used entry of `targets`. It saves a lookup for most records. */
  lastTarget: Target | null = null
  lastTopic = ''
  origins: Origins
  readonly #keepsInputs: boolean

  constructor({ keepsInputs = false } = {}) {
    this.#keepsInputs = keepsInputs
    this.origins = new Origins(keepsInputs)
  }

  /** Returns the origins of the records that were just taken from all outboxes. */
  takeOrigins(): Origins {
    const { origins } = this
    this.origins = new Origins(this.#keepsInputs)
    return origins
  }
}

export class Outbox {
  /** The estimated memory that the buffered records take. It is 0 only if there are none. */
  bytes = 0
  isClosed = false
  /** The task that fills this outbox, once it is created. */
  task: { readonly recordContext: OutputSource | null } | null = null
  readonly options: OutboxOptions
  readonly #shared: SharedOutput
  readonly #changelogs = new Map<string, ChangelogBuffer>()

  constructor(options: OutboxOptions) {
    this.options = options
    this.#shared = options.shared ?? new SharedOutput()
    for (const store of options.stores) this.changelog(store)
  }

  /** Buffers an output record. Throws StreamsError. */
  add(record: OutgoingRecord): void {
    const tag = this.#shared.origins.tagOf(this.task?.recordContext ?? null, this.options.partition)
    this.addTo(this.#sinkFor(record), record, tag)
  }

  addDeadLetter(record: OutgoingRecord, source: OutputSource): void {
    const tag = this.#shared.origins.tagOfDeadLetter(source, this.options.partition)
    this.addTo(this.#sinkFor(record), record, tag)
  }

  /** Returns the tag for a change that the current input record makes to a store. */
  changeTag(): number {
    return this.#shared.origins.positionTagOf(
      this.task?.recordContext ?? null,
      this.options.partition,
    )
  }

  #sinkFor({ topic }: OutgoingRecord): Target {
    const { lastTarget, lastTopic } = this.#shared
    if (lastTarget !== null && topic === lastTopic) return lastTarget
    let target = this.#shared.targets.get(topic)
    if (target === undefined) {
      target = this.targetFor(this.options.names.topic(topic))
      this.#shared.targets.set(topic, target)
    }
    this.#shared.lastTopic = topic
    return (this.#shared.lastTarget = target)
  }

  /** Returns the writer for the changelog of a store. Its methods throw StreamsError. */
  changelog(store: string): ChangelogBuffer {
    let changelog = this.#changelogs.get(store)
    if (changelog === undefined)
      this.#changelogs.set(store, (changelog = new ChangelogBuffer(this, store)))
    return changelog
  }

  /** Removes and returns the buffers that have records, including all shared results. */
  take(): { results: RecordBuffer[]; changes: RecordBuffer[] } {
    const results = Array.from(this.#shared.targets.values(), ({ buffer }) => buffer)
    const changes = [...this.#changelogs.values()].flatMap((changelog) => changelog.take() ?? [])
    this.#shared.targets.clear()
    this.#shared.lastTarget = null
    this.#addBytes(-this.bytes)
    return { results: results.filter(hasRecords), changes: changes.filter(hasRecords) }
  }

  targetFor(topic: string): Target {
    const { watch, createBuffer } = this.options
    return {
      buffer: createBuffer(topic),
      mayCreate: watch.has(topic) ? watch.rejectCreation : undefined,
    }
  }

  addTo({ buffer, mayCreate }: Target, record: Omit<OutgoingRecord, 'topic'>, tag: number): void {
    const { partition, keySuffixBytes = 0, headers } = record
    // The key is read twice, for its partition and for the batch.
    const key = typeof record.key === 'string' ? keyScratch.of(record.key) : record.key
    const value =
      typeof record.value === 'string' ? valueScratch.ifKnown(record.value) : record.value
    const timestamp = checkedTimestamp(buffer.topic, record.timestamp)
    if (headers.length !== 0) checkHeaders(buffer.topic, headers)
    buffer.add({ partition, keySuffixBytes, key, value, timestamp, headers, mayCreate, tag })
    const bytes = (key?.length ?? 0) + (value?.length ?? 0) + RECORD_BYTES
    this.#addBytes(buffer.isPartitioned ? bytes : UNPARTITIONED_WEIGHT * bytes)
  }

  close(): void {
    this.isClosed = true
    this.#addBytes(-this.bytes)
  }

  #addBytes(bytes: number): void {
    this.bytes += bytes
    this.#shared.bytes += bytes
  }
}

const NO_HEADERS: Headers = []

class ChangelogBuffer implements ChangelogWriter {
  #lastKey: Binary = ''
  #lastValue: Binary | null = null
  readonly #outbox: Outbox
  readonly #store: string
  /** Null if the store has not changed since the last `take`. */
  #target: Target | null = null
  #oldestKept = -Infinity

  constructor(outbox: Outbox, store: string) {
    this.#outbox = outbox
    this.#store = store
  }

  get isClosed(): boolean {
    return this.#outbox.isClosed
  }

  /** The most recent change. */
  get last(): { key: string; value: Binary | null } {
    const key = this.#lastKey
    return { key: typeof key === 'string' ? key : binaryString(key), value: this.#lastValue }
  }

  put(key: Binary, value: Binary | null, timestamp: number): void {
    const { partition } = this.#outbox.options
    const record = { partition, key, value, timestamp, headers: NO_HEADERS }
    const target = this.#ensureTarget()
    if (timestamp < this.#oldestKept && value !== null)
      throw tooOldError(target.buffer.topic, timestamp)
    this.#outbox.addTo(target, record, this.#outbox.changeTag())
    this.#lastKey = key
    this.#lastValue = value
  }

  /** Returns the buffered changes, or null if there are none. */
  take(): RecordBuffer | null {
    const buffer = this.#target?.buffer ?? null
    this.#target = null
    return buffer
  }

  #ensureTarget(): Target {
    if (this.#target !== null) return this.#target
    const { names, changing, oldestKept } = this.#outbox.options
    changing(this.#store)
    this.#oldestKept = oldestKept?.(names.changelog(this.#store)) ?? -Infinity
    return (this.#target = this.#outbox.targetFor(names.changelog(this.#store)))
  }
}

function hasRecords({ isEmpty }: RecordBuffer): boolean {
  return !isEmpty
}

/**
 * Returns a timestamp as an integer. It comes from the user's code, which may be plain JavaScript.
 */
export function checkedTimestamp(topic: string, given: number): number {
  const timestamp = Math.trunc(given) || 0
  if (Number.isSafeInteger(timestamp)) return timestamp
  throw invalid(
    `Invalid timestamp ${timestamp} in a record for topic ${topic}: expected a safe integer`,
  )
}

export function checkHeaders(topic: string, headers: Headers): void {
  for (const header of headers) {
    const isBytes = header.value === null || ArrayBuffer.isView(header.value)
    if (typeof header.key === 'string' && isBytes) continue
    const found = `${kindOf(header.key)} and ${kindOf(header.value)}`
    throw invalid(
      `Invalid header in a record for topic ${topic}: expected a string key and a Uint8Array ` +
        `or null value, but got ${found}`,
    )
  }
}
