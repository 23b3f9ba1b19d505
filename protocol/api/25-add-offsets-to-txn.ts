// Adds a group's partition of __consumer_offsets to a transaction.
//
//   Version  Kafka   Change
//   0        0.11.0  initial version
//   1        2.0     the broker responds before it throttles, instead of after
//   2        2.7     PRODUCER_FENCED can be returned
//   3        2.8     first flexible version
//   4        3.8     TRANSACTION_ABORTABLE can be returned (KIP-890)
import { api, int16, int32, int64, string } from '../schema/index.ts'

export const AddOffsetsToTxn = api(25, 'AddOffsetsToTxn', {
  versions: '0-4',
  flexible: '3+',
  request: { transactionalId: string, producerId: int64, producerEpoch: int16, groupId: string },
  response: { throttleTimeMs: int32, errorCode: int16 },
})
