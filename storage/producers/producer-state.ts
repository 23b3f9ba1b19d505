// Persists and restores the producer state of one log. It manages the snapshot files, written at
// every roll and clean close, and the segments' transaction indexes. After an open or a truncation
// it loads the newest snapshot and replays the batches after it. Together with producers.ts it
// corresponds to Apache Kafka's ProducerStateManager.
import type { BatchView } from '../../protocol/records/batch.ts'
import { join } from '../fs/path.ts'
import { readFile, removeFile, writeFile } from '../fs/whole-file.ts'
import { decodeProducerSnapshot, encodeProducerSnapshot } from './producer-snapshot.ts'
import { endTxnMarker, Producers } from './producers.ts'
import type { LogContext } from '../segment/log-context.ts'
import { newestTime } from '../segment/newest-time.ts'
import type { Segment } from '../segment/segment.ts'
import { SNAPSHOT_SUFFIX, segmentFileName } from '../segment/segment-file.ts'
import type { SegmentList } from '../segment/segment-list.ts'
import { type AbortedTxn, TxnIndex } from '../segment/txn-index.ts'

const SCAN_WINDOW_BYTES = 64 * 1024
const LOOKUP_WINDOW_BYTES = 8 * 1024
/** One step of a replay reads the batch headers in this many bytes of log. */
const REPLAY_STEP_BYTES = 1024 * 1024
/** Segments up to this size are replayed to check their transaction index. */
const EXACT_CHECK_BYTES = 16 * 1024 * 1024

interface RebuildLimits {
  readonly snapshot?: number
  readonly txn?: number
  readonly silent?: number
}

export class ProducerStateManager {
  readonly producers = new Producers()
  readonly #context: LogContext
  readonly #expirationMs: number
  /** The offsets of the snapshot files, in ascending order. */
  #snapshots: number[] = []
  /** The log start offset at the last rebuild, which ignored all records below it. */
  #rebuiltFrom = 0
  /** The offset of a snapshot whose write failed. */
  #failedSnapshot: number | undefined
  /** Snapshots taken at a roll. They are written together with the batches before them. */
  #prepared: { readonly offset: number; readonly bytes: Buffer }[] = []
  /**
   * True if snapshots that no longer match the log were removed. The directory must then be synced,
   * so that a power loss cannot restore them.
   */
  namesChanged = false

  constructor(context: LogContext, expirationMs: number) {
    this.#context = context
    this.#expirationMs = expirationMs
  }

  /** Applies a batch that is appended to `segment`. */
  apply(batch: BatchView, segment: Segment): void {
    const completed = this.producers.apply(batch)
    if (completed === undefined || !completed.isAborted) return
    const { producerId, firstOffset, lastOffset } = completed
    const lastStableOffset = this.producers.lastStableOffset(completed)
    const { txn } = segment.indexesToChange()
    txn.append({ producerId, firstOffset, lastOffset, lastStableOffset })
  }

