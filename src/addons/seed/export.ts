// Reads topics, records, group offsets, schemas and ACLs from a cluster, and returns the files of a
// seed folder. The result depends neither on offsets nor on schema IDs, which seeding changes.
import { Codecs } from '../../../protocol/records/index.ts'
import { listGroups } from '../../client/admin.ts'
import type { Client } from '../../client/client.ts'
import {
  consume,
  type ConsumedRecord,
  EARLIEST,
  LAST_STABLE,
  LATEST,
  listOffsets,
} from '../../client/consume.ts'
import { KafkaError } from '../../client/errors.ts'
import { committedOffsets, type GroupOffsets } from '../../client/group-offsets.ts'
import { describeTopicConfigs } from '../../client/topic-configs.ts'
import { errors } from '../../../protocol/errors.ts'
import { validateTopicConfig } from '../../config/topic.ts'
import type { RegistryClient } from '../registry/serde/index.ts'
import { exportAcls } from './export-acls.ts'
import { ExportedFiles, tooLarge } from './export-files.ts'
import { raisedLimits } from './export-limits.ts'
import { recordLines } from './export-records.ts'
import { seedableRecords, warnOfOpenTransactions } from './export-omissions.ts'
import { SchemaExport } from './export-schemas.ts'
import { MARKER_GROUP } from './markers.ts'
import { MANIFEST, MAX_SEED_BYTES, MAX_SEED_RECORDS } from './seed.ts'

export interface ExportOptions {
  /** The names of the topics to export. */
  readonly topics: readonly string[]
  /** The number of records to export from the end of each partition. */
  readonly maxRecords: number
  readonly registry: RegistryClient | undefined
  readonly warn: (message: string) => void
  /** Called after each topic has been read. */
  readonly exported: (topic: ExportedTopic) => void
}

export interface ExportedTopic {
  readonly name: string
  readonly partitions: number
  readonly records: number
  /** Whether `maxRecords` left out older records. */
  readonly isTruncated: boolean
}

const DYNAMIC_TOPIC_CONFIG = 1
/** These topic settings are not exported, because they depend on the source cluster's brokers. */
const CLUSTER_KEYS =
  /^(min\.insync\.replicas|.*\.throttled\.replicas|remote\..*|local\.retention\..*)$/

/** Returns the text of each file by its relative path. seed.yaml comes last. */
export async function exportSeed(
  client: Client,
  options: ExportOptions,
): Promise<ReadonlyMap<string, string>> {
  const files = new ExportedFiles()
  const schemas = options.registry && (await SchemaExport.open(options.registry, options.warn))
  // Read the offsets before the records, so that no offset is after the end of the export.
  const committed = await groupOffsetsOf(client, options.warn)
  const topics = new Map<string, object>()
  const groups = new Map<string, { readonly offsets: Map<string, Map<number, number>> }>()
  const withoutSubject: (readonly [topic: string, part: 'key' | 'value'])[] = []
  let total = 0
  for (const name of options.topics.toSorted()) {
    const config = await configOf(client, name, options.warn)
    const { parts: read, isTruncated } = await newestRecords(client, name, options)
    const parts = seedableRecords(name, config, read, options.warn)
    const records = parts.flat()
    total += records.length
    if (total > MAX_SEED_RECORDS) throw tooLarge(`${MAX_SEED_RECORDS} records`)
    for (const [key, value] of raisedLimits(config, records, client.clock.now())) {
      options.warn(
        `Setting ${key}=${value} for topic ${name} in the seed, because the topic would ` +
          'otherwise reject some of its exported records.',
      )
      config.set(key, value)
    }
    for (const part of ['key', 'value'] as const) {
      if (!(await schemas?.includeIfExists(`${name}-${part}`))) withoutSubject.push([name, part])
    }
    const lines = await recordLines(name, records, schemas, options.warn)
    topics.set(name, {
      partitions: parts.length,
      ...(config.size > 0 && { config: sortedByKey(config) }),
      ...(lines.length > 0 && { records: files.addLines(name, lines) }),
    })
    for (const [group, offsets] of committed) {
      const translated = translate(offsets.get(name), parts)
      if (translated.size === 0) continue
      if (!groups.has(group)) groups.set(group, { offsets: new Map() })
      groups.get(group)!.offsets.set(name, translated)
    }
    options.exported({ name, partitions: parts.length, records: records.length, isTruncated })
  }
  // A topic's soft-deleted subject may have been added to the export later, because a record or a
  // schema reference needed it. Seeding must not use that subject to encode the records that were
  // exported without it.
  for (const [name, part] of withoutSubject) {
    if (schemas?.has(`${name}-${part}`))
      topics.set(name, { ...topics.get(name), [`${part}Schema`]: null })
  }
  const subjects = await schemas?.write(files)
  const acls = await exportAcls(client, { topic: [...topics.keys()], group: [...groups.keys()] })
  const { stringify } = await import('./bundled-yaml.ts')
  const manifest = {
    topics,
    ...(subjects?.size && { schemas: subjects }),
    ...(groups.size > 0 && { groups: sortedByKey(groups) }),
    ...(acls.length > 0 && { acls }),
  }
  const text = stringify(manifest, { lineWidth: 0, aliasDuplicateObjects: false })
  return new Map([...files.texts, [MANIFEST, text]])
}

