// Replaces the files of sealed segments with those of a cleaned segment, so that a crash or power
// loss at any point leaves either the old records or the new ones. `SegmentSwap` does this step by
// step. When a log is opened, `completeSwaps` completes or rolls back a swap that a crash
// interrupted. A swap that fails is rolled back, and the log continues unchanged. If the rollback
// also fails, the log must be reopened.
//
// 1. With all bytes on disk, rename X.cleaned to X.swap and fsync the directory. This commits the
//    swap, and readers now use the new segment instead of the old ones.
// 2. Rename the old files to .deleted. If there are several old segments, fsync again, because
//    after step 3 a restart could no longer tell that one of them is obsolete.
// 3. Rename X.swap to X and fsync.
//
// Fsyncs run in the background, but renames do not. A rename that waited for a thread could run
// after the log was truncated, reopened or deleted, and move newer files with the same names. For
// the same reason, the log completes a running swap before it touches segment files itself.
import { minOf } from '../../base/arrays.ts'
import { assert } from '../../base/assert.ts'
import type { FileSystem } from '../fs/fs.ts'
import { join } from '../fs/path.ts'
import { removeFile, renameIfExists } from '../fs/whole-file.ts'
import { removeFilesLater } from './segment-removal.ts'
import type { LogContext } from './log-context.ts'
import { Segment } from './segment.ts'
import * as names from './segment-file.ts'
import type { CleanedSegment } from './cleaned-segment.ts'

/**
 * Thrown when a swap failed and could not be rolled back, so the log must be reopened. It has no
 * `cause`, so that a full disk is not mistaken for a failure that the log can resume from.
 */
export class IncompleteSwapError extends Error {
  override readonly name = 'IncompleteSwapError'
}

/** The callbacks through which a swap updates its log. */
export interface SwappedLog {
  /** Replaces the segments `from` with the segments `to` for all further reads. */
  exchange(from: readonly Segment[], to: readonly Segment[]): void
  /**
   * Called once when the swap ends. `cause` is the error if the swap failed. The swap was then
   * rolled back, unless the error is an IncompleteSwapError.
   */
  ended(cause?: unknown): void
}

/**
 * A point where a swap can pause. After 'sync', the directory must be synced before it continues.
 */
type PausePoint = 'more' | 'sync'

export class SegmentSwap {
  readonly #context: LogContext
  readonly #cleaned: CleanedSegment
  readonly #old: readonly Segment[]
  readonly #log: SwappedLog
  readonly #steps: Generator<PausePoint, void>
  #state: 'going' | 'syncing' | 'done' | 'undone' | 'stuck' = 'going'
  /** The new segment, once it is visible to readers. */
  #segment: Segment | undefined
  /** Result of the last fsync, for the next step. */
  #syncError: Error | null = null
  /** Counts fsyncs, to ignore the result of one that `finish` did not wait for. */
  #syncs = 0

  /** `cleaned` must be on disk, and `old` must be in log order. */
  constructor(
    context: LogContext,
    cleaned: CleanedSegment,
    old: readonly Segment[],
    log: SwappedLog,
  ) {
    this.#context = context
    this.#cleaned = cleaned
    this.#old = old
    this.#log = log
    this.#steps = this.#run()
  }

  get isUndone(): boolean {
    return this.#state === 'undone'
  }

