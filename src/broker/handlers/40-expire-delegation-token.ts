// ExpireDelegationToken (KIP-48): another end, or none of its life left. The controller decides.
import { ExpireDelegationToken } from '../../../protocol/api/40-expire-delegation-token.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { askController } from './ask-controller.ts'
import { handle, type RequestContext } from './handler.ts'
import { mayAskForTokens, NOT_ALLOWED } from './token-requests.ts'

type Request = RequestOf<typeof ExpireDelegationToken>
type Reply = ResponseDraft<typeof ExpireDelegationToken>

export const expireDelegationToken = handle(
  ExpireDelegationToken,
  '1-2',
  (context: RequestContext<Reply>, request: Request) => {
    if (!mayAskForTokens(context)) return NOT_ALLOWED
    // The request's bytes are borrowed, and the controller may be asked more than once.
    const hmac = Buffer.from(request.hmac)
    const requester = context.client.principal
    return askController(context, 'expireDelegationToken', { ...request, hmac, requester })
  },
)
