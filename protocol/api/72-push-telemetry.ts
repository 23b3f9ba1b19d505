// Sends a client's metrics to the broker.
//
//   Version  Kafka   Change
//   0        3.7     initial version
import { api, bool, bytes, int16, int32, int8, uuid } from '../schema/index.ts'

export const PushTelemetry = api(72, 'PushTelemetry', {
  versions: '0',
  flexible: '0+',
  request: {
    clientInstanceId: uuid,
    subscriptionId: int32,
    terminating: bool,
    compressionType: int8,
    metrics: bytes,
  },
  response: { throttleTimeMs: int32, errorCode: int16 },
})
