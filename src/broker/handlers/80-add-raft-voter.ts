// AddRaftVoter: gives a controller a vote in the metadata quorum (KIP-853).
import { AddRaftVoter } from '../../../protocol/api/80-add-raft-voter.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { changeVoters } from './change-voters.ts'
import { handle, type RequestContext } from './handler.ts'

type Request = RequestOf<typeof AddRaftVoter>
type Reply = ResponseDraft<typeof AddRaftVoter>

export const addRaftVoter = handle(
  AddRaftVoter,
  '0-1',
  (context: RequestContext<Reply>, request: Request) =>
    changeVoters(context, 'addRaftVoter', request),
)
