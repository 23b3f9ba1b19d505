// Applies retention to all partitions. A round has three phases, each run in time slices to keep
// ticks short: advance the log start offsets, checkpoint them, and delete the segment files. With
// this order, a crash during the deletion does not bring back records below a checkpointed start
// offset. storage/log/retention.ts decides which segments have expired. A round also stores
// the arrival times of new records.
import type { Clock } from '../../../base/clock.ts'
import type { Deadline, Deadlines } from '../../../base/deadlines.ts'
import { joinShortened } from '../../../base/number-text.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import { shortageOf } from '../../../storage/fs/shortage.ts'
import type { Partition } from './partition.ts'
import type { ReplicaManager } from './replica-manager.ts'
import type { RetentionRound } from './rounds.ts'
import type { BrokerEventListener, DeletionCause } from '../../telemetry/broker-event.ts'
import { getOrCreate } from '../../../base/maps.ts'

export interface RetentionOptions {
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly partitions: ReplicaManager
  /**
   * The value of log.retention.check.interval.ms. `initialDelayMs` is log.initial.task.delay.ms.
   */
  readonly checkMs: number
  readonly initialDelayMs: number
  /** If set, deletions are reported here instead of being logged. */
  readonly onEvent?: BrokerEventListener | undefined
  /** Writes a line to the broker's log output. */
  note(level: 'info' | 'warn' | 'error', line: string): void
  /**
   * Called when a log may have failed, so that waiting requests are notified at the end of the
   * tick.
   */
  touched(partition: Partition): void
}

interface Round {
  readonly left: Partition[]
  readonly moved: Set<Partition>
  segments: number
  bytes: number
  heldByFuture: string[]
  readonly done: RoundCallback
}

/** `moved` has the partitions that lost segments. */
type RoundCallback = (round: RetentionRound, moved: ReadonlySet<Partition>) => void

/**
 * A slice ends at the time limit or the work limit, whichever comes first. Checking a log is one
 * unit of work. An expired segment counts more, because it may need an index read or a roll.
 */
const SLICE_MS = 4
const WORK_PER_SLICE = 100
const WORK_PER_SEGMENT = 5
const SEGMENTS_PER_STEP = 20
const MAX_LOGGED_TOPICS = 10

export class Retention {
  readonly #options: RetentionOptions
  #state: 'running' | 'stopped' = 'running'
  #next: Deadline | undefined
  /** The kinds of background rounds that are running. */
  readonly #running = new Set<'all' | 'compacted'>()
  /** Partitions with segments below their log start offset. True if that offset is checkpointed. */
  readonly #toDrop = new Map<Partition, boolean>()
  readonly #causes = new WeakMap<Partition, DeletionCause>()
  /** The deletions that have not been reported yet. */
  readonly #deleted = new Map<DeletionCause, { names: Set<string>; segments: number }>()
  #dropsScheduled = false
  #whenDropped: (() => void)[] = []
  /** The number of pending checkpoint writes for each partition's log start offset. */
  readonly #pendingCheckpoints = new Map<Partition, number>()

  constructor(options: RetentionOptions) {
    this.#options = options
  }

  start(): void {
    this.#next = this.#scheduleRound(this.#options.initialDelayMs)
  }

  stop(): void {
    this.#state = 'stopped'
    if (this.#next !== undefined) this.#options.deadlines.cancel(this.#next)
  }

  /** Runs one round on these partitions now. Calls `done` once, when the segments are deleted. */
  run(partitions: Iterable<Partition>, done: RoundCallback): void {
    const left = [...partitions].reverse()
    this.#expireSome({ left, moved: new Set(), segments: 0, bytes: 0, heldByFuture: [], done })
  }

  /** Starts a background round, unless one of the same kind is still running. */
  runInBackground(kind: 'all' | 'compacted', partitions: Iterable<Partition>): void {
    if (this.#running.has(kind)) return
    this.#running.add(kind)
    this.run(partitions, (round, moved) => {
      this.#running.delete(kind)
      this.#logRound(round, moved)
    })
  }

  /**
   * Checkpoints the new log start offsets of these partitions, then deletes the segments below
   * them. The callback receives false if the checkpoint could not be written. The segments are
   * deleted anyway, because the disk may be full.
   */
  checkpointStartOffsets(
    partitions: Iterable<Partition>,
    onWritten: (isWritten: boolean) => void,
  ): void {
    const moved = [...partitions]
    for (const partition of moved) {
      this.#pendingCheckpoints.set(partition, (this.#pendingCheckpoints.get(partition) ?? 0) + 1)
      if (this.#toDrop.has(partition)) this.#toDrop.set(partition, false)
    }
    this.#options.partitions.directories.writeLater(moved, (isWritten) => {
      for (const partition of moved) this.#onStartCheckpointed(partition, isWritten)
      onWritten(isWritten)
      this.#scheduleDrops()
    })
  }

  /**
   * Deletion uses the newest log start offset, so it waits for the last pending checkpoint write.
   */
  #onStartCheckpointed(partition: Partition, isWritten: boolean): void {
    const left = this.#pendingCheckpoints.get(partition)! - 1
    if (left > 0) {
      this.#pendingCheckpoints.set(partition, left)
      return
    }
    this.#pendingCheckpoints.delete(partition)
    this.#toDrop.set(partition, isWritten)
  }

