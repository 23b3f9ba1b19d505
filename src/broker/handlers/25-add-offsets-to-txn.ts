// AddOffsetsToTxn: adds the group's partition of __consumer_offsets to a transaction, so that the
// transaction can commit offsets for the group.
import { AddOffsetsToTxn } from '../../../protocol/api/25-add-offsets-to-txn.ts'
import { errors } from '../../../protocol/errors.ts'
import { GROUP_METADATA_TOPIC } from './metadata/internal-topics.ts'
import { handle } from './dispatch/handler.ts'
import { authorize } from './security/permissions.ts'

/** The first version whose clients understand PRODUCER_FENCED. */
const PRODUCER_FENCED_VERSION = 2

export const addOffsetsToTxn = handle(AddOffsetsToTxn, '0-4', (context, request) => {
  const { node, version } = context
  const { transactionalId, producerId, producerEpoch, groupId } = request
  if (!authorize(context, 'WRITE', 'TRANSACTIONAL_ID', transactionalId)) {
    return { throttleTimeMs: 0, errorCode: errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED }
  }
  if (!authorize(context, 'READ', 'GROUP', groupId)) {
    return { throttleTimeMs: 0, errorCode: errors.GROUP_AUTHORIZATION_FAILED }
  }
  if (transactionalId === '') return { throttleTimeMs: 0, errorCode: errors.INVALID_REQUEST }
  const partition = node.groups.partitionOf(groupId)
  const partitions = [{ topic: GROUP_METADATA_TOPIC, partitions: [partition] }]
  const requested = { transactionalId, producerId, producerEpoch, partitions, clientVersion: 0 }
  const later = context.defer()
  node.transactions.addPartitions(requested, (errorCode) => {
    const isUnknown = errorCode === errors.PRODUCER_FENCED && version < PRODUCER_FENCED_VERSION
    const known = isUnknown ? errors.INVALID_PRODUCER_EPOCH : errorCode
    later.respond({ throttleTimeMs: 0, errorCode: known })
  })
  return later
})
