// The interface through which a partition's leader persists share partition state, like Apache
// Kafka's Persister. The share coordinator stores the state in __share_group_state, so that it
// survives a leader change (KIP-932).
import type { Uuid } from '../../../base/uuid.ts'

/** Identifies a share partition, which is one topic partition as consumed by one group. */
export interface SharePartitionKey {
  readonly groupId: string
  readonly topicId: Uuid
  readonly partition: number
}

/**
 * A range of consecutive records in the same state. `deliveryState` is 0 (available), 2
 * (acknowledged), 3 (archiving, meaning on the way to the dead letter topic) or 4 (archived). The
 * acquired state is never persisted.
 */
export interface StateBatch {
  readonly firstOffset: number
  readonly lastOffset: number
  readonly deliveryState: number
  readonly deliveryCount: number
}

export interface ReadShareState extends SharePartitionKey {
  /**
   * The leader epoch of the topic partition. After this request, the coordinator rejects older
   * epochs.
   */
  readonly leaderEpoch: number
}

export interface ShareState {
  readonly stateEpoch: number
  /**
   * The start offset, or -1 if it is not set yet. The leader then derives it from
   * `share.auto.offset.reset`.
   */
  readonly startOffset: number
  readonly batches: readonly StateBatch[]
}

/** A state write. `batches` normally holds only the batches that changed since the last write. */
export interface WriteShareState extends ReadShareState, ShareState {
  /**
   * The number of acknowledged and archived records from `startOffset` on. It is used to compute
   * the group's lag.
   */
  readonly deliveryCompleteCount: number
}

export interface PersisterError {
  /** The error code, which is never NONE. */
  readonly errorCode: number
  readonly errorMessage: string | null
}

/**
 * An implementation finds the coordinator and retries in the same cases as Apache Kafka, so any
 * error that it reports is final. `done` is called once, possibly before the call returns. Writes
 * for one partition reach the coordinator in the order of the calls.
 */
export interface SharePersister {
  read(request: ReadShareState, done: (result: ShareState | PersisterError) => void): void
  write(request: WriteShareState, done: (error: PersisterError | null) => void): void
}
