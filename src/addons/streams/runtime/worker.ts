// The tasks of one instance: opens and closes them as the group says, gives them their records, and
// delivers what they send together with the offsets of what they read. Its caller does one thing at
// a time: `open`, a poll of the consumer, `work`.
import { minOf } from '../../../../base/arrays.ts'
import type { Clock } from '../../../../base/clock.ts'
import type { Codecs } from '../../../../protocol/records/index.ts'
import {
  type Client,
  type Consumer,
  isPassing,
  type Polled,
  type TopicPartition,
} from '../../../client/index.ts'
import type { ErrorPolicy } from '../failure-policy.ts'
import { MemoryEntries } from '../state/entries.ts'
import type { StateStore } from '../state/state-store.ts'
import { Task } from '../task.ts'
import type { Topology } from '../topology.ts'
import { ActiveTask } from './active-task.ts'
import { needsAssignment } from './failures.ts'
import { Outbox } from './outbox.ts'
import type { OpenOutlet, Outlet } from './outlets.ts'
import type { Names, PlannedTask } from './plan.ts'
import type { Planner } from './planner.ts'
import type { Prepare } from './preparation.ts'
import { extentOf, type Replica, type Replicas } from './replicas.ts'
import type { Standbys } from './standbys.ts'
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
  readonly openOutlet: OpenOutlet
  readonly prepare: Prepare
  readonly replicas: Replicas
  readonly standbys: Standbys
  readonly watch: TopicWatch
  /** The tasks whose state the group wants this instance to keep ready. */
  readonly standbyTasks: () => readonly string[]
  /** Tries again while it is the cluster that fails. */
  readonly persist: <T>(what: string, work: () => Promise<T>) => Promise<T>
  readonly warn: (message: string, error: unknown) => void
}

/** A task that is open, and the way of its output. */
interface Running {
  readonly active: ActiveTask
  readonly outbox: Outbox
  readonly outlet: Outlet
  /** False after a rebalance: the task has to show that nobody else had it meanwhile. */
  isProven: boolean
  /** After a failed commit or slow asynchronous functions: offsets or queued records are left. */
  isBehind: boolean
}

/** After so many bytes a task's output is flushed, also in the middle of a batch. */
const FLUSH_BYTES = 4 * 1024 * 1024
/** While so many records wait for those of another topic, no more of theirs are fetched. */
const MOST_WAITING = 10_000
/** A task takes records for so long. Then it commits, and the group gets its turn. No heartbeat
 * leaves while functions compute, so for that all tasks share this time. */
const BATCH_MS = 1000
const PURGE_MS = 30_000

export class Worker {
  readonly #options: WorkerOptions
  readonly #tasks = new Map<string, Running>()
  /** What the group has given to this instance; a task of these may have to be opened anew.
   * Undefined from the start of a rebalance until `open` has looked at its result. */
  #assigned: readonly PlannedTask[] | undefined
  /** Topics that are known to exist. */
  readonly #targets = new Set<string>()
  #purgedAt: number

  constructor(options: WorkerOptions) {
    this.#options = options
    this.#purgedAt = options.clock.monotonic()
  }

