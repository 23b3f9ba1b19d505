// ExpireDelegationToken (KIP-48): another end, or none of its life left. The controller decides.
import { askController } from './ask-controller.ts'
import { handleCall } from './call-handlers.ts'
import { mayAskForTokens, NOT_ALLOWED } from './token-requests.ts'

export const expireDelegationToken = handleCall('expireDelegationToken', (context, request) => {
  if (!mayAskForTokens(context)) return NOT_ALLOWED
  // The request's bytes are borrowed, and the controller may be asked more than once.
  const hmac = Buffer.from(request.hmac)
  const requester = context.client.principal
  return askController(context, 'expireDelegationToken', { ...request, hmac, requester })
})
