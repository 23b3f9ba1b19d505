// A task on a cluster: its stores, restored from their changelogs, and its place in each topic.
// Knows when a record may be processed: when no other topic can still bring an earlier one.
import type { Codecs } from '../../../protocol/records/index.ts'
import { type Client, consume } from '../../client/index.ts'
import type { RawRecord } from '../record-queue.ts'
import type { Task } from '../task.ts'
import type { Names, PlannedTask } from './plan.ts'
import { startOffsets } from './offsets.ts'
import { type Changelog, endOf, restore } from './restore.ts'

/** Its place in one partition. */
interface Place {
  /** The name that the topology uses. */
  readonly name: string
  /** The next offset that is to be received. */
  next: number
  /** The next offset that is to be processed. */
  done: number
  committed: number
  /** The end of the partition when it was last heard of. */
  end: number
}

export interface ActiveTaskOptions {
  readonly planned: PlannedTask
  readonly task: Task
  readonly names: Names
  readonly client: Client
  readonly codecs: Codecs
  readonly group: string
}

export class ActiveTask {
  readonly task: Task
  readonly id: string
  readonly partition: number
  readonly topics: readonly string[]
  /** By the topic's real name. */
  readonly places = new Map<string, Place>()
  readonly #options: ActiveTaskOptions
  /** The end of each changelog after the last write of this instance. */
  readonly #changelogEnds = new Map<string, number>()

  constructor(options: ActiveTaskOptions) {
    this.#options = options
    this.task = options.task
    this.id = options.planned.id
    this.partition = options.planned.partition
    this.topics = options.planned.topics
  }

  /** Reads the state, finds the place to go on, and makes the processors. */
  async open(): Promise<void> {
    const { planned, names, client, codecs, group, task } = this.#options
    for (const [name, store] of task.stores) {
      const changelog = this.#changelog(name)
      this.#changelogEnds.set(changelog.topic, await restore(client, codecs, changelog, store))
    }
    const resets = new Map<string, 'earliest' | 'latest'>()
    const logical = new Map<string, string>()
    for (const [name, queue] of task.queues) {
      const topic = names.topic(name)
      if (!planned.topics.includes(topic)) continue
      resets.set(topic, queue.source.reset)
      logical.set(topic, name)
    }
    const starts = await startOffsets(client, group, this.partition, resets)
    for (const [topic, start] of starts) {
      const end =
        starts.size === 1 ? start : await endOf(client, { topic, partition: this.partition })
      const name = logical.get(topic)!
      this.places.set(topic, { name, next: start, done: start, committed: start, end })
    }
    task.start()
  }

  /** Takes in the records before `next`, which an earlier life of this task has received and not
   * committed: the consumer does not bring them again. */
  async catchUp(topic: string, next: number): Promise<void> {
    const { client, codecs } = this.#options
    const place = this.places.get(topic)!
    if (place.next >= next) return
    const { partition } = this
    const from = new Map([[partition, place.next]])
    const reset = () => 'earliest' as const
    const options = { codecs, partitions: [partition], from, reset, committed: true }
    for await (const records of consume(client, topic, options)) {
      const missed = records.filter(({ offset }) => offset < next)
      const raw = missed.map((record) => ({ ...record, topic }))
      this.add(topic, raw, (missed.at(-1)?.offset ?? -1) + 1, place.end)
      if (missed.length < records.length) break
    }
    this.add(topic, [], next, place.end)
  }

  /** True when nobody else wrote to the changelogs since this instance did: the state is the
   * latest. */
  async isCurrent(): Promise<boolean> {
    for (const name of this.task.stores.keys()) {
      const changelog = this.#changelog(name)
      const known = this.#changelogEnds.get(changelog.topic)
      if ((await endOf(this.#options.client, changelog)) !== known) return false
    }
    return true
  }

  /** Notes how far this instance wrote a changelog. */
  wrote(topic: string, end: number): void {
    if (this.#changelogEnds.has(topic)) this.#changelogEnds.set(topic, end)
  }

  /** Takes records in; those that were received before are passed over. */
  add(topic: string, records: readonly RawRecord[], next: number, end: number): void {
    const place = this.places.get(topic)!
    for (const record of records) {
      if (record.offset >= place.next) this.task.add({ ...record, topic: place.name })
    }
    place.next = Math.max(place.next, next)
    place.end = Math.max(end, place.next)
  }

  /** Processes one record; false when none may be processed now. */
  process(): boolean {
    for (const { name, next, end } of this.places.values()) {
      if (this.task.queues.get(name)!.length === 0 && next < end) return false
    }
    const raw = this.task.process()
    for (const place of this.places.values()) {
      if (place.name === raw?.topic) place.done = raw.offset + 1
      if (this.task.queues.get(place.name)!.length === 0) place.done = place.next
    }
    return raw !== null
  }

  waiting(topic: string): number {
    return this.task.queues.get(this.places.get(topic)!.name)!.length
  }

  /** Offsets to commit, by topic. */
  progress(): Map<string, number> {
    const moved = [...this.places].filter(([, { done, committed }]) => done > committed)
    return new Map(moved.map(([topic, { done }]) => [topic, done]))
  }

  committed(topic: string, offset: number): void {
    this.places.get(topic)!.committed = offset
  }

  #changelog(store: string): Changelog {
    return { topic: this.#options.names.changelog(store), partition: this.partition }
  }
}
