// The interface through which a group shard calls the consumer, share and streams protocols.
import type {
  Caller,
  ListedGroup,
  OffsetCommitRequest,
  OffsetFetchGroup,
  TxnOffsetCommitRequest,
} from './messages.ts'
import type { ProtocolRecord } from './protocol-record.ts'
import type { ProtocolType } from './records.ts'
import type { DeletedTopic, TimerName, Turn } from './shard-state.ts'
import type { HardState } from './stored-groups.ts'

/**
 * The validation methods return the error code for the request, or NONE if it may proceed. Every
 * group id passed in belongs to a group of this protocol.
 */
export interface OtherProtocol {
  readonly type: ProtocolType
  apply(hard: HardState, record: ProtocolRecord): void
  /** Called when the shard has loaded its log. Session timeouts start from this moment. */
  loaded(turn: Turn): void
  /** Called for a timer whose kind starts with this protocol's type. */
  timerFired(turn: Turn, timer: TimerName): void
  topicsDeleted?(turn: Turn, topics: readonly DeletedTopic[]): void
  list(turn: Turn): ListedGroup[]
  admitDelete(turn: Turn, groupId: string): number
  /** Appends tombstones for all records of the group except its offsets. */
  delete(turn: Turn, groupId: string): void
  admitCommit(turn: Turn, caller: Caller, request: OffsetCommitRequest): number
  admitTxnCommit(turn: Turn, request: TxnOffsetCommitRequest): number
  admitFetch(turn: Turn, request: OffsetFetchGroup): number
  /** Checks whether OffsetDelete may delete individual offsets of the group. */
  admitOffsetDelete(turn: Turn, groupId: string): number
  isSubscribedTo(turn: Turn, groupId: string, topic: string): boolean
  /**
   * Returns whether the group is empty. An empty group is deleted once all its offsets have
   * expired.
   */
  isEmpty(turn: Turn, groupId: string): boolean
}
