// Runs one compaction of one log in steps of bounded work, like Apache Kafka's Cleaner. It syncs
// the log, records the newest offset of each key in the dirty part (key-pass.ts), and then copies
// groups of segments without their outdated records (group-pass.ts). Between steps the log can be
// appended to, read, truncated or closed as usual, and the compaction stops if its segments have
// changed. After an error, only the groups that were already swapped in remain changed.
import { assert } from '../../base/assert.ts'
import type { Codecs } from '../../protocol/records/compression/codecs.ts'
import type { Log } from '../log/log.ts'
import type { FileSystem } from '../fs/fs.ts'
import type { LogLimits } from '../segment/log-context.ts'
import { MAX_RELATIVE_OFFSET } from '../segment/offset-index.ts'
import { OFFSET_INDEX_SUFFIX, TIME_INDEX_SUFFIX } from '../segment/segment-file.ts'
import type { Segment } from '../segment/segment.ts'
import { BatchFilter, type FilterCounts } from './batch-filter.ts'
import { LogCleaningError } from './batch-reader.ts'
import { GroupPass } from './group-pass.ts'
import { KeyHash } from './key-hash.ts'
import { KeyPass } from './key-pass.ts'
import { OffsetMap } from './offset-map.ts'
import { CleanedTransactionMetadata } from './transactions.ts'

/** The maximum number of segments in a group. Renaming the files of more would take too long. */
const MAX_GROUP_SEGMENTS = 100

export interface CleanerLimits {
  /** Memory for the offset map, and how full it may get. */
  readonly mapBytes: number
  readonly mapLoadFactor: number
  /** Size of the read buffer, and of the write buffer. */
  readonly bufferBytes: number
  readonly maxDecompressedBytes: number
}

export interface CleanerOptions {
  readonly log: Log
  /** The start of the dirty part, from `cleanablePart`. The part must not be empty. */
  readonly firstDirtyOffset: number
  readonly upTo: number
  readonly deleteRetentionMs: number
  readonly highWatermark: () => number
  readonly codecs: Codecs
  readonly limits: CleanerLimits
  /** A random secret of SECRET_BYTES bytes. */
  readonly hashSecret: Uint8Array
  /** Called when the next step can run after one has returned 'waiting'. */
  readonly resume: () => void
}

/** Statistics of one compaction, summed over its two passes. */
export interface CleanerStats extends FilterCounts {
  bytesRead: number
  bytesWritten: number
}

export type CleanerStep = 'more' | 'waiting' | 'done' | 'overtaken'

type Phase =
  | { readonly name: 'new' | 'synced' | 'copied' | 'over' }
  | { readonly name: 'keys'; readonly pass: KeyPass; readonly map: OffsetMap }
  | { readonly name: 'copying' | 'swapping'; readonly pass: GroupPass }

export class Cleaner {
  readonly counts: CleanerStats = {
    bytesRead: 0,
    bytesWritten: 0,
    recordsRead: 0,
    recordsKept: 0,
    keylessRecords: 0,
  }
  readonly #options: CleanerOptions
  readonly #truncations: number
  readonly #now: number
  readonly #transactions = new CleanedTransactionMetadata()
  #phase: Phase = { name: 'new' }
  /** True while a read, write or fsync runs in the background. */
  #isWaiting = false
  #filter: BatchFilter | undefined
  /**
   * The end (exclusive) of the offsets that the map covers. The next group starts at `#nextBase`.
   */
  #endOffset: number
  #nextBase: number
  #failure: Error | undefined

  constructor(options: CleanerOptions) {
    const { log, firstDirtyOffset, upTo } = options
    assert(firstDirtyOffset < upTo, 'a cleaning has something to clean')
    this.#options = options
    this.#truncations = log.cleaned.cuts
    const { clock, arrivalClock } = log.context()
    this.#now = log.limits.agesByArrival === true ? arrivalClock.now() : clock.now()
    this.#endOffset = firstDirtyOffset
    this.#nextBase = log.segments().first().baseOffset
  }

