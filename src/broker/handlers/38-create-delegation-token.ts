// CreateDelegationToken: asks the controller for a token (KIP-48). Its holder can authenticate as
// the requester, or as the owner that the request names (KIP-373).
import type { CreateDelegationToken } from '../../../protocol/api/38-create-delegation-token.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ResponseDraft } from '../../../protocol/schema/message.ts'
import { requestedOwner, principalText } from '../controller/delegation-tokens.ts'
import { sendToController } from './controller/send-to-controller.ts'
import { handleCall } from './controller/call-handlers.ts'
import { authorize } from './security/permissions.ts'
import { mayRequestTokens } from './security/token-requests.ts'

type Response = ResponseDraft<typeof CreateDelegationToken>

export const createDelegationToken = handleCall('createDelegationToken', (context, request) => {
  const requester = context.client.principal
  const rejected = (errorCode: number): Response => {
    const owner = requestedOwner(request, requester)
    return adaptToVersion(context.version, {
      throttleTimeMs: 0,
      errorCode,
      principalType: owner.type,
      principalName: owner.name,
      tokenRequesterPrincipalType: requester.type,
      tokenRequesterPrincipalName: requester.name,
      issueTimestampMs: -1,
      expiryTimestampMs: -1,
      maxTimestampMs: -1,
      tokenId: '',
      hmac: new Uint8Array(0),
    })
  }
  if (!mayRequestTokens(context)) return rejected(errors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED)
  const owner = principalText(requestedOwner(request, requester))
  if (owner !== principalText(requester) && !authorize(context, 'CREATE_TOKENS', 'USER', owner)) {
    return rejected(errors.DELEGATION_TOKEN_AUTHORIZATION_FAILED)
  }
  if (request.renewers.some(({ principalType }) => principalType !== 'User')) {
    return rejected(errors.INVALID_PRINCIPAL_TYPE)
  }
  return sendToController(context, 'createDelegationToken', { ...request, requester }, (response) =>
    adaptToVersion(context.version, response),
  )
})

/** Removes the requester from responses below version 3, which do not have these fields. */
function adaptToVersion<Body extends Response>(version: number, response: Body): Body {
  if (version >= 3) return response
  return { ...response, tokenRequesterPrincipalType: '', tokenRequesterPrincipalName: '' }
}
