// What a group shard asks of a protocol other than the classic one.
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

/** Error codes are those of the request that asks; NONE: go on. Groups named here are of this
 * protocol. */
export interface OtherProtocol {
  readonly type: ProtocolType
  apply(hard: HardState, record: ProtocolRecord): void
  /** The shard has loaded its log: sessions count from now. */
  loaded(turn: Turn): void
  /** A timer whose kind begins with this protocol's type. */
  timerFired(turn: Turn, timer: TimerName): void
  topicsDeleted?(turn: Turn, topics: readonly DeletedTopic[]): void
  list(turn: Turn): ListedGroup[]
  admitDelete(turn: Turn, groupId: string): number
  /** Appends the tombstones of all records of the group, its offsets aside. */
  delete(turn: Turn, groupId: string): void
  admitCommit(turn: Turn, caller: Caller, request: OffsetCommitRequest): number
  admitTxnCommit(turn: Turn, request: TxnOffsetCommitRequest): number
  admitFetch(turn: Turn, request: OffsetFetchGroup): number
  /** Whether offsets of the group may be deleted one by one. */
  admitOffsetDelete(turn: Turn, groupId: string): number
  isSubscribedTo(turn: Turn, groupId: string, topic: string): boolean
  /** An empty group whose offsets have all expired is deleted. */
  isEmpty(turn: Turn, groupId: string): boolean
}
