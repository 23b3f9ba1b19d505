// Deletes topics, by name or by id.
//
//   Version  Kafka   Change
//   1        0.11.0  oldest version that Apache Kafka 4 supports
//   2        2.0     the broker responds before it throttles, instead of after
//   3        2.1     TOPIC_DELETION_DISABLED can be returned
//   4        2.4     first flexible version
//   5        2.7     response adds errorMessage; THROTTLING_QUOTA_EXCEEDED can be returned
//                    (KIP-599)
//   6        2.8     request adds topics; request drops topicNames; response allows null in name;
//                    response adds topicId
import { api, array, int16, int32, string, uuid } from '../schema/index.ts'

export const DeleteTopics = api(20, 'DeleteTopics', {
  versions: '1-6',
  flexible: '4+',
  listeners: ['broker', 'controller'],
  request: {
    topics: array({ name: string.nullable().default(null), topicId: uuid }).since(6),
    topicNames: array(string).until(5).ignorable(),
    timeoutMs: int32,
  },
  response: {
    throttleTimeMs: int32.ignorable(),
    responses: array({
      name: string.nullable(6),
      topicId: uuid.since(6).ignorable(),
      errorCode: int16,
      errorMessage: string.since(5).nullable().default(null).ignorable(),
    }),
  },
})
