// Reads topics, records, group offsets, schemas and ACLs from a cluster, and writes the files of a
// seed folder. Each topic with records names its source, which copied-partitions.ts needs.
import { binarySearch } from '../../../base/arrays.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { CONFIG_SOURCE } from '../../../protocol/codes.ts'
import type { Client } from '../../client/client.ts'
import type { ConsumedRecord } from '../../client/readers/consume.ts'
import { hasCode, KafkaError } from '../../client/errors.ts'
import { committedOffsets, type GroupOffsets } from '../../client/admin/group-offsets.ts'
import type { DescribedConfigs } from '../../client/admin/configs.ts'
import type { RangeReader } from '../../client/readers/range-reader.ts'
import { KeyPlacement, NO_HASH_FITS } from '../record-files/key-placement.ts'
import { finishAll, topicBatches } from '../../client/admin/topic-batches.ts'
import { TopicRequests } from '../../client/admin/topic-requests.ts'
import { errors } from '../../../protocol/errors.ts'
import { validateTopicConfig } from '../../config/topic.ts'
import type { RegistryClient } from '../registry/serde/index.ts'
import type { Part } from '../registry/serde/schema-choice.ts'
import { SchemaEvidence } from '../registry/serde/schema-evidence.ts'
import { listGroups } from '../../client/admin/groups.ts'
import { exportAcls } from './export-acls.ts'
import { type AppendToFile, ExportedFiles } from './export-files.ts'
import { raisedLimits } from './export-limits.ts'
import { type ExportRange, nextRanges, readerOf, recordsIn } from './export-ranges.ts'
import { guessLongs, recordLines } from './export-records.ts'
import { checkSize, warnOfKeyless } from './export-omissions.ts'
import { SchemaExport } from './export-schemas.ts'
import { MARKER_GROUP } from './markers.ts'
import { MANIFEST } from './seed.ts'
import { fetchMetadata } from '../../client/admin/retries.ts'

