// UpdateRaftVoter: a voter of the metadata quorum reports its current listeners (KIP-853).
//
// A voter whose address has changed reports the new address itself when it starts.
import { UpdateRaftVoter } from '../../../protocol/api/82-update-raft-voter.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { handle, type RequestContext } from './dispatch/handler.ts'
import { isNode } from './security/permissions.ts'

type Request = RequestOf<typeof UpdateRaftVoter>
type Response = ResponseDraft<typeof UpdateRaftVoter>

export const updateRaftVoter = handle(
  UpdateRaftVoter,
  '0',
  (context: RequestContext<Response>, request: Request): Response =>
    isNode(context)
      ? { throttleTimeMs: 0, ...context.node.quorum.updateVoter(request) }
      : { throttleTimeMs: 0, errorCode: errors.CLUSTER_AUTHORIZATION_FAILED },
)
