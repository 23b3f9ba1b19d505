// Keeps windows open for the upstream tasks of other instances. Instances work through a backlog at
// different speeds, so a repartition topic can have records that are far ahead of those to come.
//
// The watermark of a task is the time up to which its upstream tasks have delivered their records.
// A survey finds it level by level, from the offsets that the group has committed:
//
// - A task that has committed past the ends of its inputs has delivered all that it had at the time
//   when those ends were read. Its commits also pass transaction markers.
// - A task with unread records has delivered up to the stream time in its commit.
//
// No timeout overrides a watermark. An application that has always run as one instance needs none,
// because its upstream tasks take turns in timestamp order (see task-group.ts).
import { maxOf, minOf } from '../../../../base/arrays.ts'
import type { Clock } from '../../../../base/clock.ts'
import { getOrCreate } from '../../../../base/maps.ts'
import { committedOffsetsAndMetadata } from '../../../client/admin/group-offsets.ts'
import { type Client, EARLIEST, LAST_STABLE, LATEST, listOffsets } from '../../../client/index.ts'
import { hasWindows } from '../stream-time.ts'
import type { Topology } from '../topology.ts'
import type { ActiveTask } from './active-task.ts'
import { parseMetadata } from './commit-metadata.ts'
import type { Dependencies } from './dependencies.ts'
import type { EventClock } from './event-clock.ts'
import type { Names, PlannedTask } from './plan.ts'
import type { Planner } from './planner.ts'
import { upstreamWait, type Wait } from './waits.ts'

export interface WatermarkOptions {
  readonly topology: Topology
  readonly planner: Planner
  readonly names: Names
  readonly client: Client
  readonly clock: Clock
  readonly eventClock: EventClock
}

/** The state of a task's inputs at one moment. */
interface Mark {
  /** The end offset of each input that had records. */
  readonly ends: ReadonlyMap<string, number>
  /** The time up to which the inputs had received their records. */
  readonly inflow: number
}

/** The shortest pause between two surveys. */
const SURVEY_PAUSE_MS = 100

/** How far one task has come. */
class Progress {
  /** The highest `inflow` of the marks that the task has passed. */
  time = -1
  /** The oldest mark and the newest. Under steady traffic, a task never passes the newest. */
  #marks: Mark[] = []

  add(mark: Mark): void {
    this.#marks = [...this.#marks.slice(0, 1), mark]
  }

  check(hasPassed: (mark: Mark) => boolean): void {
    const at = this.#marks.findLastIndex(hasPassed)
    if (at === -1) return
    this.time = Math.max(this.time, this.#marks[at]!.inflow)
    this.#marks = this.#marks.slice(at + 1)
  }
}

export class Watermarks {
  /** True once the application has had several instances. Its commits remember that. */
  isShared = false
  readonly #options: WatermarkOptions
  readonly #dependencies: readonly Dependencies[]
  readonly #hasWindows: boolean
  readonly #own = new WeakMap<ActiveTask, Progress>()
  /** By task ID, as its commits show it. */
  readonly #committed = new Map<string, Progress>()
  /** The tasks that had unread records in the last survey. */
  #behind: readonly PlannedTask[] = []
  #error: unknown
  /** The monotonic time of the next survey. It is Infinity while one is running. */
  #surveyAt = 0

  constructor(options: WatermarkOptions, dependencies: readonly Dependencies[]) {
    this.#options = options
    this.#dependencies = dependencies
    this.#hasWindows = hasWindows(options.topology.stores())
  }

  noteAssignment(assigned: readonly PlannedTask[]): void {
    const all = this.#options.planner.plan().tasks
    const hasReaders = this.#dependencies.some((one) => one.hasReaders)
    this.isShared ||= this.#hasWindows && hasReaders && assigned.length < all.size
  }

