// One sub-topology at work on one partition of each of its topics: takes records in the order of
// their timestamps, runs the processors, keeps the stores. It knows neither brokers nor groups.
// What it sends is collected by its output. Only `release` waits, for asynchronous functions.
import { isError } from '../../base/built-in-types.ts'
import { Punctuation } from './punctuation.ts'
import { invalid } from './arguments.ts'
import { StreamsError, type StreamsErrorCode } from './errors.ts'
import type { Cancellable, DropReason, ObservedTime, OperatorContext } from './processor.ts'
import type { AnyRecord, Headers, Receive } from './record.ts'
import { encoded } from './serdes.ts'
import { type QueuedRecord, type RawRecord, RecordQueue } from './record-queue.ts'
import { lent } from './state/entries.ts'
import type { StateStore, StoreBuilder, StoreContext } from './state/state-store.ts'
import type { ProcessorNode, SinkNode, SubTopology, Topology } from './topology.ts'
import { depthsOf, WaitingLines } from './waiting-lines.ts'

export interface OutgoingRecord {
  readonly topic: string
  /** Null: by the key. */
  readonly partition: number | null
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly timestamp: number
  readonly headers: Headers
}

/** Reaction to a record that cannot be read or processed: stop the application, drop the record, or
 * send it to a dead letter topic. */
export type ErrorPolicy = 'fail' | 'skip' | { readonly deadLetterTopic: string }

export interface TaskOptions {
  readonly topology: Topology
  readonly part: SubTopology
  readonly partition: number
  readonly now: () => number
  readonly after: (ms: number, run: () => void) => Cancellable
  readonly send: (record: OutgoingRecord) => void
  readonly log: StoreContext['log']
  readonly entries?: StoreContext['entries']
  readonly globalStores: ReadonlyMap<string, StateStore>
  readonly unreadable: ErrorPolicy
  readonly failed: ErrorPolicy
}

/** A record of a topic, or a punctuator, and all that processors make of it. */
interface Turn {
  /** Null for a punctuator. */
  readonly queued: QueuedRecord | null
  readonly streamTime: number
  /** What is left of it goes no further. */
  hasFailed: boolean
}

export class Task {
  readonly id: string
  readonly stores = new Map<string, StateStore>()
  /** Records without effect, by reason. */
  readonly dropped: Record<DropReason, number> = {
    'null-key-or-value': 0,
    'null-key-before-repartition': 0,
    late: 0,
    unreadable: 0,
    failed: 0,
  }
  /** By the names that the operators give them. */
  readonly observedTimes = new Map<string, ObservedTime>()
  readonly #queues = new Map<string, RecordQueue>()
  readonly #options: TaskOptions
  readonly #receivers = new Map<string, Receive>()
  /** What follows each source. */
  readonly #sources = new Map<string, Receive>()
  /** By the depth of their processors. */
  readonly #streamPunctuations = new Map<number, Punctuation>()
  readonly #wallPunctuation = new Punctuation()
  readonly #depths: ReadonlyMap<string, number>
  readonly #lines = new WaitingLines<Turn>()
  #turn: Turn | null = null
  #streamTime = -1

  constructor(options: TaskOptions) {
    const { part, partition, log, entries } = options
    this.id = `${part.id}_${partition}`
    this.#options = options
    this.#depths = depthsOf(options.topology, part)
    // Timers of the user's outlive the task, and the entries may belong to the next one by then.
    const { closed } = this.#lines
    const context: StoreContext = {
      log(store, key, value, timestamp) {
        if (!closed.aborted) log(store, key, value, timestamp)
      },
      timestamp: () => this.#timestamp(),
      ...(entries && { entries: (store) => lent(entries(store), closed) }),
    }
    for (const store of part.stores) this.stores.set(store.name, store.build(context))
    for (const topic of part.topics) this.queueOf(topic)
  }

