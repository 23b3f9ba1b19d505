// KafkaStreams: runs a topology on a cluster. Instances with the same application id form a
// consumer group and share the partitions. kafkajs handles membership, producing and commits.
// Changelogs and global tables are read by Samsa's own client.
import type { Consumer, EachBatchPayload, Producer } from 'kafkajs'
import { type Alarm, type Clock, staysAwake, systemClock } from '../../base/clock.ts'
import { Codecs } from '../../protocol/records/index.ts'
import { Client } from '../client/index.ts'
import type { Network } from '../net/network.ts'
import { tcpNetwork } from '../net/tcp-network.ts'
import { invalid, kindOf, requirePolicies } from './arguments.ts'
import { StreamsError } from './errors.ts'
import type { DropReason } from './processor.ts'
import { partitionAssigner } from './runtime/assignor.ts'
import { connect, createProducer, isSettledMember, receivedFrom } from './runtime/connection.ts'
import { isFenced, isFromKafkaJs, isOfRebalance, persist, rejoin } from './runtime/failures.ts'
import { loadKafkaJs } from './runtime/kafkajs.ts'
import { wayTo } from './runtime/login.ts'
import { Names, type Plan } from './runtime/plan.ts'
import { Planner } from './runtime/planner.ts'
import { atLeastOnce, exactlyOnce } from './runtime/outlets.ts'
import { Placement } from './runtime/placement.ts'
import { follow } from './runtime/restore.ts'
import { Sockets } from './runtime/sockets.ts'
import { Turns } from './runtime/turns.ts'
import { Worker } from './runtime/worker.ts'
import type { Serde } from './serdes.ts'
import { mergedReader, type ReadOnlyKeyValueStore } from './state/key-value-store.ts'
import { keyValueReader } from './state/readers.ts'
import type { StateStore } from './state/state-store.ts'
import type { ErrorPolicy } from './task.ts'
import { Topology } from './topology.ts'

/** Options of KafkaStreams. */
export interface KafkaStreamsOptions {
  /** Name of the consumer group and prefix of the application's internal topics. */
  readonly applicationId: string
  /** One or several brokers as 'host:port', separated by commas. */
  readonly bootstrapServers: string
  /** How to log in, in the properties of Java's clients: { 'security.protocol': 'SASL_SSL', ... }. */
  readonly security?: Readonly<Record<string, string>>
  /** Reaction to records that a serde cannot read. Default: 'fail'. */
  readonly unreadableRecords?: ErrorPolicy
  /** Reaction to records for which your code throws. Default: 'fail'. */
  readonly failedRecords?: ErrorPolicy
  /** 'exactly_once_v2' writes results, changelogs and offsets in one transaction: after a crash
   * nothing is counted twice. Default: 'at_least_once', as in Kafka Streams. */
  readonly processingGuarantee?: 'at_least_once' | 'exactly_once_v2'
  /** Time after which the group drops an instance that does not answer. Default: 30,000. */
  readonly sessionTimeoutMs?: number
  /** Time within which new partitions of a topic are found. Default: 300,000. */
  readonly metadataMaxAgeMs?: number
  /** Time that close() waits for the cluster. Then the batch under way is given up, as in a crash.
   * Default: 30,000. */
  readonly closeTimeoutMs?: number
  /** Called when the application stopped after an error. Default: the error is thrown and ends the
   * process. */
  readonly failed?: (error: unknown) => void
  /** Receives a message for each failure that is retried. Default: none. */
  readonly warn?: (message: string) => void
  readonly clock?: Clock
}

/** States of Kafka Streams. */
export type KafkaStreamsState =
  | 'CREATED'
  | 'REBALANCING'
  | 'RUNNING'
  | 'PENDING_SHUTDOWN'
  | 'NOT_RUNNING'
  | 'ERROR'

/** Also how soon the others learn that an instance has come. */
const HEARTBEAT_MS = 500
const RETRY_MS = 500
/** How long a start tries what a cluster refuses. */
const START_MS = 30_000
const CLOSE_MS = 30_000
const FETCH_WAIT_MS = 500
const METADATA_MAX_AGE_MS = 300_000
/** While so many records wait for those of another topic, no more of theirs are fetched. */
const MOST_WAITING = 10_000

