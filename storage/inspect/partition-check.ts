// Inspects one partition's directory without changing it. It verifies every batch's checksum and
// compares every index entry, producer snapshot, leader epoch and text file with the batches. It
// makes one pass over the segments in offset order, and keeps only a read buffer, one segment's
// indexes and the producer state in memory.
import { METADATA_TOPIC } from '../../protocol/codes.ts'
import type { BatchView } from '../../protocol/records/batch.ts'
import { LEADER_EPOCH_CHECKPOINT } from '../log/epochs.ts'
import type { FileHandle, FileSystem } from '../fs/fs.ts'
import { join, nameOf } from '../fs/path.ts'
import { readFile } from '../fs/whole-file.ts'
import { PARTITION_METADATA } from '../directory/identity.ts'
import { parsePartitionDirectory } from '../directory/removal.ts'
import * as names from '../segment/segment-file.ts'
import { type Decompressor, headerFault, recordsFault } from './batch-checks.ts'
import { EpochCheck } from './epoch-check.ts'
import {
  type FileFinding,
  FileFindings,
  type FindingCode,
  guarded,
  type Report,
} from './finding.ts'
import { checkMetadataSnapshot, checkQuorumState, checkSnapshotCoverage } from './metadata-files.ts'
import { OrderCheck } from './order-check.ts'
import {
  type PartitionFiles,
  checkNames,
  isLogOrOffsetIndex,
  partitionFiles,
} from './partition-files.ts'
import { checkPartitionMetadata } from './text-files.ts'
import { endTxnMarker, Producers } from '../producers/producers.ts'
import { compareSnapshot, readSnapshot } from './snapshot-check.ts'
import { TxnIndexCheck } from './txn-index-check.ts'
import { SUSPICIOUS_BYTES } from '../segment/segment-indexes.ts'
import { BatchWalk, type Fault } from './batch-walk.ts'
import { OffsetIndexCheck, TimeIndexCheck } from './index-checks.ts'

export interface PartitionOptions {
  /** If set, the records inside every batch are checked too, with their offsets and timestamps. */
  readonly deep?: Decompressor
  /** True if a broker is using the directory, so incomplete writes are not reported as damage. */
  readonly isLive?: boolean
  /** True if the last shutdown was clean, so the newest segment must be complete too. */
  readonly isClean?: boolean
  /**
   * True to check only the `.log` and `.index` files, for a broker that writes no others. Such a
   * broker keeps no producer state, so a repeated sequence number is not reported either.
   */
  readonly isSegmentsOnly?: boolean
  /** The value from log-start-offset-checkpoint, if the caller has read it. */
  readonly logStartOffset?: number
  /** True if cleaner-offset-checkpoint lists a partition of this topic. */
  readonly isCompacted?: boolean
  /** This partition's offset in that file, or 0 if it has none. Unset if it was not read. */
  readonly cleanedOffset?: number
  /**
   * Whether the log cannot be a copy, as of a follower, which takes over the gaps of its source.
   * It is called only if the answer matters.
   */
  readonly isOriginal?: () => boolean
}

export interface PartitionVerdict {
  readonly directory: string
  readonly findings: readonly FileFinding[]
  readonly segments: number
  readonly batches: number
  readonly records: number
  readonly bytes: number
  /** The base offset of the first segment. `endOffset` is the offset after the last valid batch. */
  readonly startOffset: number
  readonly endOffset: number
  /**
   * The first gap between segments above the part of a compacted log that is known to be compacted.
   * Its finding is only a note, because the files do not prove a loss.
   */
  readonly unexplainedGap?: OffsetRange
}

interface OffsetRange {
  readonly first: number
  readonly last: number
}

export function checkPartition(
  fs: FileSystem,
  directory: string,
  options: PartitionOptions = {},
): PartitionVerdict {
  return new PartitionCheck(fs, directory, options).run()
}

interface Hole {
  readonly file: string
  readonly what: string
  readonly offsets: OffsetRange
  /** True if the hole is a segment that compaction has emptied. */
  readonly isEmptied: boolean
  /** True if the files themselves show that compaction may have caused the hole. */
  readonly isCompacted: boolean
}

