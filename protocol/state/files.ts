// Contents of files in a log directory.
import { array, int16, int32, int64, message, string, uint32, uuid } from '../schema/index.ts'

/** An entry of a `.txnindex` file, after its int16 version. */
export const AbortedTxn = message('AbortedTxn', {
  versions: '0',
  flexible: 'none',
  fields: { producerId: int64, firstOffset: int64, lastOffset: int64, lastStableOffset: int64 },
})

/**
 * Content of a producer `.snapshot` file, after its int16 version. `crc` is the CRC-32C of all
 * bytes after it.
 */
export const ProducerSnapshot = message('ProducerSnapshot', {
  versions: '1',
  flexible: 'none',
  fields: {
    crc: uint32,
    producerEntries: array({
      producerId: int64,
      epoch: int16,
      lastSequence: int32,
      lastOffset: int64,
      offsetDelta: int32,
      timestamp: int64,
      coordinatorEpoch: int32,
      currentTxnFirstOffset: int64,
    }),
  },
})

/**
 * Content of the `quorum-state` file. The file is JSON with a data_version, never this binary form.
 * Version 1 drops clusterId, appliedOffset, currentVoters, and adds votedDirectoryId.
 */
export const QuorumStateData = message('QuorumStateData', {
  versions: '0-1',
  flexible: '0+',
  fields: {
    clusterId: string.until(0),
    leaderId: int32.default(-1),
    leaderEpoch: int32.default(-1),
    votedId: int32.default(-1),
    votedDirectoryId: uuid.since(1),
    appliedOffset: int64.until(0),
    currentVoters: array({ voterId: int32 }).until(0).nullable(),
  },
})
