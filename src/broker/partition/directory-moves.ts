// Moves partitions between the log directories of this broker (AlterReplicaLogDirs, KIP-113). A
// future replica catches up in time slices while the partition keeps serving. Then the broker
// reports the new directory to the controller, and the copy replaces the log only after the
// metadata names that directory. So whichever directory fails, the metadata never names one that
// holds no data of the partition.
//
// The broker pauses for about ten fsyncs at the end of a move. After a restart, the move starts
// again. If the target fills up or fails, the partition stays in its source directory. If the
// broker and the target both fail at the end, no records are lost, but a last in-sync replica needs
// an unclean leader election. If the source directory is missing at a restart, the replica cannot
// lead, and the log says how to continue. Apache Kafka uses the incomplete copy.
import type { Clock } from '../../../base/clock.ts'
import type { Deadline, Deadlines } from '../../../base/deadlines.ts'
import type { Uuid } from '../../../base/uuid.ts'
import { isFileInUse } from '../../../storage/fs/fs-error.ts'
import type { Log, LogOptions } from '../../../storage/log/log.ts'
import { LogFailure } from '../../../storage/segment/log-failure.ts'
import type { FencedPartitions } from './fencing.ts'
import { FutureReplica } from './future-replica.ts'
import type { LogDirectories } from './log-directories.ts'
import type { LogDirectory } from './log-directory.ts'
import type { Partition } from './partition.ts'
import { closeLog } from './shutdown-sync.ts'

/** The metadata and configuration that a move depends on. */
export interface MoveRules {
  /** Returns the current value of replica.alter.log.dirs.io.max.bytes.per.second. */
  bytesPerSecond(): number
  /**
   * Whether the metadata assigns the partition to this directory. Also true if the metadata version
   * has no directory assignments.
   */
  isAssigned(partition: Partition, directoryId: Uuid): boolean
  /** Called when the result of `directoryToReport` may have changed for the partition. */
  reassign(partition: Partition): void
}

type LogStop = Partial<Pick<LogOptions, 'cleanShutdown' | 'recoveryPoint' | 'logStartOffset'>>

export interface DirectoryMovesOptions {
  rules(): MoveRules
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly directories: LogDirectories
  /** Opens the partition's log in its current log directory. Throws LogFailure. */
  open(partition: Partition, stop: LogStop): Log
  openFuture(partition: Partition, path: string): Log
  readonly fencing: Pick<FencedPartitions, 'isStarved' | 'moved' | 'pause' | 'unpause'>
  settleSoon(partition: Partition): void
  readonly note: (level: 'info' | 'warn' | 'error', line: string) => void
}

interface Move {
  readonly partition: Partition
  readonly target: LogDirectory
  readonly future: FutureReplica
  /**
   * The copy is synced before the new directory assignment is sent to the controller and again
   * afterwards, so that finishing the move has little left to sync.
   */
  step: 'copying' | 'syncing' | 'assigning' | 'syncing again' | 'finishing'
  /** Set while both logs are closed and a rename is retried, because a file is in use (Windows). */
  blocked?: { readonly sinceMs: number; isSourceRemoved: boolean; isReported: boolean }
}

function isReportable({ step }: Move): boolean {
  return step !== 'copying' && step !== 'syncing'
}

const STEP_BYTES = 256 * 1024
const SLICE_MS = 4
/** Limits a slice when the clock does not advance, as in tests. */
const MAX_STEPS_PER_SLICE = 32
/** The polling interval while all moves wait for a sync, the controller or a truncation. */
const WAIT_MS = 50
/**
 * The longest pause for throttling, so that a change of the throttle takes effect within this time.
 */
const MAX_PAUSE_MS = 1000
/** A move is cancelled if its source directory stays in use for this long. */
const MAX_BLOCKED_MS = 5000

export class DirectoryMoves {
  readonly #options: DirectoryMovesOptions
  readonly #moves = new Map<Partition, Move>()
  /** Bytes copied beyond what the throttle allows, as of the monotonic time `at`. */
  #throttleDebt = { bytes: 0, at: 0 }
  #next: Deadline | 'this turn' | undefined