/** The state shared by all checks of one partition. */
class PartitionCheck {
  readonly fs: FileSystem
  readonly directory: string
  readonly options: PartitionOptions
  /** False if the group coordinator writes the batches, because it does not number them. */
  readonly hasSequences: boolean
  readonly findings = new FileFindings()
  readonly order = new OrderCheck()
  epochs = new EpochCheck(undefined, () => undefined)
  readonly replay: ReplayCheck
  files: PartitionFiles = partitionFiles([])
  /** The log start offset, as far as it is known. Records below it are deleted. */
  startOffset = 0
  /** True if the previous segment's end was corrupt, so missing offsets after it are expected. */
  isAfterDamage = false
  batches = 0
  records = 0
  bytes = 0
  /** Ranges of offsets that are missing between segments. */
  readonly #holes: Hole[] = []
  #hasLegacyCommit = false

  constructor(fs: FileSystem, directory: string, options: PartitionOptions) {
    this.fs = fs
    this.directory = directory
    const named = ['.', '..'].includes(nameOf(directory))
      ? (fs.realPath?.(directory) ?? directory)
      : directory
    const topic = parsePartitionDirectory(nameOf(named))?.topic
    // The marker of a clean shutdown does not cover the metadata log, which every start recovers.
    this.options = topic === METADATA_TOPIC ? { ...options, isClean: false } : options
    this.hasSequences = topic !== '__consumer_offsets'
    this.replay = new ReplayCheck(this)
  }

  run(): PartitionVerdict {
    this.files = partitionFiles(this.#list())
    const { bases } = this.files
    checkNames(this.files, (name) => this.reporter(name), this.options)
    const first = bases[0] ?? 0
    const hasEpochs = this.files.names.has(LEADER_EPOCH_CHECKPOINT)
    const epochs = hasEpochs ? this.read(LEADER_EPOCH_CHECKPOINT) : undefined
    this.epochs = new EpochCheck(epochs, this.reporter(LEADER_EPOCH_CHECKPOINT))
    this.replay.begin(first)
    // The broker tracks producers from the log start offset, which may be inside a segment.
    this.startOffset = this.options.logStartOffset ?? this.epochs.startOffset ?? first
    if (this.startOffset > first) this.replay.markUnreliable()
    this.order.nextOffset = first
    if (bases.length > 0) this.#checkFirstSegment(first)
    for (const [i, base] of bases.entries()) {
      if (i > 0) this.#recordHole(base, bases[i - 1]!)
      checkSegment(this, base, bases[i + 1])
    }
    this.replay.end()
    this.order.end()
    const unexplainedGap = this.#reportHoles()
    if (!this.options.isSegmentsOnly) this.#checkSmallFiles()
    const { batches, records, bytes, directory } = this
    return {
      directory,
      findings: this.findings.sorted(),
      segments: bases.length,
      batches,
      records,
      bytes,
      startOffset: first,
      endOffset: this.order.nextOffset,
      ...(unexplainedGap && { unexplainedGap }),
    }
  }

  reporter(name: string): Report {
    return this.findings.reporter(this.path(name))
  }

  path(name: string): string {
    return name === '' ? this.directory : join(this.directory, name)
  }

  /**
   * Returns a file's content, or undefined if it is missing or unreadable. The latter is reported.
   */
  read(name: string): Buffer | undefined {
    return this.guarded(name, () => readFile(this.fs, this.path(name)))
  }

  /**
   * Runs `use` and reports file system errors as findings. With `isLive`, a missing file is not
   * reported, because a running broker may remove a file at any time.
   */
  guarded<T>(name: string, use: () => T): T | undefined {
    return guarded(this.findings, this.path(name), use, this.options.isLive)
  }

  /** Adds a valid batch to the totals. */
  count(batch: BatchView): void {
    this.batches++
    this.records += batch.recordCount
  }

  /** Reports the first offset commit in the form that Samsa wrote up to 0.7.0. */
  noteLegacyCommit(batch: BatchView): void {
    if (this.hasSequences || this.#hasLegacyCommit || batch.baseSequence >= 0) return
    if (!batch.isTransactional || batch.isControl || batch.recordCount === 0) return
    this.#hasLegacyCommit = true
    const what = `the transactional offset commit at offset ${batch.baseOffset} has no sequence`
    const report = this.reporter('')
    report({ position: 0, code: 'legacy-offset-commit', severity: 'note', remedy: 'none', what })
  }

  #list(): string[] {
    const fileNames = this.guarded('', () => this.fs.readdir(this.directory)) ?? []
    return this.options.isSegmentsOnly ? fileNames.filter(isLogOrOffsetIndex) : fileNames
  }

  /** A clean shutdown checkpoints the log start offset after the last deletion of a segment. */
  #checkFirstSegment(base: number): void {
    const { isClean, logStartOffset = base } = this.options
    if (isClean !== true || base <= logStartOffset) return
    const what = `offsets ${logStartOffset} to ${base - 1} are missing before this segment`
    const report = this.reporter(names.segmentFileName(base, names.LOG_SUFFIX))
    report({ position: 0, code: 'offset-gap', severity: 'warning', remedy: 'restore', what })
  }

