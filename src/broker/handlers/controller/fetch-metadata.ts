// Fetch on a controller listener: voters and brokers replicate the metadata log.
import { Fetch } from '../../../../protocol/api/01-fetch.ts'
import { errors } from '../../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../../protocol/schema/message.ts'
import { handle, type DeferredResponse, type RequestContext } from '../dispatch/handler.ts'
import { adaptToVersion } from './quorum-response.ts'
import { isNode } from '../security/permissions.ts'

type Request = RequestOf<typeof Fetch>
type Response = ResponseDraft<typeof Fetch>

const NODE_ENDPOINTS_VERSION = 16

export const fetchMetadata = handle(
  Fetch,
  '12-18',
  (context: RequestContext<Response>, request: Request): Response | DeferredResponse<Response> => {
    if (!isNode(context)) {
      return { throttleTimeMs: 0, errorCode: errors.CLUSTER_AUTHORIZATION_FAILED, responses: [] }
    }
    const later = context.defer()
    context.node.quorum.fetch(request, (response, release) => {
      if (release !== undefined) context.whenSent(release)
      later.respond(adaptToVersion(response, context.version, NODE_ENDPOINTS_VERSION))
    })
    return later
  },
)
