// Works out what `samsa seed` would delete, and which of the seed's records would not stay.
import { ZERO_UUID } from '../../../base/uuid.ts'
import {
  currentRetention,
  declaredRetention,
  rejectExpiredRecords,
} from '../../addons/seed/retention.ts'
import type { Seed, SeedTopic } from '../../addons/seed/seed.ts'
import { type Client, EARLIEST, LATEST, listOffsets } from '../../client/index.ts'

type BrokerConfig = ReadonlyMap<string, string | null>

export interface ExistingTopic {
  readonly topic: SeedTopic
  /** Undefined if the broker is too old to have topic IDs. */
  readonly topicId: string | undefined
  readonly partitions: number
  /** An upper bound, because offsets also count transaction markers and compacted records. */
  readonly records: number
  readonly isUnused: boolean
}

/** Returns the seed's topics that the cluster already has. */
export async function existingTopics(client: Client, seed: Seed): Promise<ExistingTopic[]> {
  const all = new Map((await client.metadata(null)).topics.map((each) => [each.name, each]))
  const existing: ExistingTopic[] = []
  for (const topic of seed.topics) {
    const found = all.get(topic.name)
    if (found === undefined) continue
    const indexes = found.partitions.map((_, partition) => partition)
    const sum = async (time: number): Promise<number> => {
      const offsets = await listOffsets(client, topic.name, indexes, time)
      return [...offsets.values()].reduce((total, offset) => total + offset, 0)
    }
    const start = await sum(EARLIEST)
    const end = await sum(LATEST)
    const topicId = found.topicId === ZERO_UUID ? undefined : found.topicId
    const { length: partitions } = indexes
    existing.push({ topic, topicId, partitions, records: end - start, isUnused: end === 0 })
  }
  return existing
}

/**
 * Rejects with StartFailure if retention would at once delete a partition's records. `kept` has
 * the topics that keep their configuration.
 */
export async function checkRetention(
  client: Client,
  seed: Seed,
  { broker, kept }: { readonly broker: BrokerConfig; readonly kept: readonly ExistingTopic[] },
): Promise<void> {
  if (broker.get('samsa.record.age') === 'arrival') return
  const nowMs = client.clock.now()
  for (const topic of seed.topics) {
    const existing = kept.find((each) => each.topic === topic)
    if (topic.data === undefined || existing?.isUnused === false) continue
    const { config, isChosen } =
      existing === undefined ? declaredRetention(topic) : await currentRetention(client, topic)
    // Seeding turns off a retention time that is only the broker's default.
    if (!isChosen) continue
    const policy = config.get('cleanup.policy') ?? broker.get('log.cleanup.policy') ?? 'delete'
    const retentionMs = Number(config.get('retention.ms') ?? defaultRetentionMs(broker))
    if (!policy.includes('delete') || retentionMs < 0) continue
    const partitions = existing?.partitions ?? topic.partitions
    rejectExpiredRecords({ ...topic, partitions }, retentionMs, nowMs)
  }
}

/** Kafka's default is seven days. */
function defaultRetentionMs(broker: BrokerConfig): number {
  const [ms, minutes, hours] = ['ms', 'minutes', 'hours'].map((unit) =>
    broker.get(`log.retention.${unit}`),
  )
  return ms ? Number(ms) : minutes ? Number(minutes) * 60_000 : Number(hours ?? 168) * 3_600_000
}
