// Creates a broker's group coordinator from its configuration.
import type { Clock } from '../../../base/clock.ts'
import type { Deadlines } from '../../../base/deadlines.ts'
import type { Random } from '../../../base/random.ts'
import type { Codecs } from '../../../protocol/records/compression/codecs.ts'
import type { ConfigLayers } from '../../config/layers.ts'
import type { BrokerConfig } from '../../config/load.ts'
import type { MetadataImage } from '../controller/image.ts'
import { GroupCoordinatorService } from '../coordinator/group-coordinator-service.ts'
import { GROUP_METADATA_TOPIC } from '../handlers/internal-topics.ts'
import { currentGroupSettings } from './group-settings.ts'

export interface GroupDeps {
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly random: Random
  readonly codecs: Codecs
  readonly config: BrokerConfig
  image(): MetadataImage
  layers(): ConfigLayers
  /** Called when a shard has failed and resigned. */
  failed(partition: number, error: unknown): void
  unexpected(error: unknown): void
}

/**
 * The maximum number of pending requests per shard, including waiting JoinGroup and SyncGroup
 * requests.
 */
const MAX_REQUESTS_PER_SHARD = 10_000

export function groupCoordinator(deps: GroupDeps): GroupCoordinatorService {
  const { clock, deadlines, random, codecs, config } = deps
  return new GroupCoordinatorService({
    clock,
    deadlines,
    random,
    codecs,
    decompressedMaxBytes: config.get('samsa.decompressed.max.bytes'),
    settings: currentGroupSettings(deps),
    cluster: () => deps.image(),
    partitionCount: () =>
      deps.image().topicsByName.get(GROUP_METADATA_TOPIC)?.partitions.length ??
      config.get('offsets.topic.num.partitions'),
    maxOpenRequestsPerShard: MAX_REQUESTS_PER_SHARD,
    commitTimeoutMs: config.get('offsets.commit.timeout.ms'),
    unexpected: (error) => deps.unexpected(error),
    failed: (partition, error) => deps.failed(partition, error),
  })
}
