// Commits or aborts a transaction.
//
//   Version  Kafka   Change
//   0        0.11.0  initial version
//   1        2.0     the broker responds before it throttles, instead of after
//   2        2.7     PRODUCER_FENCED can be returned
//   3        2.8     first flexible version
//   4        3.8     TRANSACTION_ABORTABLE can be returned (KIP-890)
//   5        4.0     response adds producerId, producerEpoch; the producer epoch is bumped after
//                    each transaction (KIP-890)
import { api, bool, int16, int32, int64, string } from '../schema/index.ts'

export const EndTxn = api(26, 'EndTxn', {
  versions: '0-5',
  flexible: '3+',
  request: { transactionalId: string, producerId: int64, producerEpoch: int16, committed: bool },
  response: {
    throttleTimeMs: int32,
    errorCode: int16,
    producerId: int64.since(5).default(-1).ignorable(),
    producerEpoch: int16.since(5).default(-1).ignorable(),
  },
})
