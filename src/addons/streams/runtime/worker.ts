// Runs the tasks of one instance. Opens and closes them according to the group's assignment, passes
// them their records, and decides when they commit. The caller must not overlap the three steps:
// `open`, polling the consumer, and `work`.
import { minOf } from '../../../../base/arrays.ts'
import type { Clock } from '../../../../base/clock.ts'
import { getOrCreate } from '../../../../base/maps.ts'
import type { Warnings } from '../../../../base/warnings.ts'
import { binaryString } from '../../../../protocol/records/binary.ts'
import type { Codecs } from '../../../../protocol/records/index.ts'
import {
  type Client,
  type Consumer,
  isRetriableError,
  type PolledPartition,
  type RecordBuffer,
  type TopicPartition,
} from '../../../client/index.ts'
import { isStreamsError } from '../errors.ts'
import { deadLetterTime, type ErrorPolicy } from '../failure-policy.ts'
import type { CacheBudget } from '../cache-budget.ts'
import type { RecordCounts } from '../record-counts.ts'
import type { SchemaWatch } from '../schema-watch.ts'
import { MemoryEntries } from '../state/entries.ts'
import type { StateStore } from '../state/state-store.ts'
import { Task } from '../task.ts'
import type { Topology } from '../topology.ts'
import { ActiveTask } from './active-task.ts'
import { checksumOf, type Layout } from './commit-metadata.ts'
import { type Dependencies, dependenciesOf } from './dependencies.ts'
import type { DropWarnings } from './drop-warnings.ts'
import type { EventClock } from './event-clock.ts'
import { needsAssignment } from './failures.ts'
import { layoutOf } from '../checks/last-run/layout.ts'
import { Outbox } from './outbox.ts'
import { OutputRetention } from './output-retention.ts'
import type { OutputWriter } from './output-writers.ts'
import { allTopicsOf, type Names, type PlannedTask } from './plan.ts'
import type { Planner } from './planner.ts'
import type { Prepare } from './preparation.ts'
import { fetchTopicOffsets, type Replica, type Replicas } from './replicas.ts'
import { SplitKeys } from './split-keys.ts'
import type { StallMonitor } from './stall-monitor.ts'
import type { Standbys } from './standbys.ts'
import { FLUSH_BYTES, type OpenTask, TaskGroup } from './task-group.ts'
import type { TopicWatch } from './topic-watch.ts'
import { purge, requireOutputTopic } from './topics.ts'
import { requireNoOpenTransaction } from './transactions.ts'
import { requestWait, restoreWait, type Wait, writeWaitId } from './waits.ts'
import { Watermarks } from './watermarks.ts'

export interface WorkerOptions {
  readonly topology: Topology
  readonly planner: Planner
  readonly names: Names
  readonly client: Client
  readonly consumer: Consumer
  readonly codecs: Codecs
  readonly clock: Clock
  readonly eventClock: EventClock
  readonly globalStores: ReadonlyMap<string, StateStore>
  readonly unreadable: ErrorPolicy
  readonly failed: ErrorPolicy
  /** The memory for the record caches of all tasks. Undefined if the cache is off. */
  readonly cache: CacheBudget | undefined
  readonly isExactlyOnce: boolean
  readonly writer: OutputWriter
  readonly prepare: Prepare
  readonly replicas: Replicas
  readonly standbys: Standbys
  readonly watch: TopicWatch
  readonly schemas: SchemaWatch
  readonly monitor: StallMonitor
  readonly warnings: Warnings
  readonly drops: DropWarnings
  readonly counts: RecordCounts
  /** Returns the standby tasks that the group has assigned to this instance. */
  readonly standbyTasks: () => readonly string[]
  /** Rejects if the stores and the committed offsets no longer fit together. */
  readonly checkState: () => Promise<void>
  /** Retries an operation on retriable errors. */
  readonly persist: <T>(work: () => Promise<T>) => Promise<T>
  readonly warn: (message: string, error: unknown) => void
}

/** While more input is waiting, the work of several polls is committed together, for this long. */
const COMMIT_MS = 100
/** Replaces COMMIT_MS if the record cache is on, because each commit empties the cache. */
const CACHED_COMMIT_MS = 1000
const PURGE_MS = 30_000
/** How often an idle instance with future timestamps looks for an advance of a fixture's clock. */
const CLOCK_CHECK_MS = 100

