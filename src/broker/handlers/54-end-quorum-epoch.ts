// EndQuorumEpoch: the leader of the metadata quorum resigns and names its preferred successors.
import { EndQuorumEpoch } from '../../../protocol/api/54-end-quorum-epoch.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { handle, type RequestContext } from './dispatch/handler.ts'
import { adaptToVersion } from './controller/quorum-response.ts'
import { isNode, CLUSTER_ACTION_DENIED } from './security/permissions.ts'

type Request = RequestOf<typeof EndQuorumEpoch>
type Response = ResponseDraft<typeof EndQuorumEpoch>

export const endQuorumEpoch = handle(
  EndQuorumEpoch,
  '0-1',
  (context: RequestContext<Response>, request: Request): Response =>
    isNode(context)
      ? adaptToVersion(context.node.quorum.endEpoch(request), context.version)
      : CLUSTER_ACTION_DENIED,
)
