// Processes the records of one or more tasks, and writes their output with their input offsets.
//
// Most tasks are a group of their own. The tasks that write to the same repartition topic form one
// group, because a task that ran ahead would close the downstream windows for all the others. They
// take turns in timestamp order, fill the same buffers, and commit together.
//
// A task waits only for records that are known to exist, or for a partition that it has yet to
// fetch. Once the upstream tasks have caught up, a record waits only for the input that they had at
// that time, so steady traffic with older timestamps does not block it. A partition that is ahead
// is paused when two polls of its records are queued, each of at most 1,000 records or about 1 MB.
//
// A batch ends when no more input is waiting, when its time is up, or at 4 MB of output.
import { minOf } from '../../../../base/arrays.ts'
import type { Clock } from '../../../../base/clock.ts'
import type { Client, Consumer, RecordBuffer } from '../../../client/index.ts'
import { SharedQueues } from '../async-queues.ts'
import { StreamsError } from '../errors.ts'
import { type ActiveTask, NOT_FETCHED } from './active-task.ts'
import { type Outbox, SharedOutput } from './outbox.ts'
import type { OutputWriter } from './output-writers.ts'
import { type RejectionOptions, Rejections } from './rejections.ts'
import { ReleaseCycle } from './release-cycle.ts'
import type { StallMonitor } from './stall-monitor.ts'
import { TimeSlice } from './time-slice.ts'
import { TimestampMerge } from './timestamp-merge.ts'
import { callWait, type Wait, writeWait, writeWaitId } from './waits.ts'

/** An open task with its output buffer. */
export interface OpenTask {
  readonly active: ActiveTask
  readonly outbox: Outbox
  readonly group: TaskGroup
  /**
   * False after a rebalance, until the task has verified that no other instance ran it in the
   * meantime.
   */
  isVerified: boolean
}

export interface TaskGroupOptions {
  /** Stays the same when the tasks are reopened. */
  readonly key: number | string
  readonly monitor: StallMonitor
  readonly rejections: RejectionOptions
  readonly writer: OutputWriter
  readonly client: Client
  readonly consumer: Consumer
  readonly clock: Clock
  /** Returns the groups of this instance that write this group's input. */
  readonly upstream: () => readonly TaskGroup[]
  /** Returns a promise if split keys are suspected, which rejects if nothing may be written. */
  readonly checkKeys: () => Promise<void> | null
  /** Returns the number of groups of this instance. */
  readonly groupCount: () => number
  /** Resolves when an output topic exists. */
  readonly awaitTopic: (topic: string) => Promise<void>
  /** Rejects if a buffer of results must not be written. */
  readonly checkResults: (results: RecordBuffer) => Promise<void>
  /** Called with each buffer of results, as soon as it is written and committed. */
  readonly wrote: (results: RecordBuffer) => void
  /** Called after a failed delivery, with the tasks whose state is now ahead of their output. */
  readonly failed: (lost: readonly OpenTask[]) => void
}

/**
 * Why processing stopped: no record can be processed now, the output is full, time is up, or the
 * last released record was processed.
 */
type BatchEnd = 'all' | 'large' | 'slow' | 'released'

/** Output is flushed when it reaches this size, even in the middle of a poll's records. */
export const FLUSH_BYTES = 4 * 1024 * 1024
/**
 * How long tasks process records before they commit and allow a rebalance. Synchronous processing
 * blocks heartbeats, so each group may process synchronously only for an equal share of this time.
 */
const BATCH_MS = 1000
/** The shortest interval at which idle tasks check their deferred timestamps. */
const TIME_CHECK_MS = 50

export class TaskGroup {
  readonly output: SharedOutput
  readonly asyncQueues = new SharedQueues()
  readonly #options: TaskGroupOptions
  /** In partition order. */
  #tasks: readonly OpenTask[] = []
  /** True if offsets or queued records remain, after a failed commit or slow processing. */
  #isBehind = false
  /** The highest timestamp that was processed since the last delivery, or -1. */
  #undeliveredTime = -1
  /** The highest input timestamp of the last delivery, or -1. */
  #deliveredTime = -1
  /** The timestamp of the record that waits for an upstream group, or null. */
  #heldTime: number | null = null
  /** The wall-clock time at which the deferred timestamps were last checked. */
  #timeCheckedAt = 0
  #cycle = new ReleaseCycle()
  /** How often asynchronous calls have let records continue. */
  #releases = 0

  constructor(options: TaskGroupOptions) {
    this.#options = options
    this.output = new SharedOutput({ keepsInputs: typeof options.rejections.failed === 'object' })
  }

  get isEmpty(): boolean {
    return this.#tasks.length === 0
  }

