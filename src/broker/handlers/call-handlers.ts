// The handlers of requests to the controller, made from the rows of `controller/calls.ts`. A request
// has a file of its own here only where a broker does more than pass it on.
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { type ApiOf, type CallKind, CALLS, type RequestTo } from '../controller/calls.ts'
import { askController } from './ask-controller.ts'
import { handle, type Handler, type Later, type RequestContext } from './handler.ts'
import { isNode } from './rights.ts'

type Draft<Kind extends CallKind> = ResponseDraft<ApiOf<Kind>>

/** `serve` sees a request from nodes only where a node has sent it. */
export function handleCall<Kind extends CallKind>(
  kind: Kind,
  serve: (
    context: RequestContext<Draft<Kind>>,
    request: RequestOf<ApiOf<Kind>>,
  ) => Draft<Kind> | Later<Draft<Kind>>,
): Handler {
  const row = CALLS[kind]
  if (row.from === 'clients') return handle<ApiOf<Kind>>(row.api, row.versions, serve)
  return handle<ApiOf<Kind>>(row.api, row.versions, (context, request) => {
    if (isNode(context)) return serve(context, request)
    const why = { errorCode: errors.CLUSTER_AUTHORIZATION_FAILED, errorMessage: null }
    return row.refuse(request as RequestTo<Kind>, why, context.version)
  })
}

/** `written`, and a handler for each other request from these senders; in the order of API keys. */
export function withCalls(from: 'clients' | 'nodes', written: readonly Handler[]): Handler[] {
  const ask = from === 'clients' ? askController : askHere
  const plain = (Object.keys(CALLS) as CallKind[])
    .filter((kind) => CALLS[kind].from === from)
    .filter((kind) => !written.some(({ api }) => api === CALLS[kind].api))
    .map((kind) =>
      handleCall(kind, (context, request) => ask(context, kind, request as RequestTo<CallKind>)),
    )
  return [...written, ...plain].toSorted((one, other) => one.api.key - other.api.key)
}

/** For a request of another node. One that does not lead the metadata says so in the reply's error
 * code, and the sender looks for the one that does. */
export function askHere<Kind extends CallKind, Reply>(
  context: RequestContext<Reply>,
  kind: Kind,
  request: RequestTo<Kind>,
): Later<Reply> {
  const later = context.later()
  context.node.metadata.callHere(kind, request, (reply) => {
    if (!('refused' in reply)) return later.answer(reply as Reply)
    const why = { errorCode: reply.refused, errorMessage: null }
    later.answer(CALLS[kind].refuse(request, why, context.version) as Reply)
  })
  return later
}
