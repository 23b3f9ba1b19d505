// Adds partitions to topics.
//
//   Version  Kafka   Change
//   0        1.0     initial version
//   1        2.0     the broker responds before it throttles, instead of after
//   2        2.5     first flexible version
//   3        2.7     THROTTLING_QUOTA_EXCEEDED can be returned (KIP-599)
import { api, array, bool, int16, int32, string } from '../schema/index.ts'

export const CreatePartitions = api(37, 'CreatePartitions', {
  versions: '0-3',
  flexible: '2+',
  listeners: ['broker', 'controller'],
  request: {
    topics: array({
      name: string,
      count: int32,
      assignments: array({ brokerIds: array(int32) }).nullable(),
    }),
    timeoutMs: int32,
    validateOnly: bool,
  },
  response: {
    throttleTimeMs: int32,
    results: array({
      name: string,
      errorCode: int16,
      errorMessage: string.nullable().default(null),
    }),
  },
})
