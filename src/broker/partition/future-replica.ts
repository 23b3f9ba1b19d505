// A future replica: the copy of a partition's log that is built in another log directory during a
// move (KIP-113). It appends whole batches like a follower, and starts over if the source is
// truncated or retention deletes records that were not copied yet.
import { writeArrivals } from '../../../storage/log/arrivals-file.ts'
import { LEADER_EPOCH_CHECKPOINT } from '../../../storage/log/epochs.ts'
import { join } from '../../../storage/fs/path.ts'
import { syncFile, writeFile } from '../../../storage/fs/whole-file.ts'
import type { Log } from '../../../storage/log/log.ts'

export class FutureReplica {
  readonly log: Log
  /** The log being copied. A partition gets a new Log object when it is reopened. */
  #source: Log | undefined
  #truncations = 0

  constructor(log: Log) {
    this.log = log
  }

  /** Copies about `maxBytes` and returns the byte count. Throws LogFailure if either log fails. */
  copy(source: Log, maxBytes: number): number {
    const { log } = this
    const isStale = source !== this.#source || source.cleaned.cuts !== this.#truncations
    if (isStale || log.logEndOffset < source.logStartOffset) this.#restart(source)
    log.configure({ ...source.limits, ...NO_FLUSH })
    let bytes = 0
    // The first batch may begin before the start of the log.
    let isFirst = log.sizeInBytes() === 0
    const next = source.forEachBatch(
      log.logEndOffset,
      (batch) => {
        if (isFirst && batch.baseOffset < log.logEndOffset) this.#startAt(batch.baseOffset)
        isFirst = false
        if (source.limits.agesByArrival === true) this.#rollLike(source, batch.baseOffset)
        log.append(batch.buffer, batch.start, batch.start + batch.sizeInBytes, Infinity)
        bytes += batch.sizeInBytes
      },
      maxBytes,
    )
    // No batch shows a gap at the end of the source, so the name of a new segment has to.
    const endsInGap = next === source.logEndOffset && next > log.logEndOffset
    const failure = endsInGap ? log.roll(next) : log.flushWrites()
    if (failure !== undefined) throw failure
    return bytes
  }

  isCaughtUp(source: Log): boolean {
    const isCurrent = source === this.#source && source.cleaned.cuts === this.#truncations
    return isCurrent && this.log.logEndOffset === source.logEndOffset
  }

  /** Closes the copy. Everything is on disk when this returns. Throws on failure. */
  close(source: Log): void {
    const { fs, directory } = this.log.context()
    const failure = this.log.close()
    if (failure !== undefined) throw failure
    // Copy the epochs too. Batches do not show an epoch without records, or where an epoch began if
    // its first records were compacted away.
    const path = join(directory, LEADER_EPOCH_CHECKPOINT)
    writeFile(fs, path, Buffer.from(source.leaderEpochs.format()))
    syncFile(fs, path)
    if (source.limits.agesByArrival === true) writeArrivals(fs, directory, source.arrivals())
    fs.syncDirectory(directory)
  }

  /**
   * Rolls if the batch at `offset` is the first of a segment in the source. Otherwise old records
   * would share a segment with newer ones, and be kept as long as those.
   */
  #rollLike(source: Log, offset: number): void {
    const segments = source.segments()
    const { baseOffset } = segments.at(segments.floor(offset))!
    if (baseOffset < this.log.logEndOffset || this.log.segments().active().size === 0) return
    const failure = this.log.roll(baseOffset)
    if (failure !== undefined) throw failure
  }

  #restart(source: Log): void {
    this.#source = source
    this.#truncations = source.cleaned.cuts
    this.#startAt(source.logStartOffset)
  }

  #startAt(offset: number): void {
    const failure = this.log.truncateFullyAndStartAt(offset)
    if (failure !== undefined) throw failure
  }
}

/** Disables flush.messages and flush.ms. A copy is synced when it has caught up. */
const NO_FLUSH = { flushMessages: Infinity, flushMs: Infinity }
