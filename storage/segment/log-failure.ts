// Errors and reports of a log. A LogFailure (KAFKA_STORAGE_ERROR) normally takes the partition
// offline until its log resumes or is reopened. A read that fails without finding corruption leaves
// the log open. A LogReport is information for the operator.
import { BrokenInvariant } from '../../base/assert.ts'
import { isError } from '../../base/built-in-types.ts'

export type LogOperation =
  | 'open'
  | 'append'
  | 'write'
  | 'sync'
  | 'read'
  | 'roll'
  | 'truncate'
  | 'close'
  | 'delete'
  | 'clean'

/**
 * Corruption in the synced part of a log. Records may be lost, so the file is left unchanged until
 * an operator decides what to do.
 */
export class LogDamage extends Error {
  override readonly name = 'LogDamage'
  readonly file: string
  readonly position: number

  constructor(file: string, position: number, reason: string) {
    super(`${reason} at byte ${position} of ${file}`)
    this.file = file
    this.position = position
  }
}

/** An operation on a log failed. `code` is the Kafka error to respond with. */
export class LogFailure extends Error {
  override readonly name = 'LogFailure'
  readonly code = 'KAFKA_STORAGE_ERROR'
  readonly directory: string
  readonly operation: LogOperation
  /** Set if the files are corrupt. Retrying does not help until they are repaired. */
  readonly damage: LogDamage | undefined

  constructor(directory: string, operation: LogOperation, cause: unknown) {
    // A failed assertion keeps its name, so that it is not mistaken for a disk error.
    const reason =
      isError(cause) && !(cause instanceof BrokenInvariant) ? cause.message : String(cause)
    super(`${operation} failed in ${directory}: ${reason}`, { cause })
    this.directory = directory
    this.operation = operation
    this.damage = cause instanceof LogDamage ? cause : undefined
  }
}

/** A repair or an observation made while a log was opened or read. */
export interface LogReport {
  readonly directory: string
  readonly file: string
  /**
   * The kind of report. 'zeros cut off' means that unused preallocated space was truncated, and
   * 'clean marker disproved' that the end of the log was corrupt despite a clean shutdown.
   */
  readonly what:
    | 'index rebuilt'
    | 'tail truncated'
    | 'zeros cut off'
    | 'segment dropped'
    | 'epochs rebuilt'
    | 'snapshot dropped'
    | 'stray file removed'
    | 'clean marker disproved'
    | 'end before the recovery point'
    | 'log emptied'
    | 'clean-up failed'
    | 'snapshot not written'
    | 'arrival times not stored'
  /** Byte position in the file, if there is one. */
  readonly position?: number
  readonly lostBytes?: number
  readonly cause?: unknown
}

/** Converts a thrown value for a callback. Returns null for undefined. */
export function asError(thrown: unknown): Error | null {
  if (thrown === undefined) return null
  return isError(thrown)
    ? thrown
    : new Error('Failed to open or close a log segment file', { cause: thrown })
}