interface Running {
  readonly client: Client
  readonly producer: Producer
  readonly consumer: Consumer
  readonly worker: Worker
  readonly planner: Planner
}

/** One running instance of a streams application. */
export class KafkaStreams {
  readonly #topology: Topology
  readonly #options: KafkaStreamsOptions
  readonly #clock: Clock
  /** The way to the cluster, once it is known how to log in. */
  #network: Network = tcpNetwork()
  readonly #sockets: Sockets
  readonly #clients: Client[] = []
  readonly #turns = new Turns()
  readonly #stopped = new AbortController()
  readonly #globalStores = new Map<string, StateStore>()
  readonly #paused = new Set<string>()
  #state: KafkaStreamsState = 'CREATED'
  #running: Running | null = null
  #alarm: Alarm | null = null
  /** What close() has to do, the last one first. */
  readonly #closers: (() => Promise<unknown>)[] = []
  #closing: Promise<void> | null = null
  /** Resolves start(). */
  #started: (() => void) | null = null
  /** Of the consumer, when it joined last. */
  #memberId = ''

  constructor(topology: Topology, options: KafkaStreamsOptions) {
    checkOptions(topology, options)
    this.#topology = topology
    this.#options = options
    this.#clock = options.clock ?? systemClock()
    const servers = options.bootstrapServers.split(',').map((each) => each.trim())
    this.#sockets = new Sockets(servers, this.#clock)
  }

  get state(): KafkaStreamsState {
    return this.#state
  }

  /** Joins the group. Resolves when this instance has restored its tasks, or was closed before.
   * Rejects with StreamsError if the topology does not fit the cluster, for instance because a
   * topic is missing. */
  async start(): Promise<void> {
    if (this.#state !== 'CREATED') {
      throw new StreamsError('CLOSED', 'an application starts once: make a new KafkaStreams')
    }
    this.#state = 'REBALANCING'
    try {
      await new Promise<void>((resolve, reject) => {
        this.#started = resolve
        this.#open().catch(reject)
      })
    } catch (error) {
      const wasClosed = this.#stopped.signal.aborted
      await this.close()
      if (!wasClosed) throw error
    }
  }

