// Describes the records that clients stored around one write to an output. A recording starts with
// the first input of the test, because the writes for one input race each other.
import type { Fingerprints } from './rescues.ts'

/** An output, by the masked names of its topics. Group names are often random. */
export interface TopicPair {
  readonly input: string
  readonly output: string
}

export interface StoredRecord extends Fingerprints {
  readonly topic: string
  readonly role: 'output' | 'input' | 'dead-letter' | 'other'
}

/** A period in which the group had committed everything that it had received. */
export interface Checkpoint {
  /** The number of records that the group had received. */
  readonly inputs: number
  /** The length of `SendRecording.stored` at the end of the period. */
  stored: number
}

export interface SendRecording extends TopicPair {
  /** The position of the output among those that the brokers of one process have seen. */
  readonly index: number
  /** The likeness of the first input, which tells tests apart. */
  readonly firstInput: string
  /** The records of the write. */
  readonly sent: readonly Fingerprints[]
  readonly stored: StoredRecord[]
  /** The length of `stored` when the write arrived. */
  readonly storedBefore: number
  /** The length of `stored` when the group next received a new record, if it has. */
  storedBeforeNextInput?: number
  /** The number of records that the group had received by the end. */
  inputs: number
  /** Set if `stored` has reached its limit. */
  isTruncated?: true
  /** The checkpoints since the write. */
  readonly checkpoints: Checkpoint[]
  /** Whether every group has committed what it held, because any of them may be the writer. */
  isCommitted: boolean
  /** Set if a group has read its input again before committing it. */
  isReread?: true
  /** Set if a consumer without a group reads the input too, and may be the writer. */
  hasUngroupedReader?: true
  /** Set if the broker discarded a new record, because its producer reused a sequence number. */
  hasDiscardedRecord?: true
  /** Why the write may have been test input. */
  doubt?: string
  /** The `time` of the event, if the write was rejected. */
  rejectedAt?: number
}
