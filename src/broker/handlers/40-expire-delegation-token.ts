// ExpireDelegationToken: asks the controller to change a token's expiry time or to expire it
// immediately (KIP-48).
import { sendToController } from './controller/send-to-controller.ts'
import { handleCall } from './controller/call-handlers.ts'
import { mayRequestTokens, NOT_ALLOWED } from './security/token-requests.ts'

export const expireDelegationToken = handleCall('expireDelegationToken', (context, request) => {
  if (!mayRequestTokens(context)) return NOT_ALLOWED
  // Copy the HMAC, because the request's buffer is reused and the call to the controller may be
  // retried.
  const hmac = Buffer.from(request.hmac)
  const requester = context.client.principal
  return sendToController(context, 'expireDelegationToken', { ...request, hmac, requester })
})