  /** The new first dirty offset, once the compaction is done. */
  get endOffset(): number {
    return this.#endOffset
  }

  /** Does about `workBytes` of work. Throws if the compaction fails. */
  step(workBytes: number): CleanerStep {
    if (this.#phase.name === 'over') return 'overtaken'
    try {
      if (!this.#isCurrent()) {
        this.abandon()
        return 'overtaken'
      }
      if (this.#isWaiting) return 'waiting'
      if (this.#failure !== undefined) throw this.#failure
      return this.#advance(workBytes)
    } catch (cause) {
      this.abandon()
      const { directory } = this.#options.log
      throw cause instanceof LogCleaningError ? cause : new LogCleaningError(directory, cause)
    }
  }

  /** Cancels the compaction. Segments that were already replaced stay replaced. */
  abandon(): void {
    const phase = this.#phase
    this.#phase = { name: 'over' }
    if (!('pass' in phase) || phase.name === 'keys') return
    try {
      phase.pass.abandon()
    } catch (cause) {
      const { directory, report } = this.#options.log.context()
      report({ directory, file: directory, what: 'clean-up failed', cause })
    }
  }

  #isCurrent(): boolean {
    const { log } = this.#options
    if (log.state !== 'open' || log.cleaned.cuts !== this.#truncations) return false
    return !('pass' in this.#phase) || this.#phase.pass.isCurrent()
  }

  #advance(workBytes: number): CleanerStep {
    const phase = this.#phase
    switch (phase.name) {
      case 'new':
        return this.#sync()
      case 'synced':
        return this.#startKeyPass()
      case 'keys':
        return this.#readKeys(phase, workBytes)
      case 'copied':
        return this.#nextGroup()
      case 'copying':
        return this.#copy(phase.pass, workBytes)
      case 'swapping':
        return this.#swap(phase.pass)
      case 'over':
        return 'overtaken'
    }
  }

  /**
   * Newer records and transaction markers must be on disk before the records that they supersede
   * are deleted.
   */
  #sync(): CleanerStep {
    const { log } = this.#options
    return this.#await((done) => log.syncLater((failure) => done(failure ?? null)), {
      name: 'synced',
    })
  }

