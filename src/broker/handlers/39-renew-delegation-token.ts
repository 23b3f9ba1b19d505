// RenewDelegationToken (KIP-48): a later end, up to that of the token's longest life. The
// controller decides.
import { askController } from './ask-controller.ts'
import { handleCall } from './call-handlers.ts'
import { mayAskForTokens, NOT_ALLOWED } from './token-requests.ts'

export const renewDelegationToken = handleCall('renewDelegationToken', (context, request) => {
  if (!mayAskForTokens(context)) return NOT_ALLOWED
  // The request's bytes are borrowed, and the controller may be asked more than once.
  const hmac = Buffer.from(request.hmac)
  const requester = context.client.principal
  return askController(context, 'renewDelegationToken', { ...request, hmac, requester })
})