export interface ExportOptions {
  /** The names of the topics to export. */
  readonly topics: readonly string[]
  /** The number of records to export from the end of each partition, or Infinity. */
  readonly maxRecords: number
  readonly registry: RegistryClient | undefined
  /** Whether records may keep schema IDs without their schemas. */
  readonly isRaw?: boolean
  /** Whether the user has named the registry. Otherwise `--raw` turns it off. */
  readonly isRegistryNamed?: boolean
  readonly append: AppendToFile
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

/** These topic settings are not exported, because they depend on the source cluster's brokers. */
const CLUSTER_KEYS =
  /^(min\.insync\.replicas|.*\.throttled\.replicas|remote\..*|local\.retention\..*)$/

/** Writes the records as they are read. seed.yaml comes last. */
export async function exportSeed(client: Client, options: ExportOptions): Promise<void> {
  const files = new ExportedFiles(options.append)
  const schemas = options.registry && (await SchemaExport.open(options.registry, options.warn))
  // Read the offsets before the records, so that no offset is after the end of the export.
  const committed = await groupOffsetsOf(client, options.warn)
  const { clusterId: cluster } = await fetchMetadata(client, [])
  const topics = new Map<string, object>()
  const groups = new Map<string, { readonly offsets: Map<string, Map<number, number>> }>()
  const withoutSubject: (readonly [topic: string, part: 'key' | 'value'])[] = []
  for await (const { name, described, ranges, reader } of sourcesOf(client, options)) {
    const config = configOf(described, options.warn)
    const hasSubject = { key: false, value: false }
    for (const part of ['key', 'value'] as const) {
      hasSubject[part] = (await schemas?.includeIfExists(`${name}-${part}`)) ?? false
      if (!hasSubject[part]) withoutSubject.push([name, part])
    }
    const positions = ranges.map((range) => positionsIn(range, committed))
    const placement = new KeyPlacement()
    const topic = { name, config, ranges, reader, hasSubject, positions, placement }
    const records = await writeRecords(topic, { ...options, client, files, schemas })
    const partitioner = placement.hashFor(ranges.length) ?? 'murmur2'
    const source = { ...(cluster !== null && { cluster }), partitions: ranges.length }
    topics.set(name, {
      partitions: ranges.length,
      ...(partitioner !== 'murmur2' && { partitioner }),
      ...(config.size > 0 && { config: sortedByKey(config) }),
      ...(records > 0 && { source, records: files.pathsOf(name) }),
    })
    for (const { group, partition, seeded } of positions.flat()) {
      if (!groups.has(group)) groups.set(group, { offsets: new Map() })
      const { offsets } = groups.get(group)!
      offsets.set(name, (offsets.get(name) ?? new Map<number, number>()).set(partition, seeded))
    }
    const isTruncated = ranges.some((range) => range.isTruncated)
    options.exported({ name, partitions: ranges.length, records, isTruncated })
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
  options.append(MANIFEST, text)
}

interface Source extends Pick<SourceTopic, 'name' | 'ranges' | 'reader'> {
  readonly described: DescribedConfigs
}

/** Yields the topics in the order of their names. It looks them up one batch at a time. */
async function* sourcesOf(client: Client, options: ExportOptions): AsyncGenerator<Source, void> {
  const requests = new TopicRequests(client)
  const sizeOf = (name: string) => ({
    name,
    partitions: client.cachedTopic(name)?.partitions.length ?? 1,
  })
  const describe = async (name: string) => {
    const described = await requests.describeConfigs(name)
    const { errorCode } = described
    if (errorCode === errors.NONE || errorCode === errors.TOPIC_AUTHORIZATION_FAILED)
      return described
    throw new KafkaError(errorCode, `describe topic ${name}`)
  }
  for (const names of topicBatches(options.topics.toSorted(), sizeOf)) {
    const described = await finishAll(names.map(describe))
    for (let at = 0; at < names.length;) {
      const next = await nextRanges(requests, names.slice(at), options)
      const reader = readerOf(client, next.flat())
      for (const ranges of next) {
        yield { name: names[at]!, described: described[at]!, ranges, reader }
        at++
      }
    }
  }
}

interface SourceTopic {
  readonly name: string
  readonly config: Map<string, string | number>
  readonly ranges: readonly ExportRange[]
  readonly reader: RangeReader
  readonly hasSubject: Readonly<Record<'key' | 'value', boolean>>
  /** The groups' positions in each partition. */
  readonly positions: readonly (readonly GroupPosition[])[]
  readonly placement: KeyPlacement
}

interface RunningExport extends Pick<ExportOptions, 'warn' | 'isRaw' | 'isRegistryNamed'> {
  readonly client: Client
  readonly files: ExportedFiles
  readonly schemas: SchemaExport | undefined
}

/** Returns the number of records. Updates `config`, `positions` and `placement` to match them. */
async function writeRecords(
  source: SourceTopic,
  { client, files, schemas, warn, isRaw, isRegistryNamed }: RunningExport,
): Promise<number> {
  const { name, config, ranges, reader, hasSubject, positions, placement } = source
  const needsKey = String(config.get('cleanup.policy') ?? '').includes('compact')
  const raised = new Set<string>()
  const guesses: { key?: Promise<boolean>; value?: Promise<boolean> } = {}
  const readAll = () => ranges.map((range) => recordsIn(client, range))
  const hasLongs = (part: 'key' | 'value') =>
    (guesses[part] ??= guessLongs(name, part, readAll(), schemas!))
  let count = 0
  let keyless = 0
  const undecoded = new SchemaEvidence(name)
  const firstUndecoded: { [Name in Part]?: string } = {}
  const topic = { name, hasSubject, undecoded, firstUndecoded, withSchema: new Set<Part>() }
  for (const range of ranges) {
    for await (const read of reader.read(range)) {
      for (const record of read) checkSize(name, record)
      const records = read.filter(({ key }) => key !== null || !needsKey)
      for (const [key, value] of raisedLimits(config, records, client.clock.now())) {
        config.set(key, value)
        raised.add(key)
      }
      files.addLines(name, await recordLines(topic, records, schemas, hasLongs))
      advance(positions[range.partition]!, records)
      for (const { key } of records)
        if (key !== null) placement.add(key, range.partition, ranges.length)
      count += records.length
      keyless += read.length - records.length
    }
  }
  warnOfKeyless(name, keyless, warn)
  if (topic.withSchema.has('key')) warnOfMoves(source, warn)
  for (const key of raised) {
    warn(
      `Setting ${key}=${config.get(key)} for topic ${name} in the seed, because the topic would ` +
        'otherwise reject some of its exported records.',
    )
  }
  if (undecoded.part === undefined || isRaw) return count
  const first = firstUndecoded[undecoded.part]
  const rawExport = `run samsa export with --raw${isRegistryNamed ? '' : ' --schema-registry URL'}`
  throw new StartFailure(
    schemas === undefined
      ? `Nothing was exported, because the ${undecoded.part}s of topic ${name} have schema IDs. ` +
          'Run samsa export with --schema-registry URL to include the schemas, or with --raw.'
      : `Nothing was exported, because the registry cannot decode some ${undecoded.part}s of topic ` +
          `${name}, whose schema IDs could mean other schemas after seeding.` +
          `${first === undefined ? '' : ` The first is ${first}.`} To export those records as ` +
          `bytes, and the others with their schemas, ${rawExport}. If the topic's producers ` +
          'use another registry, export with that one.',
  )
}

/** Keys move to other partitions if the seed's registry gives their schema another ID. */
function warnOfMoves(
  { name, ranges, positions, placement }: SourceTopic,
  warn: ExportOptions['warn'],
): void {
  const moves = `The keys of ${name} move to other partitions if seeding changes their schema ID.`
  if (placement.hashFor(ranges.length) === undefined) {
    warn(
      `${moves} ${NO_HASH_FITS}. So that the seed loads, set the topic's partitioner in ` +
        `${MANIFEST} to the hash that your producers use.`,
    )
  }
  const crossed = crossedGroups(positions.flat())
  if (crossed.length === 0) return
  warn(
    `${moves} The groups ${crossed.join(', ')} may then read some records again, because they ` +
      'lag in different partitions. They skip none.',
  )
}

/** Returns the groups that are both ahead of another one and behind it. */
function crossedGroups(positions: readonly GroupPosition[]): string[] {
  const groups = Array.from(
    Map.groupBy(positions, ({ group }) => group),
    ([name, own]) => ({ name, offsets: new Map(own.map((one) => [one.partition, one.seeded])) }),
  )
  type Group = (typeof groups)[number]
  const isAhead = (one: Group, other: Group): boolean =>
    [...one.offsets].some(([partition, offset]) => offset > (other.offsets.get(partition) ?? 0))
  return groups
    .filter((one) => groups.some((other) => isAhead(one, other) && isAhead(other, one)))
    .map(({ name }) => name)
    .toSorted()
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
    else {
      try {
        found.set(groupId, await committedOffsets(client, groupId))
      } catch (error) {
        if (!hasCode(error, errors.GROUP_AUTHORIZATION_FAILED)) throw error
        warn(`Skipping group ${groupId}: the Describe permission is missing.`)
      }
    }
  }
  return found
}

interface GroupPosition {
  readonly group: string
  readonly partition: number
  readonly committed: number
  /** The offset in the seeded topic: the number of exported records before `committed`. */
  seeded: number
}

function positionsIn(
  { topic, partition }: ExportRange,
  groups: ReadonlyMap<string, GroupOffsets>,
): GroupPosition[] {
  return [...groups].flatMap(([group, offsets]) => {
    const committed = offsets.get(topic)?.get(partition) ?? -1
    return committed < 0 ? [] : [{ group, partition, committed, seeded: 0 }]
  })
}

function advance(positions: readonly GroupPosition[], records: readonly ConsumedRecord[]): void {
  for (const position of positions) {
    position.seeded += binarySearch(records.length, (i) => records[i]!.offset < position.committed)
  }
}

function configOf(
  { resourceName: topic, errorCode, configs }: DescribedConfigs,
  warn: ExportOptions['warn'],
): Map<string, string | number> {
  if (errorCode === errors.TOPIC_AUTHORIZATION_FAILED)
    warn(`Skipping the configuration of ${topic}: the DescribeConfigs permission is missing.`)
  const config = new Map<string, string | number>()
  for (const { name, value, configSource } of configs) {
    if (configSource !== CONFIG_SOURCE.topic || value === null || CLUSTER_KEYS.test(name)) continue
    if (validateTopicConfig(name, value) !== undefined) {
      warn(`Skipping ${name} of topic ${topic}: Samsa does not support this setting.`)
    } else config.set(name, String(Number(value)) === value ? Number(value) : value)
  }
  return config
}
