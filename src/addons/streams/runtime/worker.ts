// Runs the tasks of one instance. Opens and closes them according to the group's assignment, passes
// them their records, and writes their output together with their input offsets. The caller must
// not overlap the three steps: `open`, polling the consumer, and `work`.
import { minOf } from '../../../../base/arrays.ts'
import type { Clock } from '../../../../base/clock.ts'
import { binaryString } from '../../../../protocol/records/binary.ts'
import type { Codecs } from '../../../../protocol/records/index.ts'
import {
  type Client,
  type Consumer,
  isRetriableError,
  type Polled,
  type TopicPartition,
} from '../../../client/index.ts'
import { StreamsError } from '../errors.ts'
import type { ErrorPolicy } from '../failure-policy.ts'
import type { CacheBudget } from '../cache-budget.ts'
import { MemoryEntries } from '../state/entries.ts'
import type { StateStore } from '../state/state-store.ts'
import { Task } from '../task.ts'
import type { Topology } from '../topology.ts'
import { ActiveTask } from './active-task.ts'
import { needsAssignment } from './failures.ts'
import { Outbox } from './outbox.ts'
import type { OpenOutputWriter, OutputWriter } from './output-writers.ts'
import type { Names, PlannedTask } from './plan.ts'
import type { Planner } from './planner.ts'
import type { Prepare } from './preparation.ts'
import { fetchTopicOffsets, type Replica, type Replicas } from './replicas.ts'
import type { Standbys } from './standbys.ts'
import { TimeSlice } from './time-slice.ts'
import type { TopicWatch } from './topic-watch.ts'
import { purge } from './topics.ts'

export interface WorkerOptions {
  readonly topology: Topology
  readonly planner: Planner
  readonly names: Names
  readonly client: Client
  readonly consumer: Consumer
  readonly codecs: Codecs
  readonly clock: Clock
  readonly globalStores: ReadonlyMap<string, StateStore>
  readonly unreadable: ErrorPolicy
  readonly failed: ErrorPolicy
  /** The memory for the record caches of all tasks. Undefined if the cache is off. */
  readonly cache: CacheBudget | undefined
  readonly isExactlyOnce: boolean
  readonly openWriter: OpenOutputWriter
  readonly prepare: Prepare
  readonly replicas: Replicas
  readonly standbys: Standbys
  readonly watch: TopicWatch
  /** Returns the standby tasks that the group has assigned to this instance. */
  readonly standbyTasks: () => readonly string[]
  /** Retries an operation on retriable errors. */
  readonly persist: <T>(what: string, work: () => Promise<T>) => Promise<T>
  readonly warn: (message: string, error: unknown) => void
}

/** An open task with its output buffer and output writer. */
interface Running {
  readonly active: ActiveTask
  readonly outbox: Outbox
  readonly writer: OutputWriter
  /**
   * False after a rebalance, until the task has verified that no other instance ran it in the
   * meantime.
   */
  isVerified: boolean
  /**
   * True if uncommitted offsets or queued records remain, after a failed commit or slow processing.
   */
  isBehind: boolean
}

/** Output is flushed when it reaches this size, even in the middle of a poll's records. */
const FLUSH_BYTES = 4 * 1024 * 1024
/**
 * Fetching from a partition pauses while more than this many of its records wait for another topic.
 */
const MAX_WAITING_RECORDS = 10_000
/**
 * How long a task processes records before it commits and lets the group rebalance. Synchronous
 * processing blocks heartbeats, so each task may process synchronously only for an equal share of
 * this time.
 */
const BATCH_MS = 1000
/** While more input is waiting, the work of several polls is committed together, for this long. */
const COMMIT_MS = 100
/** Replaces COMMIT_MS if the record cache is on, because each commit empties the cache. */
const CACHED_COMMIT_MS = 1000
const PURGE_MS = 30_000

export class Worker {
  readonly #options: WorkerOptions
  readonly #tasks = new Map<string, Running>()
  /**
   * The tasks assigned to this instance, some of which may need to be reopened. Undefined from the
   * start of a rebalance until `open` has read its result.
   */
  #assigned: readonly PlannedTask[] | undefined
  /** The output topics that are known to exist. */
  readonly #targets = new Set<string>()
  #purgedAt: number

  constructor(options: WorkerOptions) {
    this.#options = options
    this.#purgedAt = options.clock.monotonic()
  }

