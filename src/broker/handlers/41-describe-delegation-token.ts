// DescribeDelegationToken: lists the tokens that the given principals own, requested or may renew,
// including their HMACs (KIP-48).
import { DescribeDelegationToken } from '../../../protocol/api/41-describe-delegation-token.ts'
import { errors } from '../../../protocol/errors.ts'
import type { RequestOf, ResponseDraft } from '../../../protocol/schema/message.ts'
import {
  type DelegationToken,
  principalOf,
  principalText,
  tokenHmac,
} from '../controller/delegation-tokens.ts'
import { handle, type RequestContext } from './dispatch/handler.ts'
import { authorize } from './security/permissions.ts'
import { mayRequestTokens } from './security/token-requests.ts'

type Request = RequestOf<typeof DescribeDelegationToken>
type Response = ResponseDraft<typeof DescribeDelegationToken>

export const describeDelegationToken = handle(
  DescribeDelegationToken,
  '1-3',
  (context: RequestContext<Response>, { owners }: Request): Response => {
    const { node, version } = context
    const none = (errorCode: number): Response => ({ throttleTimeMs: 0, errorCode, tokens: [] })
    if (!mayRequestTokens(context)) return none(errors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED)
    const secretKey = node.config.get('delegation.token.secret.key')
    if (secretKey === null || secretKey === '') return none(errors.DELEGATION_TOKEN_AUTH_DISABLED)
    const requested = owners?.map(({ principalType: type, principalName: name }) =>
      principalText({ type, name }),
    )
    const tokens = [...node.metadata.image().delegationTokens.values()]
      .filter(
        (token) => requested?.some((principal) => involvesPrincipal(token, principal)) ?? true,
      )
      .filter((token) => maySee(context, token))
      .map((token) => describeToken(token, secretKey, version))
    return { throttleTimeMs: 0, errorCode: errors.NONE, tokens }
  },
)

function maySee(context: RequestContext<Response>, token: DelegationToken): boolean {
  return (
    involvesPrincipal(token, principalText(context.client.principal)) ||
    authorize(context, 'DESCRIBE', 'DELEGATION_TOKEN', token.tokenId) ||
    authorize(context, 'DESCRIBE_TOKENS', 'USER', token.owner)
  )
}

function involvesPrincipal(
  { owner, requester, renewers }: DelegationToken,
  principal: string,
): boolean {
  return principal === owner || principal === requester || renewers.includes(principal)
}

function describeToken(
  token: DelegationToken,
  secretKey: string,
  version: number,
): Response['tokens'][number] {
  const owner = principalOf(token.owner)
  const requester = principalOf(token.requester)
  return {
    principalType: owner.type,
    principalName: owner.name,
    ...(version >= 3 && {
      tokenRequesterPrincipalType: requester.type,
      tokenRequesterPrincipalName: requester.name,
    }),
    issueTimestamp: token.issueTimestamp,
    expiryTimestamp: token.expirationTimestamp,
    maxTimestamp: token.maxTimestamp,
    tokenId: token.tokenId,
    hmac: tokenHmac(token.tokenId, secretKey),
    renewers: token.renewers.map((renewer) => {
      const { type, name } = principalOf(renewer)
      return { principalType: type, principalName: name }
    }),
  }
}
