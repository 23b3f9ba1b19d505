// Commits the offsets of a group as part of a transaction.
//
//   Version  Kafka   Change
//   0        0.11.0  initial version
//   1        2.0     the broker responds before it throttles, instead of after
//   2        2.1     request adds committedLeaderEpoch
//   3        2.5     first flexible version; request adds generationIdOrMemberEpoch, memberId,
//                    groupInstanceId
//   4        3.8     TRANSACTION_ABORTABLE can be returned (KIP-890)
//   5        4.0     with transaction.version 2, also adds the offsets partition to the transaction
//                    (KIP-890)
//   6        4.4     request drops name; request adds topicId; response drops name; response adds
//                    topicId (KIP-1319)
import { api, array, int16, int32, int64, string, uuid } from '../schema/index.ts'

export const TxnOffsetCommit = api(28, 'TxnOffsetCommit', {
  versions: '0-6',
  flexible: '3+',
  request: {
    transactionalId: string,
    groupId: string,
    producerId: int64,
    producerEpoch: int16,
    generationIdOrMemberEpoch: int32.since(3).default(-1),
    memberId: string.since(3).default(''),
    groupInstanceId: string.since(3).nullable().default(null),
    topics: array({
      name: string.until(5).ignorable(),
      topicId: uuid.since(6).ignorable(),
      partitions: array({
        partitionIndex: int32,
        committedOffset: int64,
        committedLeaderEpoch: int32.since(2).default(-1).ignorable(),
        committedMetadata: string.nullable(),
      }),
    }),
  },
  response: {
    throttleTimeMs: int32,
    topics: array({
      name: string.until(5).ignorable(),
      topicId: uuid.since(6).ignorable(),
      partitions: array({ partitionIndex: int32, errorCode: int16 }),
    }),
  },
})