  #scheduleRound(delayMs: number): Deadline {
    const { clock, deadlines, checkMs } = this.#options
    return deadlines.set(clock.monotonic() + delayMs, () => {
      // Schedule the next round first, so that a failure does not stop retention.
      this.#next = this.#scheduleRound(checkMs)
      this.runInBackground('all', this.#options.partitions.opened())
    })
  }

  #expireSome(round: Round): void {
    const { clock } = this.#options
    const until = clock.monotonic() + SLICE_MS
    for (let work = 0; work < WORK_PER_SLICE && clock.monotonic() <= until; work++) {
      const partition = round.left.at(-1)
      if (partition === undefined) break
      const before = round.segments
      if (this.#applyRetention(partition, round) === 'done') round.left.pop()
      work += (round.segments - before) * WORK_PER_SEGMENT
    }
    if (this.#state === 'running' && round.left.length > 0) {
      clock.endOfTurn(() => this.#expireSome(round))
    } else {
      this.#finish(round)
    }
  }

  #applyRetention(partition: Partition, round: Round): 'more' | 'done' {
    if (partition.log.state !== 'open') return 'done'
    partition.log.storeArrivals()
    const expired = partition.applyRetention(SEGMENTS_PER_STEP)
    if (expired instanceof LogFailure) {
      // If the active segment could not be rolled for lack of a resource such as disk space, resume
      // the log and still delete the earlier segments, which frees space.
      if (shortageOf(expired) !== undefined && partition.log.resume() === undefined) {
        round.moved.add(partition)
        return 'done'
      }
      this.#options.note('error', `retention failed for ${partition.name}: ${expired.message}`)
      this.#options.touched(partition)
      return 'done'
    }
    if (expired.limit !== undefined) this.#causes.set(partition, expired.limit)
    if (expired.heldByFuture) round.heldByFuture.push(partition.name)
    // Even if nothing expired here, a follower may have segments to delete, because its log start
    // offset also advances with the leader's.
    const { log } = partition
    if (expired.segments > 0 || log.segments().floor(log.logStartOffset) > 0) {
      round.moved.add(partition)
      if (this.#toDrop.has(partition)) this.#toDrop.set(partition, false)
    }
    round.segments += expired.segments
    round.bytes += expired.bytes
    return expired.more ? 'more' : 'done'
  }

  #finish(round: Round): void {
    const { segments, bytes, moved, heldByFuture } = round
    const [first] = heldByFuture
    if (first !== undefined) {
      const count = heldByFuture.length
      const which = count === 1 ? first : `${first} and ${count - 1} other partitions`
      const why = 'retention.ms cannot expire records whose timestamps are in the future'
      this.#options.note('warn', `${which}: ${why}`)
    }
    const done = (): void => round.done({ segments, bytes, partitions: moved.size }, moved)
    if (moved.size === 0 || this.#state === 'stopped') return done()
    this.checkpointStartOffsets(moved, () => this.#whenDropped.push(done))
  }

  #logRound({ segments, bytes }: RetentionRound, moved: ReadonlySet<Partition>): void {
    if (segments === 0 || this.#options.onEvent !== undefined) return
    const topics = [...new Set(Array.from(moved, ({ topic }) => topic))]
    const names = joinShortened(topics, MAX_LOGGED_TOPICS)
    const what = `${segments} ${segments === 1 ? 'segment' : 'segments'} (${bytes} bytes)`
    this.#options.note('info', `retention deleted ${what} from ${names}`)
  }

  #scheduleDrops(): void {
    if (this.#dropsScheduled) return
    this.#dropsScheduled = true
    this.#options.clock.endOfTurn(() => {
      this.#dropsScheduled = false
      this.#drop()
    })
  }

  /**
   * Deletes segments below the log start offset for one time slice. Any that remain at shutdown are
   * deleted when the log reopens.
   */
  #drop(): void {
    const { clock } = this.#options
    const until = clock.monotonic() + SLICE_MS
    let steps = 0
    for (const [partition, isWritten] of this.#toDrop) {
      if (this.#state === 'stopped' || this.#dropStep(partition, isWritten) !== 'more') {
        this.#toDrop.delete(partition)
        this.#causes.delete(partition)
      }
      steps++
      if (steps >= SEGMENTS_PER_STEP || clock.monotonic() > until) break
    }
    if (this.#toDrop.size > 0) return this.#scheduleDrops()
    for (const [cause, { names, segments }] of this.#deleted)
      this.#options.onEvent?.({ kind: 'segments-deleted', partitions: [...names], segments, cause })
    this.#deleted.clear()
    for (const done of this.#whenDropped.splice(0)) done()
  }

  #dropStep(partition: Partition, isStartDurable: boolean): 'more' | 'done' {
    if (partition.log.state !== 'open') return 'done'
    const before = partition.log.segments().length
    const outcome = partition.log.dropBelowStart(SEGMENTS_PER_STEP, isStartDurable)
    const count = before - partition.log.segments().length
    if (count > 0) {
      const cause = this.#causes.get(partition) ?? 'log-start'
      const deleted = getOrCreate(this.#deleted, cause, () => ({
        names: new Set<string>(),
        segments: 0,
      }))
      deleted.names.add(partition.name)
      deleted.segments += count
    }
    if (!(outcome instanceof LogFailure)) return outcome
    this.#options.touched(partition)
    return 'done'
  }
}
