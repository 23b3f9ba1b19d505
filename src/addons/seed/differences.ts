// Compares a topic that already exists with its declaration in a seed folder.
import { plural } from '../../../base/number-text.ts'
import type { TopicRequests } from '../../client/admin/topic-requests.ts'
import { outlineOf } from './partitioning.ts'
import { hasLostRecords } from './retention.ts'
import type { SeedTopic } from './seed.ts'
import type { Provenance } from './topic-writer.ts'

export interface Setting {
  readonly key: string
  readonly actual: string
  readonly wanted: string
}

/** The stored fingerprint covers all inputs together, so it does not tell which one has changed. */
const CHANGED_INPUTS = {
  none: 'its record files or their options have changed',
  some: 'its record files, their options or the schema of its generated records have changed',
  all: 'its records were generated from another schema, or with other options',
}

/** Returns the settings of the seed that the topic lacks. */
export async function differingSettings(
  requests: TopicRequests,
  { name, config }: SeedTopic,
): Promise<Setting[]> {
  if (config.size === 0) return []
  const described = await requests.describeConfigs(name, [...config.keys()])
  const values = new Map(described.configs.map((each) => [each.name, each.value ?? '']))
  return [...config]
    .map(([key, wanted]) => ({ key, wanted, actual: values.get(key) ?? wanted }))
    .filter(({ actual, wanted }) => normalizeValue(actual) !== normalizeValue(wanted))
}

/** Returns clauses that say why a topic which has had records lacks those of the seed. */
export async function recordDifferences(
  requests: TopicRequests,
  topic: SeedTopic,
  { origin, counts }: Provenance,
  partitions: number,
): Promise<string[]> {
  const outline = outlineOf(topic)
  if (outline === undefined)
    return origin === 'another seed' ? ['it has the records of an earlier seed'] : []
  if (origin === 'a client') return ["it had other records, so the seed's were not written"]
  const hasLost = await hasLostRecords(requests, topic)
  const written = counts?.length ?? partitions
  const isMisplaced = written !== partitions && written !== topic.partitions
  return [
    ...(isMisplaced
      ? [`the seed's records were written when it had ${plural(written, 'partition')}`]
      : []),
    ...(origin === 'another seed' ? [CHANGED_INPUTS[outline.generated]] : []),
    ...(hasLost ? ['retention or a client has deleted its oldest records'] : []),
  ]
}

/** Returns the same text for all spellings of a configuration value. */
function normalizeValue(value: string): string {
  const items = value.split(',').map((item) => item.trim().toLowerCase())
  return items
    .map((item) => (item === '' || Number.isNaN(Number(item)) ? item : Number(item)))
    .sort((a, b) => String(a).localeCompare(String(b)))
    .join()
}