  /** Starts the background I/O `begin`, and moves to the phase `next` when it completes. */
  #await(
    begin: (done: (error: Error | null) => void) => void,
    next: Phase = this.#phase,
  ): CleanerStep {
    this.#isWaiting = true
    begin((error) => {
      if (this.#phase.name === 'over') return
      this.#isWaiting = false
      if (error !== null) this.#failure = error
      this.#phase = next
      this.#options.resume()
    })
    return 'waiting'
  }

  #startKeyPass(): CleanerStep {
    const { log, firstDirtyOffset, upTo, limits, hashSecret, codecs } = this.#options
    const { mapBytes: bytes, mapLoadFactor: loadFactor } = limits
    // Each offset contributes at most one key.
    const maxKeys = upTo - firstDirtyOffset
    const map = new OffsetMap(new KeyHash(hashSecret), { bytes, loadFactor }, maxKeys)
    const pass = new KeyPass({
      log,
      map,
      from: firstDirtyOffset,
      upTo,
      codecs,
      maxDecompressedBytes: limits.maxDecompressedBytes,
      windowBytes: limits.bufferBytes,
    })
    this.#phase = { name: 'keys', pass, map }
    return 'more'
  }

  #readKeys({ pass, map }: { pass: KeyPass; map: OffsetMap }, workBytes: number): CleanerStep {
    const before = pass.bytesRead
    const step = pass.step(workBytes)
    this.counts.bytesRead += pass.bytesRead - before
    if (step === 'loading') return this.#await((done) => pass.load(done))
    if (step === 'done') this.#startCopying(map)
    return 'more'
  }

  #startCopying(map: OffsetMap): void {
    const { log, deleteRetentionMs, highWatermark, codecs, limits } = this.#options
    this.#endOffset = map.latestOffset + 1
    this.#filter = new BatchFilter(
      {
        map,
        transactions: this.#transactions,
        producers: log.producers,
        highWatermark,
        now: this.#now,
        deleteRetentionMs,
        codecs,
        maxDecompressedBytes: limits.maxDecompressedBytes,
      },
      this.counts,
    )
    this.#phase = { name: 'copied' }
  }

  #nextGroup(): CleanerStep {
    const { log, upTo, limits } = this.#options
    const ahead = segmentsIn(log, this.#nextBase, this.#endOffset)
    const { fs, limits: logLimits } = log.context()
    const group = firstGroup(fs, ahead, upTo, logLimits)
    const last = group.at(-1)
    if (last === undefined) {
      this.#phase = { name: 'over' }
      log.cleaned.cleaned(this.#endOffset)
      return 'done'
    }
    const end = nextBaseOffset(log, last)
    this.#nextBase = end
    const pass = new GroupPass({
      log,
      group,
      end,
      filter: this.#filter!,
      transactions: this.#transactions,
      bufferBytes: limits.bufferBytes,
    })
    this.#phase = { name: 'copying', pass }
    return 'more'
  }

  #copy(pass: GroupPass, workBytes: number): CleanerStep {
    const { bytesRead, bytesWritten } = pass
    const step = pass.step(workBytes)
    this.counts.bytesRead += pass.bytesRead - bytesRead
    this.counts.bytesWritten += pass.bytesWritten - bytesWritten
    if (step === 'more') return 'more'
    if (step === 'blocked') return this.#await((done) => pass.runPendingIo(done))
    return this.#await((done) => pass.finish(done), { name: 'swapping', pass })
  }

  #swap(pass: GroupPass): CleanerStep {
    const step = pass.swap(() => this.#options.resume())
    if (step !== 'done') return step
    // If the compaction ends here, the checkpoint still explains the gaps that it has left.
    const { cleaned } = this.#options.log
    cleaned.cleaned(Math.max(cleaned.upTo, Math.min(this.#nextBase, this.#endOffset)))
    this.#phase = { name: 'copied' }
    return 'more'
  }
}

/** Returns the sealed segments that start in [from, end), up to the maximum group size. */
function segmentsIn(log: Log, from: number, end: number): Segment[] {
  const segments = log.segments()
  const found: Segment[] = []
  for (let i = segments.floor(from); i < segments.length - 1; i++) {
    const segment = segments.at(i)!
    if (segment.baseOffset >= end || found.length === MAX_GROUP_SEGMENTS) break
    if (segment.baseOffset >= from) found.push(segment)
  }
  return found
}

function nextBaseOffset(log: Log, segment: Segment): number {
  const segments = log.segments()
  return segments.at(segments.floor(segment.baseOffset) + 1)!.baseOffset
}

/**
 * Returns the leading segments that together fit into one segment and its indexes, so that small
 * segments are merged. The first segment is always included. `end` is an upper bound (exclusive) on
 * the offsets in the last of `segments`.
 */
function firstGroup(
  fs: FileSystem,
  segments: readonly Segment[],
  end: number,
  limits: LogLimits,
): Segment[] {
  const group: Segment[] = []
  let bytes = 0
  let offsetIndexBytes = 0
  let timeIndexBytes = 0
  for (const [i, segment] of segments.entries()) {
    bytes += segment.size
    offsetIndexBytes += fs.stat(segment.pathOf(OFFSET_INDEX_SUFFIX))?.size ?? 0
    timeIndexBytes += fs.stat(segment.pathOf(TIME_INDEX_SUFFIX))?.size ?? 0
    const lastOffset = (segments[i + 1]?.baseOffset ?? end) - 1
    const fits =
      bytes <= limits.segmentBytes &&
      offsetIndexBytes <= limits.segmentIndexBytes &&
      timeIndexBytes <= limits.segmentIndexBytes &&
      (segment.size === 0 || lastOffset - segments[0]!.baseOffset <= MAX_RELATIVE_OFFSET)
    if (i > 0 && !fits) break
    group.push(segment)
  }
  return group
}
