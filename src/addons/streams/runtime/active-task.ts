// An active task on a cluster. It restores its stores from their changelogs and tracks its position
// in each input topic. To process records in timestamp order, it waits while an input partition has
// no queued records but is known to have more on the broker.
import { assert } from '../../../../base/assert.ts'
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

/** The task's position in one input partition. */
interface InputPosition {
  readonly queue: RecordQueue
  /** The ID of the topic that the offsets belong to. */
  topicId: string
  /** The next offset to receive. */
  next: number
  /**
   * The last committed offset, or the start offset if there is none yet. The value -1 forces a
   * commit.
   */
  committed: number
  /** The last known last stable offset of the partition. */
  end: number
  /** The same according to the consumer, which may have records that it has not returned yet. */
  fetchedEnd: number
}

export interface ActiveTaskOptions {
  readonly planned: PlannedTask
  readonly task: Task
  readonly names: Names
  readonly client: Client
  readonly codecs: Codecs
  readonly consumer: Consumer
  readonly prepare: Prepare
  /** The local state of each store, by store name. */
  readonly replicas: ReadonlyMap<string, Replica>
}

/**
 * Brokers reject offset metadata larger than offset.metadata.max.bytes, which defaults to 4,096.
 */
const MAX_METADATA_BYTES = 4096

export class ActiveTask {
  readonly task: Task
  readonly id: string
  readonly partition: number
  readonly topics: readonly string[]
  /** The position in each input topic, by the topic's name on the cluster. */
  readonly positions = new Map<string, InputPosition>()
  /** The same positions, for the loop that runs for each record. */
  readonly #inputs: InputPosition[] = []
  readonly #options: ActiveTaskOptions
  /** The end offset of each changelog, as of the restore or of this instance's last write. */
  readonly #changelogEnds = new Map<string, number>()

  constructor(options: ActiveTaskOptions) {
    this.#options = options
    this.task = options.task
    this.id = options.planned.id
    this.partition = options.planned.partition
    this.topics = options.planned.topics
  }

