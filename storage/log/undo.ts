// Rolls back appends whose write failed: resets memory to match the files and removes any partly
// written bytes. It runs in time slices, because rebuilding the producer state may read a whole
// segment.
import { inSlices } from '../../base/slices.ts'
import type { LogParts } from './log-parts.ts'

export class AppendUndo {
  /**
   * The state of the rollback. 'done' means that the log's in-memory state matches its files again.
   */
  state: 'none' | 'running' | 'done' = 'none'
  /** The error that stopped the last rollback, if any. */
  error: unknown

  /** Starts the rollback. The first slice, usually the only one, runs now. Stops if `isClosed`. */
  start(parts: LogParts, isClosed: () => boolean, ended: (error?: Error) => void): void {
    this.state = 'running'
    inSlices(parts.context.clock, undoSteps(parts, isClosed), (error) => {
      this.state = error === undefined ? 'done' : 'none'
      this.error = error
      ended(error)
    })
  }
}

function* undoSteps(parts: LogParts, isClosed: () => boolean): Generator<void, void> {
  const { offsets, segments } = parts
  const end = offsets.writtenEndOffset
  offsets.logEndOffset = end
  offsets.lastBatchEnd = Math.min(offsets.lastBatchEnd, end)
  parts.arena.dropPending()
  parts.leaderEpochs.truncateFromEnd(end)
  parts.roller.undo()
  const active = segments.active()
  active.truncateTo(active.writtenSize, end)
  // A partial write may have left bytes after the written end.
  active.truncateFile()
  const steps = parts.producerState.rebuilding(segments, offsets.logStartOffset, end)
  while (!isClosed() && steps.next().done !== true) yield
}