  #recordHole(base: number, before: number): void {
    if (base <= this.order.nextOffset) return
    // Ignore a gap below the log start offset. The segments there are being deleted, and a power
    // loss may undo only some of the deletions.
    if (this.isAfterDamage || base <= (this.options.logStartOffset ?? -1)) return
    this.replay.markUnreliable()
    const isEmpty = before >= this.order.nextOffset
    const file = this.path(names.segmentFileName(isEmpty ? before : base, names.LOG_SUFFIX))
    const what = isEmpty
      ? `the segment is empty: offsets ${before} to ${base - 1} are not in any batch`
      : `offsets ${this.order.nextOffset} to ${base - 1} are missing before this segment`
    const isEmptied = isEmpty && this.#hasEmptyIndexes(before)
    const isCompacted = isEmpty ? isEmptied : this.options.isCompacted === true
    const offsets = { first: isEmpty ? before : this.order.nextOffset, last: base - 1 }
    this.#holes.push({ file, what, offsets, isEmptied, isCompacted })
  }

  /**
   * A segment emptied by compaction has empty indexes. One that lost its data still has entries.
   */
  #hasEmptyIndexes(base: number): boolean {
    return [names.OFFSET_INDEX_SUFFIX, names.TIME_INDEX_SUFFIX].every((suffix) => {
      const name = names.segmentFileName(base, suffix)
      const found = this.guarded(name, () => this.fs.stat(this.path(name)))
      return found?.size === 0
    })
  }

  /**
   * Missing offsets between segments are normal in a compacted log, which can be recognized by gaps
   * inside its segments. In any other log they indicate data loss. Returns the `unexplainedGap`.
   */
  #reportHoles(): OffsetRange | undefined {
    // Compaction works from the start of the log, so it has passed every offset below this one.
    const { cleanedOffset = Infinity } = this.options
    const compactedTo = Math.max(cleanedOffset, this.order.lastSegmentWithGap)
    let unexplained: OffsetRange | undefined
    for (const { file, what, offsets, isEmptied, isCompacted } of this.#holes) {
      const isUsual = isCompacted || this.order.gaps > 0
      const isUnexplained = isUsual && !isEmptied && offsets.last >= compactedTo
      const isLoss = !isUsual || (isUnexplained && this.#knowsAllCompactions())
      const severity = isLoss ? 'warning' : 'note'
      const remedy = isLoss ? 'restore' : 'none'
      this.findings.add({ file, position: 0, code: 'offset-gap', severity, remedy, what })
      if (isUnexplained && !isLoss) unexplained ??= offsets
    }
    return unexplained
  }

  /** Whether `cleanedOffset` is above every gap that compaction has left in this log. */
  #knowsAllCompactions(): boolean {
    const { isClean, cleanedOffset = 0, isOriginal } = this.options
    // The checkpoint omits a topic that is no longer compacted.
    return isClean === true && cleanedOffset > 0 && isOriginal?.() === true
  }

  #checkSmallFiles(): void {
    const { files } = this
    const { logStartOffset: startOffset } = this.options
    this.epochs.end({ startOffset, endOffset: this.order.nextOffset })
    if (files.names.has(PARTITION_METADATA)) {
      const bytes = this.read(PARTITION_METADATA)
      if (bytes !== undefined) checkPartitionMetadata(bytes, this.reporter(PARTITION_METADATA))
    } else if (files.bases.length > 0) {
      const what = 'the file is missing; Apache Kafka treats such a directory as a stray partition'
      const report = this.reporter(PARTITION_METADATA)
      report({ position: 0, code: 'missing-file', severity: 'warning', remedy: 'start', what })
    }
    if (files.names.has('quorum-state')) {
      const bytes = this.read('quorum-state')
      if (bytes !== undefined) checkQuorumState(bytes, this.reporter('quorum-state'))
      const [first] = files.bases
      if (first !== undefined)
        checkSnapshotCoverage(files.metadataSnapshots, first, this.reporter(''))
    }
    for (const name of files.metadataSnapshots) {
      this.guarded(name, () => checkMetadataSnapshot(this.fs, this.path(name), this.reporter(name)))
    }
  }
}

