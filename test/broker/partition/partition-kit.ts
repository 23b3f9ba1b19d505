// A default topic and default partition settings, for tests that do not depend on their values.
import type { TopicImage } from '../../../src/broker/controller/image.ts'
import type { PartitionSettings } from '../../../src/broker/partition/settings.ts'
import { COMPACTION, LIMITS } from '../../storage/log/log-kit.ts'

export const SETTINGS: PartitionSettings = {
  maxMessageBytes: 1_048_588,
  compacted: false,
  compaction: COMPACTION,
  deletes: true,
  logAppendTime: false,
  timestampBeforeMaxMs: Infinity,
  timestampAfterMaxMs: Infinity,
  targetCodec: -1,
  targetLevel: undefined,
  minInsyncReplicas: 1,
  segmentBytes: LIMITS.segmentBytes,
  validateRecords: false,
  decompressedMaxBytes: 1_048_576,
  decompressedRecordMaxBytes: 2_147_483_639,
}

/** Returns topic `t` with `count` partitions, all led by node 1. */
export function topicOf(id: string, count = 1): TopicImage {
  const partitions = Array.from({ length: count }, (_, index) => ({
    topicId: id,
    index,
    replicas: [1],
    isr: [1],
    removingReplicas: [],
    addingReplicas: [],
    leader: 1,
    leaderRecoveryState: 0,
    leaderEpoch: 0,
    partitionEpoch: 0,
    directories: [],
    eligibleLeaderReplicas: [],
    lastKnownElr: [],
  }))
  return { name: 't', id, partitions }
}
