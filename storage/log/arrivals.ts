// Keeps the first and last arrival time of a log's segments across restarts (arrivals-file.ts).
//
// The file may lag behind the log or be lost, because records that it does not cover count as
// arriving when the log is opened, which only delays their deletion. Appends therefore never wait
// for it. It must never cover an offset that is given to a new record, so its removal is synced
// before a log that has become shorter grows again.
import { binarySearch } from '../../base/arrays.ts'
import { join } from '../fs/path.ts'
import { shortageOf } from '../fs/shortage.ts'
import { removeFile } from '../fs/whole-file.ts'
import type { LogContext } from '../segment/log-context.ts'
import type { SegmentList } from '../segment/segment-list.ts'
import { type ArrivalEntry, ARRIVALS_FILE, readArrivals, writeArrivals } from './arrivals-file.ts'
import type { LeaderEpochs } from './epochs.ts'

export class StoredArrivals {
  readonly #context: LogContext
  readonly #segments: SegmentList
  readonly #epochs: LeaderEpochs
  /** The file covers no offset from here on. 0 if there is no file. */
  #coveredEnd = 0
  /** True if the last write failed, so that the file may cover less. */
  #hasFailed = false
  /** True if the times have changed since the last write, because the wall clock has jumped. */
  #isShifted = false

  constructor(context: LogContext, segments: SegmentList, epochs: LeaderEpochs) {
    this.#context = context
    this.#segments = segments
    this.#epochs = epochs
  }

  /** Sets the arrival times of a recovered log's segments, and stores those that were unknown. */
  load(ends: { logStartOffset: number; logEndOffset: number }, hasFile: boolean): void {
    const entries = hasFile ? this.#readValid(ends.logStartOffset, ends.logEndOffset) : []
    const now = this.#context.arrivalClock.now(entries.at(-1)?.lastMs)
    const entryOf = (offset: number): ArrivalEntry | undefined =>
      entries[binarySearch(entries.length, (i) => entries[i]!.endOffset <= offset)]
    for (const { segment, endOffset } of this.#ranges(ends.logEndOffset)) {
      segment.firstArrivalMs = entryOf(segment.baseOffset)?.firstMs ?? now
      segment.lastArrivalMs = entryOf(endOffset - 1)?.lastMs ?? now
    }
    this.#context.arrivalClock.onJump = (ms) => this.#shift(ms)
    this.store(ends.logEndOffset)
  }

  /** Moves the arrival times along with the clock, so that every record keeps its age. */
  #shift(ms: number): void {
    for (const segment of this.#segments) {
      if (segment.lastArrivalMs === -1) continue
      segment.firstArrivalMs += ms
      segment.lastArrivalMs += ms
    }
    this.#isShifted = true
  }

  /** Returns the entries that describe the log's records. If others exist, removes the file. */
  #readValid(logStartOffset: number, logEndOffset: number): ArrivalEntry[] {
    const { fs, directory } = this.#context
    const stored = readArrivals(fs, directory)
    const entries = stored?.filter(({ endOffset }) => endOffset > logStartOffset) ?? []
    // A power loss, Apache Kafka or an older release may have removed or replaced records.
    const stale = entries.findIndex(
      ({ endOffset, leaderEpoch }) =>
        endOffset > logEndOffset || leaderEpoch !== this.#epochBefore(endOffset),
    )
    if (stored !== undefined && stale === -1) {
      this.#coveredEnd = stored.at(-1)?.endOffset ?? 0
      return entries
    }
    this.#remove()
    fs.syncDirectory(directory)
    return entries.slice(0, Math.max(0, stale))
  }

  /** Writes the file if records age by arrival and it is out of date. Never throws. */
  store(writtenEndOffset: number): void {
    const { fs, directory, limits, report, arrivalClock } = this.#context
    if (limits.agesByArrival !== true) return
    // The clock notices a jump only when it is read.
    arrivalClock.now()
    if (writtenEndOffset === this.#coveredEnd && !this.#hasFailed && !this.#isShifted) return
    const entries = this.entries(writtenEndOffset)
    if (entries.length === 0) return
    this.#coveredEnd = writtenEndOffset
    this.#isShifted = false
    try {
      writeArrivals(fs, directory, entries)
      this.#hasFailed = false
    } catch (cause) {
      const isNews = !this.#hasFailed && shortageOf(cause) === undefined
      const file = join(directory, ARRIVALS_FILE)
      if (isNews) report({ directory, file, what: 'arrival times not stored', cause })
      this.#hasFailed = true
    }
  }

  entries(writtenEndOffset: number): ArrivalEntry[] {
    this.#context.arrivalClock.now()
    return this.#ranges(writtenEndOffset).map(({ segment, endOffset }) => ({
      endOffset,
      leaderEpoch: this.#epochBefore(endOffset),
      firstMs: segment.firstArrivalMs,
      lastMs: segment.lastArrivalMs,
    }))
  }

  /** Call this before a truncation to `offset`, and sync the directory before the next append. */
  truncating(offset: number): void {
    if (this.#coveredEnd > 0 && offset <= this.#coveredEnd) this.#remove()
  }

  #remove(): void {
    removeFile(this.#context.fs, join(this.#context.directory, ARRIVALS_FILE))
    this.#coveredEnd = 0
  }

  /** Returns the segments that have written records, each with the end of its offsets. */
  #ranges(writtenEndOffset: number) {
    return [...this.#segments].flatMap((segment, i) => {
      const next = this.#segments.at(i + 1)?.baseOffset ?? Infinity
      return segment.writtenSize === 0
        ? []
        : { segment, endOffset: Math.min(next, writtenEndOffset) }
    })
  }

  #epochBefore(endOffset: number): number {
    return this.#epochs.epochFor(endOffset - 1) ?? -1
  }
}
