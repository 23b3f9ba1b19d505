// Restores the leader epochs while a log is opened. It compares leader-epoch-checkpoint with the
// batches that recovery reads anyway. A missing, corrupt or contradicted file is rebuilt from all
// batch headers. A file that only lacks the newest epochs after a crash is extended.
import type { BatchView } from '../../protocol/records/batch.ts'
import { LEADER_EPOCH_CHECKPOINT, LeaderEpochs } from './epochs.ts'
import { join } from '../fs/path.ts'
import { readFile } from '../fs/whole-file.ts'
import type { LogContext } from '../segment/log-context.ts'
import type { SegmentList } from '../segment/segment-list.ts'

const SCAN_WINDOW_BYTES = 64 * 1024
const LOOKUP_WINDOW_BYTES = 8 * 1024

export class RecoveredEpochs {
  epochs = new LeaderEpochs()
  readonly #context: LogContext
  readonly #logStartOffset: number
  /** The reason why the file cannot be used, if there is one. */
  #invalidReason: string | undefined
  /** True until a batch with records at or after the log start offset has been seen. */
  #isFirst = true

  constructor(context: LogContext, logStartOffset: number) {
    this.#context = context
    this.#logStartOffset = logStartOffset
  }

  /** Reads the file. `isThere` says whether the directory listing contains it. */
  read(isThere: boolean): void {
    const bytes = isThere ? readFile(this.#context.fs, this.#path()) : undefined
    const parsed = bytes === undefined ? undefined : LeaderEpochs.parse(bytes.toString())
    if (parsed !== undefined) this.epochs = parsed
    else this.#invalidReason = bytes === undefined ? 'the file is missing' : 'the file is corrupt'
  }

  /**
   * Checks a batch against the epochs. `isContinued` means that all earlier batches were seen too,
   * so a new epoch starts with this batch. Otherwise it may have started earlier.
   */
  checkBatch(batch: BatchView, isContinued: boolean): void {
    const { partitionLeaderEpoch: epoch, baseOffset, lastOffset } = batch
    // The file need not hold epochs of deleted records.
    if (lastOffset < this.#logStartOffset) return
    const isFirst = this.#isFirst
    this.#isFirst = false
    if (epoch < 0 || this.#invalidReason !== undefined) return
    const latest = this.epochs.latest()
    if (latest === undefined || epoch > latest.epoch) {
      if (isFirst && !isContinued) this.#invalidReason = 'the file is older than the log'
      else this.epochs.assign(epoch, baseOffset)
    } else {
      const known = this.epochs.epochFor(Math.max(baseOffset, this.#logStartOffset))
      if (known !== epoch) this.#invalidReason = 'the file does not match the batches'
    }
  }

  /** Returns the correct epochs. Call it once the end of the log is known. */
  finish(segments: SegmentList, end: number): LeaderEpochs {
    if (this.#invalidReason === undefined && this.#startsAfterLog(segments)) {
      this.#invalidReason = 'the first epoch in the file starts after the start of the log'
    }
    if (this.#invalidReason !== undefined) this.#rebuild(segments, this.#invalidReason)
    this.epochs.truncateFromEnd(end)
    return this.epochs
  }

  /**
   * Whether the epoch file starts later than the log. This happens if the file was truncated for a
   * new logStartOffset that was never checkpointed.
   */
  #startsAfterLog(segments: SegmentList): boolean {
    const known = this.epochs.earliest()?.startOffset ?? Infinity
    const start = this.#logStartOffset
    const first = [...segments].find(({ writtenSize }) => writtenSize > 0)
    if (known <= start || first === undefined || known <= first.baseOffset) return false
    let isLate = false
    first.scan(first.positionOf(start), LOOKUP_WINDOW_BYTES, (batch) => {
      isLate = batch.partitionLeaderEpoch >= 0 && batch.baseOffset < known
      return false
    })
    return isLate
  }

  #rebuild(segments: SegmentList, cause: string): void {
    this.epochs = new LeaderEpochs()
    let count = 0
    for (const segment of segments) {
      if (segment.writtenSize === 0) continue
      segment.scan(0, SCAN_WINDOW_BYTES, ({ partitionLeaderEpoch: epoch, baseOffset }) => {
        count++
        if (epoch > (this.epochs.latest()?.epoch ?? -1)) this.epochs.assign(epoch, baseOffset)
      })
    }
    this.epochs.dirty = true
    const { directory, report } = this.#context
    if (count > 0) report({ directory, file: this.#path(), what: 'epochs rebuilt', cause })
  }

  #path(): string {
    return join(this.#context.directory, LEADER_EPOCH_CHECKPOINT)
  }
}
