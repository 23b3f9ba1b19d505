// Appends one validated batch on the leader. It writes the offset, leader epoch and timestamp into
// the header in place, checks the producer's sequence number, and passes the bytes to the log.
import { BatchView } from '../../../protocol/records/batch.ts'
import { errors } from '../../../protocol/errors.ts'
import type { Log } from '../../../storage/log/log.ts'
import { findRetried } from '../../../storage/log/sequence-search.ts'
import type { Verification } from '../../../storage/producers/producers.ts'
import type { KeptMemory } from '../../../storage/segment/tail-cache.ts'
import { type AppendResult, NO_RECORD_ERRORS, reject } from './append-result.ts'
import {
  type IncomingBatch,
  validateBatch,
  type Validation,
  type ValidationTarget,
} from './validate.ts'

export interface AppendRequest extends IncomingBatch {
  /** The result of transaction verification, needed for the first write of a transaction. */
  readonly verification?: Verification | undefined
  /** The receive buffer that holds the bytes, if the log may take ownership of it. */
  readonly received?: ReceiveBufferOwner
  /** If this is missing, the append validates the batch, however long that takes. */
  readonly validation?: Validation | undefined
  readonly storageLimit?: StorageLimit | undefined
}

/** Returns an error message while storage in memory is too full for new records. */
export type StorageLimit = () => string | undefined

interface ReceiveBufferOwner {
  /**
   * Hands the buffer that `batch` is a view of over to the log. Returns undefined if the buffer is
   * still needed elsewhere or is much larger than the batch.
   */
  keepMemory(batch: Uint8Array): KeptMemory | undefined
}

export interface AppendTarget extends ValidationTarget {
  readonly leaderEpoch: number
}

/**
 * From this batch size on, the log may keep the request's receive buffer instead of copying the
 * batch. Smaller batches often arrive within one socket read and must then be copied. Keeping the
 * others would leave the blocks between them half empty.
 */
const KEPT_FROM_BYTES = 256 * 1024

const view = new BatchView(new Uint8Array(0))

/** Appends the single batch in `bytes`. The bytes may be modified, and are copied or kept. */
export function appendBatch(target: AppendTarget, request: AppendRequest): AppendResult {
  const batch = prepareBatch(target, request)
  if ('errorCode' in batch) return batch
  const { log, settings } = target
  const { buffer: bytes, sizeInBytes: size, baseOffset } = batch
  const appendTime = settings.logAppendTime ? batch.maxTimestamp : -1
  const memory = size < KEPT_FROM_BYTES ? undefined : request.received?.keepMemory(bytes)
  if (memory === undefined) log.append(bytes, 0, size, target.leaderEpoch)
  else log.appendKept(bytes.subarray(0, size), target.leaderEpoch, memory)
  return accepted(log, baseOffset, log.logEndOffset - 1, appendTime)
}

/**
 * Runs every check of an append, and fills in the header. Returns the batch to append, or the
 * result for a batch that is rejected or already stored. The log does not change.
 */
export function prepareBatch(
  target: AppendTarget,
  request: AppendRequest,
): BatchView | AppendResult {
  const { log, settings } = target
  const validation = request.validation ?? validateBatch(target, request, Infinity)!
  if ('errorCode' in validation) return validation
  const { rebuilt, maxTimestamp } = validation
  const batch = view.at(rebuilt ?? request.bytes, 0)
  const size = batch.sizeInBytes
  if (size > settings.maxMessageBytes) return reject(errors.MESSAGE_TOO_LARGE)
  batch.setBaseOffset(log.logEndOffset)
  batch.setPartitionLeaderEpoch(target.leaderEpoch)
  if (settings.logAppendTime) batch.setMaxTimestamp(target.now(), true)
  else if (maxTimestamp !== undefined) batch.setMaxTimestamp(maxTimestamp, false)
  if (size > settings.segmentBytes) return reject(errors.RECORD_LIST_TOO_LARGE)
  const verdict = log.producers.validate(batch, request.origin, request.verification)
  if (verdict.kind === 'duplicate') return duplicate(log, verdict.batch)
  if (verdict.kind === 'error') {
    const stored = verdict.unretained && findRetried(log, batch, verdict.unretained)
    if (stored !== undefined) return duplicate(log, stored)
    return reject(errors[verdict.error], log.logStartOffset)
  }
  // This check is last, so that the retry of a stored batch succeeds. Clients would retry
  // KAFKA_STORAGE_ERROR in silence for minutes.
  const errorMessage = request.storageLimit?.()
  if (errorMessage !== undefined)
    return { ...reject(errors.POLICY_VIOLATION), errorMessage, errorCause: 'memory-limit' }
  return batch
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
