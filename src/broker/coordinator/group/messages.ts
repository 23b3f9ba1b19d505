// The request and response types of a group shard. Most are the decoded bodies of Kafka requests.
// Framing, authorization and topic lookup happen before a request reaches the shard. The shard
// looks at the API version only where Apache Kafka's coordinator does.

import type { OffsetCommit } from '../../../../protocol/api/08-offset-commit.ts'
import type { OffsetFetch } from '../../../../protocol/api/09-offset-fetch.ts'
import type { JoinGroup } from '../../../../protocol/api/11-join-group.ts'
import type { Heartbeat } from '../../../../protocol/api/12-heartbeat.ts'
import type { LeaveGroup } from '../../../../protocol/api/13-leave-group.ts'
import type { SyncGroup } from '../../../../protocol/api/14-sync-group.ts'
import type { DescribeGroups } from '../../../../protocol/api/15-describe-groups.ts'
import type { ListGroups } from '../../../../protocol/api/16-list-groups.ts'
import type { TxnOffsetCommit } from '../../../../protocol/api/28-txn-offset-commit.ts'
import type { DeleteGroups } from '../../../../protocol/api/42-delete-groups.ts'
import type { OffsetDelete } from '../../../../protocol/api/47-offset-delete.ts'
import type { ConsumerGroupHeartbeat } from '../../../../protocol/api/68-consumer-group-heartbeat.ts'
import type { ConsumerGroupDescribe } from '../../../../protocol/api/69-consumer-group-describe.ts'
import type { StreamsGroupHeartbeat } from '../../../../protocol/api/88-streams-group-heartbeat.ts'
import type { StreamsGroupDescribe } from '../../../../protocol/api/89-streams-group-describe.ts'
import type { errors } from '../../../../protocol/errors.ts'
import type { RequestOf, ResponseOf } from '../../../../protocol/schema/message.ts'
import type { TxnMarker } from '../../../../storage/producers/txn-marker.ts'
import type { ShareGroupExchange } from './share/messages.ts'
import type { NewTopic } from './streams/internal-topics.ts'
import type { Socket } from '../../../net/network.ts'
import type { ErrorCause } from '../../../telemetry/error-cause.ts'

export type JoinGroupRequest = RequestOf<typeof JoinGroup>
export type JoinGroupResponse = ResponseOf<typeof JoinGroup> & {
  /** Only for telemetry, because JoinGroup has no such fields. */
  readonly errorMessage?: string
  readonly errorCause?: ErrorCause
}
export type SyncGroupRequest = RequestOf<typeof SyncGroup>
export type SyncGroupResponse = ResponseOf<typeof SyncGroup>
export type HeartbeatRequest = RequestOf<typeof Heartbeat>
type HeartbeatResponse = ResponseOf<typeof Heartbeat>
/** Versions below 3 name a single member, which the caller puts into `members`. */
export type LeaveGroupRequest = Omit<RequestOf<typeof LeaveGroup>, 'memberId'>
export type LeaveGroupResponse = ResponseOf<typeof LeaveGroup>
export type DescribedGroup = ResponseOf<typeof DescribeGroups>['groups'][number]
export type ListGroupsRequest = RequestOf<typeof ListGroups>
export type ListedGroup = ResponseOf<typeof ListGroups>['groups'][number] & {
  /** The time of the last offset commit, or 0. Only set for a request `withCommitTimes`. */
  readonly committedAt?: number
}
export type DeletableGroupResult = ResponseOf<typeof DeleteGroups>['results'][number]
/**
 * Contains only topics and partitions that exist, with both topic name and id. The caller responds
 * for the others.
 */
export type OffsetCommitRequest = RequestOf<typeof OffsetCommit>
export type OffsetCommitResponseTopic = ResponseOf<typeof OffsetCommit>['topics'][number]
/** Filtered like OffsetCommitRequest. The caller has also verified that the producer may write. */
export type TxnOffsetCommitRequest = RequestOf<typeof TxnOffsetCommit>
/**
 * One group of an OffsetFetch request. Below version 8, the caller builds it from the request's
 * top-level fields.
 */
