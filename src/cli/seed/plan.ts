// Works out what `samsa seed` would delete, and which of the seed's records would not stay.
import { pushAll } from '../../../base/arrays.ts'
import { ZERO_UUID } from '../../../base/uuid.ts'
import {
  currentRetention,
  declaredRetention,
  rejectExpiredRecords,
} from '../../addons/seed/retention.ts'
import type { Seed, SeedTopic } from '../../addons/seed/seed.ts'
import { type Client, EARLIEST, LATEST } from '../../client/index.ts'
import { finishAll, topicBatches } from '../../client/admin/topic-batches.ts'
import { TopicRequests } from '../../client/admin/topic-requests.ts'
import { fetchMetadata } from '../../client/admin/retries.ts'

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
  const all = new Map((await fetchMetadata(client, null)).topics.map((each) => [each.name, each]))
  const requests = new TopicRequests(client)
  const describe = async (topic: SeedTopic): Promise<ExistingTopic> => {
    const found = all.get(topic.name)!
    const sum = async (time: number): Promise<number> =>
      (await requests.offsets(topic.name, time)).reduce((total, offset) => total + offset, 0)
    const start = await sum(EARLIEST)
    const end = await sum(LATEST)
    const topicId = found.topicId === ZERO_UUID ? undefined : found.topicId
    const { length: partitions } = found.partitions
    return { topic, topicId, partitions, records: end - start, isUnused: end === 0 }
  }
  const known = seed.topics.filter(({ name }) => all.has(name))
  const existing: ExistingTopic[] = []
  for (const batch of topicBatches(known, (topic) => topic))
    pushAll(existing, await finishAll(batch.map(describe)))
  return existing
}

/**
 * Rejects with StartFailure if retention would at once delete a partition's records. `kept` has
 * the topics that are not recreated.
 */
export async function checkRetention(
  client: Client,
  seed: Seed,
  { broker, kept }: { readonly broker: BrokerConfig; readonly kept: readonly ExistingTopic[] },
): Promise<void> {
  if (broker.get('samsa.record.age') === 'arrival') return
  const nowMs = client.clock.now()
  const requests = new TopicRequests(client)
  const keptByTopic = new Map(kept.map((each) => [each.topic, each]))
  const check = async (topic: SeedTopic): Promise<void> => {
    const existing = keptByTopic.get(topic)
    if (topic.data === undefined || existing?.isUnused === false) return
    const { config: current, isChosen } =
      existing === undefined ? declaredRetention(topic) : await currentRetention(requests, topic)
    // An unused topic gets the seed's settings and partitions.
    const config = new Map([...current, ...topic.config])
    // Seeding turns off a retention time that is only the broker's default.
    if (!isChosen) return
    const policy = config.get('cleanup.policy') ?? broker.get('log.cleanup.policy') ?? 'delete'
    const retentionMs = Number(config.get('retention.ms') ?? defaultRetentionMs(broker))
    if (!policy.includes('delete') || retentionMs < 0) return
    const partitions = Math.max(existing?.partitions ?? 0, topic.partitions)
    rejectExpiredRecords({ ...topic, partitions }, retentionMs, nowMs)
  }
  for (const batch of topicBatches(seed.topics, (topic) => topic)) await finishAll(batch.map(check))
}

/** Kafka's default is seven days. */
function defaultRetentionMs(broker: BrokerConfig): number {
  const [ms, minutes, hours] = ['ms', 'minutes', 'hours'].map((unit) =>
    broker.get(`log.retention.${unit}`),
  )
  return ms ? Number(ms) : minutes ? Number(minutes) * 60_000 : Number(hours ?? 168) * 3_600_000
}
