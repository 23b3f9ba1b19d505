// Gives a producer its id and epoch. With a transactional id, it also fences the previous producer
// that used that id.
//
//   Version  Kafka   Change
//   0        0.11.0  initial version
//   1        2.0     the broker responds before it throttles, instead of after
//   2        2.4     first flexible version
//   3        2.5     request adds producerId, producerEpoch
//   4        2.7     PRODUCER_FENCED can be returned
//   5        3.8     TRANSACTION_ABORTABLE can be returned (KIP-890)
//   6        none    request adds enable2Pc, keepPreparedTxn; response adds ongoingTxnProducerId,
//                    ongoingTxnProducerEpoch; two-phase commit; unstable (KIP-939)
import { api, bool, int16, int32, int64, string } from '../schema/index.ts'

export const InitProducerId = api(22, 'InitProducerId', {
  versions: '0-6',
  flexible: '2+',
  latestVersionUnstable: true,
  request: {
    transactionalId: string.nullable(),
    transactionTimeoutMs: int32,
    producerId: int64.since(3).default(-1),
    producerEpoch: int16.since(3).default(-1),
    enable2Pc: bool.since(6).default(false),
    keepPreparedTxn: bool.since(6).default(false),
  },
  response: {
    throttleTimeMs: int32.ignorable(),
    errorCode: int16,
    producerId: int64.default(-1),
    producerEpoch: int16,
    ongoingTxnProducerId: int64.since(6).default(-1),
    ongoingTxnProducerEpoch: int16.since(6).default(-1),
  },
})
