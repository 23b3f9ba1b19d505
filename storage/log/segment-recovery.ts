// Recovers whole segments after an unclean shutdown. It checks each batch and rebuilds indexes,
// epochs and timestamps along the way. A torn tail that was never synced is truncated. Any other
// corruption fails the open without changing anything, unless `repair` is set. recovery.ts decides
// which segments to read.
import { type BatchView, checkBatch } from '../../protocol/records/batch.ts'
import { isLegacyMessage } from '../segment/batch-scan.ts'
import { classifyDamage, type DamageKind } from '../segment/damage.ts'
import type { LogContext } from '../segment/log-context.ts'
import { LogDamage, LogFailure, type LogReport } from '../segment/log-failure.ts'
import { MAX_RELATIVE_OFFSET } from '../segment/offset-index.ts'
import type { RecoveredEpochs } from './recovered-epochs.ts'

import { removeSegmentsLater } from '../segment/segment-removal.ts'
import type { SegmentList } from '../segment/segment-list.ts'

const CHECK_WINDOW_BYTES = 1024 * 1024

/** The state in which the last shutdown left the log. */
export interface ShutdownState {
  /** True if the clean shutdown marker was written. The last batches are checked even then. */
  readonly cleanShutdown: boolean
  /** True if the log has no directory yet, so there is nothing to list. */
  readonly isNew?: boolean
  /**
   * The checkpointed recovery point, or 0 if the checkpoint has no entry for this log. undefined if
   * there is no usable checkpoint, so the end of the synced records is unknown.
   */
  readonly recoveryPoint: number | undefined
  readonly logStartOffset: number
  /**
   * If true, recovery after an unclean shutdown checks every batch and truncates the log at the
   * first corrupt one, even if that loses synced records. If false, only a torn write is truncated,
   * and any other corruption fails the open.
   */
  readonly repair?: boolean
}

export class SegmentRecovery {
  /** The base offset of the first segment that was read, or Infinity if none was. */
  rescannedFrom = Infinity
  /** The first offset that is missing between two segments; Infinity when none is. */
  gapFrom = Infinity
  /** True if any batch of an idempotent or transactional producer was read. */
  hasProducers = false
  readonly #context: LogContext
  readonly #shutdown: ShutdownState
  readonly #epochs: RecoveredEpochs

  constructor(context: LogContext, stop: ShutdownState, epochs: RecoveredEpochs) {
    this.#context = context
    this.#shutdown = stop
    this.#epochs = epochs
  }

  /** Reads the segments from `first` on, and truncates the log at the first torn batch. Returns the
   * end offset. */
  recoverFrom(segments: SegmentList, first: number): number {
    this.rescannedFrom = segments.at(first)!.baseOffset
    let end = this.rescannedFrom
    for (let i = first; i < segments.length; i++) {
      const { baseOffset } = segments.at(i)!
      if (i > first && baseOffset < end) {
        // A truncation had removed this segment, and a power loss brought its file back.
        this.#dropAfter(segments, i - 1)
        return end
      }
      if (i > first && baseOffset > end) this.gapFrom = Math.min(this.gapFrom, end)
      end = this.#recover(segments, i, Math.max(end, baseOffset))
    }
    return end
  }

  /**
   * Writes the indexes of the sealed segments that were read, once their aborted transactions are
   * known. Returns all their paths, because even files that were already correct may be only in the
   * page cache.
   */
  writeIndexes(segments: SegmentList): string[] {
    const paths: string[] = []
    for (let i = 0; i < segments.length - 1; i++) {
      const segment = segments.at(i)!
      if (segment.baseOffset < this.rescannedFrom) continue
      segment.writeIndexes({ sync: 'all', isKnown: true })
      paths.push(...segment.indexPaths())
    }
    return paths
  }

  #recover(segments: SegmentList, index: number, start: number): number {
    const segment = segments.at(index)!
    const bytes = segment.writtenSize
    segment.distrust()
    const window = this.#context.tail.scratch(Math.min(CHECK_WINDOW_BYTES, Math.max(1, bytes)))
    let end = start
    let why = 'no valid record batch found'
    segment.beginReplay()
    const reached = segment.scanWhole(0, window, (batch) => {
      const wrong = batchProblem(batch, segment.baseOffset, end)
      if (wrong !== undefined) {
        why = wrong
        return false
      }
      segment.noteBatch(batch)
      this.hasProducers ||= batch.hasProducerId
      this.#epochs.checkBatch(batch, index === 0)
      end = batch.nextOffset
      return true
    })
    if (reached < bytes) this.#handleDamage(segments, index, { position: reached, end, why })
    return end
  }

  /** Handles invalid bytes at `position`: truncates the log there, or throws LogDamage. */
  #handleDamage(
    segments: SegmentList,
    index: number,
    { position, end, why }: { position: number; end: number; why: string },
  ): void {
    const segment = segments.at(index)!
    const verdict = this.#classifyDamage(segments, index, { position, end })
    if (verdict === 'inside' && this.#shutdown.repair !== true) {
      throw new LogDamage(segment.path, position, why)
    }
    // Remove later segments first, so that an interrupted recovery finds the corruption again.
    if (verdict !== 'padding') this.#dropAfter(segments, index)
    const lostBytes = segment.writtenSize - position
    const what = verdict === 'padding' ? 'zeros cut off' : 'tail truncated'
    this.#report({ file: segment.path, what, position, lostBytes, cause: why })
    segment.truncateTo(position, end)
  }

  #classifyDamage(
    segments: SegmentList,
    index: number,
    { position: from, end }: { position: number; end: number },
  ): DamageKind {
    const segment = segments.at(index)!
    const range = { from, to: segment.writtenSize }
    const { handle } = segment.file()
    if (isLegacyMessage(handle, range)) {
      const cause =
        `${segment.path} contains messages in an unsupported format (from before Kafka 0.11) ` +
        `at byte ${from}`
      throw new LogFailure(this.#context.directory, 'open', cause)
    }
    let next = index + 1
    while (segments.at(next)?.writtenSize === 0) next++
    const nextBase = segments.at(next)?.baseOffset
    return classifyDamage(handle, range, { end, flushed: this.#shutdown.recoveryPoint, nextBase })
  }

  #dropAfter(segments: SegmentList, index: number): void {
    const dropped = segments.removeAfter(index)
    for (const segment of dropped) {
      this.#report({ file: segment.path, what: 'segment dropped', lostBytes: segment.size })
    }
    removeSegmentsLater(this.#context, dropped.reverse())
    if (dropped.length > 0) this.#context.fs.syncDirectory(this.#context.directory)
  }

  #report(report: Omit<LogReport, 'directory'>): void {
    this.#context.report({ directory: this.#context.directory, ...report })
  }
}

/**
 * Describes what is wrong with a batch, or returns undefined if it is valid. `end` is the offset
 * after the previous batch.
 */
function batchProblem(batch: BatchView, segmentBase: number, end: number): string | undefined {
  if (batch.baseOffset < end) return `the batch has offset ${batch.baseOffset} instead of ${end}`
  if (batch.lastOffset - segmentBase > MAX_RELATIVE_OFFSET) {
    return `the batch has offset ${batch.baseOffset}, which is too far from the segment's base offset`
  }
  return checkBatch(batch.buffer, batch.start, batch.end) && 'the checksum of the batch is wrong'
}
