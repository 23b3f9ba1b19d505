// The copy of a partition's log that grows in another log directory (KIP-113), under the name that
// Apache Kafka gives it. It takes whole batches as a follower does, and begins anew when the log
// is truncated, or retention overtakes it. Does not decide when it takes the place of the log.
import { LEADER_EPOCH_CHECKPOINT } from '../../../storage/log/epochs.ts'
import { join } from '../../../storage/fs/path.ts'
import { syncFile, writeFile } from '../../../storage/fs/whole-file.ts'
import type { Log } from '../../../storage/log/log.ts'

export class FutureReplica {
  readonly log: Log
  /** What it is a copy of: a partition gets another log when that is reopened. */
  #source: Log | undefined
  #cuts = 0

  constructor(log: Log) {
    this.log = log
  }

  /** Copies about so many bytes and returns how many. Throws LogFailure, of either log. */
  copy(source: Log, maxBytes: number): number {
    const { log } = this
    const isStale = source !== this.#source || source.cleaned.cuts !== this.#cuts
    if (isStale || log.logEndOffset < source.logStartOffset) this.#beginAnew(source)
    log.configure({ ...source.limits, ...UNHURRIED })
    let bytes = 0
    // The first batch may begin before the start of the log.
    let isFirst = log.sizeInBytes() === 0
    source.forEachBatch(
      log.logEndOffset,
      (batch) => {
        if (isFirst && batch.baseOffset < log.logEndOffset) this.#startAt(batch.baseOffset)
        isFirst = false
        log.append(batch.buffer, batch.start, batch.start + batch.sizeInBytes, Infinity)
        bytes += batch.sizeInBytes
      },
      maxBytes,
    )
    const failure = log.flushWrites()
    if (failure !== undefined) throw failure
    return bytes
  }

  isWhole(source: Log): boolean {
    const isCurrent = source === this.#source && source.cleaned.cuts === this.#cuts
    return isCurrent && this.log.logEndOffset === source.logEndOffset
  }

  /** Everything is on disk when this returns. Throws. */
  close(source: Log): void {
    const { fs, directory } = this.log.context()
    const failure = this.log.close()
    if (failure !== undefined) throw failure
    // Batches do not tell of leader epochs without records, nor where a compacted one began.
    const path = join(directory, LEADER_EPOCH_CHECKPOINT)
    writeFile(fs, path, Buffer.from(source.leaderEpochs.format()))
    syncFile(fs, path)
    fs.syncDirectory(directory)
  }

  #beginAnew(source: Log): void {
    this.#source = source
    this.#cuts = source.cleaned.cuts
    this.#startAt(source.logStartOffset)
  }

  #startAt(offset: number): void {
    const failure = this.log.truncateFullyAndStartAt(offset)
    if (failure !== undefined) throw failure
  }
}

/** Nobody waits for a copy: it is synced when it has caught up. */
const UNHURRIED = { flushMessages: Infinity, flushMs: Infinity }
