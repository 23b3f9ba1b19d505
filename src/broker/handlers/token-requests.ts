// Who may ask about delegation tokens (KIP-48): clients that have proved who they are by something
// else than a token, or a token could be used to get the next one for ever.
import { errors } from '../../../protocol/errors.ts'
import { ANONYMOUS } from '../../net/session.ts'
import type { RequestContext } from './handler.ts'

export function mayAskForTokens(context: RequestContext<never>): boolean {
  const { node, client, connection } = context
  const { principal } = client
  const { listenerName } = connection
  if (principal.isTokenAuthenticated === true) return false
  // A broker has passed it on, which knows how the client came.
  if (node.isControllerListener(listenerName)) return principal.name !== ANONYMOUS.name
  const protocol = node.config.protocols.get(listenerName.toUpperCase())
  if (protocol === 'SSL') return principal.name !== ANONYMOUS.name
  return protocol === 'SASL_PLAINTEXT' || protocol === 'SASL_SSL'
}

/** For those who want to change a token. */
export const NOT_ALLOWED = {
  throttleTimeMs: 0,
  errorCode: errors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED,
  expiryTimestampMs: -1,
}