export type OffsetFetchGroup = RequestOf<typeof OffsetFetch>['groups'][number] & {
  readonly requireStable: boolean
}
export type OffsetFetchResponseGroup = ResponseOf<typeof OffsetFetch>['groups'][number]
export type OffsetFetchResponseTopic = OffsetFetchResponseGroup['topics'][number]
export type OffsetDeleteRequest = RequestOf<typeof OffsetDelete>
export type OffsetDeleteResponse = ResponseOf<typeof OffsetDelete>

export type ConsumerHeartbeatRequest = RequestOf<typeof ConsumerGroupHeartbeat> & {
  /**
   * Returns whether the client is authorized to describe a topic that its regular expression
   * matches.
   */
  readonly mayDescribe: (topic: string) => boolean
}
export type ConsumerHeartbeatResponse = ResponseOf<typeof ConsumerGroupHeartbeat>
export type DescribedConsumerGroup = ResponseOf<typeof ConsumerGroupDescribe>['groups'][number]

export type StreamsHeartbeatRequest = RequestOf<typeof StreamsGroupHeartbeat>
export type StreamsHeartbeatResponse = ResponseOf<typeof StreamsGroupHeartbeat>
export interface StreamsHeartbeatResult {
  /** Omitted fields take their default values, which mean that nothing has changed. */
  readonly response: Partial<StreamsHeartbeatResponse>
  /**
   * The internal topics that the group needs but that do not exist. The caller creates them if the
   * client is authorized.
   */
  readonly missingTopics: readonly NewTopic[]
}
export type DescribedStreamsGroup = ResponseOf<typeof StreamsGroupDescribe>['groups'][number]

/** Maps each kind of request that a shard handles to its request and reply types. */
export interface GroupExchange extends ShareGroupExchange {
  join: { request: JoinGroupRequest; response: JoinGroupResponse }
  sync: { request: SyncGroupRequest; response: SyncGroupResponse }
  heartbeat: { request: HeartbeatRequest; response: HeartbeatResponse }
  leave: { request: LeaveGroupRequest; response: LeaveGroupResponse }
  describe: { request: { readonly groups: readonly string[] }; response: DescribedGroup[] }
  list: { request: ListGroupsRequest & { withCommitTimes?: boolean }; response: ListedGroup[] }
  delete: { request: { readonly groups: readonly string[] }; response: DeletableGroupResult[] }
  /** Returns whether a request that needs an empty group would evict all its members. */
  'eviction-preview': { request: { readonly groupId: string }; response: boolean }
  'offset-commit': { request: OffsetCommitRequest; response: OffsetCommitResponseTopic[] }
  'txn-offset-commit': { request: TxnOffsetCommitRequest; response: OffsetCommitResponseTopic[] }
  /**
   * Writes a transaction marker, which commits or discards the producer's pending offsets in this
   * shard.
   */
  'end-transaction': { request: TxnMarker; response: typeof errors.NONE }
  'offset-fetch': { request: OffsetFetchGroup; response: OffsetFetchResponseGroup }
  'offset-delete': { request: OffsetDeleteRequest; response: OffsetDeleteResponse }
  'consumer-heartbeat': { request: ConsumerHeartbeatRequest; response: ConsumerHeartbeatResponse }
  'consumer-describe': {
    request: { readonly groups: readonly string[] }
    response: DescribedConsumerGroup[]
  }
  'streams-heartbeat': { request: StreamsHeartbeatRequest; response: StreamsHeartbeatResult }
  'streams-describe': {
    request: { readonly groups: readonly string[] }
    response: DescribedStreamsGroup[]
  }
}

export interface Caller {
  readonly apiVersion: number
  readonly clientId: string
  readonly clientHost: string
  /** Identifies the connection for as long as it is open. */
  readonly connection: number
  readonly socket?: Socket
  readonly isLibrdkafka?: boolean
}

/** Identifies an outstanding request. The sender chooses the number. */
export type Token = number

export type GroupRequest = {
  [Kind in keyof GroupExchange]: {
    readonly kind: Kind
    readonly token: Token
    readonly caller: Caller
    readonly request: GroupExchange[Kind]['request']
  }
}[keyof GroupExchange]

export type GroupResponse = GroupExchange[keyof GroupExchange]['response']
