// Appends one batch on the leader. It validates the batch in the same order as Apache Kafka, writes
// the offset, leader epoch and timestamp into the header in place, and passes the bytes to the log.
// Records are scanned with one reused cursor, and only a batch that must be recompressed is decoded
// into objects. Rejections are returned as values, not thrown.
//
// The native accelerator confirms that most batches are valid. All other batches go through the
// checks in this file, which alone decide which error is returned.
import { accelerator, SEEN } from '../../../base/accelerator.ts'
import {
  type BatchFault,
  BatchView,
  checkProducedBatch,
  CODEC_MASK,
  LOG_OVERHEAD,
  nextBatch,
  RECORD_BATCH_OVERHEAD,
} from '../../../protocol/records/batch.ts'
import { int32At } from '../../../protocol/records/int.ts'
import { buildBatch } from '../../../protocol/records/builder.ts'
import {
  type Codecs,
  mayDecompressToMoreThan,
} from '../../../protocol/records/compression/codecs.ts'
import { decodeRecords, recordBytes } from '../../../protocol/records/decode.ts'
import { addTimestamp, RecordCursor } from '../../../protocol/records/record.ts'
import { canDecompressAtOnce, streamRecords } from '../../../protocol/records/record-stream.ts'
import { batchWith, rewriteRecords } from '../../../protocol/records/rewrite.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Log } from '../../../storage/log/log.ts'
import { findRetried } from '../../../storage/log/sequence-search.ts'
import type { AppendOrigin, Verification } from '../../../storage/producers/producers.ts'
import type { KeptMemory } from '../../../storage/segment/tail-cache.ts'
import { RecordChecks, type RecordFaultAt } from './record-checks.ts'
import type { PartitionSettings } from './settings.ts'

export interface RecordError {
  readonly batchIndex: number
  readonly batchIndexErrorMessage: string | null
}

export interface AppendResult {
  readonly errorCode: number
  readonly errorMessage: string | null
  readonly recordErrors: readonly RecordError[]
  /** The offset of the batch's first record, or -1 on failure. */
  readonly baseOffset: number
  readonly lastOffset: number
  /** The append time in milliseconds, or -1 unless the topic uses LogAppendTime. */
  readonly logAppendTimeMs: number
  /** The partition's log start offset, or -1 for errors that do not report it. */
  readonly logStartOffset: number
}

export interface AppendRequest {
  readonly bytes: Uint8Array
  /** The Produce request version. zstd needs version 7 or later. Coordinators pass the newest. */
  readonly version: number
  readonly origin: AppendOrigin
  /** The result of transaction verification, needed for the first write of a transaction. */
  readonly verification?: Verification | undefined
  /** The receive buffer that holds the bytes, if the log may take ownership of it. */
  readonly received?: ReceiveBufferOwner
  /** The result of `prevalidate` for these bytes. */
  readonly prevalidated?: PrevalidatedBatch | undefined
}

/** The result of validating the records of a batch ahead of its append. */
export interface PrevalidatedBatch {
  readonly rejection: AppendResult | undefined
  readonly maxTimestamp: number
  readonly rebuild: boolean
  /** The rebuilt batch, if `rebuild` is true. It is appended instead of the original. */
  readonly rebuilt?: Uint8Array
}

interface ReceiveBufferOwner {
  /**
   * Hands the buffer that `batch` is a view of over to the log. Returns undefined if the buffer is
   * still needed elsewhere or is much larger than the batch.
   */
  keepMemory(batch: Uint8Array): KeptMemory | undefined
}

export interface AppendTarget {
  readonly log: Log
  readonly leaderEpoch: number
  readonly settings: PartitionSettings
  readonly codecs: Codecs
  /** Returns the wall-clock time in milliseconds. */
  now(): number
}

const NONE = 0
const LZ4 = 3
const ZSTD = 4
/**
 * Loading the accelerator takes as long as validating this many bytes without it, so a broker that
 * receives little data never loads it.
 */
const ACCELERATED_AFTER_BYTES = 64 * 1024
const MAGIC_AT = 16
const LENGTH_AT = 8
const MIN_MESSAGE_BYTES = 14

/** The maximum decompressed size of an lz4 batch that the accelerator validates. */
const ACCELERATED_BYTES = 8 * 1024 * 1024
/**
 * A batch that may decompress to more than this counts as large. If it needs recompression, that is
 * done incrementally before the append.
 */
const REBUILT_WHOLE_BYTES = 256 * 1024

/**
 * From this batch size on, the log may keep the request's receive buffer instead of copying the
 * batch. Smaller batches are copied, so that the log holds them in few blocks.
 */
