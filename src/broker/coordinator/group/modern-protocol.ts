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
import type { DeletedTopic, TimerName, GroupContext } from './shard-state.ts'
import type { HardState } from './stored-groups.ts'

/**
 * The validation methods return the error code for the request, or NONE if it may proceed. Every
 * group id passed in belongs to a group of this protocol.
 */
export interface ModernProtocol {
  readonly type: ProtocolType
  apply(hard: HardState, record: ProtocolRecord): void
  /** Called when the shard has loaded its log. Session timeouts start from this moment. */
  loaded(context: GroupContext): void
  /** Called for a timer whose kind starts with this protocol's type. */
  timerFired(context: GroupContext, timer: TimerName): void
  evictMember(context: GroupContext, groupId: string, memberId: string): void
  topicsDeleted?(context: GroupContext, topics: readonly DeletedTopic[]): void
  list(context: GroupContext): ListedGroup[]
  validateDelete(context: GroupContext, groupId: string): number
  /** Appends tombstones for all records of the group except its offsets. */
  delete(context: GroupContext, groupId: string): void
  validateCommit(context: GroupContext, caller: Caller, request: OffsetCommitRequest): number
  validateTxnCommit(context: GroupContext, request: TxnOffsetCommitRequest): number
  validateFetch(context: GroupContext, request: OffsetFetchGroup): number
  /** Checks whether OffsetDelete may delete individual offsets of the group. */
  validateOffsetDelete(context: GroupContext, groupId: string): number
  isSubscribedTo(context: GroupContext, groupId: string, topic: string): boolean
  /**
   * Returns whether the group counts as empty, which a share group never does. An empty group is
   * deleted once all its offsets have expired.
   */
  isEmpty(context: GroupContext, groupId: string): boolean
}