  /** Undefined for a topic that the task does not read. */
  queueOf(topic: string): RecordQueue | undefined {
    const known = this.#queues.get(topic)
    if (known !== undefined) return known
    const { topology, part } = this.#options
    const sources = topology
      .sources()
      .filter((source) => part.nodes.includes(source) && topology.reads(source, topic))
    if (sources.length === 0) return undefined
    const queue = new RecordQueue(sources, (raw, error) => this.#refuse(raw, error))
    this.#queues.set(topic, queue)
    return queue
  }

  /** Makes the processors. Called when the stores are as they were. */
  start(): void {
    // Children first, so that their parents find them.
    for (const node of this.#options.part.nodes.toReversed()) {
      if (node.kind === 'source') this.#sources.set(node.name, this.#forwarder(node.name, 0))
      if (node.kind === 'sink') this.#receivers.set(node.name, this.#sink(node))
      if (node.kind === 'processor') this.#receivers.set(node.name, this.#processor(node))
    }
  }

  add(raw: RawRecord): void {
    const queue = this.queueOf(raw.topic)
    if (queue === undefined) throw new Error(`task ${this.id} does not read ${raw.topic}`)
    queue.push(raw)
  }

  /** Processes the record with the lowest timestamp. Null when there is none. */
  process(): RawRecord | null {
    let first: RecordQueue | null = null
    let lowest = Infinity
    for (const queue of this.#queues.values()) {
      const timestamp = queue.peek()?.records[0]!.timestamp ?? Infinity
      if (timestamp < lowest) {
        lowest = timestamp
        first = queue
      }
    }
    const taken = first?.take() ?? null
    if (taken === null) return null
    const streamTime = (this.#streamTime = Math.max(this.#streamTime, lowest))
    const { sources } = first!
    this.#run({ queued: taken, streamTime, hasFailed: false }, () => {
      for (let i = 0; i < sources.length; i++)
        this.#sources.get(sources[i]!.name)!(taken.records[i]!)
    })
    for (const [depth, punctuation] of this.#streamPunctuations) {
      if (punctuation.next() > streamTime) continue
      const turn = this.#punctuatorTurn()
      this.#run(turn, () => this.#lines.pass(0, depth, turn, () => punctuation.run(streamTime)))
    }
    return taken.raw
  }

  /** True while records wait for asynchronous functions: their offsets must not be committed. */
  isWaiting(): boolean {
    return this.#lines.isWaiting()
  }

  /** True while so many wait that the task should take no more. */
  isFull(): boolean {
    return this.#lines.isFull()
  }

  /** Waits until waiting records can go on, and processes them. Rejects as `process` throws, and
   * after `close`. */
  release(): Promise<void> {
    return this.#lines.release((turn, go) => this.#run(turn, go))
  }

  /** Gives up the calls of asynchronous functions. Its stores take no more changes. */
  close(): void {
    this.#lines.close()
  }

  /** Runs the punctuators of the wall clock that are due. */
  punctuate(): void {
    this.#run(this.#punctuatorTurn(), () => this.#wallPunctuation.run(this.#options.now()))
  }

  /** When punctuate() has something to do, or Infinity. */
  nextPunctuation(): number {
    return this.#wallPunctuation.next()
  }

  #punctuatorTurn(): Turn {
    return { queued: null, streamTime: this.#streamTime, hasFailed: false }
  }