/**
 * A larger index file is reported instead of being read into memory. The default
 * segment.index.bytes is 10 MiB.
 */
const MAX_INDEX_BYTES = 64 * 1024 * 1024

function checkSegment(check: PartitionCheck, base: number, nextBase: number | undefined): void {
  const name = names.segmentFileName(base, names.LOG_SUFFIX)
  check.guarded(name, () => {
    const file = check.fs.open(check.path(name), 'read')
    try {
      new SegmentCheck(check, { base, nextBase, file, report: check.reporter(name) }).run()
    } finally {
      file.close()
    }
  })
}

interface SegmentOptions {
  readonly base: number
  /** The base offset of the next segment, or undefined for the newest segment. */
  readonly nextBase: number | undefined
  readonly file: FileHandle
  readonly report: Report
}

class SegmentCheck {
  readonly #check: PartitionCheck
  readonly #options: SegmentOptions
  readonly #offsets: OffsetIndexCheck | undefined
  readonly #times: TimeIndexCheck | undefined
  readonly #txns: TxnIndexCheck
  /** True until the walk through the segment finds corrupt bytes. */
  #isIntact = true
  #count = 0
  /** True if the previous batch was corrupt, so its offsets are unknown. */
  #isAfterDamage = false

  constructor(check: PartitionCheck, options: SegmentOptions) {
    this.#check = check
    this.#options = options
    const { base } = options
    const offsets = this.#indexBytes(names.OFFSET_INDEX_SUFFIX)
    const times = this.#indexBytes(names.TIME_INDEX_SUFFIX)
    this.#offsets =
      offsets && new OffsetIndexCheck(this.#reporter(names.OFFSET_INDEX_SUFFIX), base, offsets)
    this.#times = times && new TimeIndexCheck(this.#reporter(names.TIME_INDEX_SUFFIX), base, times)
    const txns = this.#indexBytes(names.TXN_INDEX_SUFFIX) ?? Buffer.alloc(0)
    const isComplete = this.#isComplete()
    this.#txns = new TxnIndexCheck(this.#reporter(names.TXN_INDEX_SUFFIX), txns, { isComplete })
  }

  run(): void {
    const walk = new BatchWalk(this.#options.file)
    for (;;) {
      while (walk.next()) this.#checkBatch(walk.batch, walk.position)
      if (walk.fault === undefined) break
      this.#reportDamage(walk)
    }
    this.#check.bytes += walk.size
    this.#check.isAfterDamage = this.#isAfterDamage
    this.#offsets?.end(walk.size)
    this.#times?.end(Math.max(this.#check.order.nextOffset, this.#options.base), {
      sealed: this.#isComplete() && this.#isIntact,
    })
    this.#txns.end(this.#isIntact)
    this.#checkForIndexes(walk.size)
  }