export class Worker {
  readonly #options: WorkerOptions
  readonly #tasks = new Map<string, OpenTask>()
  /** By sub-topology ID if its tasks run together, and otherwise by task ID. */
  readonly #groups = new Map<number | string, TaskGroup>()
  readonly #splitKeys: SplitKeys
  readonly #outputRetention: OutputRetention
  readonly #layouts = new Map<string, Layout>()
  readonly #dependencies: readonly Dependencies[]
  readonly #watermarks: Watermarks
  /**
   * The tasks assigned to this instance, some of which may need to be reopened. Undefined from the
   * start of a rebalance until `open` has read its result.
   */
  #assigned: readonly PlannedTask[] | undefined
  /** The groups of the last assignment. A failed delivery remains a wait while its group stays. */
  #assignedKeys = new Set<number | string>()
  /** The output topics that are known to exist. */
  readonly #knownOutputTopics = new Set<string>()
  #purgedAt: number
  /** The number of successful calls of `work`. */
  #round = 0

  constructor(options: WorkerOptions) {
    this.#options = options
    this.#splitKeys = new SplitKeys(options)
    this.#outputRetention = new OutputRetention(options)
    this.#dependencies = dependenciesOf(options.topology)
    this.#watermarks = new Watermarks(options, this.#dependencies)
    this.#purgedAt = options.clock.monotonic()
  }