  #run(turn: Turn, work: () => void): void {
    if (turn.hasFailed) return
    this.#turn = turn
    try {
      work()
    } catch (error) {
      if (turn.queued === null) throw error
      this.#fail(turn.queued.raw, error)
      turn.hasFailed = true
    } finally {
      this.#turn = null
    }
  }

  #timestamp(): number {
    return this.#turn?.queued?.records[0]!.timestamp ?? Math.max(0, this.#currentStreamTime())
  }

  #currentStreamTime(): number {
    return this.#turn?.streamTime ?? this.#streamTime
  }

  /** What sends a record of this node on, from this depth. Its children are looked up once. */
  #forwarder(from: string, depth: number): (record: AnyRecord, childName?: string) => void {
    const names = this.#options.topology.childrenOf(from)
    const children = names.map((name): Receive => {
      const [receive, to] = [this.#receivers.get(name)!, this.#depths.get(name)!]
      if (to === depth) return receive
      return (record) => this.#lines.pass(depth, to, this.#turn!, () => receive(record))
    })
    return (record, childName) => {
      if (this.#turn === null) {
        // Its offset may be committed already, and its transaction closed.
        throw invalid(`${from} forwarded a record after its turn: processors are synchronous`)
      }
      if (childName !== undefined) children[names.indexOf(childName)]?.(record)
      else for (const receive of children) receive(record)
    }
  }

  #processor(node: ProcessorNode): Receive {
    const { now, after } = this.#options
    const depth = this.#depths.get(node.name)!
    const forward = this.#forwarder(node.name, node.waits === true ? depth + 1 : depth)
    const context: OperatorContext = {
      taskId: this.id,
      partition: this.#options.partition,
      after,
      closed: this.#lines.closed,
      forwardLater: (later, isFull) => {
        const answer = later.then(
          (record) => () => forward(record),
          (error: unknown) => () => {
            throw error
          },
        )
        return this.#lines.hold(depth, this.#turn!, answer, isFull)
      },
      observedTime: (name) => {
        if (!this.observedTimes.has(name)) this.observedTimes.set(name, { ms: 0 })
        return this.observedTimes.get(name)!
      },
      forward,
      getStateStore: (store) => this.#storeFor(node.name, store),
      schedule: (intervalMs, type, punctuate) => {
        if (!(intervalMs >= 1)) {
          throw new StreamsError(
            'INVALID_TOPOLOGY',
            'a punctuator needs an interval of 1 ms or more',
          )
        }
        if (type !== 'stream-time') {
          return this.#wallPunctuation.add(now() + intervalMs, intervalMs, punctuate)
        }
        const punctuation = this.#streamPunctuations.get(depth) ?? new Punctuation()
        this.#streamPunctuations.set(depth, punctuation)
        return punctuation.add(0, intervalMs, punctuate)
      },
      currentStreamTimeMs: () => this.#currentStreamTime(),
      currentSystemTimeMs: now,
      recordMetadata: () => this.#turn?.queued?.raw ?? null,
      drop: (reason) => {
        this.dropped[reason]++
      },
    }
    return node.supplier(context)
  }

  #storeFor<S extends StateStore>(node: string, { name }: StoreBuilder<S>): S {
    const { topology, globalStores } = this.#options
    const store = topology.mayUse(node, name) ? this.stores.get(name) : undefined
    const found = store ?? globalStores.get(name)
    if (found !== undefined) return found as S
    const what = `${node} has no store ${name}: name it in the stores of process()`
    throw new StreamsError('INVALID_TOPOLOGY', what)
  }

  #sink(node: SinkNode): Receive {
    return ({ key, value, timestamp, headers }) => {
      const { topic } = node
      const metadata = this.#turn?.queued?.raw ?? null
      this.#options.send({
        topic: typeof topic === 'string' ? topic : topic(key, value, metadata),
        partition: node.partitionOf?.(value) ?? null,
        key: isMissing(key) ? null : encoded(node.key, key),
        value: isMissing(value) ? null : encoded(node.value, value),
        timestamp,
        headers,
      })
    }
  }

  #refuse(raw: RawRecord, error: unknown): void {
    if (isFinal(error)) throw error
    const what = `${placeOf(raw)} cannot be read: ${messageOf(error)}`
    this.#settle(this.#options.unreadable, raw, new StreamsError('UNREADABLE_RECORD', what, error))
    this.dropped.unreadable++
  }

  #fail(raw: RawRecord, error: unknown): void {
    if (isFinal(error)) throw error
    const what = `${placeOf(raw)} could not be processed: ${messageOf(error)}`
    this.#settle(this.#options.failed, raw, new StreamsError('PROCESSING_FAILED', what, error))
    this.dropped.failed++
  }

  #settle(policy: ErrorPolicy, raw: RawRecord, error: StreamsError): void {
    if (policy === 'fail') throw error
    if (policy === 'skip') return
    const { key, value, timestamp } = raw
    const headers = [...raw.headers, ...errorHeaders(raw, error)]
    const topic = policy.deadLetterTopic
    this.#options.send({ topic, partition: null, key, value, timestamp, headers })
  }
}

/** No policy for single records makes up for these. */
const FINAL: readonly StreamsErrorCode[] = ['INVALID_TOPOLOGY', 'BUFFER_FULL', 'STATE', 'CLOSED']

function isFinal(error: unknown): boolean {
  return error instanceof StreamsError && FINAL.includes(error.code)
}

/** The headers of Kafka Streams' dead letter queues (KIP-1034). */
function errorHeaders(raw: RawRecord, error: StreamsError): Headers {
  const cause = isError(error.cause) ? error.cause : error
  const texts = {
    exception: cause.name,
    message: cause.message,
    stacktrace: cause.stack ?? '',
    topic: raw.topic,
    partition: String(raw.partition),
    offset: String(raw.offset),
  }
  return Object.entries(texts).map(([name, text]) => ({
    key: `__streams.errors.${name}`,
    value: Buffer.from(text),
  }))
}

function placeOf({ topic, partition, offset }: RawRecord): string {
  return `the record at offset ${offset} of ${topic}-${partition}`
}

function messageOf(error: unknown): string {
  return isError(error) ? error.message : String(error)
}

function isMissing(value: unknown): boolean {
  return value === null || value === undefined
}