  #checkBatch(batch: BatchView, position: number): void {
    const check = this.#check
    const { report, base, nextBase } = this.#options
    const isAfterDamage = this.#isAfterDamage
    this.#count++
    this.#isAfterDamage = false
    const place = { position, report, base, nextBase, isAfterDamage }
    const { offsets, epoch } = check.order.batch(batch, place)
    if (epoch === 'the one before was wrong') check.epochs.discardLastRun()
    if (epoch !== 'wrong') check.epochs.batch(batch)
    const { deep } = check.options
    const what = headerFault(batch, check.hasSequences) ?? (deep && recordsFault(batch, deep))
    if (what !== undefined)
      report({ position, code: 'invalid-batch', severity: 'error', remedy: 'restore', what })
    check.count(batch)
    if (offsets !== 'right') check.replay.markUnreliable()
    if (offsets === 'wrong') {
      this.#offsets?.skip(position + batch.sizeInBytes)
      this.#times?.skip(check.order.nextOffset)
      return
    }
    this.#offsets?.batch(batch, position)
    this.#times?.batch(batch, position)
    if (check.options.isSegmentsOnly) return
    check.noteLegacyCommit(batch)
    check.replay.batch(batch, { position, txns: this.#txns, report })
  }

  #reportDamage(walk: BatchWalk): void {
    const { kind, what } = walk.fault!
    const { position } = walk
    const to = walk.resume()
    const isTail = to === walk.size && this.#options.nextBase === undefined
    const isLive = this.#check.options.isLive === true
    const legacy = kind === 'legacy' ? ', which Samsa does not support' : ''
    const behind =
      to === walk.size ? 'no valid batch follows' : `the next valid batch is at byte ${to}`
    const isUsual = isTail && legacy === ''
    this.#options.report({
      position,
      code: damageCode(kind, isTail),
      severity: !isUsual ? 'error' : isLive ? 'note' : 'warning',
      remedy: !isUsual ? 'restore' : isLive ? 'none' : 'start',
      what: `${what}${legacy}${isUsual ? '' : `; ${behind}`}`,
    })
    this.#isIntact = false
    this.#isAfterDamage = true
    this.#check.replay.markUnreliable()
    this.#offsets?.skip(to)
    if (to === walk.size) this.#times?.skip(Infinity)
    else if (walk.next()) {
      this.#times?.skip(walk.batch.baseOffset)
      this.#checkBatch(walk.batch, walk.position)
    }
  }

  /** Reports missing indexes, and an empty offset index for a segment that should have entries. */
  #checkForIndexes(logBytes: number): void {
    if (logBytes === 0) return
    const suffixes = [
      [names.OFFSET_INDEX_SUFFIX, this.#offsets],
      [names.TIME_INDEX_SUFFIX, this.#times],
    ] as const
    for (const [suffix, index] of suffixes) {
      if (this.#check.options.isSegmentsOnly && !isLogOrOffsetIndex(suffix)) continue
      const isMissing = !this.#check.files.names.has(
        names.segmentFileName(this.#options.base, suffix),
      )
      const isEmpty = index?.count === 0 && this.#count > 1 && logBytes > SUSPICIOUS_BYTES
      if (isMissing) this.#reportMissingIndex(suffix, 'missing-file', 'the file is missing')
      else if (isEmpty && suffix === names.OFFSET_INDEX_SUFFIX) {
        this.#reportMissingIndex(
          suffix,
          'missing-index-entry',
          `has no entry for ${logBytes} bytes of log`,
        )
      }
    }
  }

  #reportMissingIndex(suffix: string, code: FindingCode, what: string): void {
    const severity = this.#isComplete() ? 'warning' : 'note'
    this.#reporter(suffix)({ position: 0, code, severity, remedy: 'start', what })
  }

  /** Whether all of the segment's files were written, at a roll or a clean shutdown. */
  #isComplete(): boolean {
    return this.#options.nextBase !== undefined || this.#check.options.isClean === true
  }

  #reporter(suffix: string): Report {
    return this.#check.reporter(names.segmentFileName(this.#options.base, suffix))
  }

  #indexBytes(suffix: string): Buffer | undefined {
    const check = this.#check
    const name = names.segmentFileName(this.#options.base, suffix)
    if (!check.files.names.has(name)) return undefined
    const bytes = check.guarded(name, () => check.fs.stat(check.path(name))?.size ?? 0)
    if (bytes === undefined) return undefined
    if (bytes <= MAX_INDEX_BYTES) return check.read(name)
    const what = `the file is too large for an index (${bytes} bytes)`
    check.reporter(name)({
      position: 0,
      code: 'invalid-index',
      severity: 'error',
      remedy: 'remove',
      what,
    })
    return undefined
  }
}

