// Requests of brokers to the active controller. Each reply has an error code of its own, so a node
// that does not lead the metadata says so in it, and the broker looks for the one that does.
import { errors } from '../../../protocol/errors.ts'
import type { CallKind, ReplyTo, RequestTo } from '../controller/controller.ts'
import type { Later, RequestContext } from './handler.ts'
import { isNode } from './rights.ts'

/** What these replies have to hold beside the error code. */
const NOTHING = {
  throttleTimeMs: 0,
  shouldShutDown: false,
  topics: [],
  directories: [],
  producerIdStart: 0,
  producerIdLen: 0,
  errorMessage: null,
}

export function refusal(errorCode: number) {
  return { ...NOTHING, errorCode }
}

export function askActiveController<Kind extends CallKind, Reply>(
  context: RequestContext<Reply>,
  kind: Kind,
  request: RequestTo<Kind>,
): Reply | Later<Reply> {
  if (!isNode(context)) return refusal(errors.CLUSTER_AUTHORIZATION_FAILED) as Reply
  return passOn(context, kind, request)
}

/** For who has the right to ask. */
export function passOn<Kind extends CallKind, Reply>(
  context: RequestContext<Reply>,
  kind: Kind,
  request: RequestTo<Kind>,
): Later<Reply> {
  const later = context.later()
  context.node.metadata.callHere(kind, request, (reply) => {
    if (typeof reply === 'object' && 'refused' in reply) {
      later.answer(refusal(reply.refused) as Reply)
    } else later.answer(reply as ReplyTo<Kind> & Reply)
  })
  return later
}
