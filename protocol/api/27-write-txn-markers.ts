// Writes commit or abort markers to partitions. Transaction coordinators send this request.
//
//   Version  Kafka   Change
//   1        2.8     oldest version that Apache Kafka 4 supports
//   2        4.2     request adds transactionVersion (KIP-1228)
import { api, array, bool, int16, int32, int64, int8, string } from '../schema/index.ts'

export const WriteTxnMarkers = api(27, 'WriteTxnMarkers', {
  versions: '1-2',
  flexible: '1+',
  request: {
    markers: array({
      producerId: int64,
      producerEpoch: int16,
      transactionResult: bool,
      topics: array({ name: string, partitionIndexes: array(int32) }),
      coordinatorEpoch: int32,
      transactionVersion: int8.since(2).default(0).ignorable(),
    }),
  },
  response: {
    markers: array({
      producerId: int64,
      topics: array({
        name: string,
        partitions: array({ partitionIndex: int32, errorCode: int16 }),
      }),
    }),
  },
})