  constructor(options: DirectoryMovesOptions) {
    this.#options = options
  }

  /** Starts a move and cancels any move to another directory. Throws file system errors. */
  start(partition: Partition, target: LogDirectory): void {
    const running = this.#moves.get(partition)
    if (running?.target === target) return
    // A blocked move cannot be canceled: its source may already be removed, which leaves the copy
    // as this broker's only replica.
    if (running?.blocked !== undefined)
      throw new Error('The previous move of this partition is still being completed')
    if (running !== undefined) this.#cancel(running)
    const from = this.#options.directories.of(partition)!
    if (from === target) return
    const { topic, index, topicId } = partition
    const path = target.names.createFuture(topic, index, topicId, from.id)
    const future = new FutureReplica(this.#options.openFuture(partition, path))
    this.#moves.set(partition, { partition, target, future, step: 'copying' })
    this.#schedule(0)
  }

  /**
   * At startup, restarts the moves of an earlier process, including Apache Kafka's. The old copies
   * are removed, because the log may have been truncated since they were made.
   */
  *resume(held: (topic: string, index: number) => Partition | 'offline' | undefined) {
    const { directories, note } = this.#options
    for (const target of directories.online()) {
      for (const { topic, index, path } of target.names.futures()) {
        const partition = held(topic, index)
        if (partition === 'offline' || !target.isOnline) continue
        try {
          const isOurs = partition && target.names.futureOf(topic, index, partition.topicId)
          if (isOurs === path) this.start(partition!, target)
          note('info', `removing ${path}: its move between log directories did not finish`)
          target.names.removeFuture(path)
        } catch (error) {
          note(
            'warn',
            `failed to resume the move of ${topic}-${index} to ${target.path}: ${String(error)}`,
          )
          directories.failed(target, error)
        }
        yield
      }
    }
  }

  /** Returns the target directory of a move once it should be reported to the controller. */
  directoryToReport(partition: Partition): LogDirectory | undefined {
    const move = this.#moves.get(partition)
    return move !== undefined && isReportable(move) && move.target.isOnline
      ? move.target
      : undefined
  }

  /** Returns the partitions that the metadata may assign to this directory before they arrive. */
  assignedAhead(directory: LogDirectory): Partition[] {
    const moves = [...this.#moves.values()]
    return moves.flatMap((move) =>
      move.target === directory && isReportable(move) ? move.partition : [],
    )
  }

  futureOf(partition: Partition): { directory: LogDirectory; log: Log } | undefined {
    const move = this.#moves.get(partition)
    return move && { directory: move.target, log: move.future.log }
  }

  /**
   * Stops all moves. The copies stay on disk, so that the next startup restarts the moves. Returns
   * false if the log of a blocked move was closed without a sync.
   */
  stop(): boolean {
    const isClean = [...this.#moves.values()].every(({ blocked }) => blocked === undefined)
    for (const { future, target } of this.#moves.values()) {
      // Close the copy so that Apache Kafka could continue it. A failure to close loses no data.
      if (target.isOnline) closeLog(future.log)
      else future.log.abandon()
    }
    this.#moves.clear()
    if (typeof this.#next === 'object') this.#options.deadlines.cancel(this.#next)
    return isClean
  }

  #schedule(afterMs: number): void {
    if (this.#next !== undefined || this.#moves.size === 0) return
    const { clock, deadlines } = this.#options
    const run = (): void => {
      this.#next = undefined
      this.#schedule(this.#slice())
    }
    this.#next = afterMs > 0 ? deadlines.set(clock.monotonic() + afterMs, run) : 'this turn'
    if (afterMs === 0) clock.endOfTurn(run)
  }

  /**
   * Runs one time slice and returns the delay until the next. The oldest move goes first, because
   * two moves that share the disk would both occupy double space for twice as long.
   */
  #slice(): number {
    const { clock } = this.#options
    const until = clock.monotonic() + SLICE_MS
    let steps = 0
    for (const move of this.#moves.values()) {
      while (this.#step(move)) {
        const pauseMs = this.#pauseMs()
        if (pauseMs > 0 || ++steps >= MAX_STEPS_PER_SLICE || clock.monotonic() > until)
          return pauseMs
      }
    }
    return WAIT_MS
  }

  #pauseMs(): number {
    const now = this.#options.clock.monotonic()
    const perMs = this.#options.rules().bytesPerSecond() / 1000
    const bytes = Math.max(0, this.#throttleDebt.bytes - (now - this.#throttleDebt.at) * perMs)
    this.#throttleDebt = { bytes, at: now }
    const pauseMs = bytes === 0 ? 0 : Math.min(MAX_PAUSE_MS, bytes / perMs)
    return pauseMs < 1 ? 0 : pauseMs
  }

  /**
   * Advances a move by one step. Returns true if the caller should call it again, after any pause
   * for throttling.
   */
  #step(move: Move): boolean {
    const { partition, target, future } = move
    const { directories, note } = this.#options
    if (!this.#moves.has(partition)) return false
    if (move.blocked !== undefined && partition.state !== 'deleted') {
      this.#switchDirectories(move)
      return false
    }
    const isLost = !target.isOnline || directories.of(partition)?.isOnline !== true
    if (partition.state === 'deleted' || isLost) return this.#cancel(move)
    const source = partition.log
    const isServed = partition.state === 'leader' || partition.state === 'follower'
    // A partition on a full disk can still be read, and a full disk is a reason to move it.
    const isReadable = isServed || this.#options.fencing.isStarved(partition)
    // A follower truncates its log where records may be missing, so wait for that. A leader does
    // not truncate, because compaction also leaves gaps.
    const awaitsTruncation = !partition.leads && source.gapFrom < Infinity
    if (!isReadable || source.state !== 'open' || awaitsTruncation) return false
    if (this.#pauseMs() > 0) return true
    try {
      if (source.flushWrites() !== undefined) return false
      const bytes = future.copy(source, STEP_BYTES)
      this.#throttleDebt.bytes += bytes
      return future.isCaughtUp(source) ? this.#caughtUp(move) : bytes > 0
    } catch (error) {
      const why = String(error)
      note(
        'error',
        `failed to move ${partition.name} to ${target.path}, it stays in its current log ` +
          `directory: ${why}`,
      )
      const isOfSource = error instanceof LogFailure && error.directory === source.directory
      directories.failed(isOfSource ? directories.of(partition)! : target, error)
      this.#options.settleSoon(partition)
      return this.#cancel(move)
    }
  }

  #caughtUp(move: Move): boolean {
    const { partition, target, future, step } = move
    if (step === 'finishing') {
      this.#finish(move)
      return true
    }
    const isAssigned =
      step === 'assigning' && this.#options.rules().isAssigned(partition, target.id)
    if (step !== 'copying' && !isAssigned) return false
    move.step = isAssigned ? 'syncing again' : 'syncing'
    // If the sync fails, the next step runs into the same failure and handles it.
    future.log.syncLater(() => {
      move.step = isAssigned ? 'finishing' : 'assigning'
      if (!isAssigned && this.#moves.get(partition) === move)
        this.#options.rules().reassign(partition)
    })
    return false
  }

  /**
   * Completes the move in one tick, so no record is appended in between. Throws only before the
   * source log is touched.
   */
  #finish(move: Move): void {
    const { partition, target, future } = move
    const { topic, index, log: source, highWatermark } = partition
    future.close(source)
    const { logStartOffset, logEndOffset: recoveryPoint, cleaned } = source
    const ends = { logStartOffset, recoveryPoint, highWatermark, cleanedOffset: cleaned.upTo }
    // If the source was compacted during the move, the copy must be compacted again.
    if (future.log.sizeInBytes() !== source.sizeInBytes()) ends.cleanedOffset = 0
    if (!target.checkpoints.writeIncoming(topic, index, ends)) {
      throw new Error(
        'Cannot write the offset checkpoints in the log directory that the replica is moving to',
      )
    }
    target.names.markComplete(future.log.directory)
    source.abandon()
    this.#switchDirectories(move)
  }

  /** Replaces the source directory with the copy. Both logs must already be closed. */
  #switchDirectories(move: Move): void {
    const { partition, target, future, blocked } = move
    const { directories, fencing, note } = this.#options
    const { topic, index } = partition
    const from = directories.of(partition)!
    let blamed = from
    try {
      if (!target.isOnline) throw new Error('The target log directory is offline')
      // Remove the source first. A startup that finds only the copy uses it, but one that found
      // both under the same name could not tell them apart.
      if (blocked?.isSourceRemoved !== true) from.names.removeNow(topic, index)
      blamed = target
      directories.set(partition, target)
      // An earlier attempt may have failed after the rename, while opening the log.
      if (blocked === undefined || !target.names.hasPartition(topic, index, partition.topicId)) {
        target.names.promote(future.log.directory, topic, index)
      }
      const log = this.#options.open(partition, { cleanShutdown: true })
      this.#moves.delete(partition)
      if (blocked === undefined) partition.switchLog(log)
      else fencing.unpause(partition, log)
      fencing.moved(partition)
      target.unopenable.delete(partition.name)
      note('info', `${partition.name} was moved from ${from.path} to ${target.path}`)
    } catch (error) {
      if (isFileInUse(error)) {
        directories.set(partition, from)
        return this.#retryLater(move, blamed === target, error)
      }
      this.#moves.delete(partition)
      note('error', `failed to open ${partition.name} in ${target.path}: ${String(error)}`)
      directories.failed(blamed, error)
      partition.fence()
      fencing.unpause(partition)
      this.#options.rules().reassign(partition)
    }
    from.checkpoints.partitionLeft(topic)
    this.#options.settleSoon(partition)
  }

  #retryLater(move: Move, isSourceRemoved: boolean, error: unknown): void {
    const { partition, target } = move
    const { clock, fencing, note } = this.#options
    const nowMs = clock.monotonic()
    const blocked = (move.blocked ??= { sinceMs: nowMs, isSourceRemoved, isReported: false })
    blocked.isSourceRemoved = isSourceRemoved
    // Keeps the checkpoint entries of the copy until it is opened.
    target.unopenable.add(partition.name)
    fencing.pause(partition)
    if (nowMs - blocked.sinceMs < MAX_BLOCKED_MS || blocked.isReported) return
    blocked.isReported = true
    const outcome = isSourceRemoved ? 'is offline until it can be opened in' : 'was not moved to'
    note('error', `${partition.name} ${outcome} ${target.path}: ${String(error)}`)
    if (!isSourceRemoved) this.#returnToSource(move)
  }

  /** Cancels a blocked move. The source log was not closed cleanly, so it is recovered. */
  #returnToSource(move: Move): void {
    const { partition, target, future } = move
    const { directories, fencing, note } = this.#options
    const { recoveryPoint, logStartOffset } = partition.log
    let log: Log | undefined
    try {
      target.names.markIncomplete(future.log.directory, directories.of(partition)!.id)
      log = this.#options.open(partition, { cleanShutdown: false, recoveryPoint, logStartOffset })
    } catch (error) {
      note('error', `${partition.name} could not be reopened: ${String(error)}`)
    }
    fencing.unpause(partition, log)
    this.#cancel(move)
    this.#options.settleSoon(partition)
  }

  #cancel({ partition, target, future, blocked }: Move): false {
    if (blocked !== undefined) target.unopenable.delete(partition.name)
    this.#moves.delete(partition)
    future.log.abandon()
    if (target.isOnline) target.names.removeFuture(future.log.directory)
    if (partition.state !== 'deleted') this.#options.rules().reassign(partition)
    return false
  }
}
