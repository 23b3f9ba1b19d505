// The outcome of an append on the leader. Rejections are returned as values, not thrown.
import type { ErrorCause } from '../../telemetry/error-cause.ts'

export interface RecordError {
  readonly batchIndex: number
  readonly batchIndexErrorMessage: string | null
}

export interface AppendResult {
  readonly errorCode: number
  readonly errorMessage: string | null
  readonly errorCause?: ErrorCause
  readonly recordErrors: readonly RecordError[]
  /** The offset of the batch's first record, or -1 on failure. */
  readonly baseOffset: number
  readonly lastOffset: number
  /** The append time in milliseconds, or -1 unless the topic uses LogAppendTime. */
  readonly logAppendTimeMs: number
  /** The partition's log start offset, or -1 for errors that do not report it. */
  readonly logStartOffset: number
}

export const NO_RECORD_ERRORS: readonly RecordError[] = []

export function reject(errorCode: number, logStartOffset = -1): AppendResult {
  return {
    errorCode,
    errorMessage: null,
    recordErrors: NO_RECORD_ERRORS,
    baseOffset: -1,
    lastOffset: -1,
    logAppendTimeMs: -1,
    logStartOffset,
  }
}
