// EndTxn: commits or aborts. Answered when the outcome is decided and committed; the partitions of
// the transaction get their markers after that. Version 5 gives the producer a new epoch (KIP-890).
import { EndTxn } from '../../../protocol/api/26-end-txn.ts'
import { errors } from '../../../protocol/errors.ts'
import { errorReply } from '../coordinator/txn/messages.ts'
import { handle } from './handler.ts'
import { may } from './rights.ts'

/** Older clients do not know PRODUCER_FENCED. */
const KNOWS_FENCED = 2
const RAISES_EPOCH = 5

export const endTxn = handle(EndTxn, '0-5', (context, request) => {
  const { node, version } = context
  const { transactionalId, producerId, producerEpoch, committed: isCommit } = request
  if (!may(context, 'WRITE', 'TRANSACTIONAL_ID', transactionalId)) {
    return { throttleTimeMs: 0, ...errorReply(errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED) }
  }
  if (transactionalId === '') return { throttleTimeMs: 0, ...errorReply(errors.INVALID_REQUEST) }
  const clientVersion = version >= RAISES_EPOCH ? 2 : 0
  const asked = { transactionalId, producerId, producerEpoch, isCommit, clientVersion }
  const later = context.later()
  node.transactions.end(asked, (reply) => {
    const isUnknown = reply.errorCode === errors.PRODUCER_FENCED && version < KNOWS_FENCED
    const known = isUnknown ? errorReply(errors.INVALID_PRODUCER_EPOCH) : reply
    later.answer({ throttleTimeMs: 0, ...known })
  })
  return later
})
