// Decides which records 'redeliver' tries. In a chaos run, one consumer may serve all tests, so
// each group and topic gets a trial in every test. A test often ends before its record comes back,
// and the next test's input then arrives together with that record. The schedule therefore goes by
// the time at which each batch was written.
//
// On an overloaded machine, the schedule can miss a test of Jest, Vitest or Go.
import { type HazardContext, MAX_TRACKED } from './behavior.ts'
import type { PartitionRead } from './partition-read.ts'
import type { PartitionWrite } from './partition-write.ts'

/** If no runner reports its tests, any later input may belong to a new test, up to this limit. */
const MAX_TRIALS_WITHOUT_TESTS = 20
/** How long new input is held back for a runner that reports the start of a test late. */
const FIRST_WAIT_MS = 750
const LATER_WAIT_MS = 200
/** Limits how much this delays a test that sends its records one by one. */
const MAX_WAITS_PER_TEST = 8
const MAX_WRITES_PER_PARTITION = 1000

interface Write {
  readonly offset: number
  readonly time: number
}

/** The latest trial of a group and topic. All times are real. */
interface LatestTrial {
  readonly count: number
  readonly startedAt: number
  /** When its record was written, or 0 if that is unknown. */
  readonly writtenAt: number
  /** When the group last fetched records of the topic. */
  readAt: number
  readonly waitedFor: Set<Write>
}

/** The first offset that the group must not receive without a trial. */
export interface DueOffset {
  readonly offset: number
  /** Whether the record must wait, because its test may not have been reported yet. */
  readonly isWaiting?: boolean
}

export class RedeliverySchedule {
  readonly #context: HazardContext
  readonly #oncePer: 'group' | 'test'
  readonly #latestTrials = new Map<string, LatestTrial>()
  /** The latest writes by partition name. */
  readonly #writes = new Map<string, Write[]>()

  constructor(context: HazardContext, oncePer: 'group' | 'test') {
    this.#context = context
    this.#oncePer = oncePer
  }

  get size(): number {
    return this.#latestTrials.size
  }

  written({ topic, partition, source }: PartitionWrite): void {
    const writes = this.#writes.get(`${topic}-${partition}`) ?? []
    if (this.#oncePer === 'group' || (writes.length === 0 && this.#writes.size >= MAX_TRACKED))
      return
    this.#writes.set(`${topic}-${partition}`, writes)
    const write = { offset: source.target.log.logEndOffset, time: this.#context.cluster.realTime() }
    if (writes.push(write) > MAX_WRITES_PER_PARTITION) writes.shift()
  }

  /** Called for each read that has records. `isBusy` means that the group's trial is running. */
  due(group: string, read: PartitionRead, isBusy: boolean): DueOffset | undefined {
    const tried = this.#latestTrials.get(this.#keyOf(group, read))
    if (tried === undefined) return { offset: 0 }
    if (this.#oncePer === 'group') return undefined
    const { cluster } = this.#context
    const tests = cluster.tests()
    const now = cluster.realTime()
    const readAt = tried.readAt
    tried.readAt = now
    const writes = this.#writesOf(read)
    const later = writes.find(
      ({ time, offset }) => time > tried.startedAt && offset >= read.source.fetchOffset,
    )
    if (tests === undefined)
      return later && this.#withinLimit(group, read, tried) ? later : undefined
    // A test may also read records that were written before it started.
    if (readAt < tests.latestStart && !isBusy) return { offset: 0 }
    if (tried.writtenAt < tests.latestStart) {
      return writes.find(({ time }) => time >= tests.latestStart)
    }
    if (!tests.isLate || later === undefined) return undefined
    const [first = later] = tried.waitedFor
    if (now - later.time >= (later === first ? FIRST_WAIT_MS : LATER_WAIT_MS)) return undefined
    if (tried.waitedFor.size < MAX_WAITS_PER_TEST) tried.waitedFor.add(later)
    return tried.waitedFor.has(later) ? { offset: later.offset, isWaiting: true } : undefined
  }

  /** Records a trial of the record at `offset`. Returns a function that takes it back. */
  begin(group: string, read: PartitionRead, offset: number): () => void {
    const key = this.#keyOf(group, read)
    const now = this.#context.cluster.realTime()
    this.#latestTrials.set(key, {
      count: (this.#latestTrials.get(key)?.count ?? 0) + 1,
      startedAt: now,
      writtenAt: this.#writesOf(read).findLast((write) => write.offset <= offset)?.time ?? 0,
      readAt: now,
      waitedFor: new Set(),
    })
    return () => void this.#latestTrials.delete(key)
  }

  #withinLimit(group: string, { topic }: PartitionRead, { count }: LatestTrial): boolean {
    if (count < MAX_TRIALS_WITHOUT_TESTS) return true
    const message =
      `Group ${group} received more records from ${topic} after ${count} trials. That is the ` +
      'limit if no test runner reports when its tests start.'
    this.#context.skip({ reason: 'limit', group, topic, message })
    return false
  }

  #writesOf({ topic, partition }: PartitionRead): readonly Write[] {
    return this.#writes.get(`${topic}-${partition}`) ?? []
  }

  #keyOf(group: string, { topic }: PartitionRead): string {
    return this.#oncePer === 'group' ? group : `${topic}:${group}`
  }
}
