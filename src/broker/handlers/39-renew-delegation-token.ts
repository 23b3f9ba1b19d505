// RenewDelegationToken (KIP-48): a later end, up to that of the token's longest life. The
// controller decides.
import { RenewDelegationToken } from '../../../protocol/api/39-renew-delegation-token.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import { askController } from './ask-controller.ts'
import { handle, type RequestContext } from './handler.ts'
import { mayAskForTokens, NOT_ALLOWED } from './token-requests.ts'

type Request = RequestOf<typeof RenewDelegationToken>
type Reply = ResponseDraft<typeof RenewDelegationToken>

export const renewDelegationToken = handle(
  RenewDelegationToken,
  '1-2',
  (context: RequestContext<Reply>, request: Request) => {
    if (!mayAskForTokens(context)) return NOT_ALLOWED
    // The request's bytes are borrowed, and the controller may be asked more than once.
    const hmac = Buffer.from(request.hmac)
    const requester = context.client.principal
    return askController(context, 'renewDelegationToken', { ...request, hmac, requester })
  },
)
