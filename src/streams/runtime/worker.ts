// The tasks of one instance: opens and closes them as the group says, gives them their records, and
// delivers what they send together with the offsets of what they read.
import type { Clock } from '../../../base/clock.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { type Client, EARLIEST, listOffsets } from '../../client/index.ts'
import type { RawRecord } from '../record-queue.ts'
import type { StateStore } from '../state/state-store.ts'
import { type ErrorPolicy, Task } from '../task.ts'
import type { Topology } from '../topology.ts'
import { ActiveTask } from './active-task.ts'
import { isFenced } from './failures.ts'
import { Outbox } from './outbox.ts'
import type { OpenOutlet, Outlet } from './outlets.ts'
import type { Names, Plan, PlannedTask } from './plan.ts'
import { purge } from './topics.ts'

export interface TopicPartitionOffset {
  readonly topic: string
  readonly partition: number
  readonly offset: number
}

export interface WorkerOptions {
  readonly topology: Topology
  readonly plan: Plan
  readonly names: Names
  readonly client: Client
  readonly clock: Clock
  readonly group: string
  readonly globalStores: ReadonlyMap<string, StateStore>
  readonly unreadable: ErrorPolicy
  readonly failed: ErrorPolicy
  readonly openOutlet: OpenOutlet
  readonly warn: (message: string, error: unknown) => void
}

export interface Received {
  readonly topic: string
  readonly partition: number
  readonly records: readonly RawRecord[]
  /** The offset that was asked for. */
  readonly from: number
  /** The offset behind all that was received, control records too. */
  readonly next: number
  /** The end of the partition at that time. */
  readonly end: number
}

/** After so many bytes a task's output is flushed, also in the middle of a batch. */
const FLUSH_BYTES = 4 * 1024 * 1024
const PURGE_MS = 30_000

export class Worker {
  readonly #options: WorkerOptions
  #plan: Plan
  readonly #tasks = new Map<string, ActiveTask>()
  /** By task. */
  readonly #outlets = new Map<string, Outlet>()
  /** What the group has given to this instance; a task of these may have to be opened anew. */
  #assigned: ReadonlySet<string> = new Set()
  readonly #outbox = new Outbox()
  readonly #codecs = new Codecs()
  /** Tasks that have to show that nobody else had them meanwhile. */
  readonly #unproven = new Set<string>()
  /** By task: the error with which its producer was fenced. Opening the task before the group has
   * confirmed it would fence its new owner. */
  readonly #fenced = new Map<string, unknown>()
  /** By 'topic partition': the offset behind all that the consumer has handed over. It does not go
   * back when a task is opened anew. */
  readonly #handedOver = new Map<string, number>()
  #purgedAt: number

  constructor(options: WorkerOptions) {
    this.#options = options
    this.#plan = options.plan
    this.#purgedAt = options.clock.monotonic()
  }