  /** Tasks that are open. */
  owned(): string[] {
    return [...this.#tasks.keys()]
  }

  tasks(): ActiveTask[] {
    return Array.from(this.#tasks.values(), ({ active }) => active)
  }

  /** The consumer gives its partitions up. The tasks keep their state: most will stay. */
  suspend(): void {
    this.#assigned = undefined
    for (const task of this.#tasks.values()) task.isProven = false
  }

  /** Opens the consumer's tasks that are not open, after a rebalance or a failure, and moves the
   * consumer to their places. False when it has left some out because the group is changing. */
  async open(): Promise<boolean> {
    const { consumer, watch } = this.#options
    if (!consumer.isSettled()) return false
    const isOpen = ({ id }: PlannedTask) => this.#tasks.get(id)?.isProven === true
    if (this.#assigned?.every(isOpen) === true) return true
    await watch.check()
    this.#assigned ??= await this.#takeAssignment()
    for (const planned of this.#assigned) {
      const known = this.#tasks.get(planned.id)
      if (known?.isProven === true) continue
      // Opening a task fences whoever has it by now.
      if (!consumer.isSettled()) return false
      // With a topic that has grown or that matches a pattern, its task may read others.
      const fits = known?.active.topics.join() === planned.topics.join()
      const task = fits && (await known.active.isCurrent()) ? known : await this.#open(planned)
      const { partition, places } = task.active
      for (const [topic, { next }] of places) consumer.seek({ topic, partition }, next)
      task.isProven = true
      this.#throttle(task)
      await this.#flush(task)
    }
    return true
  }

  async #takeAssignment(): Promise<PlannedTask[]> {
    const { planner, consumer, replicas, standbys, standbyTasks } = this.#options
    // Another member may have seen new partitions first.
    const { tasks } = await planner.refresh()
    const mine = new Set(
      consumer.assignment().map(({ topic, partition }) => `${topic} ${partition}`),
    )
    const assigned = [...tasks.values()].flatMap((task) => {
      const topics = task.topics.filter((topic) => mine.has(`${topic} ${task.partition}`))
      // The member that has assigned did not know them all yet.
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
      if (task.active.partition === partition && task.active.places.has(topic)) return task
    }
    return undefined
  }

  /** Takes the records of a poll in, runs the punctuators that are due, and does what can be done.
   * Records of a task that is not open are dropped: `open` moves the consumer back. */
  async work(polled: readonly Polled[]): Promise<void> {
    const { persist, watch } = this.#options
    if (polled.some((one) => this.#taskOf(one)?.active.isContinuedBy(one) === false)) {
      await persist('reading', () => watch.check())
    }
    for (const one of polled) {
      const task = this.#taskOf(one)
      await task?.active.prepare(one)
      if (task?.isProven === true) this.#receive(task.active, one)
    }
    const proven = [...this.#tasks.values()].filter(({ isProven }) => isProven)
    const shareMs = BATCH_MS / proven.length
    // Tasks wait for the cluster side by side. All have ended before a failure is thrown.
    const ends = await Promise.allSettled(proven.map((task) => this.#run(task, shareMs)))
    const failures = ends.flatMap((end): unknown[] =>
      end.status === 'rejected' ? [end.reason] : [],
    )
    if (failures.some(needsAssignment)) this.#options.consumer.rejoin()
    if (failures.length > 0) throw failures.find(isFinal) ?? failures[0]
    await this.#purge()
  }

  #receive(task: ActiveTask, polled: Polled): void {
    const { topic, partition, fromOffset } = polled
    const expected = task.places.get(topic)!.next
    if (fromOffset > expected) {
      const what = `records ${expected} to ${fromOffset - 1} of ${topic}-${partition} are gone`
      this.#options.warn(`${what}: retention was quicker than the application`, null)
    } else if (fromOffset < expected) {
      const what = `${topic}-${partition} ends before offset ${expected}`
      this.#options.warn(`${what}: it is read from offset ${fromOffset} on`, null)
    }
    task.add(polled)
  }

  /** The wall time at which `work` has something to do without records. */
  nextWork(): number {
    const proven = [...this.#tasks.values()].filter(({ isProven }) => isProven)
    if (proven.some(({ isBehind }) => isBehind)) return 0
    return minOf(proven.map(({ active }) => active.task.nextPunctuation()))
  }

  /** Deliveries under way reject. */
  async close(): Promise<void> {
    await Promise.all(this.owned().map((id) => this.#drop(id)))
  }

  async #drop(id: string): Promise<void> {
    const task = this.#tasks.get(id)
    this.#tasks.delete(id)
    task?.active.task.close()
    await task?.outlet.close()
  }

  async #run(task: Running, shareMs: number): Promise<void> {
    const { clock } = this.#options
    const { active } = task
    if (active.task.nextPunctuation() <= clock.now()) active.task.punctuate()
    const deadline = clock.monotonic() + BATCH_MS
    let end
    do {
      end = await this.#process(task, deadline, shareMs)
      await this.#flush(task)
    } while (end === 'large')
    task.isBehind = end === 'slow'
    this.#throttle(task)
  }

  /** Processes the records of one commit: none of them waits any more. Says why it ends there. */
  async #process(
    { active, outbox }: Running,
    deadline: number,
    shareMs: number,
  ): Promise<'all' | 'large' | 'slow'> {
    const { clock } = this.#options
    const { task } = active
    let end: 'all' | 'large' | 'slow' | null = null
    while (end === null || task.isWaiting()) {
      const computesUntil = clock.monotonic() + shareMs
      while (end === null && !task.isFull()) {
        if (outbox.bytes >= FLUSH_BYTES) end = 'large'
        else if (!active.process()) end = 'all'
        else if (clock.monotonic() > computesUntil) end = 'slow'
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
      if (active.waiting(topic) > (isBehind ? 0 : MOST_WAITING)) consumer.pause(partition)
      else consumer.resume(partition)
    }
  }

  async #flush(task: Running): Promise<void> {
    const { active, outbox, outlet } = task
    const { partition } = active
    const { results, changes } = outbox.take()
    const records = results.concat(changes)
    const metadata = active.observedTimes()
    const offsets = Array.from(active.progress(), ([topic, offset]) => ({
      topic,
      partition,
      offset,
      metadata,
    }))
    if (records.length === 0 && offsets.length === 0) return
    let isWritten = false
    const wrote = (ends: ReadonlyMap<string, number>): void => {
      isWritten = true
      for (const [topic, end] of ends) active.wrote(topic, end)
    }
    try {
      for (const { topic } of records) if (!this.#targets.has(topic)) await this.#awaitTarget(topic)
      await outlet.deliver({ results, changes, offsets, wrote })
    } catch (error) {
      // The next flush of this task would commit offsets behind results that are missing.
      if (!isWritten) await this.#drop(active.id)
      task.isBehind = true
      this.#targets.clear()
      throw error
    }
    for (const { topic, offset } of offsets) active.committed(topic, offset)
    // A timer of the user's may have written to a store meanwhile.
    if (outbox.bytes === 0 && this.#tasks.get(active.id) === task) active.settle()
    await active.drained()
  }

  /** Creates the topic where the cluster does that for producers. Nothing is sent before it exists:
   * each attempt would repeat the results for other topics. */
  async #awaitTarget(topic: string): Promise<void> {
    const { client, persist, watch } = this.#options
    if (watch.has(topic)) await persist('producing', () => watch.check())
    else await persist('producing', () => client.topic(topic, true))
    this.#targets.add(topic)
  }

  async #open(planned: PlannedTask): Promise<Running> {
    await this.#drop(planned.id)
    const { names, client, consumer, codecs, prepare } = this.#options
    const outbox = new Outbox(this.#options.watch)
    // Whoever had the task before can write no more when its state is read.
    const outlet = await this.#options.openOutlet(planned.id)
    let active: ActiveTask
    try {
      const replicas = new Map<string, Replica>()
      for (const builder of planned.part.stores) {
        const { name } = builder
        const extent = await extentOf(client, names.changelog(name), planned.partition)
        this.#options.replicas.requireKind(builder, planned.partition, extent)
        const replica = this.#options.replicas.take(name, planned.partition, extent)
        replica.serve(builder)
        replicas.set(name, replica)
      }
      const task = this.#newTask(planned, outbox, replicas)
      active = new ActiveTask({ planned, task, names, client, consumer, codecs, prepare, replicas })
      await active.open()
    } catch (error) {
      await outlet.close()
      throw error
    }
    const running = { active, outbox, outlet, isProven: false, isBehind: false }
    this.#tasks.set(planned.id, running)
    return running
  }

  #newTask(planned: PlannedTask, outbox: Outbox, replicas: ReadonlyMap<string, Replica>): Task {
    const { topology, clock, names, globalStores, unreadable, failed } = this.#options
    const { part, partition } = planned
    return new Task({
      topology,
      part,
      partition,
      now: () => clock.now(),
      after: (ms, run) => clock.at(clock.monotonic() + ms, run),
      send: (record) => outbox.add(names.topic(record.topic), record),
      log: (store, key, value, timestamp) => {
        replicas.get(store)?.change()
        const topic = names.changelog(store)
        outbox.change({ topic, partition, key, value, timestamp, headers: [] })
      },
      entries: (store) => replicas.get(store)?.entries() ?? new MemoryEntries(),
      globalStores,
      unreadable,
      failed,
    })
  }

  /** What was processed of the application's own topics is deleted now and then, and so is state
   * that has moved away. */
  async #purge(): Promise<void> {
    const { client, clock, names, topology, warn } = this.#options
    if (clock.monotonic() - this.#purgedAt < PURGE_MS) return
    this.#purgedAt = clock.monotonic()
    this.#options.replicas.removeUnused()
    const own = new Set([...topology.repartitionTopics.keys()].map((name) => names.topic(name)))
    for (const { places, partition } of this.tasks()) {
      for (const [topic, { committed }] of places) {
        if (!own.has(topic) || committed <= 0) continue
        await purge(client, topic, partition, committed).catch((error: unknown) =>
          warn(`processed records of ${topic}-${partition} were not deleted`, error),
        )
      }
    }
  }
}

function isFinal(error: unknown): boolean {
  return !isPassing(error) && !needsAssignment(error)
}
