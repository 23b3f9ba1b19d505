// Truncates a log partly or fully. A crash or power loss at any point leaves a log that opens, with
// all, none or a prefix of the removed records. The work runs in steps, because a diverging
// follower may have to truncate thousands of logs and replay a large segment for each.
//
// 1. Rename the removed segments to .deleted, newest first. Remove the index files of the segment
//    in which the log now ends, and fsync the directory. If a power loss brought those names back,
//    the log would have a hole, and index entries for missing batches.
// 2. Truncate that segment and fsync it. Otherwise old batches could reappear after new ones.
// 3. The log's owner rewrites the recovery point checkpoint, which may be beyond the new end. This
//    must happen before the log grows again, or recovery would mistake new records for synced ones.
// 4. Rebuild the producer state from the last snapshot and the batches after it.
import type { Clock } from '../../base/clock.ts'
import type { LogContext } from '../segment/log-context.ts'
import { removeSegmentsLater } from '../segment/segment-removal.ts'
import { Segment } from '../segment/segment.ts'
import type { SyncSlots } from './background-sync.ts'
import type { LogParts } from './log-parts.ts'

/**
 * An fsync that must finish before the next step. It can run synchronously or in the background.
 */
interface DueSync {
  now(): void
  later(done: (error: Error | null) => void): void
}

/** A point where a truncation can pause. 'cut' means that the files are final and step 3 is due. */
type PausePoint = 'more' | 'cut' | DueSync

export type TruncationSteps = Generator<PausePoint, void>

export class Truncation {
  readonly #steps: TruncationSteps
  readonly #clock: Clock
  readonly #slots: SyncSlots | undefined
  #sync: DueSync | undefined
  #syncError: Error | null = null
  /** True once the files are truncated and only the producer state remains to be rebuilt. */
  #areFilesTruncated = false

  /** `slots` limit the background fsyncs of all logs. */
  constructor(steps: TruncationSteps, clock: Clock, slots: SyncSlots | undefined) {
    this.#steps = steps
    this.#clock = clock
    this.#slots = slots
  }

