// Tracks the first dirty offset of a compacted log, below which the log has been compacted. A
// truncation lowers it, and `cleaner-offset-checkpoint` preserves it across restarts. A value that
// is too low only costs time, but one that is too high would keep old records forever, so it is
// lowered when in doubt.

/** The offsets of a log that bound the first dirty offset. */
interface LogEnds {
  readonly logStartOffset: number
  readonly logEndOffset: number
  /** The base offset of the active segment, which is never cleaned. */
  readonly activeBaseOffset: number
}

export class CleanedPart {
  /** Counts truncations. A compaction that started before a truncation must not continue. */
  cuts = 0
  #firstDirtyOffset: number

  /** `checkpointed` is the value from cleaner-offset-checkpoint, or 0 if there is none. */
  constructor(checkpointed: number, ends: LogEnds) {
    this.#firstDirtyOffset = clampDirtyOffset(checkpointed, ends)
  }

  /** The value to write to `cleaner-offset-checkpoint`. */
  get upTo(): number {
    return this.#firstDirtyOffset
  }

  /** Returns the offset at which the next compaction starts. */
  firstDirtyOffset(ends: LogEnds): number {
    this.#firstDirtyOffset = clampDirtyOffset(this.#firstDirtyOffset, ends)
    return this.#firstDirtyOffset
  }

  cleaned(upTo: number): void {
    this.#firstDirtyOffset = upTo
  }

  /** Records that the log was truncated to `offset`. */
  cut(offset: number): void {
    this.cuts++
    this.#firstDirtyOffset = Math.min(this.#firstDirtyOffset, offset)
  }
}

function clampDirtyOffset(offset: number, ends: LogEnds): number {
  // The checkpoint is out of range, so it describes an earlier log or deleted records.
  if (offset < ends.logStartOffset || offset > ends.logEndOffset) return ends.logStartOffset
  // A crash may have lost the end of the log, including cleaned records.
  return Math.min(offset, Math.max(ends.activeBaseOffset, ends.logStartOffset))
}
