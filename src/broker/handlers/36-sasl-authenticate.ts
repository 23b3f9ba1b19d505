// SaslAuthenticate: receives one SASL token from the client and responds with the broker's token.
import { SaslAuthenticate } from '../../../protocol/api/36-sasl-authenticate.ts'
import { errors } from '../../../protocol/errors.ts'
import type { ErrorCause } from '../../telemetry/error-cause.ts'
import { handle } from './dispatch/handler.ts'
import { authenticate, failAuthentication } from './security/login.ts'

const NO_BYTES = new Uint8Array(0)

export const saslAuthenticate = handle(SaslAuthenticate, '0-2', (context, { authBytes }) => {
  const { node, connection } = context
  if (connection.session?.isOpen !== false) {
    return {
      errorCode: errors.ILLEGAL_SASL_STATE,
      errorMessage: 'SaslAuthenticate request received after successful authentication',
      authBytes: NO_BYTES,
    }
  }
  const later = context.defer()
  authenticate(node, connection, authBytes, (outcome) => {
    if (outcome.kind === 'token') {
      const { token, sessionLifetimeMs } = outcome
      later.respond({
        errorCode: errors.NONE,
        errorMessage: null,
        authBytes: token,
        sessionLifetimeMs,
      })
      return
    }
    const errorCode = errors.SASL_AUTHENTICATION_FAILED
    const errorCause: ErrorCause | undefined =
      connection.session!.mechanism === 'OAUTHBEARER' ? 'oauth-token' : undefined
    const response = { errorCode, errorCause, errorMessage: outcome.message, authBytes: NO_BYTES }
    failAuthentication(context, response, later)
  })
  return later
})