  /**
   * Runs one step, or throws. 'cut' means that the files are truncated and the producer state is
   * rebuilt next. 'waiting' means that an fsync is pending, and `resume` is called once when it
   * ends.
   */
  step(resume: () => void): 'more' | 'cut' | 'waiting' | 'done' {
    if (this.#sync !== undefined) return 'waiting'
    const pausePoint = this.#advance()
    if (typeof pausePoint === 'string') return pausePoint
    this.#sync = pausePoint
    if (this.#slots === undefined) this.#syncLater(pausePoint, resume)
    else {
      // The sync is urgent, because the follower cannot fetch until it is done.
      const isUrgent = (): boolean => true
      this.#slots.take({ begin: () => this.#syncLater(pausePoint, resume), isUrgent })
    }
    return 'waiting'
  }

  /** Runs the remaining steps synchronously. With 'cut', stops before rebuilding producer state. */
  finish(upTo: 'cut' | 'done'): void {
    if (upTo === 'cut' && this.#areFilesTruncated) return
    for (;;) {
      this.#sync?.now()
      this.#sync = undefined
      const pausePoint = this.#advance()
      if (pausePoint === 'done' || pausePoint === upTo) return
      if (typeof pausePoint !== 'string') this.#sync = pausePoint
    }
  }

  /** Cancels a background fsync that has not started, because the log is closed or has failed. */
  abandon(): void {
    this.#sync = undefined
  }

  #syncLater(sync: DueSync, resume: () => void): void {
    const done = (error: Error | null): void => {
      this.#slots?.giveBack()
      if (this.#sync === sync) {
        this.#sync = undefined
        this.#syncError = error
      }
      resume()
    }
    // If the sync is no longer pending, `finish` has already done it or the files are closed.
    if (this.#sync === sync) sync.later(done)
    else this.#clock.endOfTurn(() => done(null))
  }

  #advance(): PausePoint | 'done' {
    const error = this.#syncError
    this.#syncError = null
    if (error !== null) throw error
    const step = this.#steps.next()
    if (step.done === true) return 'done'
    if (step.value === 'cut') this.#areFilesTruncated = true
    return step.value
  }
}

/**
 * Removes the records from `offset` on. If `offset` is below the log end offset, it must be above
 * logStartOffset. Use `truncateFullySteps` to remove all records.
 */
export function* truncateSteps(parts: LogParts, offset: number): TruncationSteps {
  const { segments, offsets, producerState, directory, leaderEpochs } = parts
  // If the log has no producers now, its earlier records need not be replayed to find any.
  const isSilent = producerState.producers.size === 0
  const isShorter = offset < offsets.logEndOffset
  if (isShorter) yield* truncateFilesSteps(parts, offset)
  leaderEpochs.truncateFromEnd(offsets.logEndOffset)
  directory.writeEpochs()
  yield 'cut'
  if (!isShorter) return
  const { logStartOffset } = offsets
  const limits = isSilent ? { silent: logStartOffset } : {}
  for (const _ of producerState.rebuilding(segments, logStartOffset, offset, limits)) yield 'more'
}

function* truncateFilesSteps(parts: LogParts, offset: number): TruncationSteps {
  const { context, segments, offsets, producerState } = parts
  hideRecordsFrom(parts, offset)
  parts.arrivals.truncating(offset)
  yield* removeSegmentsSteps(parts, segments.removeAfter(segments.floor(offset)))
  const active = segments.active()
  const position = active.positionOf(offset)
  active.removeIndexFiles()
  producerState.dropSnapshotsAfter(offset)
  yield directorySync(context)
  active.truncateTo(position, offset)
  yield { now: () => active.sync(), later: (done) => active.syncLater(done) }
  offsets.lastBatchEnd = active.lastBatchEnd()
}

/** Removes all records. The log continues at `offset`, also after a restart. */
export function* truncateFullySteps(parts: LogParts, offset: number): TruncationSteps {
  const { context, segments, offsets, directory, leaderEpochs } = parts
  hideRecordsFrom(parts, offset)
  offsets.logStartOffset = offsets.recoveryPoint = offsets.promisedEndOffset = offset
  parts.arrivals.truncating(0)
  const segment = Segment.create(context, offset)
  yield* removeSegmentsSteps(parts, segments.replaceAll(segment))
  directory.make()
  // The file's name records the end offset of the empty log.
  segment.file()
  leaderEpochs.clear()
  directory.writeEpochs()
  parts.producerState.restartAt(offset)
  // In the background, sync only the directory entries. Other new files are covered by the log's
  // own fsyncs, one of which may be running.
  yield { ...directorySync(context), now: () => directory.sync() }
  yield 'cut'
}

function directorySync({ fs, directory }: LogContext): DueSync {
  return {
    now: () => fs.syncDirectory(directory),
    later: (done) => fs.syncDirectoryLater(directory, done),
  }
}

/** Hides the records from `offset` on from readers, before the files are truncated. */
function hideRecordsFrom({ offsets, arena, roller, cleaned }: LogParts, offset: number): void {
  offsets.logEndOffset = offsets.writtenEndOffset = offsets.lastBatchEnd = offset
  offsets.logStartOffset = Math.min(offsets.logStartOffset, offset)
  offsets.promisedEndOffset = Math.min(offsets.promisedEndOffset, offset)
  offsets.recoveryPoint = Math.min(offsets.recoveryPoint, offset)
  if (offset <= offsets.gapFrom) offsets.gapFrom = Infinity
  cleaned.cut(offset)
  arena.clear()
  roller.truncated()
}

/** Removes segments newest first, so that a crash in between leaves a log without a hole. */
function* removeSegmentsSteps(parts: LogParts, segments: readonly Segment[]): TruncationSteps {
  // Close all segments first. They are no longer in the log, so nothing would close the remaining
  // ones if a rename failed.
  for (const segment of segments) segment.close()
  for (const segment of segments.toReversed()) {
    removeSegments(parts, [segment])
    yield 'more'
  }
}

/** Removes the files of segments that are no longer in the log, in the given order. */
export function removeSegments(
  { context, producerState }: LogParts,
  segments: readonly Segment[],
): void {
  removeSegmentsLater(context, segments)
  for (const segment of segments) producerState.dropSnapshot(segment.baseOffset)
}