const KEPT_FROM_BYTES = 64 * 1024

const view = new BatchView(new Uint8Array(0))
const cursor = new RecordCursor()
/** Bytes validated without the accelerator. Counting stops at ACCELERATED_AFTER_BYTES. */
let checkedBytes = 0

/** Appends the single batch in `bytes`. The bytes may be modified, and are copied or kept. */
export function appendBatch(target: AppendTarget, request: AppendRequest): AppendResult {
  const form = checkFraming(request)
  if (form !== undefined) return form
  const { log, settings } = target
  const batch = view.at(request.bytes, 0)
  const now = target.now()
  const mustScan = request.origin === 'client' && mustScanRecords(settings)
  const { prevalidated } = request
  const isValidated =
    mustScan && prevalidated === undefined && passesFastValidation(batch, settings, now)
  const header = checkHeader(batch, target, request.origin, isValidated)
  if (header !== undefined) return header
  if (mustScan && !isValidated) {
    const rejected =
      prevalidated === undefined ? scanRecords(batch, target, now) : restoreScan(prevalidated)
    if (rejected !== undefined) return rejected
  }
  let stamped = batch
  if (mustScan && lastScan.rebuild) {
    const rebuiltEarlier = prevalidated?.rebuilt
    const rebuilt =
      rebuiltEarlier === undefined ? rebuild(batch, target, now) : view.at(rebuiltEarlier, 0)
    if ('errorCode' in rebuilt) return rebuilt
    stamped = rebuilt
    if (stamped.sizeInBytes > settings.maxMessageBytes) return reject(errors.MESSAGE_TOO_LARGE)
  }
  const size = stamped.sizeInBytes
  const baseOffset = log.logEndOffset
  stamped.setBaseOffset(baseOffset)
  stamped.setPartitionLeaderEpoch(target.leaderEpoch)
  if (settings.logAppendTime) stamped.setMaxTimestamp(now, true)
  else if (mustScan) stamped.setMaxTimestamp(lastScan.maxTimestamp, false)
  if (size > settings.segmentBytes) return reject(errors.RECORD_LIST_TOO_LARGE)
  const verdict = log.producers.validate(stamped, request.origin, request.verification)
  if (verdict.kind === 'duplicate') return duplicate(log, verdict.batch)
  if (verdict.kind === 'error') {
    const stored = verdict.unretained && findRetried(log, stamped, verdict.unretained)
    if (stored !== undefined) return duplicate(log, stored)
    return reject(errors[verdict.error], log.logStartOffset)
  }
  const bytes = stamped.buffer
  const memory = size < KEPT_FROM_BYTES ? undefined : request.received?.keepMemory(bytes)
  if (memory === undefined) log.append(bytes, 0, size, target.leaderEpoch)
  else log.appendKept(bytes.subarray(0, size), target.leaderEpoch, memory)
  const lastOffset = log.logEndOffset - 1
  return accepted(log, baseOffset, lastOffset, settings.logAppendTime ? now : -1)
}

/**
 * Whether the records may decompress to more than REBUILT_WHOLE_BYTES. Only such batches need to be
 * checked with `needsPrevalidation`.
 */
export function isLarge(bytes: Uint8Array): boolean {
  if (bytes.length < RECORD_BATCH_OVERHEAD) return false
  const { codec } = view.at(bytes, 0)
  if (codec === NONE) return bytes.length > REBUILT_WHOLE_BYTES
  return mayDecompressToMoreThan(codec, bytes.subarray(RECORD_BATCH_OVERHEAD), REBUILT_WHOLE_BYTES)
}

/** Whether a large batch should be validated incrementally by `prevalidate` before its append. */
export function needsPrevalidation(bytes: Uint8Array, { targetCodec }: PartitionSettings): boolean {
  const batch = view.at(bytes, 0)
  const { codec } = batch
  if (targetCodec !== -1 && targetCodec !== codec) return true
  if (codec !== LZ4 || !accelerator().isNative) return !canDecompressAtOnce(batch)
  return mayDecompressToMoreThan(codec, bytes.subarray(RECORD_BATCH_OVERHEAD), ACCELERATED_BYTES)
}

/**
 * Validates the records of a large batch, one block per step. This can take seconds, and the
 * decompressed batch may not fit in memory. Returns undefined if the append will reject the batch
 * for its header or will not validate its records.
 */