function damageCode(kind: Fault['kind'], isTail: boolean): FindingCode {
  if (kind === 'checksum') return 'bad-crc'
  if (kind === 'legacy') return 'legacy-message'
  return isTail ? 'torn-tail' : 'invalid-batch'
}

const HALF_THE_SEQUENCES = 0x4000_0000

interface ReplayPosition {
  readonly position: number
  readonly txns: TxnIndexCheck
  readonly report: Report
}

/**
 * Replays a log's producer state batch by batch. It checks that epochs and sequence numbers never
 * decrease, that the transaction indexes match the aborted transactions, and that snapshots match
 * the state at their offsets. If the log is incomplete (partly deleted, compacted or corrupt), it
 * reports only what is certainly wrong.
 */
class ReplayCheck {
  readonly #check: PartitionCheck
  readonly #producers = new Producers()
  /**
   * A second replay that ignores the transactions that were already open at the first segment. It
   * models a broker that reopened the log after the log start offset had moved. Such a broker takes
   * a transaction's first remaining record as its start. A transaction's start offset is valid if
   * it is between the values of the two replays, inclusive.
   */
  readonly #restated = new Producers()
  /**
   * 'all' if every batch since offset 0 or a snapshot was seen. 'some' if older batches are gone.
   * 'broken' if batches are corrupt or missing in between, or the log start offset is above the
   * first segment's base offset.
   */
  #coverage: 'all' | 'some' | 'broken' = 'all'
  /** The next producer snapshot to be compared. */
  #nextSnapshot = 0

  constructor(check: PartitionCheck) {
    this.#check = check
  }