  /** Restores the stores, determines the offsets to resume from and creates the processors. */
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
      // With reset 'latest', commit the start offset immediately. Otherwise a restarted task would
      // start at a later end offset.
      const known = edge === EARLIEST || committed.has(topic) ? start : -1
      const offsets = { next: start, committed: known, end, fetchedEnd: 0 }
      const position = { queue, topicId: ids.get(topic)!, ...offsets }
      this.positions.set(topic, position)
      this.#inputs.push(position)
    }
    task.start()
  }

  /**
   * Returns true if the task's state is still current, because no other instance has committed
   * offsets or written to the changelogs since this one did. If an input topic was recreated,
   * resets its position to the start, or returns false if records from the old topic are still
   * queued.
   */
  async isCurrent(): Promise<boolean> {
    for (const [topic, topicId] of await this.#topicIds()) {
      const position = this.positions.get(topic)!
      if (topicId === position.topicId) continue
      if (position.queue.length > 0) return false
      Object.assign(position, { topicId, next: 0, committed: 0, end: 0, fetchedEnd: 0 })
    }
    try {
      for (const [topic, { offset }] of await this.#committedOffsets()) {
        if (offset > nextToProcess(this.positions.get(topic)!)) return false
      }
    } catch (error) {
      // A transaction with pending offsets is still open. Return false, because reopening the task
      // ends that transaction.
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
      ids.set(topic, (await this.#options.client.availableTopic(topic)).topicId)
    }
    return ids
  }

  /** Returns the committed offsets by topic. Topics without a committed offset are omitted. */
  async #committedOffsets(): Promise<Map<string, TopicPartitionOffset>> {
    const { partition, topics } = this
    const found = await this.#options.consumer.committed(
      topics.map((topic) => ({ topic, partition })),
    )
    return new Map(found.map((one) => [one.topic, one]))
  }

  /**
   * Returns the observed stream times of the task's operators, encoded as offset commit metadata.
   * Returns an empty string if there are none or they exceed MAX_METADATA_BYTES.
   */
  observedTimes(): string {
    const times = Array.from(this.task.observedTimes, ([name, { ms }]) => [name, ms])
    const text = times.length === 0 ? '' : JSON.stringify({ times })
    return Buffer.byteLength(text) > MAX_METADATA_BYTES ? '' : text
  }

  /**
   * Restores the observed times from offset metadata. Ignores other metadata, which tools and other
   * releases may have committed.
   */
  #observe(metadata: string | undefined): void {
    if (metadata?.startsWith('{"times":') !== true) return
    const { observedTimes } = this.task
    for (const [name, ms] of (JSON.parse(metadata) as { times: [string, number][] }).times) {
      observedTimes.set(name, { ms: Math.max(ms, observedTimes.get(name)?.ms ?? 0) })
    }
  }

  /** Records the end offset of a changelog after this instance has written to it. */
  wrote(topic: string, end: number): void {
    if (this.#changelogEnds.has(topic)) this.#changelogEnds.set(topic, end)
  }

  /**
   * Marks the stores as consistent with their changelogs. Called when all changes have been
   * written.
   */
  settle(): void {
    for (const [name, replica] of this.#options.replicas) {
      replica.advance(this.partition, this.#changelogEnds.get(this.#changelog(name).topic)!)
    }
  }

  /** Resolves when the on-disk stores can accept more writes. */
  async drained(): Promise<void> {
    for (const replica of this.#options.replicas.values()) await replica.drained()
  }

  /** Lets the serdes of the topic fetch what they need to deserialize these records. */
  async prepare({ topic, records }: Polled): Promise<void> {
    for (const source of this.positions.get(topic)!.queue.sources) {
      await this.#options.prepare(source, records)
    }
  }

  /**
   * Returns false if polled records do not continue at the expected offset, or if the topic was
   * recreated.
   */
  isContinuedBy({ topic, topicId, fromOffset }: Polled): boolean {
    const position = this.positions.get(topic)!
    return topicId === position.topicId && fromOffset === position.next
  }

  /** Queues the next polled records of a topic. */
  add({ topic, topicId, records, fromOffset, nextOffset, readableEnd }: Polled): void {
    const position = this.positions.get(topic)!
    assert(
      records.length === 0 ||
        (records[0]!.offset >= fromOffset && records.at(-1)!.offset < nextOffset),
      'polled records lie between the positions before and after the poll',
    )
    if (fromOffset < position.next) {
      // The partition was truncated or recreated, so lower offsets now count as progress.
      position.committed = -1
    }
    position.queue.add(records)
    position.topicId = topicId
    position.next = nextOffset
    position.end = Math.max(readableEnd, nextOffset)
  }

  /** Called after each poll, because a poll may return the records of only some inputs. */
  updateEnds(): void {
    if (this.#inputs.length === 1) return
    const { partition } = this
    for (const [topic, position] of this.positions) {
      position.fetchedEnd = this.#options.consumer.readableEnd({ topic, partition })
    }
  }

  /** Processes one record. Returns false if no record can be processed now. */
  process(): boolean {
    for (const { queue, next, end, fetchedEnd } of this.#inputs) {
      // A queue that holds only unreadable records counts as empty.
      if ((next < end || next < fetchedEnd) && queue.peek() === null) return false
    }
    return this.task.process()
  }

  waiting(topic: string): number {
    return this.positions.get(topic)!.queue.length
  }

  /** Returns the offsets that need to be committed, by topic. */
  progress(): Map<string, number> {
    const moved = new Map<string, number>()
    for (const [topic, position] of this.positions) {
      const offset = nextToProcess(position)
      if (offset > position.committed) moved.set(topic, offset)
    }
    return moved
  }

  committed(topic: string, offset: number): void {
    this.positions.get(topic)!.committed = offset
  }

  #changelog(store: string): Changelog {
    return { topic: this.#options.names.changelog(store), partition: this.partition }
  }
}

function nextToProcess({ queue, next }: InputPosition): number {
  return queue.firstOffset ?? next
}
