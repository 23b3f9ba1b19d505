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
  type PolledPartition,
  type RecordBuffer,
  type TopicPartitionOffset,
} from '../../../client/index.ts'
import type { RecordQueue } from '../record-queue.ts'
import type { Task } from '../task.ts'
import {
  checksumOf,
  describesLayout,
  formatMetadata,
  type Layout,
  parseMetadata,
} from './commit-metadata.ts'
import { CLOCK_SKEW_MS } from './drop-warnings.ts'
import type { EventClock } from './event-clock.ts'
import type { Outbox } from './outbox.ts'
import type { Names, PlannedTask } from './plan.ts'
import type { Prepare } from './preparation.ts'
import type { Replica } from './replicas.ts'
import { type Changelog, endOf, restore } from './restore.ts'
import type { Watermarks } from './watermarks.ts'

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
  /**
   * The last stable offset of the partition according to the consumer, which may have records that
   * it has not returned yet. It is Infinity while it is unknown.
   */
  end: number
  /** The offset after the records that this instance has written to the partition, or 0. */
  writtenEnd: number
  lastWriteTimeMs: number
  /** The offset at which the records of the latest poll start. */
  polledFrom: number
  /** The values of `next` and `writtenEnd` that the group's ReleaseCycle has marked. */
  markedNext: number
  markedWrittenEnd: number
}

export interface ActiveTaskOptions {
  readonly planned: PlannedTask
  readonly task: Task
  readonly names: Names
  readonly client: Client
  readonly eventClock: EventClock
  readonly codecs: Codecs
  readonly consumer: Consumer
  readonly prepare: Prepare
  /** The local state of each store, by store name. */
  readonly replicas: ReadonlyMap<string, Replica>
  readonly watermarks: Watermarks
  readonly isExactlyOnce: boolean
  /** Returns the lowest partition of an input that is not known to have a committed offset. */
  readonly firstUncommitted: (topic: string) => number
  readonly describeInput: (topic: string) => { stores: readonly number[]; layout: Layout }
}

/**
 * How long a task waits for records that this instance has written. Another instance's open
 * transaction can hide them, and an unclean leader election can lose them.
 */
const MAX_WRITTEN_WAIT_MS = 30_000
const UNREAD = {
  end: Infinity,
  writtenEnd: 0,
  lastWriteTimeMs: 0,
  polledFrom: 0,
  markedNext: 0,
  markedWrittenEnd: 0,
}

/** Stands for the timestamp of a record that is still on the broker. It sorts before all others. */
export const NOT_FETCHED = -1

export class ActiveTask {
  readonly task: Task
  readonly id: string
  /** The ID of the sub-topology. */
  readonly part: number
  readonly partition: number
  readonly topics: readonly string[]
  /** The position in each input topic, by the topic's name on the cluster. */
  readonly positions = new Map<string, InputPosition>()
  /** The same positions, for the loop that runs for each record. */
  readonly #inputs: InputPosition[] = []
  readonly #options: ActiveTaskOptions
  /** The end offset of each changelog, as of the restore or of this instance's last write. */
  readonly #changelogEnds = new Map<string, number>()
  /** The offset of the last record that this task has written to each changelog. */
  readonly #lastWritten = new Map<string, number>()
  /** True if stream time has advanced without a record since the last commit. */
  #hasReleasedTime = false

  constructor(options: ActiveTaskOptions) {
    this.#options = options
    this.task = options.task
    this.id = options.planned.id
    this.part = options.planned.part.id
    this.partition = options.planned.partition
    this.topics = options.planned.topics
  }

  /** Restores the stores, determines the offsets to resume from and creates the processors. */
  async open(): Promise<void> {
    const { planned, names, client, task } = this.#options
    // A deferred timestamp decides which of the restored windows have expired.
    if (planned.part.stores.some(({ retentionMs }) => retentionMs !== null)) {
      for (const { metadata } of (await this.#committedOffsets()).values()) this.#observe(metadata)
      this.limitTime()
    }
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
      const known = this.#needsCommit(topic, committed.get(topic), edge === LAST_STABLE)
        ? -1
        : start
      const offsets = { next: start, committed: known, ...UNREAD }
      const position = { queue, topicId: ids.get(topic)!, ...offsets }
      this.positions.set(topic, position)
      this.#inputs.push(position)
    }
    this.#observeWindows()
    this.limitTime()
    task.start()
  }

  /**
   * Takes the times that no commit has recorded from the windows. Moving the offsets erases those
   * times. Without transactions, a changelog can also be ahead of the last commit.
   */
  #observeWindows(): void {
    const { eventClock, isExactlyOnce, planned, task } = this.#options
    if (planned.part.stores.every(({ windows }) => windows === undefined)) return
    for (const { name, windows } of planned.part.stores) {
      const newest = task.stores.get(name)!.expiry?.newest ?? -1
      if (newest > eventClock.now()) task.deferred.add(newest)
      else if (isExactlyOnce && windows !== undefined && !task.observedTimes.has(name))
        task.observedTime(name).ms = Math.max(0, newest)
    }
  }

