// RemoveRaftVoter: takes the vote of a controller in the metadata quorum (KIP-853).
import { RemoveRaftVoter } from '../../../protocol/api/81-remove-raft-voter.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { changeVoters } from './change-voters.ts'
import { handle, type RequestContext } from './handler.ts'

type Request = RequestOf<typeof RemoveRaftVoter>
type Reply = ResponseDraft<typeof RemoveRaftVoter>

export const removeRaftVoter = handle(
  RemoveRaftVoter,
  '0',
  (context: RequestContext<Reply>, request: Request) =>
    changeVoters(context, 'removeRaftVoter', request),
)
