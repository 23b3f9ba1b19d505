// The state that the fetcher keeps for each partition, like TopicPartitionState in the Java client.
import { assert } from '../../../base/assert.ts'
import type { Backoff } from '../../../base/retry.ts'
import type { CompletedFetch, PollBudget } from './completed-fetch.ts'
import { type KafkaError, readError } from '../errors.ts'
import { NO_EPOCH, type OffsetAndMetadata } from '../admin/group-offsets.ts'
import type { ConsumedRecord } from '../records/record-view.ts'
import type { StartingPoint } from '../admin/topic-offsets.ts'
import type { TopicPartition } from '../topic-partition.ts'

/** An offset, and the id of the topic that it belongs to if that is known. */
export interface Position {
  readonly offset: number
  readonly topicId: string | undefined
  /** Whether the member has been outside its group since. Any committed offset then wins. */
  readonly isLost?: boolean
}

export interface Leader {
  readonly nodeId: number
  readonly epoch: number
  readonly topicId: string
}

/**
 * The fetch state of one partition. A seek replaces the whole object, so that responses to earlier
 * requests are recognized as stale.
 */
export interface PartitionState extends TopicPartition {
  /** The position of the next record that `take` returns. */
  place: OffsetAndMetadata | undefined
  /** The position after the buffered records, where the next Fetch starts. */
  next: OffsetAndMetadata | undefined
  /** The offset at which reading stops, or Infinity. */
  readonly end: number
  /** How to look up the position while it is unknown. */
  start: StartingPoint | 'committed'
  /**
   * The position from an earlier assignment. It is used if it is ahead of the committed offset,
   * unless the topic has been recreated.
   */
  readonly earlier: Position | undefined
  leader: Leader | undefined
  /** The value of `next` when the leader epoch went back, as it does if the data is restored. */
  nextAtRestore: OffsetAndMetadata | undefined
  /** False if the leader needs to be looked up. */
  hasLeader: boolean
  isPaused: boolean
  /** Whether a poll has yet to report that the position jumped, or that the end is known again. */
  hasJumped: boolean
  /** The fetched records, oldest first. */
  buffered: CompletedFetch[]
  /** Whether the last Fetch returned an error that has to wait for the buffered records. */
  hasDeferredError: boolean
  /** The offset up to which the leader could return records at the time of the last Fetch. */
  readableEnd: number
  /** True before the first Fetch, and after missing one while paused. See `mergesPartitions`. */
  isEndUnknown: boolean
  /** Set from a failure until a Fetch succeeds. Partitions that fail together share it. */
  backoff: Backoff | undefined
  /** The latest retriable error since the last successful Fetch. */
  error: Error | undefined
  /** The number of Fetch responses without an error. */
  responses: number
  highWatermark: number
  /** True during the delay before a retry. */
  isWaiting: boolean
}

/** Shows whether a partition is being read. */
export interface FetchStatus extends TopicPartition {
  /** Increases with each Fetch response without an error, even if it has no records. */
  readonly responses: number
  /** True while the partition waits for a response or a retry, and not for the owner. */
  readonly isPending: boolean
  /** The latest error since the last successful Fetch. */
  readonly error: Error | undefined
  /** The position, if an open transaction hides the records that follow it. */
  readonly blockedAt: number | undefined
}

/** `isRequested` is true while the partition's Fetch or a lookup that it needs is in flight. */
export function statusOf(state: PartitionState, isRequested: boolean): FetchStatus {
  const { topic, partition, responses, error, place, readableEnd, highWatermark } = state
  const isBlocked = place?.offset === readableEnd && readableEnd < highWatermark
  return {
    topic,
    partition,
    responses,
    isPending: (isRequested || error !== undefined) && !(state.isPaused && state.hasLeader),
    error,
    blockedAt: isBlocked ? readableEnd : undefined,
  }
}

/**
 * Collects the partition errors of one response, and keeps the first non-retriable error or else
 * the last error.
 */
export class PartitionErrors {
  readonly states: PartitionState[] = []
  worst: KafkaError | undefined

  add(state: PartitionState, errorCode: number, what: string): void {
    this.states.push(state)
    if (this.worst?.isRetriable !== false) this.worst = readError(errorCode, what)
  }
}

/** Sets the position, and discards the records that are buffered or in flight. */
export function moveTo(state: PartitionState, place: OffsetAndMetadata | undefined): void {
  state.place = state.next = place
  state.buffered = []
}

/**
 * Appends records of the oldest buffered response to `records`, and advances the position past them
 * even if a later record cannot be decoded. Throws ClientError.
 */
export function takeFrom(
  state: PartitionState,
  fetched: CompletedFetch,
  room: PollBudget,
  records: ConsumedRecord[],
): void {
  const from = fetched.position.offset
  const count = records.length
  assert(from <= state.place!.offset, 'Fetched records must not start after the position')
  try {
    fetched.take(room, records)
  } finally {
    state.place = fetched.position
  }
  const to = state.place.offset
  assert(to >= from, 'A poll must not move the position back')
  assert(
    records.length === count || (records[count]!.offset >= from && records.at(-1)!.offset < to),
    'Polled records must lie between the old and the new position',
  )
  assert(
    !fetched.isDrained || to >= fetched.next.offset,
    'The position must reach the end of a drained response',
  )
}

/** Returns the epoch with which the leader detects log truncation (KIP-320). */
export function lastFetchedEpochOf({ next, nextAtRestore, leader }: PartitionState): number {
  const { leaderEpoch } = next!
  const { epoch } = leader!
  // A restored log reuses offsets and epochs, so all records of its current epoch may be unread.
  if (next === nextAtRestore && (leaderEpoch === NO_EPOCH || leaderEpoch >= epoch)) return epoch - 1
  // An epoch newer than the leader's would make it report the position as out of range.
  return leaderEpoch <= epoch ? leaderEpoch : NO_EPOCH
}

export function hasBuffered({ buffered }: PartitionState): boolean {
  return buffered.length > 0
}

/** Whether the leader has records after the buffered ones, or has to be asked for them. */
export function hasUnfetched(state: PartitionState): boolean {
  const { hasLeader, next, readableEnd, isEndUnknown } = state
  return hasLeader && next !== undefined && (isEndUnknown || next.offset < readableEnd)
}

export function isAtEnd({ place, end }: PartitionState): boolean {
  return place !== undefined && place.offset >= end
}

/** Whether the partition has a leader and a position before its `end`, and no retry is pending. */
export function isFetchable({ hasLeader, isWaiting, next, end }: PartitionState): boolean {
  return hasLeader && !isWaiting && next !== undefined && next.offset < end
}