  /** Returns the task's watermark, or Infinity if it needs none. */
  of(task: ActiveTask): number {
    if (!this.#applies(task)) return Infinity
    const progress = this.#progressOf(task)
    progress.check(({ ends }) => task.hasProcessed(ends))
    return progress.time
  }

  /** Starts a survey in the background if it is due, and a task has deferred a timestamp. */
  refresh(tasks: readonly ActiveTask[]): void {
    const { clock } = this.#options
    if (!this.isShared || clock.monotonic() < this.#surveyAt) return
    const waiting = this.#waitingOf(tasks)
    if (waiting.size === 0) return
    this.#surveyAt = Infinity
    void this.#survey(waiting)
      .then(
        () => (this.#error = undefined),
        (error: unknown) => (this.#error = error),
      )
      .finally(() => (this.#surveyAt = clock.monotonic() + SURVEY_PAUSE_MS))
  }

  waits(tasks: readonly ActiveTask[]): Wait[] {
    return [...this.#waitingOf(tasks).keys()].map((task) =>
      upstreamWait(task.id, this.#behind, { progress: this.of(task), error: this.#error }),
    )
  }

  #applies({ part }: ActiveTask): boolean {
    return this.isShared && this.#hasWindows && this.#dependencies[part]!.writers.length > 0
  }

  #progressOf(task: ActiveTask): Progress {
    if (!this.#own.has(task)) this.#own.set(task, new Progress())
    return this.#own.get(task)!
  }

  /** Returns the highest timestamp of each task that waits only for its watermark. */
  #waitingOf(tasks: readonly ActiveTask[]): Map<ActiveTask, number> {
    const now = this.#options.eventClock.now()
    return new Map(
      tasks.flatMap((task) => {
        const highest = task.task.deferred.highestUpTo(now) ?? -1
        return highest > this.of(task) ? [[task, highest] as const] : []
      }),
    )
  }

  async #survey(waiting: ReadonlyMap<ActiveTask, number>): Promise<void> {
    // Records that reach the sources from now on are later than these, or out of order anyway.
    const highest = maxOf(waiting.values())
    const behind: PlannedTask[] = []
    const outflows = new Map<number, Promise<number>>()
    const inflowOf = async (part: number): Promise<number> => {
      const upstream = this.#dependencies[part]!.writers.map((id) =>
        getOrCreate(outflows, id, async () => this.#outflowOf(id, await inflowOf(id), behind)),
      )
      return minOf([highest, ...(await Promise.all(upstream))])
    }
    for (const [part, tasks] of Map.groupBy(waiting.keys(), (task) => task.part)) {
      const inflow = await inflowOf(part)
      const ends = await this.#endsOf(part, tasks)
      for (const [i, task] of tasks.entries())
        this.#progressOf(task).add({ ends: ends[i]!, inflow: Math.min(inflow, waiting.get(task)!) })
    }
    this.#behind = behind
  }

  /** Returns the time up to which the tasks of a sub-topology have written their results. */
  async #outflowOf(part: number, inflow: number, behind: PlannedTask[]): Promise<number> {
    const { client, eventClock, names, planner } = this.#options
    const tasks = [...planner.plan().tasks.values()].filter((task) => task.part.id === part)
    const ends = await this.#endsOf(part, tasks)
    const commits = await committedOffsetsAndMetadata(client, names.applicationId)
    const times = tasks.map((task, i) => {
      const commitOf = (topic: string) => commits.get(topic)?.get(task.partition)
      const metadata = task.topics.map((topic) => parseMetadata(commitOf(topic)?.metadata))
      const streamTime = maxOf(metadata.map(({ newest }) => newest?.timestamp ?? -1))
      // A timestamp that the task has deferred may release buffered results. Even one after
      // `inflow` counts, because it can stand for earlier ones that were merged into it.
      const isHolding = metadata
        .flatMap(({ ahead = [] }) => ahead)
        .some((ms) => ms > streamTime && ms <= eventClock.now())
      const progress = getOrCreate(this.#committed, task.id, () => new Progress())
      progress.add({ ends: ends[i]!, inflow })
      progress.check(
        (mark) =>
          !isHolding &&
          [...mark.ends].every(([topic, end]) => (commitOf(topic)?.offset ?? 0) >= end),
      )
      const time = Math.max(progress.time, streamTime)
      if (time < inflow) behind.push(task)
      return time
    })
    return minOf([inflow, ...times])
  }

  /** Returns, for each task, the end offsets of its inputs that are not empty. */
  async #endsOf(
    part: number,
    tasks: readonly Pick<PlannedTask, 'partition' | 'topics'>[],
  ): Promise<Map<string, number>[]> {
    const { client } = this.#options
    // Results that one instance has committed can follow the open transaction of another.
    const end = this.#dependencies[part]!.writers.length > 0 ? LATEST : LAST_STABLE
    const found = tasks.map(() => new Map<string, number>())
    const read = async (topic: string): Promise<void> => {
      const readers = tasks.filter(({ topics }) => topics.includes(topic))
      const partitions = readers.map(({ partition }) => partition)
      const [starts, ends] = await Promise.all([
        listOffsets(client, topic, partitions, EARLIEST),
        listOffsets(client, topic, partitions, end),
      ])
      for (const [i, { partition }] of tasks.entries()) {
        const offset = ends.get(partition) ?? 0
        if (offset > (starts.get(partition) ?? 0)) found[i]!.set(topic, offset)
      }
    }
    await Promise.all([...new Set(tasks.flatMap(({ topics }) => topics))].map(read))
    return found
  }
}