export function* prevalidate(
  target: AppendTarget,
  request: AppendRequest,
): Generator<void, PrevalidatedBatch | undefined> {
  const { settings, log } = target
  if (checkFraming(request) !== undefined || !mustScanRecords(settings)) return undefined
  // Other batches are appended between the steps, so the shared view and cursor cannot be used.
  const batch = new BatchView(request.bytes)
  const records = new RecordCursor()
  if (checkHeader(batch, target, request.origin, false) !== undefined) return undefined
  const now = target.now()
  const checks = new RecordChecks(batch, settings, now)
  // If the topic stores batches uncompressed, the decompressed size is also the stored size.
  const isPlainAfter = settings.targetCodec === NONE
  const maxStoredBytes = isPlainAfter ? settings.maxMessageBytes : Infinity
  const maxBytes = Math.min(settings.decompressedMaxBytes, maxStoredBytes)
  const fault = yield* streamRecords(batch, records, { maxBytes }, () => {
    checks.check(records)
    return !checks.isTooLarge
  })
  if (fault !== undefined) {
    return { ...EMPTY_SCAN, rejection: rejectUndecodable({ error: fault }, log.logStartOffset) }
  }
  const rejection = evaluateScan(batch, target, records, checks)
  const { maxTimestamp, rebuild } = lastScan
  if (rejection !== undefined || !rebuild) return { rejection, maxTimestamp, rebuild }
  const rebuilt = yield* rebuildInChunks(batch, target)
  if (ArrayBuffer.isView(rebuilt)) return { rejection, maxTimestamp, rebuild, rebuilt }
  return { ...EMPTY_SCAN, rejection: rebuilt }
}

const EMPTY_SCAN = { maxTimestamp: -1, rebuild: false }

/** Whether records must be scanned. Compaction needs keys, and recompression needs all records. */
function mustScanRecords({ validateRecords, targetCodec, compacted }: PartitionSettings): boolean {
  return validateRecords || targetCodec !== -1 || compacted
}

/**
 * Checks that the bytes hold one complete batch with magic 2, and that the Produce version allows
 * its codec. Trailing bytes are ignored if they are too short to be another batch. These checks do
 * not depend on the log.
 */
export function checkFraming({
  bytes,
  version,
}: Pick<AppendRequest, 'bytes' | 'version'>): AppendResult | undefined {
  if (bytes.length < MAGIC_AT + 1) return reject(errors.INVALID_RECORD)
  const length = int32At(bytes, LENGTH_AT)
  const magic = (bytes[MAGIC_AT]! << 24) >> 24
  if (length < MIN_MESSAGE_BYTES) return reject(errors.CORRUPT_MESSAGE)
  if (magic < 0 || magic > 2) {
    const errorMessage = `Unknown record format: magic ${magic} is not supported.`
    return { ...reject(errors.CORRUPT_MESSAGE), errorMessage }
  }
  if (length + LOG_OVERHEAD > bytes.length) return reject(errors.INVALID_RECORD)
  if (magic !== 2) return reject(errors.INVALID_RECORD)
  const size = nextBatch(bytes, 0, bytes.length)
  if (size === 0) return reject(errors.CORRUPT_MESSAGE)
  if (view.at(bytes, 0).codec === ZSTD && version < 7) {
    return reject(errors.UNSUPPORTED_COMPRESSION_TYPE)
  }
  if (bytes.length - size >= MAGIC_AT + 1) return reject(errors.INVALID_RECORD)
  return undefined
}

/** Validates the batch header. Skips the CRC check if the caller has already verified the CRC. */
function checkHeader(
  batch: BatchView,
  { log, settings }: AppendTarget,
  origin: AppendOrigin,
  isCrcVerified: boolean,
): AppendResult | undefined {
  if (origin === 'client' && batch.baseOffset !== 0) {
    return reject(errors.INVALID_RECORD, log.logStartOffset)
  }
  if (batch.sizeInBytes > settings.maxMessageBytes) return reject(errors.MESSAGE_TOO_LARGE)
  if (!isCrcVerified && !batch.verifyCrc()) return reject(errors.CORRUPT_MESSAGE)
  if (origin !== 'client') return undefined
  const fault = checkProducedBatch(batch)
  return fault === undefined ? undefined : rejectFault(fault, log.logStartOffset)
}

/** The result of the most recent record scan. The next batch overwrites it. */
const lastScan = {
  /** The largest timestamp of the records. */
  maxTimestamp: -1,
  /**
   * True if the batch must be re-encoded because it needs another codec, or because it is
   * compressed and its offsets have gaps.
   */
  rebuild: false,
}

/**
 * The fast path. Returns true only if the CRC is correct and a record scan would neither reject nor
 * rebuild the batch, and then stores the scan result in `lastScan`. Always returns false for the
 * first ACCELERATED_AFTER_BYTES bytes, and for batches that the accelerator cannot handle.
 */
