// Decides which clients may send delegation token requests (KIP-48). A client must have
// authenticated with something other than a delegation token. Otherwise it could use each token to
// get the next one, indefinitely.
import { errors } from '../../../../protocol/errors.ts'
import { ANONYMOUS } from '../../../net/session.ts'
import type { RequestContext } from '../dispatch/handler.ts'

export function mayRequestTokens(context: RequestContext<never>): boolean {
  const { node, client, connection } = context
  const { principal } = client
  const { listenerName } = connection
  if (principal.isTokenAuthenticated === true) return false
  // The request was forwarded by a broker, which has checked how the client authenticated.
  if (node.isControllerListener(listenerName)) return principal.name !== ANONYMOUS.name
  const protocol = node.config.protocols.get(listenerName.toUpperCase())
  if (protocol === 'SSL') return principal.name !== ANONYMOUS.name
  return protocol === 'SASL_PLAINTEXT' || protocol === 'SASL_SSL'
}

/** The response to a client that may not renew or expire tokens. */
export const NOT_ALLOWED = {
  throttleTimeMs: 0,
  errorCode: errors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED,
  expiryTimestampMs: -1,
}
