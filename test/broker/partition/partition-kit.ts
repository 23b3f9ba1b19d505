// A default topic, partition and settings, for tests that do not depend on their values.
import { Codecs } from '../../../protocol/records/compression/codecs.ts'
import type { TopicImage } from '../../../src/broker/controller/image.ts'
import {
  Partition,
  type PartitionOptions,
  type ReplicaRole,
} from '../../../src/broker/partition/partition.ts'
import type { PartitionSettings } from '../../../src/broker/partition/settings.ts'
import type { Log } from '../../../storage/log/log.ts'
import { COMPACTION, LIMITS, NOW, TOPIC_ID } from '../../storage/log/log-kit.ts'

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

/** Returns the role of node 1 in a partition with two in-sync replicas. */
export function roleOf(name: 'leader' | 'follower', leaderEpoch: number): ReplicaRole {
  const assignment = { replicas: [1, 2], isr: [1, 2], leaderEpoch, partitionEpoch: leaderEpoch }
  return { ownId: 1, leads: name === 'leader', assignment, now: 0 }
}

export function partitionOn(log: Log, options: Partial<PartitionOptions> = {}): Partition {
  return new Partition({ topic: 't', topicId: TOPIC_ID, index: 0 }, log, {
    leaderEpoch: options.role?.assignment.leaderEpoch ?? 0,
    settings: SETTINGS,
    codecs: new Codecs(),
    now: () => NOW,
    onError: (error) => {
      throw error
    },
    fenced: () => undefined,
    ...options,
  })
}