  /** Limits stream time to the clock, and to the watermark of the upstream tasks. */
  limitTime(): void {
    const { eventClock, watermarks } = this.#options
    this.task.limitTime(Math.min(eventClock.now(), watermarks.of(this)))
  }

  /** Lets the deferred timestamps up to `bound` count, as far as the limit allows. */
  releaseTime(bound: number): void {
    if (this.task.releaseTime(bound)) this.#hasReleasedTime = true
  }

  hasProcessed(ends: ReadonlyMap<string, number>): boolean {
    return [...ends].every(([topic, end]) => nextToProcess(this.positions.get(topic)!) >= end)
  }

  /** Returns true if the start offset of an input must be committed before its first record. */
  #needsCommit(
    topic: string,
    last: TopicPartitionOffset | undefined,
    startsAtEnd: boolean,
  ): boolean {
    const description = this.#options.describeInput(topic)
    // The next run must not find a change again that this run has accepted.
    if (last !== undefined) return !describesLayout(last.metadata, description)
    // A restarted task would start at a later end offset.
    if (startsAtEnd) return true
    // The next run would take state without offsets for a deleted group.
    return description.layout.stores.length > 0
  }

  /** Returns false if a changelog has lost records that its store contains. */
  async verifyStores(): Promise<boolean> {
    for (const [name, replica] of this.#options.replicas)
      if (!(await replica.verify(this.#options, this.#changelog(name).topic))) return false
    return true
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
      Object.assign(position, { topicId, next: 0, committed: 0, ...UNREAD })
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
      ids.set(topic, (await this.#options.client.topic(topic)).topicId)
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

  #metadata(topic: string): string {
    const times = Array.from(this.task.observedTimes, ([name, { ms, deferredMs, isHeld }]) =>
      isHeld ? ([name, ms, deferredMs] as const) : ([name, ms] as const),
    )
    const newest = this.task.newestInput()
    const expired = [...this.task.stores].flatMap(([name, { expiry }]) =>
      expiry !== undefined && expiry.removedBefore > 0
        ? [[name, expiry.removedBefore] as const]
        : [],
    )
    const started = [...this.positions]
      .filter(([other, position]) => other !== topic && nextToProcess(position) > 0)
      .map(([other]) => checksumOf(other))
    const description = this.#options.describeInput(topic)
    return formatMetadata({
      times,
      ahead: this.task.deferred.times,
      shared: this.#options.watermarks.isShared || undefined,
      newest,
      expired,
      started,
      // The changelog of a store behind a repartition topic does not show which partitions fed it.
      partitions: description.layout.stores.some(({ isDirect }) => !isDirect)
        ? this.#options.firstUncommitted(topic)
        : undefined,
      ...description,
    })
  }

  /** Restores the observed times from offset metadata. */
  #observe(metadata: string | undefined): void {
    const {
      times,
      ahead = [],
      shared,
      future,
      newest = future,
      expired = [],
    } = parseMetadata(metadata)
    for (const [name, time] of expired) this.task.stores.get(name)?.expiry?.noteRemoved(time)
    if (newest !== undefined) this.task.restoreStreamTime(newest)
    for (const [name, ms, deferredMs = 0] of times) {
      const time = this.task.observedTime(name)
      time.ms = Math.max(time.ms, ms)
      time.deferredMs = Math.max(time.deferredMs, deferredMs)
    }
    for (const ms of ahead) this.task.deferred.add(ms)
    if (shared) this.#options.watermarks.isShared = true
  }

  /** Records the new end offsets of changelogs. `markers` offsets follow the written records. */
  wrote(changes: readonly RecordBuffer[], markers: number): void {
    for (const buffer of changes) {
      this.#changelogEnds.set(buffer.topic, buffer.endOffset(this.partition) + markers)
      this.#lastWritten.set(buffer.topic, buffer.endOffset(this.partition) - 1)
    }
  }

  /**
   * Marks the stores as consistent with their changelogs. Called when all changes have been
   * written.
   */
  settle(outbox: Outbox): void {
    for (const [name, replica] of this.#options.replicas) {
      const { topic } = this.#changelog(name)
      const last = { ...outbox.changelog(name).last, offset: this.#lastWritten.get(topic) ?? -1 }
      replica.advance(this.partition, this.#changelogEnds.get(topic)!, last)
    }
  }

  /** Resolves when the on-disk stores can accept more writes. */
  async drained(): Promise<void> {
    for (const replica of this.#options.replicas.values()) await replica.drained()
  }

  /** Lets the serdes of the topic fetch what they need to deserialize these records. */
  async prepare({ topic, records }: PolledPartition): Promise<void> {
    for (const source of this.positions.get(topic)!.queue.sources) {
      await this.#options.prepare(source, records, topic)
    }
  }

  /**
   * Returns false if polled records do not continue at the expected offset, or if the topic was
   * recreated.
   */
  isContinuedBy({ topic, topicId, fromOffset }: PolledPartition): boolean {
    const position = this.positions.get(topic)!
    return topicId === position.topicId && fromOffset === position.next
  }

  /** Queues the next polled records of a topic. */
  add({ topic, topicId, records, fromOffset, nextOffset }: PolledPartition): void {
    const position = this.positions.get(topic)!
    assert(
      records.length === 0 ||
        (records[0]!.offset >= fromOffset && records.at(-1)!.offset < nextOffset),
      'polled records lie between the positions before and after the poll',
    )
    if (fromOffset < position.next) {
      // The partition was truncated or recreated, so lower offsets now count as progress.
      Object.assign(position, { committed: -1, ...UNREAD })
      // Committing the offset of a record that is gone would skip the records that replace it.
      position.queue.truncate(topicId === position.topicId ? fromOffset : 0)
    }
    position.queue.add(records)
    position.topicId = topicId
    position.next = nextOffset
    if (records.length > 0) position.polledFrom = fromOffset
  }

  /** Called after each poll, because a poll may return the records of only some inputs. */
  updateEnds(): void {
    const { client, consumer, eventClock } = this.#options
    const { partition } = this
    const now = client.clock.monotonic()
    for (const [topic, position] of this.positions) {
      position.end = consumer.readableEnd({ topic, partition })
      position.queue.futureAfter = eventClock.now() + CLOCK_SKEW_MS
      if (now - position.lastWriteTimeMs > MAX_WRITTEN_WAIT_MS)
        position.writtenEnd = position.markedWrittenEnd = 0
    }
  }

  /** Notes that this instance has written a topic up to `end`, if the task reads that topic. */
  expect(topic: string, end: number): void {
    const position = this.positions.get(topic)
    if (position === undefined) return
    position.writtenEnd = end
    position.lastWriteTimeMs = this.#options.client.clock.monotonic()
  }

  /** Returns the timestamp of the next record, NOT_FETCHED, or Infinity if there is none. */
  nextTimestamp(isReleased: boolean): number {
    let lowest = Infinity
    for (const position of this.#inputs) {
      // A queue that holds only unreadable records counts as empty.
      const head = position.queue.peek()
      if (head === null && hasUnfetched(position, isReleased)) return NOT_FETCHED
      if (head !== null) lowest = Math.min(lowest, position.queue.orderOf(head))
    }
    return lowest
  }

  /** Returns true if one of the task's changelogs has had a record. */
  hasState(): boolean {
    return [...this.#changelogEnds.values()].some((end) => end > 0)
  }

  hasInput(): boolean {
    return this.#inputs.some((position) => position.queue.length > 0 || hasUnfetched(position))
  }

  isAtReadableEnd(): boolean {
    return this.#inputs.every(({ next, end }) => next >= end)
  }

  /** Returns true if the task has yet to receive records that this instance has written. */
  awaitsWritten(): boolean {
    return this.#inputs.some(({ next, writtenEnd }) => next < writtenEnd)
  }

  markQueued(): void {
    for (const position of this.#inputs) position.markedNext = position.next
  }

  markWritten(): void {
    for (const position of this.#inputs) position.markedWrittenEnd = position.writtenEnd
  }

  /** Returns true if a record that `markQueued` has marked is still queued. */
  hasMarked(): boolean {
    return this.#inputs.some((position) => nextToProcess(position) < position.markedNext)
  }

  /** Returns true if the marked records are processed, and the marked writes have been received. */
  isReleaseOver(): boolean {
    return !this.hasMarked() && this.#inputs.every((one) => one.next >= one.markedWrittenEnd)
  }

  waiting(topic: string): number {
    return this.positions.get(topic)!.queue.length
  }

  /** Returns true if records of two polls are queued. A poll is limited in records and in bytes. */
  isQueueFull(topic: string): boolean {
    const position = this.positions.get(topic)!
    return nextToProcess(position) < position.polledFrom
  }

  /** Returns the offsets that have advanced, or with `evenIfUnchanged` all of them if none has. */
  offsetsToCommit({ evenIfUnchanged }: { evenIfUnchanged: boolean }): TopicPartitionOffset[] {
    const all = [...this.positions]
    const isAhead = (position: InputPosition) => nextToProcess(position) > position.committed
    const moved = all.filter(([, position]) => isAhead(position))
    // The metadata of each input lists the others that have started.
    const needsAll =
      this.#hasReleasedTime ||
      (moved.length === 0 ? evenIfUnchanged : moved.some(([, one]) => one.committed <= 0))
    const { partition } = this
    return (needsAll ? all : moved).map(([topic, position]) => {
      return { topic, partition, offset: nextToProcess(position), metadata: this.#metadata(topic) }
    })
  }

  committed(offsets: readonly TopicPartitionOffset[]): void {
    this.#hasReleasedTime = false
    for (const { topic, offset } of offsets) this.positions.get(topic)!.committed = offset
  }

  #changelog(store: string): Changelog {
    return { topic: this.#options.names.changelog(store), partition: this.partition }
  }
}

function nextToProcess({ queue, next }: InputPosition): number {
  return queue.firstOffset ?? next
}

function hasUnfetched(position: InputPosition, isReleased = false): boolean {
  const { next, end, writtenEnd, markedWrittenEnd } = position
  return next < end || next < (isReleased ? markedWrittenEnd : writtenEnd)
}
