// Computes where a repair would truncate a corrupt log and what would be lost. It reads every batch
// and changes nothing.
import type { FileSystem } from '../fs/fs.ts'
import { join } from '../fs/path.ts'
import { LOG_SUFFIX, offsetsInNames, segmentFileName } from '../segment/segment-file.ts'
import { BatchWalk } from './batch-walk.ts'

export interface Loss {
  /** The segment file to truncate, at byte `position`. */
  readonly file: string
  readonly position: number
  readonly why: string
  /** The log end offset after the truncation. */
  readonly endOffset: number
  /** The bytes from `position` on, including later segments. */
  readonly lostBytes: number
  /** The offset after the last record that is known to have existed. */
  readonly lostEnd: number
  /** The number of lost records that are in intact batches. */
  readonly readableRecords: number
}

/** Returns undefined if all batches are valid and the log reaches `syncedEnd`. */
export function planTruncation(
  fs: FileSystem,
  directory: string,
  syncedEnd: number,
): Loss | undefined {
  const bases = offsetsInNames(fs.readdir(directory), LOG_SUFFIX)
  const plan = new Plan(bases[0] ?? 0, syncedEnd)
  for (const base of bases) {
    const path = join(directory, segmentFileName(base, LOG_SUFFIX))
    const file = fs.open(path, 'read')
    try {
      plan.read(path, new BatchWalk(file), base === bases.at(-1))
    } finally {
      file.close()
    }
  }
  return plan.loss()
}

type TruncationPoint = Pick<Loss, 'file' | 'position' | 'why' | 'endOffset'>

/** Accumulates the result as the segments are read in order. */
class Plan {
  readonly #syncedEnd: number
  #truncationPoint: TruncationPoint | undefined
  /** The end offset of the valid batches before the truncation point. */
  #end: number
  #last = { file: '', size: 0 }
  #lostBytes = 0
  #lostEnd = 0
  #readableRecords = 0

  constructor(start: number, syncedEnd: number) {
    this.#end = start
    this.#syncedEnd = syncedEnd
  }

  read(file: string, walk: BatchWalk, isLast: boolean): void {
    this.#last = { file, size: walk.size }
    if (this.#truncationPoint !== undefined) this.#lostBytes += walk.size
    for (;;) {
      if (walk.next()) this.#visitBatch(file, walk)
      else {
        const { fault } = walk
        // Zeros at the end of the last segment are preallocated space.
        const isEnd = fault?.kind === 'zeros' && isLast && this.#truncationPoint === undefined
        if (fault === undefined || isEnd) return
        this.#recordTruncationPoint(file, walk, fault.what)
        walk.resume()
      }
    }
  }

  #visitBatch(file: string, walk: BatchWalk): void {
    const { baseOffset, nextOffset, recordCount } = walk.batch
    if (baseOffset < this.#end && this.#truncationPoint === undefined) {
      this.#recordTruncationPoint(
        file,
        walk,
        `the batch has offset ${baseOffset} instead of ${this.#end}`,
      )
    }
    if (this.#truncationPoint === undefined) this.#end = nextOffset
    else {
      this.#readableRecords += recordCount
      this.#lostEnd = Math.max(this.#lostEnd, nextOffset)
    }
  }

  #recordTruncationPoint(file: string, { position, size }: BatchWalk, why: string): void {
    if (this.#truncationPoint !== undefined) return
    this.#truncationPoint = { file, position, why, endOffset: this.#end }
    this.#lostBytes = size - position
  }

  loss(): Loss | undefined {
    const { file, size: position } = this.#last
    const why = 'the log ends too early'
    const early = { file, position, why, endOffset: this.#end }
    const cut = this.#truncationPoint ?? (this.#end < this.#syncedEnd ? early : undefined)
    return (
      cut && {
        ...cut,
        lostBytes: this.#lostBytes,
        lostEnd: Math.max(this.#lostEnd, this.#syncedEnd),
        readableRecords: this.#readableRecords,
      }
    )
  }
}