  /** Returns the IDs of the open tasks. */
  owned(): string[] {
    return [...this.#tasks.keys()]
  }

  tasks(): ActiveTask[] {
    return Array.from(this.#tasks.values(), ({ active }) => active)
  }

  /**
   * Called when the consumer's partitions are revoked. The tasks keep their state, because most of
   * them will be assigned here again.
   */
  suspend(): void {
    this.#assigned = undefined
    for (const task of this.#tasks.values()) task.isVerified = false
  }

  /**
   * Opens the assigned tasks that are not open, after a rebalance or a failure, and seeks the
   * consumer to their positions. Returns false if it skipped any because the group is rebalancing.
   */
  async open(): Promise<boolean> {
    const { consumer, watch } = this.#options
    if (!consumer.isSettled()) return false
    const isOpen = ({ id }: PlannedTask) => this.#tasks.get(id)?.isVerified === true
    if (this.#assigned?.every(isOpen) === true) return true
    await watch.check()
    this.#assigned ??= await this.#takeAssignment()
    for (const planned of this.#assigned) {
      const known = this.#tasks.get(planned.id)
      if (known?.isVerified === true) continue
      // During a rebalance the task may already have a new owner, and opening it here would fence
      // that owner.
      if (!consumer.isSettled()) return false
      // A task's input topics can change when a topic gets more partitions or a new topic matches a
      // pattern.
      const fits = known?.active.topics.join() === planned.topics.join()
      const task = fits && (await known.active.isCurrent()) ? known : await this.#open(planned)
      const { partition, positions } = task.active
      for (const [topic, { next }] of positions) consumer.seek({ topic, partition }, next)
      task.isVerified = true
      this.#throttle(task)
      await this.#flush(task)
    }
    return true
  }

  async #takeAssignment(): Promise<PlannedTask[]> {
    const { planner, consumer, replicas, standbys, standbyTasks } = this.#options
    // Refresh the plan, because the assignment may include new partitions that this instance has
    // not seen yet.
    const { tasks } = await planner.refresh()
    const mine = new Set(
      consumer.assignment().map(({ topic, partition }) => `${topic} ${partition}`),
    )
    const assigned = [...tasks.values()].flatMap((task) => {
      const topics = task.topics.filter((topic) => mine.has(`${topic} ${task.partition}`))
      // The group leader did not know all input topics of this task yet, so request a new
      // assignment.
      if (topics.length > 0 && topics.length < task.topics.length) consumer.rejoin()
      return topics.length === task.topics.length ? [task] : []
    })
    for (const id of this.#tasks.keys()) {
      if (!assigned.some((task) => task.id === id)) await this.#drop(id)
    }
    const spare = standbyTasks()
      .flatMap((id) => tasks.get(id) ?? [])
      .filter((task) => !assigned.includes(task))
    standbys.follow(spare)
    replicas.keepOnly([...assigned, ...spare])
    return assigned
  }

  #taskOf({ topic, partition }: TopicPartition): Running | undefined {
    for (const task of this.#tasks.values()) {
      if (task.active.partition === partition && task.active.positions.has(topic)) return task
    }
    return undefined
  }

  /**
   * Queues the records of a poll, runs due punctuators, and processes and commits as much as
   * possible. While the consumer has a backlog, it gets further records from `pollBacklog` before
   * it commits. Records for a task that is not open are dropped, and `open` later seeks back to
   * them.
   */
  async work(
    first: readonly Polled[],
    pollBacklog: (timeoutMs: number) => Promise<Polled[]>,
  ): Promise<void> {
    const { cache, client, clock, consumer } = this.#options
    const commitAt = clock.monotonic() + (cache === undefined ? COMMIT_MS : CACHED_COMMIT_MS)
    const failures = new Map<Running, unknown>()
    // Tasks wait for the cluster concurrently. A failure is thrown only after all of them have
    // finished.
    const forEachTask = async (step: (task: Running, shareMs: number) => Promise<void>) => {
      const tasks = [...this.#tasks.values()].filter(
        (task) => task.isVerified && !failures.has(task),
      )
      const shareMs = BATCH_MS / tasks.length
      const attempt = (task: Running) =>
        step(task, shareMs).catch((error: unknown) => failures.set(task, error))
      await Promise.all(tasks.map(attempt))
    }
    for (let polled = first; ;) {
      await this.#distribute(polled)
      const isLast = polled.length === 0 || !consumer.hasBacklog()
      // Requests are sent at the end of a tick. Let the next Fetch go out before processing starts.
      if (!isLast) await client.pause()
      await forEachTask((task, shareMs) => this.#run(task, shareMs, isLast ? -Infinity : commitAt))
      if (isLast) break
      // A slow Fetch must not delay the punctuators and the finished results for long.
      const timeoutMs = Math.min(COMMIT_MS, commitAt - clock.monotonic())
      const mayContinue = timeoutMs > 0 && failures.size === 0 && !this.#isOutputFull()
      polled = mayContinue ? await pollBacklog(timeoutMs) : []
      if (polled.length > 0) continue
      await forEachTask((task) => this.#flush(task))
      break
    }
    const errors = [...failures.values()]
    if (errors.some(needsAssignment)) consumer.rejoin()
    if (errors.length > 0) throw errors.find(isFinal) ?? errors[0]
    await this.#purge()
  }

  #isOutputFull(): boolean {
    let bytes = 0
    for (const { outbox } of this.#tasks.values()) bytes += outbox.bytes
    return bytes >= FLUSH_BYTES
  }

  async #distribute(polled: readonly Polled[]): Promise<void> {
    const { persist, watch } = this.#options
    if (polled.some((one) => this.#taskOf(one)?.active.isContinuedBy(one) === false)) {
      await persist('reading', () => watch.check())
    }
    for (const one of polled) {
      const task = this.#taskOf(one)
      await task?.active.prepare(one)
      if (task?.isVerified === true) this.#receive(task.active, one)
    }
    for (const { active } of this.#tasks.values()) active.updateEnds()
  }

  #receive(task: ActiveTask, polled: Polled): void {
    const { topic, partition, fromOffset } = polled
    const expected = task.positions.get(topic)!.next
    if (fromOffset > expected) {
      const what =
        `Skipping the records at offsets ${expected} to ${fromOffset - 1} of partition ` +
        `${topic}-${partition}`
      this.#options.warn(`${what}: retention deleted them before the application read them`, null)
    } else if (fromOffset < expected) {
      const what = `${topic}-${partition} ends before offset ${expected}`
      this.#options.warn(`${what}. Resuming from offset ${fromOffset}`, null)
    }
    task.add(polled)
  }

  /** Returns the wall-clock time at which `work` must be called even if no records arrive. */
  nextWork(): number {
    const verified = [...this.#tasks.values()].filter(({ isVerified }) => isVerified)
    if (verified.some(({ isBehind }) => isBehind)) return 0
    return minOf(verified.map(({ active }) => active.task.nextPunctuation()))
  }

  /** Closes all tasks. Deliveries in progress reject. */
  async close(): Promise<void> {
    await Promise.all(this.owned().map((id) => this.#drop(id)))
  }

  async #drop(id: string): Promise<void> {
    const task = this.#tasks.get(id)
    this.#tasks.delete(id)
    if (task === undefined) return
    task.outbox.isClosed = true
    task.active.task.close()
    await task.writer.close()
  }

  /**
   * Processes a task's records and flushes its output. If the records run out before `commitAt`,
   * the last flush is left to the caller.
   */
  async #run(task: Running, shareMs: number, commitAt: number): Promise<void> {
    const { clock } = this.#options
    const { active } = task
    if (active.task.nextPunctuation() <= clock.now()) active.task.punctuate()
    const deadline = clock.monotonic() + BATCH_MS
    let end
    do {
      end = await this.#process(task, deadline, shareMs)
      if (end !== 'all' || clock.monotonic() >= commitAt) await this.#flush(task)
    } while (end === 'large')
    task.isBehind = end === 'slow'
    this.#throttle(task)
  }

  /**
   * Processes the records for one commit, including their asynchronous calls. Returns why it
   * stopped: no records are left ('all'), the output is full ('large'), or time is up ('slow').
   */
  async #process(
    { active, outbox }: Running,
    deadline: number,
    shareMs: number,
  ): Promise<'all' | 'large' | 'slow'> {
    const { clock } = this.#options
    const { task } = active
    let end: 'all' | 'large' | 'slow' | null = null
    while (end === null || task.isWaiting()) {
      const slice = new TimeSlice(clock, shareMs)
      while (end === null && !task.isFull()) {
        if (outbox.bytes >= FLUSH_BYTES) end = 'large'
        else if (!active.process()) end = 'all'
        else if (slice.isOverAfterStep()) end = 'slow'
      }
      if (!task.isWaiting()) continue
      await task.release()
      if (end !== 'all' && clock.monotonic() > deadline) end = 'slow'
    }
    return end
  }

  #throttle({ active, isBehind }: Running): void {
    const { consumer } = this.#options
    for (const topic of active.topics) {
      const partition = { topic, partition: active.partition }
      if (active.waiting(topic) > (isBehind ? 0 : MAX_WAITING_RECORDS)) consumer.pause(partition)
      else consumer.resume(partition)
    }
  }

  async #flush(task: Running): Promise<void> {
    const { active, outbox, writer } = task
    const { partition } = active
    while (!this.#emitCached(active.task)) await this.#options.client.pause()
    // A task that was closed in the meantime has discarded the rest of its cache.
    if (outbox.isClosed) throw new StreamsError('CLOSED', 'the task was closed')
    active.task.assertDrained()
    const { results, changes } = outbox.take()
    const buffers = results.concat(changes)
    const metadata = active.observedTimes()
    const offsets = Array.from(active.progress(), ([topic, offset]) => ({
      topic,
      partition,
      offset,
      metadata,
    }))
    if (buffers.length === 0 && offsets.length === 0) return
    let isWritten = false
    const wrote = (ends: ReadonlyMap<string, number>): void => {
      isWritten = true
      for (const [topic, end] of ends) active.wrote(topic, end)
    }
    try {
      for (const { topic } of buffers) if (!this.#targets.has(topic)) await this.#awaitTarget(topic)
      await writer.deliver({ results, changes, offsets, wrote })
    } catch (error) {
      // Drop the task, because its next flush would commit offsets past results that were never
      // written.
      if (!isWritten) await this.#drop(active.id)
      task.isBehind = true
      this.#targets.clear()
      throw error
    }
    for (const { topic, offset } of offsets) active.committed(topic, offset)
    // A timer in the user's code may have written to a store in the meantime.
    if (outbox.bytes === 0 && this.#tasks.get(active.id) === task) active.settle()
    await active.drained()
  }

  /**
   * Empties the record cache of a task. Returns false if it stopped early, so that slow downstream
   * processors do not block the heartbeats.
   */
  #emitCached(task: Task): boolean {
    const slice = new TimeSlice(this.#options.clock, BATCH_MS / this.#tasks.size)
    while (task.emitCached()) if (slice.isOverAfterStep()) return false
    return true
  }

  /**
   * Waits until an output topic exists, and creates it if the cluster allows auto-creation. Nothing
   * is sent before that, because each failed attempt would duplicate the results for other topics.
   */
  async #awaitTarget(topic: string): Promise<void> {
    const { client, persist, watch } = this.#options
    if (watch.has(topic)) await persist('producing', () => watch.check())
    else await persist('producing', () => client.topic(topic, true))
    this.#targets.add(topic)
  }

  async #open(planned: PlannedTask): Promise<Running> {
    await this.#drop(planned.id)
    const { names, client, consumer, codecs, prepare } = this.#options
    // Open the output first, so that with exactly-once processing the previous owner is fenced
    // before the state is restored.
    const writer = await this.#options.openWriter(planned.id)
    const replicas = new Map<string, Replica>()
    const outbox = new Outbox({
      names,
      watch: this.#options.watch,
      partition: planned.partition,
      stores: this.#options.topology.storesDownstreamFirst(planned.part),
      createBuffer: (topic) => writer.createBuffer(topic),
      changing: (store) => replicas.get(store)?.change(),
    })
    let active: ActiveTask
    try {
      for (const builder of planned.part.stores) {
        const { name } = builder
        const extent = await fetchTopicOffsets(client, names.changelog(name), planned.partition)
        this.#options.replicas.requireKind(builder, planned.partition, extent)
        const replica = this.#options.replicas.take(name, planned.partition, extent)
        replica.serve(builder)
        replicas.set(name, replica)
      }
      const task = this.#newTask(planned, outbox, replicas)
      active = new ActiveTask({ planned, task, names, client, consumer, codecs, prepare, replicas })
      await active.open()
    } catch (error) {
      await writer.close()
      throw error
    }
    const running = { active, outbox, writer, isVerified: false, isBehind: false }
    this.#tasks.set(planned.id, running)
    return running
  }

  #newTask(planned: PlannedTask, outbox: Outbox, replicas: ReadonlyMap<string, Replica>): Task {
    const { topology, clock, cache, isExactlyOnce, globalStores, unreadable, failed } =
      this.#options
    const { part, partition } = planned
    return new Task({
      topology,
      part,
      partition,
      now: () => clock.now(),
      after: (ms, run) => clock.at(clock.monotonic() + ms, run),
      send: (record) => outbox.add(record),
      log: (store, key, value, timestamp) =>
        outbox.changelog(store).put(binaryString(key), value, timestamp),
      changelog: (store) => outbox.changelog(store),
      cache,
      isExactlyOnce,
      entries: (store) => replicas.get(store)?.entries() ?? new MemoryEntries(),
      globalStores,
      unreadable,
      failed,
    })
  }

  /**
   * Periodically deletes processed records from repartition topics, and the local state of tasks
   * that have moved to other instances.
   */
  async #purge(): Promise<void> {
    const { client, clock, names, topology, warn } = this.#options
    if (clock.monotonic() - this.#purgedAt < PURGE_MS) return
    this.#purgedAt = clock.monotonic()
    this.#options.replicas.removeUnused()
    const own = new Set([...topology.repartitionTopics.keys()].map((name) => names.topic(name)))
    for (const { positions, partition } of this.tasks()) {
      for (const [topic, { committed }] of positions) {
        if (!own.has(topic) || committed <= 0) continue
        await purge(client, topic, partition, committed).catch((error: unknown) =>
          warn(`Cannot delete processed records of repartition topic ${topic}-${partition}`, error),
        )
      }
    }
  }
}

function isFinal(error: unknown): boolean {
  return !isRetriableError(error) && !needsAssignment(error)
}