  /** Tasks whose state is here. */
  owned(): string[] {
    return [...this.#tasks.keys()]
  }

  tasks(): IterableIterator<ActiveTask> {
    return this.#tasks.values()
  }

  /** The group has settled: these tasks are this instance's, the others are not any more. */
  async assign(plan: Plan, ids: readonly string[]): Promise<void> {
    this.#plan = plan
    this.#assigned = new Set(ids)
    // After a rebalance the consumer begins at the committed offsets.
    this.#handedOver.clear()
    this.#fenced.clear()
    for (const id of this.#tasks.keys()) if (!ids.includes(id)) await this.#drop(id)
    for (const id of this.#tasks.keys()) this.#unproven.add(id)
    for (const id of ids) await this.#task(this.#plan.tasks.get(id)!)
  }

  hasFenced(): boolean {
    return this.#fenced.size > 0
  }

  /** The group has not changed, so no other instance has the fenced tasks: their transactions timed
   * out. */
  confirm(): void {
    this.#fenced.clear()
  }

  async close(): Promise<void> {
    for (const id of this.#tasks.keys()) await this.#drop(id)
  }

  async #drop(id: string): Promise<void> {
    this.#tasks.delete(id)
    const outlet = this.#outlets.get(id)
    this.#outlets.delete(id)
    await outlet?.close()
  }

  /** Takes a batch in and does what can be done. Returns an offset when the next one has to begin
   * there: kafkajs can deliver a batch that it fetched before the group changed. */
  async receive(received: Received): Promise<number | null> {
    const { topic, partition, records, from, next, end } = received
    const planned = this.#plannedFor(topic, partition)
    if (planned === undefined || !this.#assigned.has(planned.id)) return null
    if (this.#fenced.has(planned.id)) throw this.#fenced.get(planned.id)
    const task = await this.#task(planned)
    const expected = task.places.get(topic)!.next
    if (from > expected) {
      const starts = await listOffsets(this.#options.client, topic, [partition], EARLIEST)
      const start = starts.get(partition) ?? 0
      if (start < from) return Math.max(start, expected)
      const what = `records ${expected} to ${start - 1} of ${topic}-${partition} are gone`
      this.#options.warn(`${what}: retention was quicker than the application`, null)
    }
    task.add(topic, records, next, end)
    await this.#work(task)
    this.#handedOver.set(`${topic} ${partition}`, next)
    return null
  }

  /** Only markers of transactions stand before `next`: nothing is to be waited for there. */
  async pass(topic: string, partition: number, next: number): Promise<void> {
    const planned = this.#plannedFor(topic, partition)
    if (planned === undefined || !this.#assigned.has(planned.id)) return
    const place = `${topic} ${partition}`
    // The first batch may have been fetched before the group changed, behind uncommitted records.
    if (!this.#handedOver.has(place) && !this.#fenced.has(planned.id)) {
      await (await this.#task(planned)).catchUp(topic, next)
    }
    this.#handedOver.set(place, next)
    if (this.#fenced.has(planned.id)) return
    const task = await this.#task(planned)
    task.add(topic, [], next, next)
    await this.#work(task)
  }

  #plannedFor(topic: string, partition: number): PlannedTask | undefined {
    return [...this.#plan.tasks.values()].find(
      (each) => each.partition === partition && each.topics.includes(topic),
    )
  }

  /** Runs the punctuators that are due, and whatever can be processed. Opens the tasks anew that a
   * failure has closed: their topics may be silent. */
  async punctuate(): Promise<void> {
    for (const id of this.#assigned) {
      if (this.#fenced.has(id)) continue
      const task = await this.#task(this.#plan.tasks.get(id)!)
      task.task.punctuate()
      await this.#work(task)
    }
    await this.#purge()
  }

  nextPunctuation(): number {
    return Math.min(
      Infinity,
      ...Array.from(this.#tasks.values(), ({ task }) => task.nextPunctuation()),
    )
  }

  async #work(task: ActiveTask): Promise<void> {
    let isMore = true
    while (isMore) {
      while (this.#outbox.bytes < FLUSH_BYTES && (isMore = task.process()));
      await this.#flush(task)
    }
  }

  async #flush(task: ActiveTask): Promise<void> {
    const { partition } = task
    const requests = this.#outbox.take()
    const offsets = Array.from(task.progress(), ([topic, offset]) => ({ topic, partition, offset }))
    if (requests.length === 0 && offsets.length === 0) return
    let isWritten = false
    const wrote = (ends: readonly TopicPartitionOffset[]): void => {
      isWritten = true
      for (const end of ends) if (end.partition === partition) task.wrote(end.topic, end.offset)
    }
    try {
      await this.#outlets.get(task.id)!.deliver({ requests, offsets, wrote })
    } catch (error) {
      if (isFenced(error)) this.#fenced.set(task.id, error)
      // The next flush of this task would commit offsets behind results that are missing.
      if (!isWritten) await this.#drop(task.id)
      throw error
    }
    for (const { topic, offset } of offsets) task.committed(topic, offset)
  }

  async #task(planned: PlannedTask): Promise<ActiveTask> {
    const found = this.#tasks.get(planned.id)
    // With a topic that has grown its task may read one more.
    const known = found?.topics.length === planned.topics.length ? found : undefined
    const isCurrent =
      known !== undefined && (!this.#unproven.has(planned.id) || (await known.isCurrent()))
    // Only after the answer: a question that failed has proven nothing.
    this.#unproven.delete(planned.id)
    if (isCurrent) return known
    await this.#drop(planned.id)
    // Whoever had the task before can write no more when its state is read.
    this.#outlets.set(planned.id, await this.#options.openOutlet(planned.id))
    const { topology, clock, names, client, group, globalStores } = this.#options
    const { part, partition } = planned
    const task = new Task({
      topology,
      part,
      partition,
      now: () => clock.now(),
      send: (record) => this.#outbox.add({ ...record, topic: names.topic(record.topic) }),
      log: (store, key, value, timestamp) => {
        const topic = names.changelog(store)
        this.#outbox.change({ topic, partition, key, value, timestamp, headers: [] })
      },
      globalStores,
      unreadable: this.#options.unreadable,
      failed: this.#options.failed,
    })
    const active = new ActiveTask({ planned, task, names, client, codecs: this.#codecs, group })
    await active.open()
    for (const topic of active.topics) {
      await active.catchUp(topic, this.#handedOver.get(`${topic} ${partition}`) ?? 0)
    }
    this.#tasks.set(planned.id, active)
    return active
  }

  /** What was processed of the application's own topics is deleted now and then. */
  async #purge(): Promise<void> {
    const { client, clock, names, topology, warn } = this.#options
    if (clock.monotonic() - this.#purgedAt < PURGE_MS) return
    this.#purgedAt = clock.monotonic()
    const own = new Set([...topology.repartitionTopics.keys()].map((name) => names.topic(name)))
    for (const { places, partition } of this.#tasks.values()) {
      for (const [topic, { committed }] of places) {
        if (!own.has(topic) || committed === 0) continue
        await purge(client, topic, partition, committed).catch((error: unknown) =>
          warn(`processed records of ${topic}-${partition} were not deleted`, error),
        )
      }
    }
  }
}