  /**
   * Runs the next step, which renames a few files, and throws if the swap fails. If it returns
   * 'waiting', an fsync is running, and `resume` is called when the fsync ends.
   */
  step(resume: () => void): 'more' | 'waiting' | 'done' {
    if (this.#state === 'done') return 'done'
    if (this.#state === 'syncing') return 'waiting'
    const rest = this.#advance()
    if (rest !== 'sync') return rest
    this.#state = 'syncing'
    const sync = ++this.#syncs
    const { fs, directory } = this.#context
    fs.syncDirectoryLater(directory, (error) => {
      // Ignore the result if `finish` or `abandon` was called in the meantime.
      if (sync === this.#syncs) {
        this.#state = 'going'
        this.#syncError = error
      }
      resume()
    })
    return 'waiting'
  }

  /** Completes the swap synchronously, including its fsyncs. */
  finish(): void {
    let isSyncDue = this.#state === 'syncing'
    if (isSyncDue) this.#state = 'going'
    this.#syncs++
    while (this.#state === 'going') {
      if (isSyncDue) this.#syncError = this.#sync()
      isSyncDue = this.#advance() === 'sync'
    }
  }

  /** Stops because the log is closed. The next open completes or rolls back the swap. */
  abandon(): void {
    this.#syncs++
    this.#state = 'stuck'
    if (this.#segment !== undefined) for (const segment of this.#old) segment.close()
  }

  #sync(): Error | null {
    try {
      this.#context.fs.syncDirectory(this.#context.directory)
      return null
    } catch (error) {
      return error as Error
    }
  }

  #advance(): PausePoint | 'done' {
    assert(this.#state === 'going', 'a finished swap takes no more steps')
    const error = this.#syncError
    this.#syncError = null
    try {
      const step = error === null ? this.#steps.next() : this.#steps.throw(error)
      if (step.done !== true) return step.value
    } catch (cause) {
      this.#state = cause instanceof IncompleteSwapError ? 'stuck' : 'undone'
      this.#log.ended(cause)
      throw cause
    }
    this.#state = 'done'
    for (const segment of this.#old) segment.close()
    this.#log.ended()
    return 'done'
  }

  *#run(): Generator<PausePoint, void> {
    const { fs } = this.#context
    const cleaned = this.#cleaned
    const old = this.#old
    const paths = cleaned.files()
    const swap = new Renames(fs)
    const places = new Renames(fs)
    removeStrays(this.#context, paths)
    try {
      // As in Kafka, the new file keeps the age of the records, because retention may rely on it.
      const newest = fs.stat(old.at(-1)!.path)
      if (newest !== undefined) fs.setModifiedTime?.(paths[0]!, newest.mtimeMs)
      for (const path of paths) swap.rename(path, swapPath(path))
      yield 'sync'
      const segment = this.#installSegment()
      const aside: string[][] = []
      for (const replaced of old) {
        aside.push(renameToDeleted(replaced, places))
        yield 'more'
      }
      if (old.length > 1) yield 'sync'
      const [log, ...indexes] = paths
      places.rename(swapPath(log!), finalPath(log!))
      segment.renamed({ log: '', indexes: names.SWAP_SUFFIX })
      // Sync first. If only the transaction index's rename survived a power loss, that index would
      // be mistaken for the old segment's.
      if (cleaned.hasTxnIndex) yield 'sync'
      for (const path of indexes) places.rename(swapPath(path), finalPath(path))
      segment.renamed({ log: '', indexes: '' })
      yield 'sync'
      removeFilesLater(this.#context, aside)
    } catch (cause) {
      yield* this.#undo([places, swap], cause)
      throw cause
    }
  }

  #installSegment(): Segment {
    const { baseOffset, size: bytes, hasTxnIndex } = this.#cleaned
    const found = { bytes, hasTxnIndex, nameSuffix: names.SWAP_SUFFIX }
    const segment = Segment.existing(this.#context, baseOffset, found)
    const filled = this.#old.filter(({ size }) => size > 0)
    segment.firstArrivalMs = filled[0]?.firstArrivalMs ?? -1
    segment.lastArrivalMs = filled.at(-1)?.lastArrivalMs ?? -1
    this.#log.exchange(this.#old, [segment])
    this.#segment = segment
    return segment
  }

  /**
   * Reverts the renames, syncing the directory in between. The old files must have their names back
   * before the new ones get a suffix that makes a restart delete them.
   */
  *#undo(renames: readonly Renames[], cause: unknown): Generator<PausePoint, void> {
    // Responses that read the new segment must not open the old file that gets its name back.
    this.#segment?.renamed({ log: names.SWAP_SUFFIX, indexes: names.SWAP_SUFFIX })
    try {
      for (const done of renames) {
        done.undo()
        this.#restoreOldSegments()
        yield 'sync'
      }
    } catch {
      throw new IncompleteSwapError(
        'Failed to replace log segments, and could not restore the original files. The ' +
          `replacement failed with: ${String(cause)}`,
      )
    }
  }

  #restoreOldSegments(): void {
    const segment = this.#segment
    if (segment === undefined) return
    this.#segment = undefined
    for (const old of this.#old) old.renamed({ log: '', indexes: '' })
    this.#log.exchange([segment], this.#old)
    segment.close()
  }
}

/**
 * Removes `.cleaned` files left by an earlier attempt, which would make a restart roll back this
 * swap.
 */
function removeStrays({ fs, directory }: LogContext, cleaned: readonly string[]): void {
  const ours = new Set(cleaned)
  for (const name of fs.readdir(directory)) {
    const path = join(directory, name)
    if (name.endsWith(names.CLEANED_SUFFIX) && !ours.has(path)) fs.unlink(path)
  }
}

function renameToDeleted(segment: Segment, places: Renames): string[] {
  const aside: string[] = []
  for (const suffix of [names.LOG_SUFFIX, ...names.INDEX_SUFFIXES]) {
    const path = segment.pathOf(suffix)
    if (places.rename(path, path + names.DELETED_SUFFIX)) aside.push(path + names.DELETED_SUFFIX)
  }
  // Responses still read this segment, and its old name is about to belong to the new one.
  segment.renamed({ log: names.DELETED_SUFFIX, indexes: names.DELETED_SUFFIX })
  return aside
}

class Renames {
  readonly #fs: FileSystem
  readonly #done: { readonly from: string; readonly to: string }[] = []

  constructor(fs: FileSystem) {
    this.#fs = fs
  }

  rename(from: string, to: string): boolean {
    if (!renameIfExists(this.#fs, from, to)) return false
    this.#done.push({ from, to })
    return true
  }

  undo(): void {
    for (const { from, to } of this.#done.reverse()) this.#fs.rename(to, from)
  }
}

function swapPath(cleanedPath: string): string {
  return finalPath(cleanedPath) + names.SWAP_SUFFIX
}

function finalPath(cleanedPath: string): string {
  return cleanedPath.slice(0, -names.CLEANED_SUFFIX.length)
}

const ALL_SUFFIXES = [names.LOG_SUFFIX, ...names.INDEX_SUFFIXES]
const SCAN_WINDOW_BYTES = 64 * 1024

/**
 * Finishes operations that a crash interrupted, by Kafka's rules. `.deleted` and `.cleaned` files
 * are removed. `.swap` files are complete and replace the segments that they were built from,
 * unless a `.cleaned` file has the same or a lower offset, which means that the swap was not
 * committed. Returns the remaining file names.
 */
export function completeSwaps(context: LogContext, files: readonly string[]): string[] {
  if (!files.some(isLeftOver)) return [...files]
  const { fs, directory } = context
  const left = new Set(files)
  const remove = (name: string) => {
    removeFile(fs, join(directory, name))
    left.delete(name)
  }
  const firstCleaned = minOf(files.filter(endsWith(names.CLEANED_SUFFIX)).map(leadingOffset))
  for (const name of files) {
    const undone = name.endsWith(names.SWAP_SUFFIX) && leadingOffset(name) >= firstCleaned
    const over = name.endsWith(names.DELETED_SUFFIX) || name.endsWith(names.CLEANED_SUFFIX)
    if (undone || over || name.endsWith('.tmp')) remove(name)
  }
  const swaps = [...left].filter(endsWith(names.SWAP_SUFFIX))
  const { from, to } = coveredBy(context, swaps)
  for (const name of left) {
    const replaced = ALL_SUFFIXES.some((suffix) => {
      const offset = names.offsetInName(name, suffix)
      return offset !== undefined && offset >= from && offset < to
    })
    if (replaced) remove(name)
  }
  // If a power loss brought an old segment back next to the new one, records would be duplicated.
  if (swaps.length > 0) fs.syncDirectory(directory)
  for (const name of swaps) {
    const target = name.slice(0, -names.SWAP_SUFFIX.length)
    fs.rename(join(directory, name), join(directory, target))
    left.delete(name)
    left.add(target)
  }
  if (swaps.length > 0) fs.syncDirectory(directory)
  return [...left]
}

/** Returns the offset range [from, to) that the `.swap` segment files cover. */
function coveredBy(context: LogContext, swaps: readonly string[]): { from: number; to: number } {
  let from = Infinity
  let to = -Infinity
  for (const name of swaps) {
    const base = names.offsetInName(name, names.LOG_SUFFIX + names.SWAP_SUFFIX)
    if (base === undefined) continue
    const { fs, directory } = context
    const bytes = fs.stat(join(directory, name))?.size ?? 0
    const segment = Segment.existing(context, base, {
      bytes,
      rollJitterMs: 0,
      nameSuffix: names.SWAP_SUFFIX,
    })
    let end = base
    try {
      segment.scan(0, SCAN_WINDOW_BYTES, (batch) => {
        end = batch.nextOffset
      })
    } finally {
      segment.close()
    }
    from = Math.min(from, base)
    to = Math.max(to, end)
  }
  return { from, to }
}

function isLeftOver(name: string): boolean {
  return /\.(deleted|cleaned|swap|tmp)$/.test(name)
}

function endsWith(suffix: string): (name: string) => boolean {
  return (name) => name.endsWith(suffix)
}

function leadingOffset(name: string): number {
  return Number(name.slice(0, 20))
}
