// Keeps a member's session in a classic group alive. The response signals when a rebalance has
// started.
//
//   Version  Kafka   Change
//   0        0.8.2   initial version
//   1        0.11.0  response adds throttleTimeMs
//   2        2.0     the broker responds before it throttles, instead of after
//   3        2.3     request adds groupInstanceId
//   4        2.4     first flexible version
import { api, int16, int32, string } from '../schema/index.ts'

export const Heartbeat = api(12, 'Heartbeat', {
  versions: '0-4',
  flexible: '4+',
  request: {
    groupId: string,
    generationId: int32,
    memberId: string,
    groupInstanceId: string.since(3).nullable().default(null),
  },
  response: { throttleTimeMs: int32.since(1).ignorable(), errorCode: int16 },
})
