// A task runs one sub-topology for one partition of each of its input topics. It takes records in
// timestamp order, runs the processors and owns the stores. It knows nothing about brokers or
// groups, and emits records through a callback. Only `release` is asynchronous, because it waits
// for the user's asynchronous functions.
import { assert } from '../../../base/assert.ts'
import { getOrCreate } from '../../../base/maps.ts'
import type { Binary } from '../../../protocol/records/binary.ts'
import { Punctuation } from './punctuation.ts'
import { invalid } from './arguments.ts'
import { isGeneratedName } from './describe.ts'
import { StreamsError } from './errors.ts'
import {
  deadLetter,
  deadLetterTopicsOf,
  type ErrorPolicy,
  isFatal,
  processingError,
  punctuatorOrigin,
  UNKNOWN_VALUE,
  unreadableError,
} from './failure-policy.ts'
import type {
  Cancellable,
  DropReason,
  HeldResult,
  KeylessCause,
  OperatorContext,
  PunctuationType,
  TimedInput,
} from './processor.ts'
import type { AnyRecord, Headers, Receive, RecordMetadata } from './record.ts'
import { binarySerdeOf } from './binary-serde.ts'
import type { CacheBudget } from './cache-budget.ts'
import { isMissing, wrongType } from './callback-results.ts'
import { DeferredJoins } from './deferred-joins.ts'
import { RecordCache, type UpdateSource } from './record-cache.ts'
import type { RecordCounts } from './record-counts.ts'
import {
  type DecodeStep,
  type QueuedRecord,
  rawOf,
  type RawRecord,
  RecordQueue,
} from './record-queue.ts'
import {
  isResumable,
  type StateStore,
  type StoreBuilder,
  type StoreContext,
} from './state/state-store.ts'
import { DeferredTimes, feedsWindows, ObservedTime } from './stream-time.ts'
import type { ProcessorNode, SinkNode, SubTopology, Topology } from './topology.ts'
import { AsyncQueues, depthsOf, type SharedQueues } from './async-queues.ts'
import type { KeyWatches } from './meetings.ts'
import { watchRows } from './watched-rows.ts'

export interface OutgoingRecord {
  readonly topic: string
  /** The target partition, or null to partition by key. */
  readonly partition: number | null
  /** See SinkNode. */
  readonly keySuffixBytes?: number
  readonly key: Binary | null
  readonly value: Binary | null
  readonly timestamp: number
  readonly headers: Headers
}

/** Is notified of records that give no result. `input` is null in a punctuator. */
export interface DropListener {
  late(store: string, timestamp: number, streamTime: number, input: () => RawRecord | null): void
  /** Called if a record's timestamp is deferred, in a task that depends on stream time. */
  deferred(timestamp: number, input: () => RawRecord): void
  /** Called once for each node. */
  keyless(operator: string, input: RecordMetadata | null, cause: KeylessCause): void
  /** Called for the first record of each topic, with the time that a source node has given it. */
  firstInput(input: TimedInput, eventTime: number): void
  /** A record found a table empty, because the table's first `row` has a later timestamp. */
  earlyJoin(input: TimedInput, row: TimedInput): void
  /** Called for the first record of each topic that is skipped or becomes a dead letter. */
  skipped(
    option: 'unreadableRecords' | 'failedRecords',
    error: Error,
    topic: string,
    policy: ErrorPolicy,
  ): void
}

export interface TaskOptions {
  readonly topology: Topology
  readonly part: SubTopology
  readonly partition: number
  readonly now: () => number
  readonly after: (ms: number, run: () => void) => Cancellable
  readonly send: (record: OutgoingRecord) => void
  /** Default: `send`. */
  readonly sendDeadLetter?: (record: OutgoingRecord, source: UpdateSource) => void
  readonly log: StoreContext['log']
  readonly entries?: StoreContext['entries']
  /** Used instead of `log` by the built-in stores. Its writers must be closed with the task. */
  readonly changelog?: StoreContext['changelog']
  /** The memory for the record cache. Default: no cache. */
  readonly cache?: CacheBudget | undefined
  /** Default: the task has its own queues. */
  readonly asyncQueues?: SharedQueues
  readonly drops?: DropListener
  readonly keys?: KeyWatches
  readonly counts: RecordCounts
  /** Default: false. */
  readonly isExactlyOnce?: boolean
  readonly globalStores: ReadonlyMap<string, StateStore>
  readonly unreadable: ErrorPolicy
  readonly failed: ErrorPolicy
}

