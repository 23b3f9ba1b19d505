// DescribeTransactions: returns the coordinator's state for the given transactional IDs (KIP-664).
import { DescribeTransactions } from '../../../protocol/api/65-describe-transactions.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseDraft } from '../../../protocol/schema/message.ts'
import type { Transaction } from '../coordinator/txn/transaction.ts'
import { gather } from '../../../base/gather.ts'
import { handle, type RequestContext } from './dispatch/handler.ts'
import { authorize } from './security/permissions.ts'

type Response = ResponseDraft<typeof DescribeTransactions>
type Described = Response['transactionStates'][number]

export const describeTransactions = handle(
  DescribeTransactions,
  '0',
  (context: RequestContext<Response>, { transactionalIds }) => {
    const later = context.defer()
    gather<Described>(
      transactionalIds.map((id) => (done) => describe(context, id, done)),
      (transactionStates) => later.respond({ throttleTimeMs: 0, transactionStates }),
    )
    return later
  },
)

function describe(
  context: RequestContext<Response>,
  transactionalId: string,
  done: (found: Described) => void,
): void {
  if (!authorize(context, 'DESCRIBE', 'TRANSACTIONAL_ID', transactionalId)) {
    return done(errorDescription(transactionalId, errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED))
  }
  if (transactionalId === '') return done(errorDescription(transactionalId, errors.INVALID_REQUEST))
  context.node.transactions.describe(transactionalId, ({ errorCode, response }) => {
    if (errorCode !== errors.NONE) done(errorDescription(transactionalId, errorCode))
    else if (response === null)
      done(errorDescription(transactionalId, errors.TRANSACTIONAL_ID_NOT_FOUND))
    else {
      const described = toDescription(transactionalId, response)
      const isVisible = ({ topic }: { readonly topic: string }): boolean =>
        authorize(context, 'DESCRIBE', 'TOPIC', topic)
      done({ ...described, topics: described.topics.filter(isVisible) })
    }
  })
}

function toDescription(transactionalId: string, transaction: Transaction): Described {
  return {
    errorCode: errors.NONE,
    transactionalId,
    transactionState: transaction.state,
    transactionTimeoutMs: transaction.timeoutMs,
    transactionStartTimeMs: transaction.startTimestamp,
    producerId: transaction.producerId,
    producerEpoch: transaction.producerEpoch,
    topics: transaction.partitions,
  }
}

function errorDescription(transactionalId: string, errorCode: number): Described {
  return {
    errorCode,
    transactionalId,
    transactionState: '',
    transactionTimeoutMs: 0,
    transactionStartTimeMs: 0,
    producerId: 0,
    producerEpoch: 0,
    topics: [],
  }
}
