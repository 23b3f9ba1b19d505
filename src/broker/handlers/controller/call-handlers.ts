// Builds the handlers for controller requests from the table in `controller/calls.ts`. Such a
// request has its own file in this folder only if the broker does more than forward it.
import { errors } from '../../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../../protocol/schema/message.ts'
import { type ApiOf, type CallKind, CALLS, type RequestTo } from '../../controller/calls.ts'
import { sendToController } from './send-to-controller.ts'
import {
  handle,
  type Handler,
  type DeferredResponse,
  type RequestContext,
} from '../dispatch/handler.ts'
import { isNode } from '../security/permissions.ts'

type Draft<Kind extends CallKind> = ResponseDraft<ApiOf<Kind>>

/**
 * Creates the handler for a controller request. If the request is reserved for nodes, `serve` is
 * called only for senders with CLUSTER_ACTION permission.
 */
export function handleCall<Kind extends CallKind>(
  kind: Kind,
  serve: (
    context: RequestContext<Draft<Kind>>,
    request: RequestOf<ApiOf<Kind>>,
  ) => Draft<Kind> | DeferredResponse<Draft<Kind>>,
): Handler {
  const row = CALLS[kind]
  if (row.from === 'clients') return handle<ApiOf<Kind>>(row.api, row.versions, serve)
  return handle<ApiOf<Kind>>(row.api, row.versions, (context, request) => {
    if (isNode(context)) return serve(context, request)
    const why = { errorCode: errors.CLUSTER_AUTHORIZATION_FAILED, errorMessage: null }
    return row.reject(request as RequestTo<Kind>, why, context.version)
  })
}

/**
 * Returns the given handlers, sorted by API key, plus a default handler for each remaining
 * controller request that clients or nodes send, depending on `from`.
 */
export function withCalls(from: 'clients' | 'nodes', written: readonly Handler[]): Handler[] {
  const send = from === 'clients' ? sendToController : handleLocally
  const plain = (Object.keys(CALLS) as CallKind[])
    .filter((kind) => CALLS[kind].from === from)
    .filter((kind) => !written.some(({ api }) => api === CALLS[kind].api))
    .map((kind) =>
      handleCall(kind, (context, request) => send(context, kind, request as RequestTo<CallKind>)),
    )
  return [...written, ...plain].toSorted((one, other) => one.api.key - other.api.key)
}

/**
 * Passes another node's request to the local controller. If this node is not the active controller,
 * the response has an error code that makes the sender look for the active one.
 */
export function handleLocally<Kind extends CallKind, Response>(
  context: RequestContext<Response>,
  kind: Kind,
  request: RequestTo<Kind>,
): DeferredResponse<Response> {
  const later = context.defer()
  context.node.metadata.callLocally(kind, request, (response) => {
    if (!('rejected' in response)) return later.respond(response as Response)
    const why = { errorCode: response.rejected, errorMessage: null }
    later.respond(CALLS[kind].reject(request, why, context.version) as Response)
  })
  return later
}
