// SaslHandshake: the client chooses a SASL mechanism. A client that uses version 0 of this request
// then sends raw SASL tokens instead of SaslAuthenticate requests.
import { SaslHandshake } from '../../../protocol/api/17-sasl-handshake.ts'
import { errors } from '../../../protocol/errors.ts'
import { handle } from './dispatch/handler.ts'
import { failAuthentication } from './security/login.ts'

export const saslHandshake = handle(SaslHandshake, '0-1', (context, { mechanism }) => {
  const { connection, version } = context
  const { session } = connection
  const outcome = session?.handshake(mechanism, version) ?? 'logged in'
  // Apache Kafka returns this error if the client is already authenticated or the listener does not
  // use SASL.
  if (outcome === 'logged in') return { errorCode: errors.ILLEGAL_SASL_STATE, mechanisms: [] }
  const mechanisms = [...session!.mechanisms]
  if (outcome === 'chosen') return { errorCode: errors.NONE, mechanisms }
  return failAuthentication(
    context,
    { errorCode: errors.UNSUPPORTED_SASL_MECHANISM, mechanisms },
    context.defer(),
  )
})