  /** Starts the replay at `base`, from the snapshot at that offset if there is one. */
  begin(base: number): void {
    const { snapshots } = this.#check.files
    while ((snapshots[this.#nextSnapshot] ?? Infinity) < base) {
      this.#reportInvalidSnapshot(
        snapshots[this.#nextSnapshot++]!,
        'note',
        `the log begins at ${base}`,
      )
    }
    if (base === 0) return
    const isThere = snapshots[this.#nextSnapshot] === base
    if (isThere) this.#nextSnapshot++
    const entries = isThere ? this.#read(base) : undefined
    if (entries === undefined) {
      this.#coverage = 'some'
      return
    }
    const ended = entries.map((entry) => {
      return { ...entry, batches: [...entry.batches], currentTxnFirstOffset: undefined }
    })
    this.#restated.load(ended, 0, Infinity)
    this.#producers.load(entries, 0, Infinity)
  }

  /** Marks the producer state as unreliable, because batches are corrupt or missing. */
  markUnreliable(): void {
    this.#coverage = 'broken'
  }

  batch(batch: BatchView, where: ReplayPosition): void {
    this.#snapshotsUpTo(batch.baseOffset)
    if (!batch.hasProducerId) return
    this.#checkOrder(batch, where)
    const marker = batch.isControl ? endTxnMarker(batch) : undefined
    const lastOffset = this.#producers.get(batch.producerId)?.batches.at(-1)?.lastOffset ?? -1
    const completed = this.#producers.apply(batch)
    const restated = this.#restated.apply(batch)
    if (marker === undefined || !marker.isAbort) return
    const { producerId, baseOffset: offset } = batch
    const ended = { producerId, firstOffset: offset, lastOffset: offset, isAborted: true }
    const lastStable = this.#producers.lastStableOffset(ended)
    const lastStableRestated = this.#restated.lastStableOffset(ended)
    const marking = {
      producerId,
      offset,
      completed,
      latestFirstOffset: restated?.firstOffset ?? lastOffset,
      isVisible: lastOffset >= this.#check.startOffset,
      lastStableOffset: { from: lastStable, to: lastStableRestated },
    }
    where.txns.marker(marking, this.#effectiveCoverage())
  }

  /** Checks the snapshots at and after the end of the log. */
  end(): void {
    const { snapshots } = this.#check.files
    const end = this.#check.order.nextOffset
    this.#snapshotsUpTo(end)
    for (; this.#nextSnapshot < snapshots.length; this.#nextSnapshot++) {
      this.#reportInvalidSnapshot(
        snapshots[this.#nextSnapshot]!,
        'warning',
        `the log ends at ${end}`,
      )
    }
  }

  #effectiveCoverage(): 'all' | 'some' | 'broken' {
    const isCompacted = this.#check.order.gaps > 0
    return this.#coverage === 'all' && isCompacted ? 'some' : this.#coverage
  }

  #snapshotsUpTo(offset: number): void {
    const { snapshots } = this.#check.files
    for (; (snapshots[this.#nextSnapshot] ?? Infinity) <= offset; this.#nextSnapshot++) {
      const at = snapshots[this.#nextSnapshot]!
      const entries = this.#read(at)
      if (entries === undefined || this.#effectiveCoverage() !== 'all') continue
      const { hasSequences } = this.#check
      const known = { producers: this.#producers, restated: this.#restated, hasSequences }
      compareSnapshot(entries, known, this.#reporter(at))
    }
  }

  #checkOrder(batch: BatchView, { position, report }: ReplayPosition): void {
    const entry = this.#producers.get(batch.producerId)
    if (entry === undefined) return
    const { producerId, producerEpoch: epoch } = batch
    // If batches are missing or corrupt, the producer may have started over unnoticed, so a
    // violation is only a note.
    const severity = this.#coverage === 'broken' ? 'note' : 'warning'
    const wrong = (what: string) =>
      report({ position, code: 'producer-order', severity, remedy: 'none', what })
    if (epoch < entry.epoch) {
      wrong(`epoch ${epoch} of producer ${producerId} comes after the higher epoch ${entry.epoch}`)
      return
    }
    if (!this.#check.hasSequences) return
    const last = entry.batches.at(-1)?.lastSequence
    if (batch.isControl || epoch > entry.epoch || last === undefined) return
    const first = batch.baseSequence
    const distance = (first - last - 1) & 0x7fff_ffff
    if (distance < HALF_THE_SEQUENCES) return
    wrong(`sequence ${first} of producer ${producerId} is out of order after ${last}`)
  }

  #read(offset: number): ReturnType<typeof readSnapshot> {
    const bytes = this.#check.read(names.segmentFileName(offset, names.SNAPSHOT_SUFFIX))
    return bytes === undefined ? undefined : readSnapshot(bytes, this.#reporter(offset))
  }

  #reportInvalidSnapshot(offset: number, severity: 'note' | 'warning', why: string): void {
    if (this.#read(offset) === undefined) return
    const isLive = this.#check.options.isLive === true
    const remedy = isLive ? 'none' : 'start'
    const what = `the snapshot is for offset ${offset}, but ${why}`
    this.#reporter(offset)({
      position: 0,
      code: 'invalid-snapshot',
      severity: isLive ? 'note' : severity,
      remedy,
      what,
    })
  }

  #reporter(offset: number): Report {
    return this.#check.reporter(names.segmentFileName(offset, names.SNAPSHOT_SUFFIX))
  }
}