/**
 * The context for processing one input record or punctuation, including all records derived from
 * it.
 */
export interface RecordContext extends UpdateSource {
  readonly streamTime: number
  /** The timestamp of the record, or the time that the punctuator is called with. */
  readonly timestamp: number
  /** Set while the processors handle a buffered result of an earlier record. */
  readonly held?: HeldResult
}

/** An input topic of a task. */
interface Input {
  readonly queue: RecordQueue
  /** For each source node of the queue, the function that forwards a record to its children. */
  forwarders: readonly Receive[] | null
}

interface TimeObserver {
  readonly time: ObservedTime
  readonly depth: number
  readonly onRelease: (() => void) | undefined
}

export class Task {
  readonly id: string
  readonly stores = new Map<string, StateStore>()
  /** The number of dropped records, by reason. */
  readonly dropped: Record<DropReason, number> = {
    'null-key-or-value': 0,
    'null-key-before-repartition': 0,
    late: 0,
    unreadable: 0,
    failed: 0,
  }
  /**
   * The stream time that each operator has observed, by name. Operators that use the same name
   * share an entry.
   */
  readonly observedTimes = new Map<string, ObservedTime>()
  readonly deferred = new DeferredTimes(() => this.#limitExpiry())
  /** The users of `observedTimes`, with each processor before those downstream of it. */
  readonly #observers: TimeObserver[] = []
  readonly #feedsWindows: boolean
  readonly #inputs: Input[] = []
  readonly #cache: RecordCache | null
  readonly #options: TaskOptions
  readonly #receivers = new Map<string, Receive>()
  /** For each source node, the function that forwards a record to its children. */
  readonly #sources = new Map<string, Receive>()
  /** The stream-time punctuators, by the asynchronous depth of their processors. See `depthsOf`. */
  readonly #streamPunctuations = new Map<number, Punctuation>()
  readonly #wallPunctuation = new Punctuation()
  readonly #depths: ReadonlyMap<string, number>
  readonly #asyncQueues: AsyncQueues<RecordContext>
  readonly #joins: DeferredJoins<RecordContext>
  #recordContext: RecordContext | null = null
  #streamTime = -1
  /** The position of the record whose timestamp is the stream time. */
  #newestTopic = ''
  #newestOffset = -1
  /** The policies and topics for which `drops.skipped` was called. */
  readonly #reportedSkips = new Set<string>()

  constructor(options: TaskOptions) {
    const { part, partition, log, entries, changelog, cache } = options
    this.id = `${part.id}_${partition}`
    this.#options = options
    this.#depths = depthsOf(options.topology, part)
    this.#feedsWindows = feedsWindows(options.topology, part)
    this.#asyncQueues = new AsyncQueues((recordContext, go) => {
      this.#run(recordContext, go)
      this.#run(recordContext, () => this.#joins.resume())
      this.#evict()
    }, options.asyncQueues)
    this.#joins = new DeferredJoins(options.topology, part, {
      depths: this.#depths,
      isWaitingBefore: (depth) => this.#asyncQueues.isWaiting(depth),
      run: (recordContext, work) => this.#runNested(recordContext, work),
    })
    const hasDeadLetters = typeof options.failed === 'object'
    this.#cache =
      cache === undefined
        ? null
        : new RecordCache(cache, () => this.#recordContext!, hasDeadLetters)
    const { closed } = this.#asyncQueues
    const context: StoreContext = {
      log(store, key, value, timestamp) {
        // A timer in the user's code can outlive the task.
        if (!closed.aborted) log(store, key, value, timestamp)
      },
      timestamp: () => this.#timestamp(),
      ...(entries && { entries }),
    }
    for (const store of part.stores) {
      // Only built-in stores get the faster `changelog` writer. A custom builder may replace `log`,
      // and the stores that it wraps must not bypass the replacement.
      const isDirect = changelog !== undefined && isResumable(store)
      this.stores.set(store.name, store.build(isDirect ? { ...context, changelog } : context))
    }
    for (const topic of part.topics) this.queueOf(topic)
  }

  /** The input record or punctuation that is being processed, if there is one. */
  get recordContext(): RecordContext | null {
    return this.#recordContext
  }

  /** Returns the record that last advanced stream time. Its timestamp is -1 if there is none. */
  newestInput(): TimedInput {
    const { partition } = this.#options
    return {
      topic: this.#newestTopic,
      partition,
      offset: this.#newestOffset,
      timestamp: this.#streamTime,
    }
  }

  /** Takes the `newestInput` of an earlier run. */
  restoreStreamTime({ topic, offset, timestamp }: TimedInput): void {
    if (timestamp <= this.#streamTime) return
    this.#streamTime = timestamp
    this.#newestTopic = topic
    this.#newestOffset = offset
  }

  observedTime(name: string): ObservedTime {
    return getOrCreate(this.observedTimes, name, () => new ObservedTime(this.deferred))
  }

  /** Sets the highest timestamp that counts as stream time from now on. Default: Infinity. */
  limitTime(limit: number): void {
    this.deferred.limit = limit
    this.#limitExpiry()
  }

  /**
   * Lets the deferred timestamps up to `bound` and the limit count, and emits the results that this
   * makes due. Returns false if there are none.
   */
  releaseTime(bound: number): boolean {
    const timestamp = this.deferred.highestUpTo(Math.min(bound, this.deferred.limit))
    if (timestamp === undefined) return false
    this.deferred.removeUpTo(timestamp)
    this.restoreStreamTime({ topic: '', partition: -1, offset: -1, timestamp })
    const recordContext = this.#punctuatorContext(timestamp)
    for (const { time, depth, onRelease } of this.#observers) {
      // Earlier results must reach the operator before its windows close.
      while (this.emitCached());
      const release = () => time.release(timestamp) && onRelease?.()
      this.#run(recordContext, () => this.#asyncQueues.pass(0, depth, recordContext, release))
      this.#run(recordContext, () => this.#joins.resume())
    }
    this.#punctuateStreamTime()
    this.#evict()
    return true
  }

  /** Keeps the entry of a record beyond the limit from expiring those of open windows. */
  #limitExpiry(): void {
    let limit = this.deferred.times.length > 0 ? this.#streamTime : Infinity
    for (const time of this.observedTimes.values())
      if (time.isHeld) limit = Math.min(limit, time.ms)
    for (const { expiry } of this.stores.values()) expiry?.limitTime(limit)
  }

  /** Returns the record queue of a topic, or undefined if the task does not read it. */
  queueOf(topic: string): RecordQueue | undefined {
    const known = this.#inputs.find(({ queue }) => queue.topic === topic)
    if (known !== undefined) return known.queue
    const { topology, part, unreadable, failed } = this.#options
    const dead = deadLetterTopicsOf(unreadable, failed)
    const sources = topology
      .sources()
      .filter((source) => part.nodes.includes(source) && topology.reads(source, topic, dead))
    if (sources.length === 0) return undefined
    const queue = new RecordQueue(topic, sources, this.#reject.bind(this))
    this.#inputs.push({ queue, forwarders: null })
    return queue
  }

  /** Creates the processors. Must be called after the stores are restored. */
  start(): void {
    // Create children first, so that their parents can look them up.
    for (const node of this.#options.part.nodes.toReversed()) {
      if (node.kind === 'source') this.#sources.set(node.name, this.#forwarder(node.name, 0))
      if (node.kind === 'sink') this.#receivers.set(node.name, this.#sink(node))
      if (node.kind === 'processor') this.#receivers.set(node.name, this.#processor(node))
    }
  }

  /** Processes the queued record with the lowest timestamp. Returns false if there is none. */
  process(): boolean {
    let first: Input | null = null
    let head: QueuedRecord | null = null
    let lowest = Infinity
    for (const input of this.#inputs) {
      const candidate = input.queue.peek()
      const order = candidate === null ? Infinity : input.queue.orderOf(candidate)
      if (order >= lowest) continue
      lowest = order
      head = candidate
      first = input
    }
    if (first === null || head === null) return false
    first.queue.drop()
    if (head.timestamp > this.#streamTime) this.#advanceTime(head)
    head.streamTime = this.#streamTime
    first.forwarders ??= this.#startInput(first.queue, head)
    this.#forwardInput(head, first.forwarders)
    if (this.#streamPunctuations.size > 0) this.#punctuateStreamTime()
    this.#evict()
    return true
  }

  #advanceTime({ timestamp, topic, input }: QueuedRecord): void {
    if (timestamp <= this.deferred.limit) {
      this.#streamTime = timestamp
      this.#newestTopic = topic
      this.#newestOffset = input.offset
      return
    }
    this.deferred.add(timestamp)
    if (this.#feedsWindows || this.#streamPunctuations.size > 0)
      this.#options.drops?.deferred(timestamp, () => rawOf(topic, input))
  }

  /** Reports the first record of a queue, and returns the queue's forwarders. */
  #startInput({ sources, topic }: RecordQueue, { input, record, others }: QueuedRecord): Receive[] {
    for (const { timestamp } of [record, ...(others ?? [])])
      this.#options.drops?.firstInput(rawOf(topic, input), timestamp)
    return sources.map(({ name }) => this.#sources.get(name)!)
  }

  /** Does the same as `#run`, without creating a closure for each record. */
  #forwardInput(queued: QueuedRecord, forwarders: readonly Receive[]): void {
    const { record, others } = queued
    this.#recordContext = queued
    try {
      forwarders[0]!(record)
      for (let i = 1; i < forwarders.length; i++) forwarders[i]!(others![i - 1]!)
    } catch (error) {
      this.#handleFailure(error)
    } finally {
      this.#recordContext = null
    }
  }

  #punctuateStreamTime(): void {
    const streamTime = this.#streamTime
    for (const [depth, punctuation] of this.#streamPunctuations) {
      if (punctuation.next() > streamTime) continue
      const recordContext = this.#punctuatorContext(streamTime)
      this.#run(recordContext, () =>
        this.#asyncQueues.pass(0, depth, recordContext, () => punctuation.run(streamTime)),
      )
    }
  }

  /**
   * Forwards the oldest update in the record cache, as a result of the input record that made it.
   * Returns false if the cache is empty. It must be empty before offsets are committed.
   */
  emitCached(): boolean {
    const entry = this.#cache?.take() ?? null
    if (entry === null) return false
    const { topic, offset, sourceTimestamp: timestamp, headers } = entry
    const { partition } = this.#options
    const input =
      entry.input ??
      (offset < 0
        ? null
        : { partition, offset, timestamp, key: null, value: UNKNOWN_VALUE, headers })
    this.#run({ input, topic, streamTime: this.#streamTime, timestamp }, () => entry.emit(entry))
    return true
  }

  /** Returns the input timestamp of the update that `emitCached` forwards next, or Infinity. */
  nextCachedTimestamp(): number {
    return this.#cache?.oldestTimestamp ?? Infinity
  }

  #evict(): void {
    while (this.#cache?.mustEvict === true) {
      this.emitCached()
      this.#options.cache!.countEvicted()
    }
  }

  /** Asserts that all results of the processed records are out, as a commit requires. */
  assertDrained(): void {
    assert(this.#cache?.isEmpty ?? true, 'the record cache is empty at a commit')
    assert(!this.isWaiting() && this.#joins.isEmpty, 'no result is pending at a commit')
  }

  /**
   * Returns true while records wait for asynchronous functions. Their offsets must not be committed
   * yet.
   */
  isWaiting(): boolean {
    return this.#asyncQueues.isWaiting()
  }

  /**
   * Returns true if the task should take no more records, because too many asynchronous calls are
   * pending or too many records are waiting for them.
   */
  isFull(): boolean {
    return this.#asyncQueues.isFull()
  }

  /**
   * Waits until some waiting records can continue, and processes them. Rejects with the errors that
   * `process` throws, and after `close`.
   */
  release(): Promise<void> {
    return this.#asyncQueues.release()
  }

  /** Aborts pending asynchronous calls, and discards the record cache. */
  close(): void {
    this.#cache?.clear()
    this.#options.counts.release(this.stores)
    this.#asyncQueues.close()
  }

  /** Runs the wall-clock punctuators that are due. */
  punctuate(): void {
    const now = this.#options.now()
    this.#run(this.#punctuatorContext(now), () => this.#wallPunctuation.run(now))
    this.#evict()
  }

  /** Returns the time at which the next wall-clock punctuator is due, or Infinity. */
  nextPunctuation(): number {
    return this.#wallPunctuation.next()
  }

  #punctuatorContext(timestamp: number): RecordContext {
    return { input: null, topic: '', streamTime: this.#streamTime, timestamp }
  }

  #run(recordContext: RecordContext, work: () => void): void {
    this.#recordContext = recordContext
    try {
      work()
    } catch (error) {
      this.#handleFailure(error)
    } finally {
      this.#recordContext = null
    }
  }

  /** Handles an error that no processor has handled. */
  #handleFailure(error: unknown): void {
    if (this.#options.failed === 'fail' && !isFatal(error)) {
      throw processingError(this.id, this.#currentInput(), error)
    }
    this.#reportFailure(error)
  }

  /** Returns the input record that is being processed, or null if there is none. */
  #currentInput(): RawRecord | null {
    const recordContext = this.#recordContext
    return recordContext?.input ? rawOf(recordContext.topic, recordContext.input) : null
  }

  #timestamp(): number {
    const recordContext = this.#recordContext
    return recordContext?.input ? recordContext.timestamp : Math.max(0, this.#currentStreamTime())
  }

  #currentStreamTime(): number {
    return this.#recordContext?.streamTime ?? this.#streamTime
  }

  /**
   * Returns the function that forwards a record from a node at this depth to its children. The
   * children are looked up only once.
   */
  #forwarder(from: string, depth: number): (record: AnyRecord, childName?: string) => void {
    const names = this.#options.topology.childrenOf(from)
    const { steps } = this.#options.counts
    const counter = steps.get(from)!
    const childCounters = names.map((name) => steps.get(name)!)
    const children = names.map((name): Receive => {
      const receive = this.#receivers.get(name)!
      const to = this.#depths.get(name)!
      if (to === depth) return receive
      return (record) =>
        this.#asyncQueues.pass(depth, to, this.#recordContext!, () => receive(record))
    })
    return (record, childName) => {
      if (this.#recordContext === null) {
        // The input record's offset may already be committed, and its transaction closed.
        throw invalid(
          `${from} called forward() after it had returned: processors must be synchronous`,
        )
      }
      counter.out++
      // As in Kafka Streams, a failure ends only the call of the node that threw. Its parent may
      // have more results to forward, and its siblings still get this record.
      for (let i = 0; i < children.length; i++) {
        if (childName !== undefined && childName !== names[i]) continue
        childCounters[i]!.in++
        try {
          children[i]!(record)
        } catch (error) {
          this.#reportFailure(error)
        }
      }
    }
  }

  #processor(node: ProcessorNode): Receive {
    const { now, after, topology, counts, keys } = this.#options
    const depth = this.#depths.get(node.name)!
    const toChildren = this.#forwarder(node.name, node.waits === true ? depth + 1 : depth)
    const forward = watchRows(keys?.rowsOf(node.name) ?? [], toChildren)
    const context: OperatorContext = {
      taskId: this.id,
      partition: this.#options.partition,
      keys: keys?.inputOf(node.name) ?? null,
      timestamp: () => this.#recordContext?.timestamp ?? this.#timestamp(),
      after,
      closed: this.#asyncQueues.closed,
      forwardLater: (later, isFull) => {
        const response = later.then(
          (record) => () => forward(record),
          (error: unknown) => () => {
            throw error
          },
        )
        return this.#asyncQueues.hold(depth, this.#recordContext!, response, isFull)
      },
      observedTime: (name, onRelease) => {
        const time = this.observedTime(name)
        // Processors are created in reverse order.
        this.#observers.unshift({ time, depth, onRelease })
        return time
      },
      forward: this.#joins.forwarderOf(node.name, forward),
      isDeferred: (join) => this.#joins.has(join),
      defer: (row, update) => this.#joins.add(row, this.#recordContext!, update),
      getStateStore: (store) => this.#storeFor(node.name, store),
      schedule: (intervalMs, type, punctuate) => this.#schedule(depth, intervalMs, type, punctuate),
      currentStreamTimeMs: () => this.#currentStreamTime(),
      currentSystemTimeMs: now,
      recordMetadata: () => this.#currentInput(),
      ...this.#dropReports(node.name),
      watchJoin: (join, other) => counts.watchJoin(node.name, join, context.getStateStore(other)),
      reportFailure: (error) => this.#reportFailure(error),
      ignoreFailure: (error) => this.#throwUnlessTolerated(error),
      emitHeldResult: (held, emit) => this.#runNested({ ...this.#recordContext!, held }, emit),
      cacheFor: (store, emit) =>
        topology.uncached.has(node.name) ? null : (this.#cache?.forStore(store, emit) ?? null),
      isExactlyOnce: this.#options.isExactlyOnce === true,
      cachedUpdates: (store) => this.#cache?.rowsOf(store) ?? null,
    }
    return node.supplier(context)
  }

  #dropReports(
    node: string,
  ): Pick<
    OperatorContext,
    'drop' | 'dropIncomplete' | 'reportLate' | 'laterInput' | 'reportEarlyJoin'
  > {
    const { drops } = this.#options
    let hasKeyless = false
    return {
      drop: (reason) => {
        this.dropped[reason]++
      },
      dropIncomplete: (key, reason = 'null-key-or-value', cause = 'input') => {
        this.dropped[reason]++
        if (hasKeyless || !isMissing(key)) return
        hasKeyless = true
        drops?.keyless(this.#describeNode(node), this.#currentInput(), cause)
      },
      reportLate: (store, timestamp, streamTime) =>
        drops?.late(store, timestamp, streamTime, () => this.#currentInput()),
      laterInput: (sources) => this.#laterInput(sources),
      reportEarlyJoin: (row) => {
        const input = this.#currentInput()
        if (input !== null) drops?.earlyJoin({ ...input, timestamp: this.#timestamp() }, row)
      },
    }
  }

  /** Describes a node by its store, if the user has named one. */
  #describeNode(node: string): string {
    const { topology, part } = this.#options
    const store = part.stores.find(
      ({ name }) => topology.mayUse(node, name) && !isGeneratedName(name),
    )
    return store === undefined ? node : `the operator that uses store '${store.name}'`
  }

  #laterInput(sources: ReadonlySet<string>): TimedInput | null {
    for (const { queue } of this.#inputs) {
      const { head, topic } = queue
      if (head === null || topic === this.#recordContext?.topic) continue
      if (head.timestamp > this.#timestamp() && queue.sources.some(({ name }) => sources.has(name)))
        return { ...rawOf(topic, head.input), timestamp: head.timestamp }
    }
    return null
  }

  /** Runs work in another context, in the middle of processing a record. */
  #runNested(recordContext: RecordContext, work: () => void): void {
    const outer = this.#recordContext
    this.#recordContext = recordContext
    try {
      work()
    } catch (error) {
      this.#reportFailure(error)
    }
    // After an error that stops the application, the context stays for the error message.
    this.#recordContext = outer
  }

  #schedule(
    depth: number,
    intervalMs: number,
    type: PunctuationType,
    punctuate: (timestamp: number) => void,
  ): Cancellable {
    if (!(intervalMs >= 1)) throw invalid('the interval of a punctuator must be at least 1 ms')
    const guarded = (timestamp: number): void => {
      try {
        punctuate(timestamp)
      } catch (error) {
        this.#reportFailure(error)
      }
    }
    if (type !== 'stream-time') {
      return this.#wallPunctuation.add(this.#options.now() + intervalMs, intervalMs, guarded)
    }
    const punctuation = this.#streamPunctuations.get(depth) ?? new Punctuation()
    this.#streamPunctuations.set(depth, punctuation)
    return punctuation.add(0, intervalMs, guarded)
  }

  #storeFor<S extends StateStore>(node: string, { name }: StoreBuilder<S>): S {
    const { topology, globalStores } = this.#options
    const store = topology.mayUse(node, name) ? this.stores.get(name) : undefined
    const found = store ?? globalStores.get(name)
    if (found !== undefined) return found as S
    const what = `store ${name} is not connected to ${node}: add it to the stores option of process()`
    throw new StreamsError('INVALID_TOPOLOGY', what)
  }

  #sink(node: SinkNode): Receive {
    const { topic, keySuffixBytes = 0 } = node
    const keys = binarySerdeOf(node.key)
    const values = binarySerdeOf(node.value)
    const counter = this.#options.counts.steps.get(node.name)!
    return ({ key, value, timestamp, headers }) => {
      const target = typeof topic === 'string' ? topic : topic(key, value, this.#currentInput())
      if (typeof target !== 'string')
        throw wrongType('to expects its function to return a topic name', target)
      this.#options.send({
        topic: target,
        keySuffixBytes,
        partition: node.partitionOf?.(value) ?? null,
        key: isMissing(key) ? null : keys.encode(key),
        value: isMissing(value) ? null : values.encode(value),
        timestamp,
        headers,
      })
      counter.out++
    }
  }

  #reject(raw: RawRecord, cause: unknown, step: DecodeStep): void {
    if (isFatal(cause)) throw cause
    for (const { name } of this.queueOf(raw.topic)!.sources)
      this.#options.counts.steps.get(name)!.in++
    const { unreadable: policy, send, sendDeadLetter = send } = this.#options
    const error = unreadableError(raw, cause, step)
    if (policy === 'fail') throw error
    const source = { input: raw, topic: raw.topic, timestamp: raw.timestamp }
    this.#reportSkipped('unreadableRecords', raw.topic, () => error)
    if (policy !== 'skip') sendDeadLetter(deadLetter(policy.deadLetterTopic, raw, error), source)
    this.dropped.unreadable++
  }

  #reportSkipped(
    option: 'unreadableRecords' | 'failedRecords',
    topic: string,
    error: () => Error,
  ): void {
    if (this.#reportedSkips.has(`${option} ${topic}`)) return
    this.#reportedSkips.add(`${option} ${topic}`)
    const { drops, failed, unreadable } = this.#options
    drops?.skipped(option, error(), topic, option === 'failedRecords' ? failed : unreadable)
  }

  /**
   * Counts a failure of the current record or punctuator, and sends a dead letter if the policy
   * asks for one. Rethrows an error that must stop the application.
   */
  #reportFailure(cause: unknown): void {
    this.#throwUnlessTolerated(cause)
    const { failed: policy, send, sendDeadLetter = send } = this.#options
    if (typeof policy === 'object') {
      const { timestamp, held } = this.#recordContext!
      const raw = this.#currentInput()
      const error = processingError(this.id, raw, cause)
      const origin = raw ?? punctuatorOrigin(timestamp)
      sendDeadLetter(deadLetter(policy.deadLetterTopic, origin, error, held), this.#recordContext!)
    }
    const describe = () => processingError(this.id, this.#currentInput(), cause)
    this.#reportSkipped('failedRecords', this.#recordContext?.topic ?? '', describe)
    this.dropped.failed++
  }

  /**
   * Rethrows an error that must stop the application. It passes through the processors unchanged,
   * up to `#handleFailure`.
   */
  #throwUnlessTolerated(error: unknown): void {
    if (this.#options.failed === 'fail' || isFatal(error)) throw error
  }
}
