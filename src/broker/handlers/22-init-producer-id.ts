// InitProducerId: gives an idempotent producer an ID from a block that the controller allocated
// (KIP-98, KIP-360). A transactional producer gets its ID and epoch from the transaction
// coordinator.
import { InitProducerId } from '../../../protocol/api/22-init-producer-id.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { type ProducerResponse, errorResponse } from '../coordinator/txn/messages.ts'
import { handle, type RequestContext } from './dispatch/handler.ts'
import {
  isAuthorizedOnCluster,
  authorize,
  authorizeByResourceType,
} from './security/permissions.ts'

type Request = RequestOf<typeof InitProducerId>
type Response = ResponseDraft<typeof InitProducerId>

const NONE = -1
/** The first version whose clients understand PRODUCER_FENCED. */
const PRODUCER_FENCED_VERSION = 4

export const initProducerId = handle(
  InitProducerId,
  '0-5',
  (context: RequestContext<Response>, request: Request) => {
    const { node, version } = context
    const { producerId, producerEpoch, transactionalId, transactionTimeoutMs: timeoutMs } = request
    const forbidden = authorizationError(context, transactionalId)
    if (forbidden !== errors.NONE) return reject(forbidden)
    // A producer must send both its ID and its epoch, or neither.
    if ((producerId === NONE) !== (producerEpoch === NONE)) return reject(errors.INVALID_REQUEST)
    if (transactionalId === '') return reject(errors.INVALID_REQUEST)
    if (transactionalId !== null) {
      const isAllowed = timeoutMs > 0 && timeoutMs <= node.config.get('transaction.max.timeout.ms')
      if (!isAllowed) return reject(errors.INVALID_TRANSACTION_TIMEOUT)
    }
    const later = context.defer()
    if (transactionalId === null) {
      node.producerIds.next((id) => {
        if (typeof id !== 'number') later.respond(reject(id.errorCode))
        else later.respond(toResponse({ errorCode: errors.NONE, producerId: id, producerEpoch: 0 }))
      })
      return later
    }
    const expected = producerId === NONE ? null : { producerId, producerEpoch }
    node.transactions.initProducerId({ transactionalId, timeoutMs, expected }, (response) => {
      const isUnknown =
        response.errorCode === errors.PRODUCER_FENCED && version < PRODUCER_FENCED_VERSION
      later.respond(isUnknown ? reject(errors.INVALID_PRODUCER_EPOCH) : toResponse(response))
    })
    return later
  },
)

/**
 * Returns the authorization error, or NONE. WRITE permission on any topic is enough for idempotent
 * writes (KIP-679).
 */
function authorizationError(
  context: RequestContext<Response>,
  transactionalId: string | null,
): number {
  if (transactionalId !== null) {
    const isAllowed = authorize(context, 'WRITE', 'TRANSACTIONAL_ID', transactionalId)
    return isAllowed ? errors.NONE : errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED
  }
  const isAllowed =
    isAuthorizedOnCluster(context, 'IDEMPOTENT_WRITE') ||
    authorizeByResourceType(context, 'WRITE', 'TOPIC')
  return isAllowed ? errors.NONE : errors.CLUSTER_AUTHORIZATION_FAILED
}

function toResponse(response: ProducerResponse): Response {
  return { throttleTimeMs: 0, ...response }
}

function reject(errorCode: number): Response {
  return toResponse(errorResponse(errorCode))
}
