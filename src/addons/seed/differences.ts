// Warns if a topic that already exists differs from its declaration in a seed folder.
import type { Logger } from '../../../base/logger.ts'
import type { TopicRequests } from '../../client/admin/topic-requests.ts'
import { hasLostRecords } from './retention.ts'
import { reloadAdvice, type SeedTopic } from './seed.ts'
import { hasOtherSeedRecords } from './topic-writer.ts'

const SIZE_KEY = 'max.message.bytes'

/** `isKept` means that the topic already had records, so that the seed's were not written. */
export async function warnOfDifferences(
  requests: TopicRequests,
  topic: SeedTopic,
  { isKept, log }: { readonly isKept: boolean; readonly log: Logger },
): Promise<void> {
  const { name, config, folder } = topic
  if (folder === undefined || (config.size === 0 && !isKept)) return
  const described = await requests.describeConfigs(name, [SIZE_KEY, ...config.keys()])
  const actual = new Map(described.configs.map((each) => [each.name, each.value ?? '']))
  const differences = [...config]
    .filter(
      ([key, value]) =>
        actual.has(key) && normalizeValue(actual.get(key)!) !== normalizeValue(value),
    )
    .map(([key, value]) => `${key} is ${actual.get(key)} instead of ${value}`)
  if (isKept && (await hasOtherSeedRecords(requests, topic, Number(actual.get(SIZE_KEY))))) {
    differences.push('its record files or their options have changed')
  }
  if (isKept && (await hasLostRecords(requests, topic))) {
    differences.push('retention or a client has deleted its oldest records')
  }
  if (differences.length === 0) return
  log.warn(
    `Topic ${name} differs from the seed: ${differences.join('; ')}. ` +
      reloadAdvice(requests.client.target, topic),
  )
}

/** Returns the same text for all spellings of a configuration value. */
function normalizeValue(value: string): string {
  const items = value.split(',').map((item) => item.trim().toLowerCase())
  return items
    .map((item) => (item === '' || Number.isNaN(Number(item)) ? item : Number(item)))
    .sort((a, b) => String(a).localeCompare(String(b)))
    .join()
}