  /** Returns the IDs of the open tasks. */
  owned(): string[] {
    return [...this.#tasks.keys()]
  }

  tasks(): ActiveTask[] {
    return Array.from(this.#tasks.values(), ({ active }) => active)
  }

  waits(): Wait[] {
    const calls = [...this.#groups.values()].flatMap((group) => group.callWaits())
    return [...calls, ...this.#watermarks.waits(this.tasks())]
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
    const { consumer, drops, monitor, planner, watch, writer } = this.#options
    if (!consumer.isSettled()) return false
    if (this.#isOpen()) return true
    monitor.begin(restoreWait(allTopicsOf(planner.plan())))
    await watch.check()
    this.#assigned ??= await this.#takeAssignment()
    const assigned = this.#assigned
    // During a rebalance a task may already have a new owner, which this would fence.
    if (!consumer.isSettled()) return false
    await writer.open(assigned.map(({ id }) => id))
    for (const planned of assigned) {
      const known = this.#tasks.get(planned.id)
      if (known?.isVerified === true) continue
      if (!consumer.isSettled()) return false
      if (this.#options.isExactlyOnce) await requireNoOpenTransaction(this.#options, planned)
      // A task's input topics can change when a topic gets more partitions or a new topic matches a
      // pattern.
      const fits = known?.active.topics.join() === planned.topics.join()
      const task = fits && (await known.active.isCurrent()) ? known : await this.#open(planned)
      const { partition, positions } = task.active
      for (const [topic, { next, topicId }] of positions) {
        drops.noteTopic(topic, topicId)
        this.#options.schemas.note(topic, topicId)
        consumer.seek({ topic, partition }, next)
      }
      task.isVerified = true
    }
    await this.#splitKeys.prepare(this.tasks())
    const groups = this.#readyGroups()
    for (const group of groups) group.throttle()
    const flushes = await Promise.allSettled(groups.map((group) => group.flush()))
    for (const flush of flushes) if (flush.status === 'rejected') throw flush.reason
    return true
  }

  #isOpen(): boolean {
    return this.#assigned?.every(({ id }) => this.#tasks.get(id)?.isVerified === true) === true
  }

  /** Returns no groups until all tasks are open, because they would overtake a missing one. */
  #readyGroups(): TaskGroup[] {
    return this.#isOpen() ? [...this.#groups.values()] : []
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
      if (!assigned.some((task) => task.id === id)) this.#dropTask(id)
    }
    const keys = new Set(assigned.map((task) => this.#groupKey(task)))
    for (const key of this.#assignedKeys)
      if (!keys.has(key)) this.#options.monitor.end(writeWaitId(key))
    this.#assignedKeys = keys
    this.#watermarks.noteAssignment(assigned)
    const spare = standbyTasks()
      .flatMap((id) => tasks.get(id) ?? [])
      .filter((task) => !assigned.includes(task))
    standbys.follow(spare)
    replicas.keepOnly([...assigned, ...spare])
    return assigned
  }

  #groupKey({ id, part }: PlannedTask): number | string {
    return this.#dependencies[part.id]!.hasReaders ? part.id : id
  }

  #taskOf({ topic, partition }: TopicPartition): OpenTask | undefined {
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
    first: readonly PolledPartition[],
    pollBacklog: (timeoutMs: number) => Promise<PolledPartition[]>,
  ): Promise<void> {
    const { cache, client, clock, consumer } = this.#options
    const commitAt = clock.monotonic() + (cache === undefined ? COMMIT_MS : CACHED_COMMIT_MS)
    const failures = new Map<TaskGroup, unknown>()
    const groups = this.#readyGroups()
    // Tasks wait for the cluster concurrently. A failure is thrown only after all of them have
    // finished.
    const forEachGroup = async (step: (group: TaskGroup) => Promise<void>) => {
      const attempt = (group: TaskGroup) =>
        step(group).catch((error: unknown) => failures.set(group, error))
      await Promise.all(groups.filter((group) => !failures.has(group)).map(attempt))
    }
    for (let polled = first; ;) {
      // The next `open` rebuilds the stores, and seeks back to these records.
      if (!(await this.#distribute(polled))) return this.close()
      const isLast = polled.length === 0 || !consumer.hasBacklog()
      // Requests are sent at the end of a tick. Let the next Fetch go out before processing starts.
      if (!isLast) await client.yieldToEventLoop()
      await forEachGroup((group) => group.run(isLast ? -Infinity : commitAt))
      if (isLast) break
      // A slow Fetch must not delay the punctuators and the finished results for long.
      const timeoutMs = Math.min(COMMIT_MS, commitAt - clock.monotonic())
      const mayContinue = timeoutMs > 0 && failures.size === 0 && !this.#isOutputFull()
      polled = mayContinue ? await pollBacklog(timeoutMs) : []
      if (polled.length > 0) continue
      await forEachGroup((group) => group.flush())
      break
    }
    const errors = [...failures.values()]
    if (errors.some(needsAssignment)) consumer.rejoin()
    if (errors.length > 0) throw errors.find(isFinal) ?? errors[0]
    this.#watermarks.refresh(this.tasks())
    this.#splitKeys.refresh()
    this.#round++
    for (const group of groups) group.endRound(this.#round)
    if (!this.tasks().some((task) => task.hasInput())) this.#options.drops.caughtUp()
    await this.#purge()
  }

  #isOutputFull(): boolean {
    let bytes = 0
    for (const { outbox } of this.#tasks.values()) bytes += outbox.bytes
    return bytes >= FLUSH_BYTES
  }

  /** Queues the records. Returns false instead if a changelog was emptied. */
  async #distribute(polled: readonly PolledPartition[]): Promise<boolean> {
    const { monitor, persist, schemas, watch } = this.#options
    if (polled.some((one) => this.#taskOf(one)?.active.isContinuedBy(one) === false)) {
      const wait = requestWait(
        'to check the internal topics',
        polled.map(({ topic }) => topic),
      )
      const verify = async () => {
        await watch.check()
        return Promise.all(this.tasks().map((task) => task.verifyStores()))
      }
      if ((await monitor.during(wait, persist(verify))).includes(false)) return false
      polled = await monitor.during(wait, this.#checkRecreated(polled))
    }
    for (const { topic, topicId, records } of polled) {
      // The schemas of a new cluster may be registered later than its topics are created.
      if (records.length === 0 || !schemas.needsCheck(topic, topicId)) continue
      const check = persist(() => schemas.check(topic, topicId))
      await monitor.during(requestWait('to check the schemas', [topic]), check)
    }
    await this.#updateEventClock(polled)
    for (const fetched of polled) {
      const task = this.#taskOf(fetched)
      await task?.active.prepare(fetched)
      if (task?.isVerified === true) this.#receive(task.active, fetched)
    }
    for (const { active } of this.#tasks.values()) active.updateEnds()
    return true
  }

  async #updateEventClock(polled: readonly PolledPartition[]): Promise<void> {
    const { client, eventClock, monitor } = this.#options
    const hasTimeAfter = (now: number) =>
      this.tasks().some(({ task }) => task.deferred.times.some((ms) => ms > now)) ||
      polled.some(({ records }) => records.some(({ timestamp }) => timestamp > now))
    if (!eventClock.mayBeStale(hasTimeAfter)) return
    await monitor.during(requestWait("to read the broker's clock", []), eventClock.update(client))
  }

  /**
   * Rejects if a recreated input has records, and the stores have counted its old ones. While it is
   * empty, it is only left out, because the reset of a test cluster empties the stores next.
   */
  async #checkRecreated(polled: readonly PolledPartition[]): Promise<readonly PolledPartition[]> {
    const recreated = polled.filter((one) => {
      const position = this.#taskOf(one)?.active.positions.get(one.topic)
      return position !== undefined && position.topicId !== one.topicId
    })
    try {
      if (recreated.length > 0) await this.#options.checkState()
      return polled
    } catch (error) {
      const hasRecords = recreated.some(({ records }) => records.length > 0)
      if (hasRecords || !isStreamsError(error, 'CHANGED')) throw error
      return polled.filter((one) => !recreated.includes(one))
    }
  }

  #receive(task: ActiveTask, polled: PolledPartition): void {
    const { topic, topicId, partition, fromOffset: offset } = polled
    const { next, topicId: knownId } = task.positions.get(topic)!
    const expected = topicId === knownId ? next : 0
    if (topicId !== knownId) this.#options.drops.noteTopic(topic, topicId)
    if (offset !== expected) this.#options.drops.jumped({ topic, partition, offset }, expected)
    task.add(polled)
  }

  /** Returns the wall-clock time at which `work` must be called even if no records arrive. */
  nextWork(): number {
    const times = this.#readyGroups().map((group) => group.nextWork())
    if (times.length === 0) return Infinity
    const { clock, eventClock } = this.#options
    const hasDeferred = this.tasks().some(({ task }) => task.deferred.times.length > 0)
    if (hasDeferred && eventClock.mayBeFixture) times.push(clock.now() + CLOCK_CHECK_MS)
    return minOf(times, this.#splitKeys.nextWork())
  }

  /** Closes all tasks. Deliveries in progress reject. */
  async close(): Promise<void> {
    for (const id of this.owned()) this.#dropTask(id)
    await this.#options.writer.close()
  }

  #dropTask(id: string): void {
    const task = this.#tasks.get(id)
    this.#tasks.delete(id)
    if (task === undefined) return
    task.group.remove(task)
    for (const [key, group] of this.#groups) if (group.isEmpty) this.#groups.delete(key)
    task.outbox.close()
    task.active.task.close()
  }

  /**
   * Waits until an output topic exists, and creates it if the cluster allows auto-creation. Nothing
   * is sent before that, because each failed attempt would duplicate the results for other topics.
   */
  async #awaitTarget(topic: string): Promise<void> {
    if (this.#knownOutputTopics.has(topic)) return
    const { client, persist, watch } = this.#options
    if (watch.has(topic)) await persist(() => watch.check())
    else await persist(() => requireOutputTopic(client, topic))
    this.#knownOutputTopics.add(topic)
  }

  async #open(planned: PlannedTask): Promise<OpenTask> {
    this.#dropTask(planned.id)
    const { names, client, planner, writer } = this.#options
    const groupKey = this.#groupKey(planned)
    const group = this.#groups.get(groupKey) ?? this.#newGroup(planned)
    const replicas = new Map<string, Replica>()
    const outbox = new Outbox({
      names,
      watch: this.#options.watch,
      partition: planned.partition,
      stores: this.#options.topology.storesDownstreamFirst(planned.part),
      shared: group.output,
      createBuffer: (topic) => writer.createBuffer(topic),
      changing: (store) => replicas.get(store)?.change(),
      oldestKept: (topic) => client.clock.now() - planner.retentionMs(topic),
    })
    let active: ActiveTask
    try {
      for (const builder of planned.part.stores) {
        const { name } = builder
        const extent = await fetchTopicOffsets(client, names.changelog(name), planned.partition)
        this.#options.replicas.requireKind(builder, planned.partition, extent)
        const take = () => this.#options.replicas.take(name, planned.partition, extent)
        await take().verify(this.#options, names.changelog(name))
        const replica = take()
        replica.serve(builder)
        replicas.set(name, replica)
      }
      const task = this.#newTask(planned, { outbox, group }, replicas)
      outbox.task = task
      const stores = this.#options.topology.stores().map(({ name }) => checksumOf(name))
      const describeInput = (topic: string) => ({
        stores,
        layout: getOrCreate(this.#layouts, topic, () => layoutOf(this.#options, topic)),
      })
      const parts = { planned, task, replicas, describeInput, watermarks: this.#watermarks }
      const firstUncommitted = (topic: string) => this.#firstUncommitted(topic)
      active = new ActiveTask({ ...this.#options, ...parts, firstUncommitted })
      await active.open()
    } catch (error) {
      outbox.close()
      throw error
    }
    const opened = { active, outbox, group, isVerified: false }
    this.#tasks.set(planned.id, opened)
    this.#groups.set(groupKey, group)
    group.add(opened)
    return opened
  }

  #firstUncommitted(topic: string): number {
    const tasks = this.tasks().filter(
      ({ positions }) => (positions.get(topic)?.committed ?? -1) >= 0,
    )
    const committed = new Set(tasks.map(({ partition }) => partition))
    let partition = 0
    while (committed.has(partition)) partition++
    return partition
  }

  #newGroup(planned: PlannedTask): TaskGroup {
    const { client, consumer, clock, monitor } = this.#options
    const { writers } = this.#dependencies[planned.part.id]!
    return new TaskGroup({
      key: this.#groupKey(planned),
      monitor,
      rejections: this.#options,
      writer: this.#options.writer,
      client,
      consumer,
      clock,
      upstream: () => writers.flatMap((id) => this.#groups.get(id) ?? []),
      checkKeys: () => this.#splitKeys.check(),
      groupCount: () => this.#groups.size,
      awaitTopic: (topic) => this.#awaitTarget(topic),
      checkResults: (results) => this.#outputRetention.check(results),
      wrote: (results) => this.#notifyReaders(results),
      failed: (lost) => {
        this.#knownOutputTopics.clear()
        // Their next flush would commit offsets past results that were never written.
        for (const { active } of lost) this.#dropTask(active.id)
      },
    })
  }

  /** Notifies the tasks that read these records, because the consumer may not know of them yet. */
  #notifyReaders(results: RecordBuffer): void {
    for (const { active } of this.#tasks.values()) {
      const end = results.endOffset(active.partition)
      if (end > 0) active.expect(results.topic, end)
    }
  }

  #newTask(
    planned: PlannedTask,
    { outbox, group }: Pick<OpenTask, 'outbox' | 'group'>,
    replicas: ReadonlyMap<string, Replica>,
  ): Task {
    const { clock } = this.#options
    const { part, partition } = planned
    return new Task({
      ...this.#options,
      part,
      partition,
      now: () => clock.now(),
      after: (ms, run) => clock.at(clock.monotonic() + ms, run),
      send: (record) => outbox.add(record),
      sendDeadLetter: (record, source) => {
        const timestamp = deadLetterTime(record.timestamp, clock.now())
        outbox.addDeadLetter({ ...record, timestamp }, source)
      },
      log: (store, key, value, timestamp) =>
        outbox.changelog(store).put(binaryString(key), value, timestamp),
      changelog: (store) => outbox.changelog(store),
      keys: this.#splitKeys.watchesOf(planned),
      asyncQueues: group.asyncQueues,
      entries: (store) => replicas.get(store)?.entries() ?? new MemoryEntries(),
    })
  }

  /**
   * Periodically deletes processed records from repartition topics, and the local state of tasks
   * that have moved to other instances.
   */
  async #purge(): Promise<void> {
    const { client, clock, monitor, names, topology, warn } = this.#options
    if (clock.monotonic() - this.#purgedAt < PURGE_MS) return
    this.#purgedAt = clock.monotonic()
    this.#options.replicas.removeUnused()
    const own = new Set([...topology.repartitionTopics.keys()].map((name) => names.topic(name)))
    for (const { positions, partition } of this.tasks()) {
      for (const [topic, { committed }] of positions) {
        if (!own.has(topic) || committed <= 0) continue
        const what = `delete processed records of repartition topic ${topic}`
        await monitor
          .during(requestWait(`to ${what}`, [topic]), purge(client, topic, partition, committed))
          .catch((error: unknown) => isRetriableError(error) || warn(`Cannot ${what}`, error))
      }
    }
  }
}

function isFinal(error: unknown): boolean {
  return !isRetriableError(error) && !needsAssignment(error)
}