function sortedByKey<Value>(map: ReadonlyMap<string, Value>): Map<string, Value> {
  return new Map([...map].sort(([a], [b]) => (a < b ? -1 : 1)))
}

async function groupOffsetsOf(
  client: Client,
  warn: ExportOptions['warn'],
): Promise<Map<string, GroupOffsets>> {
  const found = new Map<string, GroupOffsets>()
  for (const { groupId, protocolType } of await listGroups(client)) {
    if (groupId === MARKER_GROUP || groupId === '') continue
    if (protocolType === 'share')
      warn(`Skipping share group ${groupId}: seeds do not support share groups.`)
    else found.set(groupId, await committedOffsets(client, groupId))
  }
  return found
}

/**
 * Converts committed offsets to offsets in the seeded topic. Seeded offsets count from 0, so each
 * new offset is the number of exported records before the committed offset.
 */
function translate(
  offsets: ReadonlyMap<number, number> | undefined,
  parts: readonly (readonly ConsumedRecord[])[],
): Map<number, number> {
  const translated = new Map<number, number>()
  for (const [partition, records] of parts.entries()) {
    const committed = offsets?.get(partition) ?? -1
    if (committed < 0) continue
    translated.set(partition, records.findLastIndex(({ offset }) => offset < committed) + 1)
  }
  return translated
}

async function configOf(
  client: Client,
  topic: string,
  warn: ExportOptions['warn'],
): Promise<Map<string, string | number>> {
  const { errorCode, configs } = (await describeTopicConfigs(client, [topic]))[0]!
  if (errorCode === errors.TOPIC_AUTHORIZATION_FAILED) {
    warn(`Skipping the configuration of ${topic}: the DescribeConfigs permission is missing.`)
  } else if (errorCode !== errors.NONE) throw new KafkaError(errorCode, `describe topic ${topic}`)
  const config = new Map<string, string | number>()
  for (const { name, value, configSource } of configs) {
    if (configSource !== DYNAMIC_TOPIC_CONFIG || value === null || CLUSTER_KEYS.test(name)) continue
    if (validateTopicConfig(name, value) !== undefined) {
      warn(`Skipping ${name} of topic ${topic}: Samsa does not support this setting.`)
    } else config.set(name, String(Number(value)) === value ? Number(value) : value)
  }
  return config
}

/** Returns the newest `max` committed records of each partition. */
async function newestRecords(
  client: Client,
  topic: string,
  { maxRecords: max, warn }: ExportOptions,
): Promise<{ readonly parts: ConsumedRecord[][]; readonly isTruncated: boolean }> {
  const partitions = (await client.topic(topic)).partitions.map((_, partition) => partition)
  const starts = await listOffsets(client, topic, partitions, EARLIEST)
  const latest = await listOffsets(client, topic, partitions, LATEST)
  const ends = await listOffsets(client, topic, partitions, LAST_STABLE)
  warnOfOpenTransactions(topic, latest, ends, warn)
  const options = { codecs: new Codecs(), committed: true, reset: () => 'earliest' as const }
  const parts: ConsumedRecord[][] = []
  let [isTruncated, bytes] = [false, 0]
  for (const partition of partitions) {
    let kept: ConsumedRecord[] = []
    let end = ends.get(partition)!
    // Compaction and transactions leave gaps, so read backwards in growing windows. One record
    // more than `max` shows that the export is truncated.
    for (let size = max + 1; kept.length <= max && end > starts.get(partition)!; size *= 2) {
      const start = Math.max(starts.get(partition)!, end - size)
      const window: ConsumedRecord[] = []
      const from = new Map([[partition, start]])
      for await (const records of consume(client, topic, {
        ...options,
        from,
        partitions: [partition],
      })) {
        for (const record of records.filter(({ offset }) => offset < end)) {
          window.push(record)
          bytes += (record.key?.length ?? 0) + (record.value?.length ?? 0)
        }
        if (bytes > MAX_SEED_BYTES) throw tooLarge(`${MAX_SEED_BYTES >> 20} MiB`)
        if ((records.at(-1)?.offset ?? -1) >= end - 1) break
      }
      kept = [...window, ...kept]
      end = start
    }
    isTruncated ||= kept.length > max
    parts.push(kept.slice(Math.max(0, kept.length - max)))
  }
  return { parts, isTruncated }
}
