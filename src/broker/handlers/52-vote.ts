// Vote: a candidate in the metadata quorum requests this node's vote.
import { Vote } from '../../../protocol/api/52-vote.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { handle, type RequestContext } from './dispatch/handler.ts'
import { adaptToVersion } from './controller/quorum-response.ts'
import { isNode, CLUSTER_ACTION_DENIED } from './security/permissions.ts'

type Request = RequestOf<typeof Vote>
type Response = ResponseDraft<typeof Vote>

export const vote = handle(
  Vote,
  '0-2',
  (context: RequestContext<Response>, request: Request): Response =>
    isNode(context)
      ? adaptToVersion(context.node.quorum.vote(request), context.version)
      : CLUSTER_ACTION_DENIED,
)