  /** Finishes and commits the current batch, then leaves the group. Takes `closeTimeoutMs` at
   * most. */
  close(): Promise<void> {
    return (this.#closing ??= staysAwake(() => this.#close()))
  }

  async #close(): Promise<void> {
    const hasFailed = this.#state === 'ERROR'
    this.#state = 'PENDING_SHUTDOWN'
    this.#stopped.abort()
    this.#alarm?.cancel()
    this.#running = null
    try {
      await this.#leaveInTime()
    } finally {
      this.#sockets.cut()
      await Promise.all(this.#clients.map((client) => client.close()))
      this.#state = hasFailed ? 'ERROR' : 'NOT_RUNNING'
      this.#started?.()
    }
  }

  #leaveInTime(): Promise<void> {
    const timeoutMs = this.#options.closeTimeoutMs ?? CLOSE_MS
    const leave = async () => {
      for (const close of this.#closers.toReversed()) await close()
    }
    return new Promise((resolve, reject) => {
      const alarm = this.#clock.at(this.#clock.monotonic() + timeoutMs, () => {
        resolve()
        this.#warn(
          `closing took ${timeoutMs} ms (closeTimeoutMs): uncommitted work is given up`,
          null,
        )
      })
      leave()
        .finally(() => alarm.cancel())
        .then(resolve, reject)
    })
  }

  /** Read access to the keys of a store that this instance processes. */
  getKeyValueStore<K, V>(
    name: string,
    key: Serde<K>,
    value: Serde<V>,
  ): ReadOnlyKeyValueStore<K, V> {
    const tasks = [...(this.#running?.worker.tasks() ?? [])]
    const stores = [...tasks.map(({ task }) => task.stores.get(name)), this.#globalStores.get(name)]
    const found = stores.filter((store) => store !== undefined)
    return mergedReader(found.map((store) => keyValueReader(store, { key, value })))
  }

  /** Number of dropped records by reason, in the current tasks of this instance. */
  dropped(): Partial<Record<DropReason, number>> {
    const sums: Partial<Record<DropReason, number>> = {}
    for (const { task } of this.#running?.worker.tasks() ?? []) {
      for (const [reason, count] of Object.entries(task.dropped) as [DropReason, number][]) {
        sums[reason] = (sums[reason] ?? 0) + count
      }
    }
    return sums
  }

  async #open(): Promise<void> {
    const { applicationId: group } = this.#options
    const kafkaJs = await loadKafkaJs()
    const clock = this.#clock
    const { network, kafkaJs: login } = await wayTo(tcpNetwork(), this.#options.security, clock)
    this.#network = network
    this.#stopped.signal.throwIfAborted()
    const kafka = connect({ kafkaJs, sockets: this.#sockets, clientId: group, login })
    const producer = createProducer(kafka)
    this.#closers.push(() => producer.disconnect())
    // Waits for a cluster that starts with the application, and keeps the process alive meanwhile.
    await producer.connect()
    const client = await this.#connectClient()
    const names = new Names(this.#topology, group)
    const topology = this.#topology
    const planner = await this.#soon(() => Planner.open({ client, topology, names }))
    // A connection answers in order: fetches that wait for records would hold up the rest.
    if (this.#topology.globalTables.length > 0) {
      await this.#followGlobalTables(await this.#connectClient())
    }
    this.#stopped.signal.throwIfAborted()
    const placement = new Placement(client, this.#metadataMaxAgeMs())
    const worker = new Worker({
      topology,
      plan: planner.plan(),
      names,
      client,
      clock,
      group,
      globalStores: this.#globalStores,
      unreadable: this.#options.unreadableRecords ?? 'fail',
      failed: this.#options.failedRecords ?? 'fail',
      openOutlet:
        this.#options.processingGuarantee === 'exactly_once_v2'
          ? exactlyOnce((id) => createProducer(kafka, id), placement, group)
          : atLeastOnce(
              { producer, placement, persist: (work) => this.#persist('producing', work) },
              () => consumer,
            ),
      warn: (message, error) => this.#warn(message, error),
    })
    const consumer = kafka.consumer({
      groupId: group,
      partitionAssigners: [
        partitionAssigner(
          () => this.#refresh(planner),
          () => worker.owned(),
          kafkaJs.AssignerProtocol,
        ),
      ],
      metadataMaxAge: this.#metadataMaxAgeMs(),
      sessionTimeout: this.#options.sessionTimeoutMs ?? 30_000,
      heartbeatInterval: HEARTBEAT_MS,
      maxWaitTimeInMs: FETCH_WAIT_MS,
      allowAutoTopicCreation: false,
      retry: {
        ...this.#sockets.retry(),
        restartOnFailure: () => Promise.resolve(!this.#stopped.signal.aborted),
      },
    })
    this.#running = { client, producer, consumer, worker, planner }
    this.#closers.push(
      () => this.#turns.run(() => worker.close()),
      () => consumer.disconnect(),
    )
    await this.#join(this.#running)
  }

  /** A cluster that has just started refuses for a moment what it will do in the next. */
  #soon<T>(work: () => Promise<T>): Promise<T> {
    const deadline = this.#clock.monotonic() + START_MS
    return persist(work, async (error) => {
      if (this.#stopped.signal.aborted || this.#clock.monotonic() > deadline) throw error
      this.#warn('starting is tried again', error)
      await this.#pause()
    })
  }

  async #connectClient(): Promise<Client> {
    this.#stopped.signal.throwIfAborted()
    const client = new Client({
      network: this.#network,
      clock: this.#clock,
      bootstrap: this.#sockets.bootstrap().map(addressOf),
      clientId: this.#options.applicationId,
    })
    this.#clients.push(client)
    await client.bootstrap()
    return client
  }

  #metadataMaxAgeMs(): number {
    return this.#options.metadataMaxAgeMs ?? METADATA_MAX_AGE_MS
  }

  /** For the leader of the group. An error that stays ends the application. */
  async #refresh(planner: Planner): Promise<Plan> {
    try {
      return await this.#persist('joining', () => planner.refresh())
    } catch (error) {
      this.#fail(error)
      throw error
    }
  }

  async #join({ consumer, planner, worker }: Running): Promise<void> {
    consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => {
      if (this.#stopped.signal.aborted) return
      this.#memberId = payload.memberId
      const mine = payload.memberAssignment as Record<string, number[]>
      const assign = async () => {
        // Another member may have seen new partitions first.
        const plan = await planner.refresh()
        const ids = [...plan.tasks.values()].filter(({ topics, partition }) =>
          topics.every((topic) => mine[topic]?.includes(partition)),
        )
        await worker.assign(
          plan,
          ids.map(({ id }) => id),
        )
      }
      this.#state = 'REBALANCING'
      void this.#ownTurn(assign).then(() => {
        if (this.#state === 'REBALANCING') this.#state = 'RUNNING'
        this.#started?.()
      })
    })
    consumer.on(consumer.events.END_BATCH_PROCESS, ({ payload }) => {
      const { topic, partition, batchSize, lastOffset } = payload
      if (batchSize > 0) return
      const pass = () => worker.pass(topic, partition, Number(lastOffset) + 1)
      void this.#ownTurn(pass)
    })
    consumer.on(consumer.events.CRASH, ({ payload }) => {
      if (!payload.restart) this.#fail(payload.error)
    })
    const topics = new Set([...planner.plan().tasks.values()].flatMap((task) => task.topics))
    await consumer.subscribe({ topics: [...topics], fromBeginning: true })
    await consumer.run({
      autoCommit: false,
      eachBatchAutoResolve: false,
      eachBatch: (payload) =>
        this.#receive(payload).catch((error: unknown) => {
          throw isFenced(error) ? rejoin(error) : error
        }),
    })
  }

  async #receive(payload: EachBatchPayload): Promise<void> {
    const { topic, partition } = payload.batch
    const running = this.#running
    if (running === null) return
    const received = receivedFrom(payload)
    const work = this.#turn(() => running.worker.receive(received))
    const done = work.then(() => true)
    // A heartbeat that fails ends the wait: the group has changed. The work itself goes on.
    done.catch(() => undefined)
    const tick = () => running.client.sleep(HEARTBEAT_MS).then(() => false)
    while (!(await Promise.race([done, tick()]))) await payload.heartbeat()
    const again = await work
    if (again === undefined) return
    if (again === null) payload.resolveOffset(payload.batch.lastOffset())
    else running.consumer.seek({ topic, partition, offset: String(again) })
  }

  /** Work of the tasks, one piece at a time. Undefined when the application stopped over it. */
  async #turn<T>(work: () => Promise<T>): Promise<T | undefined> {
    try {
      const result = await this.#turns.run(async () =>
        this.#sockets.isCut ? undefined : this.#persist('reading', work),
      )
      this.#settle()
      return result
    } catch (error) {
      if (this.#stopped.signal.aborted) return undefined
      // kafkajs joins the group again when a commit says that it has changed.
      if (isFromKafkaJs(error)) throw error
      this.#fail(error)
      return undefined
    }
  }

  /** A turn outside the consumer's loop, which would not hear of its failure. */
  async #ownTurn(work: () => Promise<void>): Promise<void> {
    try {
      await this.#turn(work)
    } catch (error) {
      if (isOfRebalance(error)) this.#settle()
      else this.#fail(error)
    }
  }

  /** Tries again as long as it is the cluster that cannot be reached. */
  #persist<T>(what: string, work: () => Promise<T>): Promise<T> {
    return persist(work, async (error) => {
      if (this.#stopped.signal.aborted) throw error
      this.#warn(`${what} is tried again`, error)
      await this.#pause()
    })
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => this.#clock.at(this.#clock.monotonic() + RETRY_MS, resolve))
  }

  /** After each turn: the next punctuation, and which partitions have to wait for others. */
  #settle(): void {
    const running = this.#running
    if (running === null) return
    const { worker, consumer } = running
    for (const task of worker.tasks()) {
      for (const topic of task.places.keys()) {
        const place = `${topic} ${task.partition}`
        const mustWait = task.waiting(topic) > MOST_WAITING
        if (mustWait === this.#paused.has(place)) continue
        const partitions = [{ topic, partitions: [task.partition] }]
        if (mustWait) {
          consumer.pause(partitions)
          this.#paused.add(place)
        } else {
          consumer.resume(partitions)
          this.#paused.delete(place)
        }
      }
    }
    this.#alarm?.cancel()
    const longest = worker.hasFenced() ? RETRY_MS : 30_000
    const wait = Math.min(longest, Math.max(0, worker.nextPunctuation() - this.#clock.now()))
    this.#alarm = this.#clock.at(this.#clock.monotonic() + wait, () => {
      void this.#ownTurn(() => this.#punctuate(running))
    })
  }

  /** Only a batch makes the consumer join again, and the topics of a fenced task may be silent. */
  async #punctuate({ worker, consumer }: Running): Promise<void> {
    if (worker.hasFenced() && (await isSettledMember(consumer, this.#memberId))) worker.confirm()
    await worker.punctuate()
  }

  async #followGlobalTables(client: Client): Promise<void> {
    const codecs = new Codecs()
    for (const { source, store } of this.#topology.globalTables) {
      const context = { log: () => undefined, timestamp: () => this.#clock.now() }
      const kept = store.build(context)
      this.#globalStores.set(store.name, kept)
      await follow(client, source.topics[0]!, {
        codecs,
        signal: this.#stopped.signal,
        metadataMaxAgeMs: this.#metadataMaxAgeMs(),
        apply: (key, value, timestamp) => {
          if (key !== null) kept.restore(key, value, timestamp)
        },
        warn: (error) => this.#warn(`reading ${source.topics[0]} is tried again`, error),
      })
    }
  }

  #fail(error: unknown): void {
    if (this.#stopped.signal.aborted) return
    this.#state = 'ERROR'
    const { failed } = this.#options
    void this.close().then(() => {
      if (failed === undefined) throw error
      failed(error)
    })
  }

  #warn(message: string, error: unknown): void {
    const why = error instanceof Error ? `: ${error.message}` : ''
    this.#options.warn?.(message + why)
  }
}