function passesFastValidation(batch: BatchView, settings: PartitionSettings, now: number): boolean {
  const { codec, sizeInBytes } = batch
  if (sizeInBytes > settings.maxMessageBytes) return false
  if (checkedBytes < ACCELERATED_AFTER_BYTES) {
    checkedBytes += sizeInBytes
    return false
  }
  if ((codec !== NONE && codec !== LZ4) || batch.isLogAppendTime) return false
  if (settings.targetCodec !== -1 && settings.targetCodec !== codec) return false
  const { checkBatch, seen } = accelerator()
  const { buffer, start } = batch
  const maxBytes = Math.min(settings.decompressedMaxBytes, ACCELERATED_BYTES)
  if (!checkBatch(buffer, start, sizeInBytes, maxBytes)) return false
  if (settings.compacted && seen[SEEN.nullKeys]! > 0) return false
  if (codec !== NONE) {
    if (seen[SEEN.largestRecord]! > settings.decompressedRecordMaxBytes) return false
    if (seen[SEEN.offsetGaps]! > 0) return false
  }
  const base = batch.baseTimestamp
  const newest = addTimestamp(base, seen[SEEN.greatestTimestampDelta]!)
  if (!settings.logAppendTime) {
    const oldest = addTimestamp(base, seen[SEEN.leastTimestampDelta]!)
    if (oldest < now - settings.timestampBeforeMaxMs) return false
    if (newest > now + settings.timestampAfterMaxMs) return false
  }
  lastScan.maxTimestamp = Math.max(-1, newest)
  lastScan.rebuild = false
  return true
}

/**
 * Checks that every record is well formed, has a key if one is required, and has a timestamp within
 * bounds. Stores the result in `lastScan` unless it rejects the batch.
 */
function scanRecords(
  batch: BatchView,
  target: AppendTarget,
  now: number,
): AppendResult | undefined {
  const { settings, log, codecs } = target
  const isPlain = batch.codec === NONE
  const bytes = isPlain ? batch.buffer : recordBytes(batch, codecs, settings.decompressedMaxBytes)
  if (!ArrayBuffer.isView(bytes)) return rejectUndecodable(bytes, log.logStartOffset)
  const start = isPlain ? batch.start + RECORD_BATCH_OVERHEAD : 0
  cursor.at(bytes, start, isPlain ? batch.end : bytes.length, batch.recordCount)
  const checks = new RecordChecks(batch, settings, now)
  checks.check(cursor)
  return evaluateScan(batch, target, cursor, checks)
}

/** Restores the result of an earlier `prevalidate` call, in place of a record scan. */
function restoreScan({
  rejection,
  maxTimestamp,
  rebuild,
}: PrevalidatedBatch): AppendResult | undefined {
  lastScan.maxTimestamp = maxTimestamp
  lastScan.rebuild = rebuild
  return rejection
}

/** Turns a finished record scan into an error result, or stores its findings in `lastScan`. */
function evaluateScan(
  batch: BatchView,
  { settings, log }: AppendTarget,
  { fault }: RecordCursor,
  { isTooLarge, faults, maxTimestamp, hasGaps }: RecordChecks,
): AppendResult | undefined {
  if (isTooLarge) return reject(errors.INVALID_RECORD, log.logStartOffset)
  if (fault !== undefined) {
    return rejectFault({ error: 'INVALID_RECORD', reason: fault }, log.logStartOffset)
  }
  if (faults !== undefined) return rejectRecords(faults, log.logStartOffset)
  const { targetCodec } = settings
  const otherCodec = targetCodec !== -1 && targetCodec !== batch.codec
  lastScan.maxTimestamp = maxTimestamp
  lastScan.rebuild = otherCodec || (hasGaps && batch.codec !== 0)
  return undefined
}

/**
 * Decodes the batch and re-encodes it with consecutive offsets, using the topic's codec if one is
 * set.
 */
function rebuild(batch: BatchView, target: AppendTarget, now: number): BatchView | AppendResult {
  const { settings, codecs, log } = target
  const records = decodeRecords(batch.buffer, codecs, settings.decompressedMaxBytes, batch.start)
  if (!Array.isArray(records)) return rejectFault(records, log.logStartOffset)
  if (!records.every(({ timestamp }) => isWritableTime(timestamp))) {
    return reject(errors.UNKNOWN_SERVER_ERROR, log.logStartOffset)
  }
  const bytes = buildBatch(
    records,
    {
      codec: settings.targetCodec === -1 ? batch.codec : settings.targetCodec,
      level: settings.targetLevel,
      producerId: batch.producerId,
      producerEpoch: batch.producerEpoch,
      baseSequence: batch.baseSequence,
      transactional: batch.isTransactional,
      ...(settings.logAppendTime ? { logAppendTime: now } : {}),
    },
    codecs,
  )
  return view.at(bytes, 0)
}

