// BeginQuorumEpoch: a newly elected leader of the metadata quorum announces itself.
import { BeginQuorumEpoch } from '../../../protocol/api/53-begin-quorum-epoch.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { handle, type RequestContext } from './dispatch/handler.ts'
import { adaptToVersion } from './controller/quorum-response.ts'
import { isNode, CLUSTER_ACTION_DENIED } from './security/permissions.ts'

type Request = RequestOf<typeof BeginQuorumEpoch>
type Response = ResponseDraft<typeof BeginQuorumEpoch>

export const beginQuorumEpoch = handle(
  BeginQuorumEpoch,
  '0-1',
  (context: RequestContext<Response>, request: Request): Response =>
    isNode(context)
      ? adaptToVersion(context.node.quorum.beginEpoch(request), context.version)
      : CLUSTER_ACTION_DENIED,
)