  /** Removes inactive producers. Like retention, it can measure their age by arrival. */
  expire(segments: SegmentList, afterMs: number): void {
    const now = this.#context.clock.now()
    if (this.#context.limits.agesByArrival !== true) return this.producers.expire(now, afterMs)
    this.producers.expire(now, afterMs, ({ batches, lastTimestamp }) => {
      const offset = batches.at(-1)?.lastOffset ?? Infinity
      if (offset < segments.first().baseOffset) return lastTimestamp
      return newestTime(segments.at(segments.floor(offset))!, this.#context, now)
    })
  }

  prepareSnapshot(offset: number): void {
    this.#prepared.push({ offset, bytes: this.#encode() })
  }

  writePrepared(): void {
    for (const { offset, bytes } of this.#prepared.splice(0)) this.#write(offset, bytes)
  }

  snapshotAt(offset: number): void {
    const isThere = this.#snapshots.at(-1) === offset && this.#failedSnapshot !== offset
    if (!isThere) this.#write(offset, this.#encode())
  }

  dropSnapshot(offset: number): void {
    const at = this.#snapshots.indexOf(offset)
    if (at < 0) return
    this.#snapshots.splice(at, 1)
    removeFile(this.#context.fs, this.#path(offset))
  }

  /** Removes the snapshots after `end`, which is the new end of the log. */
  dropSnapshotsAfter(end: number): void {
    this.#dropSnapshots((offset) => offset > end)
  }

  #dropSnapshots(isGone: (offset: number) => boolean): void {
    const gone = this.#snapshots.filter(isGone)
    for (const offset of gone) this.dropSnapshot(offset)
    this.namesChanged ||= gone.length > 0
  }

  /**
   * Registers the snapshots found in the directory. Keeps only those at a segment's base offset and
   * the one from a clean close. Compaction may have removed batches after any other snapshot, even
   * the marker that ends a transaction.
   */
  found(offsets: readonly number[], segments: SegmentList): void {
    const bases = new Set([...segments].map((segment) => segment.baseOffset))
    this.#snapshots = [...offsets].sort((a, b) => a - b)
    const newest = this.#snapshots.at(-1)
    const { baseOffset } = segments.active()
    for (const offset of this.#snapshots.filter((one) => !bases.has(one))) {
      if (offset !== newest || offset < baseOffset) this.dropSnapshot(offset)
    }
  }

  /**
   * Rebuilds the producer state up to `end`. It loads the newest usable snapshot at or below
   * `from.snapshot` (default: `end`), removes later snapshots, and replays the batches after it.
   * Aborted transactions that end at or after `from.txn` are added back to their segment's
   * transaction index. The replay stops at `from.silent`, after which no batch has a producer id.
   */
  rebuild(
    segments: SegmentList,
    logStartOffset: number,
    end: number,
    from: RebuildLimits = {},
  ): void {
    const steps = this.rebuilding(segments, logStartOffset, end, from)
    while (steps.next().done !== true);
  }

  /** Like `rebuild`, but in steps of bounded work. The state is incomplete until the last step. */
  *rebuilding(
    segments: SegmentList,
    logStartOffset: number,
    end: number,
    from: RebuildLimits = {},
  ): Generator<void, void> {
    this.#prepared = []
    this.#rebuiltFrom = logStartOffset
    // Later snapshots may cover lost records, or be torn.
    const limit = Math.min(end, from.snapshot ?? end)
    this.#dropSnapshots((offset) => offset > limit || offset < logStartOffset)
    const loaded = this.#load()
    this.expire(segments, this.#expirationMs)
    const last = Math.min(end, from.silent ?? end)
    yield* this.#replay(segments, Math.max(loaded, logStartOffset), last, from.txn ?? Infinity)
    // Compaction may have removed all batches of a transaction that was open at the snapshot, and
    // then its marker. The transaction would stay open and block read_committed consumers forever.
    this.producers.restateTxns((entry, first) =>
      first < loaded ? firstTxnOffsetFrom(segments, entry, Math.max(first, logStartOffset)) : first,
    )
  }

  /** Aborted transactions that overlap [fetchOffset, upperBound). */
  abortedTxns(segments: SegmentList, fetchOffset: number, upperBound: number): AbortedTxn[] {
    const found: AbortedTxn[] = []
    for (let i = segments.floor(fetchOffset); i < segments.length; i++) {
      if (!segments.at(i)!.hasAbortedTxns) continue
      if (this.txnIndexOf(segments, i).collect(fetchOffset, upperBound, found)) break
    }
    return found
  }

  /**
   * Returns a segment's transaction index. Entries from a file are verified on first use, because
   * the file has no checksum and read_committed consumers skip the records that it names.
   */
  txnIndexOf(segments: SegmentList, index: number): TxnIndex {
    const segment = segments.at(index)!
    const stored = segment.indexes().txn
    if (stored.unchecked === 0) return stored
    const isSmall = segment.writtenSize <= EXACT_CHECK_BYTES
    const start = isSmall ? this.#producersAt(segments, segment.baseOffset) : undefined
    const replayed = start === undefined ? undefined : abortedIn(segment, start)
    const place = { segments, segment }
    const isTrue =
      replayed === undefined
        ? isPlausible(stored, place)
        : matchesReplay(stored, replayed, place) || this.#matchesRebuild(stored, place)
    if (!isTrue)
      segment.replaceTxnIndex(replayed ?? this.#abortedOf(segments, [segment]).get(segment)!)
    const { txn } = segment.indexes()
    txn.unchecked = 0
    return txn
  }

  /** Whether the index matches a replay that ignores deleted records, as `rebuild` does. */
  #matchesRebuild(stored: TxnIndex, { segments, segment }: IndexOwnerSegment): boolean {
    const from = this.#rebuiltFrom
    const producers = this.#producersAt(segments, segment.baseOffset)
    if (producers === undefined) return false
    producers.restateTxns((entry, first) =>
      firstTxnOffsetFrom(segments, entry, Math.max(first, from)),
    )
    return matchesReplay(stored, abortedIn(segment, producers, from), { segments, segment, from })
  }

  /**
   * Restores the aborted transactions of segments that may have lost their index file, given in log
   * order. Each is replayed, because a missing file does not show whether one ever existed.
   */
  restoreAborted(segments: SegmentList, lost: readonly Segment[]): void {
    for (const [segment, replayed] of this.#abortedOf(segments, lost)) {
      const { txn } = segment.indexes()
      if (matchesReplay(txn, replayed, { segments, segment })) txn.unchecked = 0
      else segment.replaceTxnIndex(replayed)
    }
  }

  /** Resets the state after all records were removed and the log continues at `offset`. */
  restartAt(offset: number): void {
    this.#prepared = []
    this.#rebuiltFrom = offset
    this.producers.clear()
    for (const snapshot of this.#snapshots.toReversed()) this.dropSnapshot(snapshot)
    this.snapshotAt(offset)
  }

  /** Loads the newest usable snapshot and returns its offset, or 0 if there is none. */
  #load(): number {
    const { fs, clock, directory, report } = this.#context
    for (const offset of this.#snapshots.toReversed()) {
      const bytes = readFile(fs, this.#path(offset))
      const entries = bytes === undefined ? undefined : decodeProducerSnapshot(bytes)
      if (entries !== undefined) {
        this.producers.load(entries, clock.now(), Infinity)
        return offset
      }
      // Report only a corrupt file. A missing file is expected if writing the snapshot failed.
      if (bytes !== undefined) {
        report({ directory, file: this.#path(offset), what: 'snapshot dropped' })
      }
      this.dropSnapshot(offset)
    }
    this.producers.clear()
    return 0
  }

  /**
   * Returns the producer state at `offset` from its snapshot, or undefined if the snapshot is
   * missing or corrupt. At offset 0 of a log that starts there, the state is empty and needs no
   * snapshot.
   */
  #producersAt(segments: SegmentList, offset: number): Producers | undefined {
    const isStart = offset === 0 && segments.first().baseOffset === 0
    if (!isStart && !this.#snapshots.includes(offset)) return undefined
    const bytes = isStart ? undefined : readFile(this.#context.fs, this.#path(offset))
    const entries = bytes === undefined ? [] : decodeProducerSnapshot(bytes)
    if (entries === undefined || (bytes === undefined && !isStart)) return undefined
    const producers = new Producers()
    producers.load(entries, this.#context.clock.now(), Infinity)
    return producers
  }

  /**
   * Computes the aborted transactions of the `wanted` segments, given in log order. Each replay
   * starts at the nearest earlier snapshot, the end of the previous wanted segment, or the log
   * start.
   */
  #abortedOf(segments: SegmentList, wanted: readonly Segment[]): Map<Segment, TxnIndex> {
    const found = new Map<Segment, TxnIndex>()
    let producers = new Producers()
    let known = segments.first().baseOffset
    for (const segment of wanted) {
      const { baseOffset } = segment
      const nearest = this.#snapshotIn(segments, known, baseOffset)
      if (nearest !== undefined) ({ producers, offset: known } = nearest)
      for (let i = segments.floor(known); segments.at(i) !== segment; i++) {
        const earlier = segments.at(i)!
        if (earlier.writtenSize === 0) continue
        earlier.scan(earlier.positionOf(known), SCAN_WINDOW_BYTES, (batch) => {
          producers.apply(batch)
        })
      }
      found.set(segment, abortedIn(segment, producers))
      known = segments.at(segments.floor(baseOffset) + 1)?.baseOffset ?? Infinity
    }
    return found
  }

  /** Returns the newest usable snapshot with an offset in [from, to]. */
  #snapshotIn(
    segments: SegmentList,
    from: number,
    to: number,
  ): { readonly offset: number; readonly producers: Producers } | undefined {
    for (const offset of this.#snapshots.toReversed()) {
      if (offset > to || offset < from) continue
      const producers = this.#producersAt(segments, offset)
      if (producers !== undefined) return { offset, producers }
    }
    return undefined
  }

  *#replay(
    segments: SegmentList,
    from: number,
    end: number,
    txnFrom: number,
  ): Generator<void, void> {
    if (from >= end) return
    for (let i = segments.floor(from); i < segments.length; i++) {
      const segment = segments.at(i)!
      if (segment.baseOffset >= end || segment.writtenSize === 0) continue
      let at = segment.positionOf(from)
      for (let isMore = true; isMore;) {
        const stop = at + REPLAY_STEP_BYTES
        isMore = false
        at = segment.scan(at, SCAN_WINDOW_BYTES, (batch, position) => {
          const { baseOffset } = batch
          isMore = baseOffset < end && position >= stop
          if (isMore || baseOffset >= end) return false
          if (baseOffset >= txnFrom) this.apply(batch, segment)
          else this.producers.apply(batch)
          return true
        })
        yield
      }
    }
  }

  #encode(): Buffer {
    return encodeProducerSnapshot(this.producers.entries(), this.producers.size)
  }

  /**
   * Writes a snapshot without a sync. A torn snapshot fails its checksum, and the log is replayed.
   */
  #write(offset: number, bytes: Buffer): void {
    // Record the offset before writing, so that a partly written file is deleted like any other
    // snapshot.
    if (!this.#snapshots.includes(offset)) this.#snapshots.push(offset)
    this.#failedSnapshot = offset
    writeFile(this.#context.fs, this.#path(offset), bytes)
    this.#failedSnapshot = undefined
  }

  #path(offset: number): string {
    return join(this.#context.directory, segmentFileName(offset, SNAPSHOT_SUFFIX))
  }
}

/** Returns the offset of the producer's first transactional data batch at or after `from`. */
function firstTxnOffsetFrom(
  segments: SegmentList,
  { producerId, batches }: { producerId: number; batches: readonly { lastOffset: number }[] },
  from: number,
): number | undefined {
  const last = batches.at(-1)?.lastOffset ?? -1
  if (last < from) return undefined
  for (let i = segments.floor(from); i < segments.length; i++) {
    const segment = segments.at(i)!
    if (segment.baseOffset > last) return undefined
    if (segment.writtenSize === 0) continue
    let found: number | undefined
    segment.scan(segment.positionOf(from), SCAN_WINDOW_BYTES, (batch) => {
      const isData = batch.isTransactional && !batch.isControl && batch.recordCount > 0
      const isOf = isData && batch.producerId === producerId
      if (isOf) found = batch.baseOffset
      return !isOf && batch.lastOffset < last
    })
    if (found !== undefined) return found
  }
  return undefined
}

/** Builds a segment's transaction index by replay. `producers` is the state at its base offset. */
function abortedIn(segment: Segment, producers: Producers, from = 0): TxnIndex {
  const txn = new TxnIndex()
  if (segment.writtenSize === 0) return txn
  segment.scan(segment.positionOf(from), SCAN_WINDOW_BYTES, (batch) => {
    const completed = producers.apply(batch)
    if (completed === undefined || !completed.isAborted) return
    const { producerId, firstOffset, lastOffset } = completed
    const lastStableOffset = producers.lastStableOffset(completed)
    txn.append({ producerId, firstOffset, lastOffset, lastStableOffset })
  })
  return txn
}

/** The segment that an index belongs to, and all segments of its log. */
interface IndexOwnerSegment {
  readonly segments: SegmentList
  readonly segment: Segment
  /** Records below this offset are deleted, so the index may hide them or not (default: 0). */
  readonly from?: number
}

/**
 * Whether the stored index hides the same records as the replayed one. Entries whose batches were
 * removed by compaction are accepted, because they hide nothing.
 */
function matchesReplay(stored: TxnIndex, replayed: TxnIndex, place: IndexOwnerSegment): boolean {
  const byMarker = new Map(stored.entries().map((entry) => [entry.lastOffset, entry]))
  for (const entry of replayed.entries()) {
    const found = byMarker.get(entry.lastOffset)
    if (found === undefined || !isEquivalent(found, entry, place)) return false
    byMarker.delete(entry.lastOffset)
  }
  return uncheckedEntries(stored).every(
    (each) => !byMarker.has(each.lastOffset) || isEntryPlausible(each, place),
  )
}

/**
 * Whether the entries match aborted transactions, as far as their batches still exist. Used for
 * segments that are too large to replay or have no snapshot.
 */
function isPlausible(stored: TxnIndex, place: IndexOwnerSegment): boolean {
  return uncheckedEntries(stored).every((entry) => isEntryPlausible(entry, place))
}

function uncheckedEntries(stored: TxnIndex): readonly AbortedTxn[] {
  return stored.entries().slice(0, stored.unchecked)
}

function isEntryPlausible(entry: AbortedTxn, { segments, segment }: IndexOwnerSegment): boolean {
  const { producerId, firstOffset, lastOffset, lastStableOffset } = entry
  if (lastStableOffset > lastOffset + 1) return false
  if (segment.positionOf(lastOffset) >= segment.writtenSize) return false
  const isMarker = testBatchAt(segments, lastOffset, (batch) => {
    const marker = batch.isControl ? endTxnMarker(batch) : undefined
    return marker?.isAbort === true && batch.producerId === producerId
  })
  if (isMarker === false) return false
  const isBegin = testBatchAt(segments, firstOffset, (batch) => {
    return batch.producerId === producerId && batch.isTransactional && !batch.isControl
  })
  return isBegin !== false
}

/**
 * Whether two aborted transaction entries hide the same records from read_committed consumers. The
 * stored last stable offset may be lower than the replayed one, because that only makes a lookup
 * scan more entries.
 */
function isEquivalent(stored: AbortedTxn, replayed: AbortedTxn, place: IndexOwnerSegment): boolean {
  const { segments, from = 0 } = place
  if (stored.producerId !== replayed.producerId) return false
  if (stored.lastStableOffset > replayed.lastStableOffset) return false
  if (stored.firstOffset === replayed.firstOffset) return true
  if (stored.firstOffset > replayed.firstOffset) return false
  if (testBatchAt(segments, stored.firstOffset, () => true) === undefined) return true
  const txn = { producerId: stored.producerId, batches: [stored] }
  return (
    stored.firstOffset < from && firstTxnOffsetFrom(segments, txn, from) === replayed.firstOffset
  )
}

/**
 * Returns the result of `judge` for the batch that starts at `offset`. Returns false if `offset` is
 * inside a batch, and undefined if no batch contains it.
 */
function testBatchAt(
  segments: SegmentList,
  offset: number,
  judge: (batch: BatchView) => boolean,
): boolean | undefined {
  const segment = segments.at(segments.floor(offset))!
  if (offset < segment.baseOffset) return undefined
  const position = segment.positionOf(offset)
  if (position >= segment.writtenSize) return undefined
  let found: boolean | undefined
  segment.scan(position, LOOKUP_WINDOW_BYTES, (batch) => {
    if (batch.baseOffset < offset) found = false
    else if (batch.baseOffset === offset) found = judge(batch)
    return false
  })
  return found
}