/** Refuses what plain JavaScript lets through, and what would do nothing without a word. */
function checkOptions(topology: Topology, options: KafkaStreamsOptions): void {
  if (!(topology instanceof Topology)) {
    throw invalid(`KafkaStreams takes what builder.build() returns, not ${kindOf(topology)}`)
  }
  for (const name of ['applicationId', 'bootstrapServers'] as const) {
    const value: unknown = options?.[name]
    if (typeof value === 'string' && value !== '') continue
    throw invalid(`KafkaStreams needs the option ${name} as text, not ${kindOf(value)}`)
  }
  const { security = {} }: { readonly security?: unknown } = options
  if (typeof security !== 'object' || security === null) {
    throw invalid(`security has the properties of a Java client, and is not ${kindOf(security)}`)
  }
  const { closeTimeoutMs = 0 }: { readonly closeTimeoutMs?: unknown } = options
  if (typeof closeTimeoutMs !== 'number' || !(closeTimeoutMs >= 0)) {
    throw invalid(`closeTimeoutMs is a number of milliseconds, not ${kindOf(closeTimeoutMs)}`)
  }
  requirePolicies(options)
  const guarantee = options.processingGuarantee ?? 'at_least_once'
  if (!['at_least_once', 'exactly_once_v2'].includes(guarantee)) {
    const allowed = "'at_least_once' or 'exactly_once_v2'"
    throw invalid(`processingGuarantee is ${allowed}, not ${kindOf(guarantee)}`)
  }
}

function addressOf(text: string): { host: string; port: number } {
  const found = /^(?:\w+:\/\/)?\[?([^\]]+?)\]?:(\d+)$/.exec(text)
  if (found !== null) return { host: found[1]!, port: Number(found[2]) }
  throw new StreamsError('INVALID_TOPOLOGY', `bootstrapServers: '${text}' is not host:port`)
}
