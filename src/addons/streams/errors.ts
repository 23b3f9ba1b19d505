// StreamsError: every error that samsa/streams reports, with a message for people and a code for
// programs.
import { isError } from '../../../base/built-in-types.ts'

/** Kind of a StreamsError. */
export type StreamsErrorCode =
  | 'INVALID_TOPOLOGY'
  | 'MISSING_SERDE'
  | 'MISSING_TOPIC'
  | 'NOT_COPARTITIONED'
  /** No longer reported; programs may still name it. */
  | 'MISSING_KAFKAJS'
  | 'UNREADABLE_RECORD'
  | 'PROCESSING_FAILED'
  | 'BUFFER_FULL'
  | 'CHANGELOG'
  /** The state directory cannot be used. */
  | 'STATE'
  | 'CLOSED'

/** An error in a topology, in the cluster it runs on, or in a record. */
export class StreamsError extends Error {
  override readonly name = 'StreamsError'
  readonly code: StreamsErrorCode

  constructor(code: StreamsErrorCode, message: string, cause?: unknown) {
    super(message, cause === undefined ? {} : { cause })
    this.code = code
  }
}

export function isStreamsError(error: unknown, code: StreamsErrorCode): boolean {
  return error instanceof StreamsError && error.code === code
}

/** The message of anything that was thrown, including errors of another realm. */
export function messageOf(error: unknown): string {
  return isError(error) ? error.message : String(error)
}