  add(task: OpenTask): void {
    const tasks = [...this.#tasks, task]
    this.#tasks = tasks.sort((one, other) => one.active.partition - other.active.partition)
    this.#cycle = new ReleaseCycle()
  }

  remove(task: OpenTask): void {
    this.#tasks = this.#tasks.filter((other) => other !== task)
  }

  callWaits(): Wait[] {
    const waiting = this.#tasks.find(({ active }) => active.task.isWaiting())?.active
    return waiting === undefined ? [] : [callWait(waiting.id, waiting.topics, this.#releases)]
  }

  /** Returns the wall-clock time at which `run` must be called even if no records arrive. */
  nextWork(): number {
    if (this.#isBehind || (this.#heldTime !== null && this.#heldTime <= this.#upstreamWatermark()))
      return 0
    const tasks = this.#tasks.map(({ active }) => active.task)
    const deferred = minOf(tasks.map((task) => task.deferred.times[0] ?? Infinity))
    const releaseAt = Math.max(deferred, this.#timeCheckedAt + TIME_CHECK_MS)
    return minOf(
      tasks.map((task) => task.nextPunctuation()),
      releaseAt,
    )
  }

  /**
   * Runs due punctuators, processes records and flushes the output. If the records run out before
   * `commitAt`, the last flush is left to the caller.
   */
  async run(commitAt: number): Promise<void> {
    const { clock } = this.#options
    this.#releaseTime()
    for (const { active } of this.#tasks) {
      if (active.task.nextPunctuation() <= clock.now()) active.task.punctuate()
    }
    const deadline = clock.monotonic() + BATCH_MS
    let end
    do {
      end = await this.#process(deadline)
      if (end === 'released') continue
      if (end !== 'all' || clock.monotonic() >= commitAt) await this.flush()
    } while (end === 'large' || end === 'released')
    this.#isBehind = end === 'slow'
    this.throttle()
  }

  /** A deferred timestamp takes its turn like a record: after the earlier ones that are known. */
  #releaseTime(): void {
    const tasks = this.#tasks.map(({ active }) => active)
    this.#timeCheckedAt = this.#options.clock.now()
    for (const active of tasks) active.limitTime()
    if (tasks.every(({ task }) => task.deferred.times.length === 0)) return
    const bound = minOf(
      tasks.map((active) => active.nextTimestamp(false)),
      this.#deliveredUpstream(),
    )
    for (const active of tasks) active.releaseTime(bound)
  }

  /** Pauses the partitions that have enough queued records, and resumes the others. */
  throttle(): void {
    const { consumer } = this.#options
    for (const { active } of this.#tasks) {
      for (const topic of active.topics) {
        const partition = { topic, partition: active.partition }
        const isFull = this.#isBehind ? active.waiting(topic) > 0 : active.isQueueFull(topic)
        if (isFull) consumer.pause(partition)
        else consumer.resume(partition)
      }
    }
  }

  /** Processes the records for one commit, including their asynchronous calls. */
  async #process(deadline: number): Promise<BatchEnd> {
    const { clock } = this.#options
    const tasks = this.#openTasks().map(({ active }) => active)
    const horizon = this.#upstreamWatermark()
    const mayWait = horizon < Infinity || tasks.some((active) => active.awaitsWritten())
    const isReleased = mayWait && this.#hasReleased()
    const merge = new TimestampMerge(tasks, (active) => active.nextTimestamp(isReleased))
    this.#heldTime = null
    for (let end: BatchEnd | null = null; ;) {
      end ??= this.#processSlice(merge, horizon, isReleased)
      const waiting = tasks.find(({ task }) => task.isWaiting())
      if (waiting === undefined && end !== null) return end
      await waiting?.task.release()
      this.#releases++
      if (end !== 'all' && clock.monotonic() > deadline) end = 'slow'
    }
  }

  /** Processes records synchronously. Returns null if asynchronous calls have to finish first. */
  #processSlice(
    merge: TimestampMerge<ActiveTask>,
    horizon: number,
    isReleased: boolean,
  ): BatchEnd | null {
    const slice = this.#newSlice()
    for (;;) {
      const { source: active, timestamp } = merge.first
      if (active.task.isFull()) return null
      if (this.output.bytes >= FLUSH_BYTES) return 'large'
      // The next record is not later than a released one, so it need not wait either.
      if (isReleased && !active.hasMarked() && !this.#hasReleased()) return 'released'
      if (timestamp === NOT_FETCHED || timestamp === Infinity) return 'all'
      if (timestamp > horizon && !isReleased) {
        this.#heldTime = timestamp
        return 'all'
      }
      if (timestamp > this.#undeliveredTime) this.#undeliveredTime = timestamp
      active.task.process()
      merge.advance()
      if (slice.isOverAfterStep()) return 'slow'
    }
  }

  /**
   * Returns the timestamp up to which the upstream groups have written their backlog. One input of
   * a join must not get ahead of it, although the other input's repartition topic may look empty.
   */
  #upstreamWatermark(): number {
    if (this.#tasks.every(({ active }) => active.topics.length === 1)) return Infinity
    return this.#deliveredUpstream()
  }

  #deliveredUpstream(): number {
    const busy = this.#options.upstream().filter((group) => group.#isBusy())
    return minOf(busy.map((group) => group.#deliveredTime))
  }

  #isBusy(): boolean {
    return (
      this.#undeliveredTime >= 0 ||
      this.#tasks.some(({ active }) => active.hasInput()) ||
      this.#options.upstream().some((group) => group.#isBusy())
    )
  }

  #hasReleased(): boolean {
    return this.#cycle.isReleased && this.#tasks.some(({ active }) => active.hasMarked())
  }

  /** Called when all groups have delivered the output of a round. */
  endRound(round: number): void {
    const upstreamRound = minOf(this.#options.upstream().map((group) => group.#cycle.completeRound))
    const tasks = this.#tasks.map(({ active }) => active)
    this.#cycle.advance(tasks, round, upstreamRound)
  }

  /** Writes the buffered output, and commits the offsets of the processed records. */
  async flush(): Promise<void> {
    const { client, awaitTopic, failed, key, monitor, writer } = this.#options
    while (!this.#emitCached()) await client.yieldToEventLoop()
    const verdict = this.#options.checkKeys()
    if (verdict !== null) await verdict
    const tasks = this.#openTasks()
    const parts = tasks.map(({ active, outbox }) => {
      active.task.assertDrained()
      // Output always comes with offsets, so that the group can reject that of a former member.
      const offsets = active.offsetsToCommit({ evenIfUnchanged: outbox.bytes > 0 })
      return { active, outbox, offsets, ...outbox.take() }
    })
    const results = parts.flatMap((part) => part.results)
    const changes = parts.map((part) => part.changes)
    const offsets = parts.flatMap((part) => part.offsets)
    const buffers = results.concat(changes.flat())
    const rejections = new Rejections(this.#options.rejections, this.output.takeOrigins())
    for (const buffer of results) rejections.watch(buffer, 'result')
    for (const buffer of changes.flat()) rejections.watch(buffer, 'changelog record')
    const deadLetters = async (): Promise<RecordBuffer[]> => {
      const buffer = rejections.deadLetters((topic) => writer.createBuffer(topic))
      if (buffer === null) return []
      buffers.push(buffer)
      await awaitTopic(buffer.topic)
      return [buffer]
    }
    let isWritten = false
    const wrote = (markers: number): void => {
      isWritten = true
      for (const part of parts) part.active.wrote(part.changes, markers)
      for (const buffer of results) this.#options.wrote(buffer)
      if (this.#undeliveredTime >= 0) this.#deliveredTime = this.#undeliveredTime
      this.#undeliveredTime = -1
      for (const { partition } of rejections.report())
        tasks.find(({ active }) => active.partition === partition)!.active.task.dropped.failed++
    }
    if (buffers.length === 0 && offsets.length === 0) {
      // After a failed delivery, the wait lasts until its input has been processed again.
      if (!tasks.some(({ active }) => active.hasInput())) monitor.end(writeWaitId(key))
      return wrote(0)
    }
    monitor.begin(writeWait(key, buffers, tasks[0]!.active.topics))
    try {
      for (const { topic } of buffers) await awaitTopic(topic)
      for (const buffer of results) await this.#options.checkResults(buffer)
      await writer.deliver({ results, changes, deadLetters, offsets, wrote })
    } catch (error) {
      this.#isBehind = true
      failed(isWritten ? [] : tasks)
      throw error
    }
    monitor.end(writeWaitId(key))
    for (const { active, outbox, offsets: committed } of parts) {
      active.committed(committed)
      // A timer in the user's code may have written to a store in the meantime.
      if (outbox.bytes === 0 && !outbox.isClosed) active.settle(outbox)
    }
    for (const { active } of tasks) await active.drained()
  }

  /**
   * Empties the record caches, in the order of their input records. Returns false if it stopped
   * early, so that slow downstream processors do not block the heartbeats.
   */
  #emitCached(): boolean {
    const slice = this.#newSlice()
    const tasks = this.#openTasks().map(({ active }) => active.task)
    const merge = new TimestampMerge(tasks, (task) => task.nextCachedTimestamp())
    while (merge.first.source.emitCached()) {
      merge.advance()
      if (slice.isOverAfterStep()) return false
    }
    return true
  }

  /** Throws if the tasks were closed during a wait, which discards their caches. */
  #openTasks(): readonly OpenTask[] {
    if (this.isEmpty) throw new StreamsError('CLOSED', 'the task was closed')
    return this.#tasks
  }

  #newSlice(): TimeSlice {
    return new TimeSlice(this.#options.clock, BATCH_MS / this.#options.groupCount())
  }
}