/** Like `rebuild`, but never holds all decompressed records in memory. */
function* rebuildInChunks(
  batch: BatchView,
  { settings, log }: AppendTarget,
): Generator<void, Uint8Array | AppendResult> {
  const codec = settings.targetCodec === -1 ? batch.codec : settings.targetCodec
  let isWritable = true
  const written = yield* rewriteRecords(batch, {
    codec,
    level: settings.targetLevel,
    maxBytes: settings.decompressedMaxBytes,
    isDense: true,
    keeps(_, timestamp) {
      if (!isWritableTime(timestamp)) isWritable = false
      return isWritable
    },
  })
  if (typeof written === 'string') return reject(errors.INVALID_RECORD, log.logStartOffset)
  if (!isWritable) return reject(errors.UNKNOWN_SERVER_ERROR, log.logStartOffset)
  const { records, count, baseTimestamp } = written
  return batchWith(batch, records, {
    attributes: (batch.attributes & ~CODEC_MASK) | codec,
    baseTimestamp,
    maxTimestamp: undefined,
    count,
    lastOffsetDelta: count - 1,
  })
}

/**
 * Like Apache Kafka, rejects timestamps below -1 when re-encoding, but not in unchanged batches.
 */
function isWritableTime(timestamp: number): boolean {
  return timestamp >= -1 && Number.isSafeInteger(timestamp)
}

/** Builds the result for a batch that is already in the log: the same as for its first append. */
function duplicate(
  log: Log,
  batch: { lastOffset: number; offsetDelta: number; timestamp: number },
): AppendResult {
  const { lastOffset, offsetDelta, timestamp: time } = batch
  return accepted(log, lastOffset - offsetDelta, lastOffset, time)
}

/** Lists every field in one literal, because extending a spread object costs microseconds. */
function accepted(log: Log, baseOffset: number, lastOffset: number, time: number): AppendResult {
  return {
    errorCode: errors.NONE,
    errorMessage: null,
    recordErrors: NO_RECORD_ERRORS,
    baseOffset,
    lastOffset,
    logAppendTimeMs: time,
    logStartOffset: log.logStartOffset,
  }
}

const FAULT_TEXTS = {
  key: 'The record has no key, but the topic is compacted and requires one.',
  time: "The record's timestamp is outside the range that the topic allows.",
  'time type': 'A producer may not set the timestamp type to LogAppendTime.',
} as const

function rejectRecords(faults: readonly RecordFaultAt[], logStartOffset: number): AppendResult {
  const time = faults.some((fault) => fault.kind !== 'key')
  return {
    ...REJECTED,
    errorCode: time ? errors.INVALID_TIMESTAMP : errors.INVALID_RECORD,
    errorMessage: time
      ? 'One or more records have an invalid timestamp.'
      : `The batch was rejected because ${faults.length} of its records failed validation.`,
    recordErrors: faults.map(({ index, kind }) => ({
      batchIndex: index,
      batchIndexErrorMessage: FAULT_TEXTS[kind],
    })),
    logStartOffset,
  }
}

function rejectFault(fault: BatchFault | { error: string }, logStartOffset: number): AppendResult {
  const code = errors[fault.error as keyof typeof errors]
  return reject(code, code === errors.INVALID_RECORD ? logStartOffset : -1)
}

/**
 * Rejects bytes that cannot be decompressed. Apache Kafka reports UNKNOWN_SERVER_ERROR for them.
 */
function rejectUndecodable(fault: { error: string }, logStartOffset: number): AppendResult {
  const isUnexpected =
    fault.error === 'CORRUPT_MESSAGE' || fault.error === 'UNSUPPORTED_COMPRESSION_TYPE'
  if (!isUnexpected) return rejectFault(fault, logStartOffset)
  return reject(errors.UNKNOWN_SERVER_ERROR, logStartOffset)
}

const NO_RECORD_ERRORS: readonly RecordError[] = []

const REJECTED = {
  errorCode: errors.UNKNOWN_SERVER_ERROR,
  errorMessage: null as string | null,
  recordErrors: [] as RecordError[],
  baseOffset: -1,
  lastOffset: -1,
  logAppendTimeMs: -1,
  logStartOffset: -1,
}

function reject(errorCode: number, logStartOffset = -1): AppendResult {
  return { ...REJECTED, errorCode, logStartOffset }
}
