// Where the state of a share partition outlives its leader: the seam between the leader of a
// partition and the share coordinator, which keeps it in __share_group_state (KIP-932).
import type { Uuid } from '../../../base/uuid.ts'

/** The state of one partition belongs to one group. */
export interface SharePartitionKey {
  readonly groupId: string
  readonly topicId: Uuid
  readonly partition: number
}

/** Neighbouring records in the same state. `deliveryState`: 0 available, 2 acknowledged,
 * 3 archiving (on its way to the dead letter topic), 4 archived. That a member holds a record is
 * never written. */
export interface StateBatch {
  readonly firstOffset: number
  readonly lastOffset: number
  readonly deliveryState: number
  readonly deliveryCount: number
}

export interface ReadShareState extends SharePartitionKey {
  /** Of the partition of the topic. The coordinator refuses an older one from now on. */
  readonly leaderEpoch: number
}

export interface ShareState {
  readonly stateEpoch: number
  /** -1 where nobody has decided it: the leader asks `share.auto.offset.reset`. */
  readonly startOffset: number
  readonly batches: readonly StateBatch[]
}

/** The batches that changed since the last write. */
export interface WriteShareState extends ReadShareState, ShareState {
  /** Acknowledged and archived records from `startOffset` on, for the lag of the group. */
  readonly deliveryCompleteCount: number
}

export interface PersisterError {
  /** Never NONE. */
  readonly errorCode: number
  readonly errorMessage: string | null
}

/**
 * Finds the coordinator and tries again where Apache Kafka does, so that an error is final. `done`
 * is called once, possibly before the call returns. Writes of one partition arrive at the
 * coordinator in the order of the calls.
 */
export interface SharePersister {
  read(request: ReadShareState, done: (result: ShareState | PersisterError) => void): void
  write(request: WriteShareState, done: (refused: PersisterError | null) => void): void
}
