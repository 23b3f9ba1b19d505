// Renews a delegation token.
//
//   Version  Kafka   Change
//   1        2.0     oldest version that Apache Kafka 4 supports
//   2        2.5     first flexible version
import { api, bytes, int16, int32, int64 } from '../schema/index.ts'

export const RenewDelegationToken = api(39, 'RenewDelegationToken', {
  versions: '1-2',
  flexible: '2+',
  listeners: ['broker', 'controller'],
  request: { hmac: bytes, renewPeriodMs: int64 },
  response: { errorCode: int16, expiryTimestampMs: int64, throttleTimeMs: int32 },
})
