// Describes the log directories of a broker and the sizes of the replicas in them.
//
//   Version  Kafka   Change
//   1        2.0     oldest version that Apache Kafka 4 supports
//   2        2.6     first flexible version
//   3        3.2     response adds errorCode
//   4        3.3     response adds totalBytes, usableBytes
//   5        4.3     response adds isCordoned
import { api, array, bool, int16, int32, int64, message, string } from '../schema/index.ts'

const VERSIONS = { versions: '1-5', flexible: '2+' } as const

const partition = {
  partitionIndex: int32,
  partitionSize: int64,
  offsetLag: int64,
  isFutureKey: bool,
}

/**
 * One partition of the response as a separate message, so that thousands of them can be encoded a
 * few per event loop tick.
 */
export const LogDirPartition = message('DescribeLogDirsPartition', {
  ...VERSIONS,
  fields: partition,
})

export const DescribeLogDirs = api(35, 'DescribeLogDirs', {
  ...VERSIONS,
  request: { topics: array({ topic: string, partitions: array(int32) }).nullable() },
  response: {
    throttleTimeMs: int32,
    errorCode: int16.since(3).ignorable(),
    results: array({
      errorCode: int16,
      logDir: string,
      topics: array({
        name: string,
        partitions: array(partition).orEncoded(),
      }),
      totalBytes: int64.since(4).default(-1).ignorable(),
      usableBytes: int64.since(4).default(-1).ignorable(),
      isCordoned: bool.since(5).default(false).ignorable(),
    }),
  },
})
