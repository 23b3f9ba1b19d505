// A task on a cluster: its stores, restored from their changelogs, and its place in each topic.
// Knows when a record may be processed: when no other topic can still bring an earlier one.
import { errors } from '../../../../protocol/errors.ts'
import type { Codecs } from '../../../../protocol/records/index.ts'
import {
  type Client,
  type Consumer,
  EARLIEST,
  hasCode,
  LAST_STABLE,
  listOffsets,
  type Polled,
  type TopicPartitionOffset,
} from '../../../client/index.ts'
import type { RecordQueue } from '../record-queue.ts'
import type { Task } from '../task.ts'
import type { Names, PlannedTask } from './plan.ts'
import type { Prepare } from './preparation.ts'
import type { Replica } from './replicas.ts'
import { type Changelog, endOf, restore } from './restore.ts'

/** Its place in one partition. */
interface Place {
  /** The name that the topology uses. */
  readonly name: string
  readonly queue: RecordQueue
  /** Of the topic to which the offsets belong. */
  topicId: string
  /** The next offset that is to be received. */
  next: number
  /** The next offset that is to be processed. */
  done: number
  /** -1: `done` has to be committed, wherever it is. */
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
  readonly consumer: Consumer
  readonly prepare: Prepare
  /** By store. */
  readonly replicas: ReadonlyMap<string, Replica>
}

/** Brokers refuse more than offset.metadata.max.bytes, 4,096 unless it is set. */
const MOST_METADATA_BYTES = 4096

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
    const { planned, names, client, task } = this.#options
    for (const [name, store] of task.stores) {
      const changelog = this.#changelog(name)
      const replica = this.#options.replicas.get(name)!
      const end = await restore(this.#options, changelog, { store, replica })
      this.#changelogEnds.set(changelog.topic, end)
    }
    const ids = await this.#topicIds()
    const committed = await this.#committedOffsets()
    const { partition } = this
    for (const topic of planned.topics) {
      const name = names.inTopology(topic)
      const queue = task.queueOf(name)!
      const edge = queue.sources[0]!.reset === 'latest' ? LAST_STABLE : EARLIEST
      this.#observe(committed.get(topic)?.metadata)
      const start =
        committed.get(topic)?.offset ??
        (await listOffsets(client, topic, [partition], edge)).get(partition) ??
        0
      const end = planned.topics.length === 1 ? start : await endOf(client, { topic, partition })
      // The end is committed at once: the task's next life would begin at a later one.
      const known = edge === EARLIEST || committed.has(topic) ? start : -1
      const offsets = { next: start, done: start, committed: known, end }
      this.places.set(topic, { name, queue, topicId: ids.get(topic)!, ...offsets })
    }
    task.start()
  }

  /** True when nobody else has committed or written to the changelogs since this instance did: the
   * state is the latest. Its place in a topic that was made anew moves to the start. */
  async isCurrent(): Promise<boolean> {
    for (const [topic, topicId] of await this.#topicIds()) {
      const place = this.places.get(topic)!
      if (topicId === place.topicId) continue
      if (place.queue.length > 0) return false
      Object.assign(place, { topicId, next: 0, done: 0, committed: 0, end: 0 })
    }
    try {
      for (const [topic, { offset }] of await this.#committedOffsets()) {
        if (offset > this.places.get(topic)!.done) return false
      }
    } catch (error) {
      // Opening the task anew ends the transaction that is open.
      if (hasCode(error, errors.UNSTABLE_OFFSET_COMMIT)) return false
      throw error
    }
    for (const name of this.task.stores.keys()) {
      const changelog = this.#changelog(name)
      const known = this.#changelogEnds.get(changelog.topic)
      if ((await endOf(this.#options.client, changelog)) !== known) return false
    }
    return true
  }

  async #topicIds(): Promise<Map<string, string>> {
    const ids = new Map<string, string>()
    for (const topic of this.topics) {
      ids.set(topic, (await this.#options.client.topicInService(topic)).topicId)
    }
    return ids
  }

  /** By topic; one without an offset is left out. */
  async #committedOffsets(): Promise<Map<string, TopicPartitionOffset>> {
    const { partition, topics } = this
    const found = await this.#options.consumer.committed(
      topics.map((topic) => ({ topic, partition })),
    )
    return new Map(found.map((one) => [one.topic, one]))
  }

  /** How far the time of the task's operators has come, as the metadata of its offsets. */
  observedTimes(): string {
    const times = Array.from(this.task.observedTimes, ([name, { ms }]) => [name, ms])
    const text = times.length === 0 ? '' : JSON.stringify({ times })
    return Buffer.byteLength(text) > MOST_METADATA_BYTES ? '' : text
  }

  /** Tools and other releases commit other metadata, or none. */
  #observe(metadata: string | undefined): void {
    if (metadata?.startsWith('{"times":') !== true) return
    const { observedTimes } = this.task
    for (const [name, ms] of (JSON.parse(metadata) as { times: [string, number][] }).times) {
      observedTimes.set(name, { ms: Math.max(ms, observedTimes.get(name)?.ms ?? 0) })
    }
  }

  /** Notes how far this instance wrote a changelog. */
  wrote(topic: string, end: number): void {
    if (this.#changelogEnds.has(topic)) this.#changelogEnds.set(topic, end)
  }

  /** The stores have no change that is not in their changelogs. */
  settle(): void {
    for (const [name, replica] of this.#options.replicas) {
      replica.advance(this.partition, this.#changelogEnds.get(this.#changelog(name).topic)!)
    }
  }

  /** Resolves when the disk can take more. */
  async drained(): Promise<void> {
    for (const replica of this.#options.replicas.values()) await replica.drained()
  }

  /** Lets the serdes of the topic fetch what they need for these records. */
  async prepare({ topic, records }: Polled): Promise<void> {
    for (const source of this.places.get(topic)!.queue.sources) {
      await this.#options.prepare(source, records)
    }
  }

  /** False when the topic was made anew, or records were cut off or passed over. */
  isContinuedBy({ topic, topicId, fromOffset }: Polled): boolean {
    const place = this.places.get(topic)!
    return topicId === place.topicId && fromOffset === place.next
  }

  /** Takes the next records of a topic in. */
  add({ topic, topicId, records, fromOffset, nextOffset, highWatermark }: Polled): void {
    const place = this.places.get(topic)!
    if (fromOffset < place.next) {
      // The partition was truncated or made anew: lower offsets are progress now.
      place.done = fromOffset
      place.committed = -1
    }
    for (const { partition, offset, timestamp, key, value, headers } of records) {
      this.task.add({ topic: place.name, partition, offset, timestamp, key, value, headers })
    }
    place.topicId = topicId
    place.next = nextOffset
    place.end = Math.max(highWatermark, nextOffset)
  }

  /** Processes one record; false when none may be processed now. */
  process(): boolean {
    for (const { queue, next, end } of this.places.values()) {
      if (queue.length === 0 && next < end) return false
    }
    const raw = this.task.process()
    for (const place of this.places.values()) {
      if (place.name === raw?.topic) place.done = raw.offset + 1
      if (place.queue.length === 0) place.done = place.next
    }
    return raw !== null
  }

  waiting(topic: string): number {
    return this.places.get(topic)!.queue.length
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
