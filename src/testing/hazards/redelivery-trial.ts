// A trial is one attempt of the hazard 'redeliver' to make a group read a record twice.
import type { ArrivedRequest } from '../../broker/handlers/dispatch/interceptor.ts'
import type { Connection } from '../../net/connection.ts'
import type { ClientPartition, GroupMember } from '../clients/group-members.ts'
import type { OpenEvent } from './hazard-log.ts'
import type { RecordPosition } from './hazard.ts'
import type { PartitionRead } from './partition-read.ts'

export type CommitRequest = ArrivedRequest<'OffsetCommit' | 'TxnOffsetCommit'>

export interface Trial {
  readonly member: GroupMember
  readonly allowance: Allowance
  /** Makes the group due for another trial. */
  readonly reschedule: () => void
  /** The events of the group's earlier trials whose records still await a redelivery or commit. */
  readonly awaited: readonly OpenEvent[]
  readonly startedAt: number
  /** The real time of the start, if a runner reports tests to which it can be matched. */
  readonly deliveredAt: number | undefined
  /** A trial is reported as skipped until its member is removed. This takes the report back. */
  readonly retractSkip: () => void
  /** The states follow in this order. Records are held back until the consumer has rejoined. */
  state: 'holding' | 'removed' | 'rejoined' | 'over'
  /** The monotonic time at which the hazard stops waiting in the current state. */
  deadline: number
  /** The value of `ConsumerPositions.moment` at the removal. */
  removedAt: number
  /** The monotonic time at which the consumer asked to rejoin. */
  rejoinedAt: number
  /** Set once the coordinator has removed the member. */
  event?: OpenEvent
}

/**
 * The few records that a client receives before further records are held back. Groups with the same
 * client ID and partition share one allowance, because their Fetch requests cannot be told apart.
 */
export interface Allowance {
  /** The number of connections that may still receive one record. */
  left: number
  /** The record that each connection has received. */
  readonly connections: WeakMap<Connection, RecordPosition>
  readonly served: RecordPosition[]
}

/** Returns whether the consumer has gone back to the trial's record, or to an earlier one. */
export function isRetry({ state, allowance }: Trial, { source }: PartitionRead): boolean {
  const record = allowance.connections.get(source.connection)
  if (state !== 'holding' || record === undefined) return false
  return isSamePartition(record, source) && source.fetchOffset <= record.offset
}

/** Returns whether the member has this client ID and is assigned this partition. */
export function isAssigned(member: GroupMember, place: ClientPartition): boolean {
  if (member.clientId !== place.clientId) return false
  return member.partitions?.some((assigned) => isSamePartition(assigned, place)) ?? false
}

type TopicPartition = Pick<RecordPosition, 'topic' | 'partition'>

export function isSamePartition(a: TopicPartition, b: TopicPartition): boolean {
  return a.topic === b.topic && a.partition === b.partition
}

/** Returns the offset that a commit has for the record's partition, or -1. */
export function offsetIn({ request, topicName }: CommitRequest, record: RecordPosition): number {
  const partition = request.topics
    .filter(({ name, topicId }) => (name || topicName(topicId)) === record.topic)
    .flatMap(({ partitions }) => partitions)
    .find(({ partitionIndex }) => partitionIndex === record.partition)
  return partition?.committedOffset ?? -1
}
