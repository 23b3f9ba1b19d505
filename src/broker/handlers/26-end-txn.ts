// EndTxn: commits or aborts a transaction. The response is sent when the decision is committed to
// the transaction log, and the markers are written to the partitions afterwards. Version 5 also
// bumps the producer epoch (KIP-890).
import { EndTxn } from '../../../protocol/api/26-end-txn.ts'
import { errors } from '../../../protocol/errors.ts'
import { errorResponse } from '../coordinator/txn/messages.ts'
import { handle } from './dispatch/handler.ts'
import { authorize } from './security/permissions.ts'

/** The first version whose clients understand PRODUCER_FENCED. */
const PRODUCER_FENCED_VERSION = 2
const EPOCH_BUMP_VERSION = 5

export const endTxn = handle(EndTxn, '0-5', (context, request) => {
  const { node, version } = context
  const { transactionalId, producerId, producerEpoch, committed: isCommit } = request
  if (!authorize(context, 'WRITE', 'TRANSACTIONAL_ID', transactionalId)) {
    return { throttleTimeMs: 0, ...errorResponse(errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED) }
  }
  if (transactionalId === '') return { throttleTimeMs: 0, ...errorResponse(errors.INVALID_REQUEST) }
  const clientVersion = version >= EPOCH_BUMP_VERSION ? 2 : 0
  const requested = { transactionalId, producerId, producerEpoch, isCommit, clientVersion }
  const later = context.defer()
  node.transactions.end(requested, (response) => {
    const isUnknown =
      response.errorCode === errors.PRODUCER_FENCED && version < PRODUCER_FENCED_VERSION
    const errorCode = isUnknown ? errors.INVALID_PRODUCER_EPOCH : response.errorCode
    later.respond({ throttleTimeMs: 0, ...response, errorCode })
  })
  return later
})
