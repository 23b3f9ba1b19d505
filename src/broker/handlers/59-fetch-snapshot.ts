// FetchSnapshot: returns part of a metadata snapshot to a node that is too far behind to catch up
// from the log.
import { FetchSnapshot } from '../../../protocol/api/59-fetch-snapshot.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { handle, type RequestContext } from './dispatch/handler.ts'
import { adaptToVersion } from './controller/quorum-response.ts'
import { isNode, CLUSTER_ACTION_DENIED } from './security/permissions.ts'

type Request = RequestOf<typeof FetchSnapshot>
type Response = ResponseDraft<typeof FetchSnapshot>

export const fetchSnapshot = handle(
  FetchSnapshot,
  '0-1',
  (context: RequestContext<Response>, request: Request): Response =>
    isNode(context)
      ? adaptToVersion(context.node.quorum.fetchSnapshot(request), context.version)
      : CLUSTER_ACTION_DENIED,
)
