// What a group shard is asked about share groups (KIP-932), and what it answers. The states of
// their partitions are with the share coordinator: where an answer names some to make or to delete,
// the caller does so and tells the shard.
import type { Uuid } from '../../../../../base/uuid.ts'
import type { ShareGroupHeartbeat } from '../../../../../protocol/api/76-share-group-heartbeat.ts'
import type { ShareGroupDescribe } from '../../../../../protocol/api/77-share-group-describe.ts'
import type { InitializeShareGroupState } from '../../../../../protocol/api/83-initialize-share-group-state.ts'
import type { AlterShareGroupOffsets } from '../../../../../protocol/api/91-alter-share-group-offsets.ts'
import type { DeleteShareGroupOffsets } from '../../../../../protocol/api/92-delete-share-group-offsets.ts'
import type { RequestOf, ResponseOf } from '../../../../../protocol/schema/message.ts'

export type ShareHeartbeatRequest = RequestOf<typeof ShareGroupHeartbeat>
export type ShareHeartbeatResponse = ResponseOf<typeof ShareGroupHeartbeat>
export type DescribedShareGroup = ResponseOf<typeof ShareGroupDescribe>['groups'][number]
export type AlterOffsetsRequest = RequestOf<typeof AlterShareGroupOffsets>
export type AlterOffsetsResponse = ResponseOf<typeof AlterShareGroupOffsets>
export type DeleteOffsetsRequest = RequestOf<typeof DeleteShareGroupOffsets>
export type DeleteOffsetsResponse = ResponseOf<typeof DeleteShareGroupOffsets>

/** As InitializeShareGroupState names them. */
export type StatesToMake = RequestOf<typeof InitializeShareGroupState>['topics']

export interface PartitionsOfTopic {
  readonly topicId: Uuid
  readonly partitions: readonly number[]
}

export interface ShareGroupExchange {
  'share-heartbeat': {
    request: ShareHeartbeatRequest
    reply: { readonly response: ShareHeartbeatResponse; readonly toMake: StatesToMake }
  }
  'share-describe': { request: { readonly groupId: string }; reply: DescribedShareGroup }
  /** What became of the states to make. */
  'share-states-made': {
    request: {
      readonly groupId: string
      readonly made: readonly PartitionsOfTopic[]
      readonly failed: readonly PartitionsOfTopic[]
    }
    reply: null
  }
  /** Partitions that have a state. */
  'share-partitions': { request: { readonly groupId: string }; reply: readonly PartitionsOfTopic[] }
  'share-offsets-alter': {
    request: AlterOffsetsRequest
    reply: { readonly response: AlterOffsetsResponse; readonly toMake: StatesToMake }
  }
  'share-offsets-delete': {
    request: DeleteOffsetsRequest
    reply: {
      readonly response: DeleteOffsetsResponse
      readonly toDelete: readonly PartitionsOfTopic[]
    }
  }
  /** The states of these topics are deleted. */
  'share-states-deleted': {
    request: { readonly groupId: string; readonly topicIds: readonly string[] }
    reply: null
  }
  /** Before the group itself is deleted; nothing for a group of another kind. */
  'share-group-delete': {
    request: { readonly groupId: string }
    reply: { readonly errorCode: number; readonly toDelete: readonly PartitionsOfTopic[] }
  }
}
