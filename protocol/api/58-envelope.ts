// Forwards a client's request from a broker to the controller, together with the client's
// principal.
//
//   Version  Kafka   Change
//   0        2.8     initial version
import { api, bytes, int16 } from '../schema/index.ts'

export const Envelope = api(58, 'Envelope', {
  versions: '0',
  flexible: '0+',
  listeners: ['controller'],
  request: { requestData: bytes, requestPrincipal: bytes.nullable(), clientHostAddress: bytes },
  response: { responseData: bytes.nullable().default(null), errorCode: int16 },
})
