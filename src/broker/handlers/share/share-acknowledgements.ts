// Handles the acknowledgements in ShareFetch and ShareAcknowledge: authorizes the sender, validates
// the batches and passes them to the share partitions.
import { gather, type AsyncOperation } from '../../../../base/gather.ts'
import type { Uuid } from '../../../../base/uuid.ts'
import { errors } from '../../../../protocol/errors.ts'
import type { PersisterError } from '../../share/persister.ts'
import { ACKNOWLEDGE, type Acknowledgement } from '../../share/share-partition.ts'
import type { RequestContext } from '../dispatch/handler.ts'
import { authorize } from '../security/permissions.ts'
import { isMemberId, servesShareGroups } from './share-groups.ts'

export interface AcknowledgedPartition extends PersisterError {
  readonly topicId: Uuid
  readonly partitionIndex: number
}

interface RequestedPartition {
  readonly partitionIndex: number
  readonly acknowledgementBatches: readonly Acknowledgement[]
}

export interface ShareCall {
  readonly groupId: string | null
  readonly memberId: string | null
  readonly isRenewAck: boolean
  readonly topics: readonly {
    readonly topicId: Uuid
    readonly partitions: readonly RequestedPartition[]
  }[]
}

/** Returns the error code that fails the whole request, or NONE. */
export function rejectedShareCall(context: RequestContext<never>, request: ShareCall): number {
  const { groupId, memberId } = request
  if (!servesShareGroups(context.node)) return errors.UNSUPPORTED_VERSION
  if (groupId === null) return errors.INVALID_REQUEST
  if (!authorize(context, 'READ', 'GROUP', groupId)) return errors.GROUP_AUTHORIZATION_FAILED
  return isMemberId(memberId) ? errors.NONE : errors.INVALID_REQUEST
}

/** Calls `done` once when the outcomes are persisted, possibly before this function returns. */
export function acknowledgeRecords(
  context: RequestContext<never>,
  request: ShareCall,
  done: (outcomes: readonly AcknowledgedPartition[]) => void,
): void {
  const rejected: AcknowledgedPartition[] = []
  const silent: AcknowledgedPartition[] = []
  const operations: AsyncOperation<AcknowledgedPartition>[] = []
  for (const { topicId, partitions } of request.topics) {
    for (const partition of partitions) {
      const { partitionIndex, acknowledgementBatches: batches } = partition
      const outcome = (error: PersisterError | null): AcknowledgedPartition => {
        return { topicId, partitionIndex, ...(error ?? ACCEPTED) }
      }
      const errorCode = rejection(context, request, { topicId, partition })
      if (errorCode !== errors.NONE) rejected.push(outcome({ errorCode, errorMessage: null }))
      else if (batches.length === 0) silent.push(outcome(null))
      else {
        operations.push((onResponse) => {
          const leader = context.node.shares.find(request.groupId!, topicId, partitionIndex)
          if (leader === undefined) onResponse(outcome(UNKNOWN))
          else leader.acknowledge(request.memberId!, batches, (error) => onResponse(outcome(error)))
        })
      }
    }
  }
  // As in Apache Kafka, partitions without acknowledgements appear in the response only if another
  // partition has valid ones.
  if (operations.length === 0) return done(rejected)
  gather(operations, (responses) => done([...responses, ...rejected, ...silent]))
}

const ACCEPTED = { errorCode: errors.NONE, errorMessage: null }
const UNKNOWN = { errorCode: errors.UNKNOWN_TOPIC_OR_PARTITION, errorMessage: null }

function rejection(
  context: RequestContext<never>,
  { isRenewAck }: ShareCall,
  { topicId, partition }: { readonly topicId: Uuid; readonly partition: RequestedPartition },
): number {
  const topic = context.node.metadata.image().topicsById.get(topicId)
  if (topic === undefined) return errors.UNKNOWN_TOPIC_ID
  const maxType = context.version >= 2 ? ACKNOWLEDGE.renew : ACKNOWLEDGE.reject
  if (!areValidBatches(partition.acknowledgementBatches, { maxType, isRenewAck })) {
    return errors.INVALID_REQUEST
  }
  if (!authorize(context, 'READ', 'TOPIC', topic.name)) return errors.TOPIC_AUTHORIZATION_FAILED
  if (topic.partitions[partition.partitionIndex] === undefined) {
    return errors.UNKNOWN_TOPIC_OR_PARTITION
  }
  return errors.NONE
}

/**
 * Whether the offset ranges are in ascending order, and each has either one valid acknowledgement
 * type or one per offset.
 */
function areValidBatches(
  batches: readonly Acknowledgement[],
  { maxType, isRenewAck }: { readonly maxType: number; readonly isRenewAck: boolean },
): boolean {
  let before = -1
  for (const { firstOffset, lastOffset, acknowledgeTypes: types } of batches) {
    if (firstOffset > lastOffset || firstOffset < before || types.length === 0) return false
    if (types.length > 1 && types.length !== lastOffset - firstOffset + 1) return false
    if (types.some((type) => type < 0 || type > maxType)) return false
    if (types.includes(ACKNOWLEDGE.renew) && !isRenewAck) return false
    before = lastOffset
  }
  return true
}
