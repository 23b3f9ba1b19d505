// Creates a broker's group coordinator from its configuration.
import type { Clock } from '../../../base/clock.ts'
import type { Deadlines } from '../../../base/deadlines.ts'
import type { Random } from '../../../base/random.ts'
import type { Codecs } from '../../../protocol/records/compression/codecs.ts'
import type { ConfigLayers } from '../../config/layers.ts'
import type { BrokerConfig } from '../../config/load.ts'
import type { MetadataImage } from '../controller/image.ts'
import { GroupCoordinatorService } from '../coordinator/group-coordinator-service.ts'
import { GROUP_METADATA_TOPIC } from '../handlers/metadata/internal-topics.ts'
import { currentGroupSettings } from './group-settings.ts'
import type { Telemetry } from '../../telemetry/telemetry.ts'
import type { MemberLoss, ProcessLookup } from '../coordinator/group/shard-state.ts'
import type { ReplicaManager } from '../partition/replica-manager.ts'
import type { BrokerEventListener } from '../../telemetry/broker-event.ts'

export interface GroupDeps {
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly random: Random
  readonly codecs: Codecs
  readonly config: BrokerConfig
  readonly telemetry: Telemetry | undefined
  readonly partitions: Pick<ReplicaManager, 'get'>
  readonly processOf?: ProcessLookup
  readonly onEvent: BrokerEventListener | undefined
  note(level: 'info', line: string): void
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
    processOf: deps.processOf,
    onEvent: deps.onEvent,
    note: (text) => deps.note('info', text),
    cluster: () => deps.image(),
    partitionCount: () =>
      deps.image().topicsByName.get(GROUP_METADATA_TOPIC)?.partitions.length ??
      config.get('offsets.topic.num.partitions'),
    maxOpenRequestsPerShard: MAX_REQUESTS_PER_SHARD,
    commitTimeoutMs: config.get('offsets.commit.timeout.ms'),
    memberLost: (loss) => recordLoss(deps, loss),
    unexpected: (error) => deps.unexpected(error),
    failed: (partition, error) => deps.failed(partition, error),
  })
}

const MAX_RECORDED_POSITIONS = 3
const MAX_RECORDED_ID_LENGTH = 500

function recordLoss(
  { telemetry, partitions }: GroupDeps,
  { positions, ...loss }: MemberLoss,
): void {
  const idLength = Math.max(loss.group.length, loss.clientId.length)
  if (telemetry === undefined || idLength > MAX_RECORDED_ID_LENGTH) return
  const unfinished = positions
    .map((position) => ({
      ...position,
      endOffset: partitions.get(position.topic, position.partition)?.highWatermark ?? 0,
    }))
    .filter(({ committedOffset, endOffset }) => (committedOffset ?? 0) < endOffset)
  telemetry.lostMembers.add({ ...loss, unfinished: unfinished.slice(0, MAX_RECORDED_POSITIONS) })
}
