// Reads and validates a whole seed folder. Nothing is sent to a broker here.
import type { Clock } from '../../../base/clock.ts'
import { getOrCreate } from '../../../base/maps.ts'
import { printableLines } from '../../../base/printable.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { collisionKey, invalidTopicName } from '../../broker/controller/topic-name.ts'
import { PARTITIONERS } from '../../client/partitioner.ts'
import { topicKey } from '../../config/keys/index.ts'
import { type ConfigLayers, staticLayers } from '../../config/layers.ts'
import { loadConfig } from '../../config/load.ts'
import { rewrapFailure } from '../../../base/failure-kind.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import { validateTopicConfig, validateTopicConfigs } from '../../config/topic.ts'
import { PARTS, subjectOf } from '../registry/serde/schema-choice.ts'
import { readAcls, readUsers } from './access-fields.ts'
import { adoptAvroSchemas } from './avro-schemas.ts'
import { hasCopies } from './copied-partitions.ts'
import { CopiedSchemas } from './copied-schemas.ts'
import { type Field, parseYaml, suggestion } from './field.ts'
import { SeedFolder, textOfFile } from './folder.ts'
import { keySourcesOf } from './generated-source.ts'
import type { SeedInputs } from './inputs.ts'
import { fitsPartitions, splitByPartition } from './partitioning.ts'
import { RecordLoader, type TopicRules } from './record-loader.ts'
import { rejectSourceFields } from './record-source.ts'
import { SchemaCatalog } from './schema-catalog.ts'
import type { Seed, SeedOffsets, SeedTopic } from './seed.ts'

export interface LoadOptions {
  readonly fs: FileSystem
  readonly directory: string
  /** Record timestamps must not be too far before or after its time. */
  readonly clock: Clock
  /** Leaves out the records and the groups' offsets. Avro record files still add their schemas. */
  readonly isStructureOnly?: boolean
  /** Does the same for these topics, except those whose keys the others generate records from. */
  readonly skippedTopics?: ReadonlySet<string>
  /**
   * A seed that this one builds on. Its topics' layouts fill in what this seed leaves out, and this
   * seed's records can use its schemas. The result has only this seed's topics and schemas.
   */
  readonly base?: Pick<Seed, 'topics' | 'schemas'> | undefined
  /** If it is aborted while records are read, loading rejects with its reason. */
  readonly signal?: AbortSignal | undefined
  /** Returns the value of a broker configuration key, or undefined if it has its default. */
  readonly brokerSetting?: (name: string) => string | undefined
  /** Collects the files and broker settings on which the result depends. */
  readonly inputs?: SeedInputs
  /** Called for each problem that does not prevent loading. */
  readonly warn?: (message: string) => void
  /** Called periodically with a progress message while a large number of records is read. */
  readonly progress?: (message: string) => void
}

const SECTIONS = ['topics', 'schemas', 'groups', 'users', 'acls'] as const
/** As in Compose files, these sections only hold anchors for use elsewhere. */
const ANCHOR_SECTION = /^x-/
const TOPIC_FIELDS = [
  'partitions',
  'replicas',
  'partitioner',
  'config',
  'records',
  'keySchema',
  'valueSchema',
  'source',
] as const
/** The maximum number of partitions that the controller creates in one request. */
const MAX_PARTITIONS = 10_000
const MAX_REPLICAS = 32_767
const INTERNAL_TOPICS =
  /^__(consumer_offsets|transaction_state|share_group_state|cluster_metadata)$/

/**
 * Loads and validates a seed. Rejects with a StartFailure that names the file and, where they
 * apply, the line and the field.
 */
export async function loadSeed(options: LoadOptions): Promise<Seed> {
  const warn = (message: string): void => options.warn?.(printableLines(message))
  const brokerSetting = (name: string): string | undefined => {
    const value = options.brokerSetting?.(name)
    options.inputs?.addSetting(name, value)
    return value
  }
  try {
    return await readSeed({ ...options, warn, brokerSetting })
  } catch (error) {
    if (!(error instanceof StartFailure)) throw error
    // The message can quote the files, and test runners print it as it is.
    throw rewrapFailure(error, printableLines(error.message))
  }
}

async function readSeed(options: LoadOptions): Promise<Seed> {
  const folder = new SeedFolder(options.fs, options.directory, options)
  const manifest = folder.manifest()
  const root = await parseYaml(manifest.path, textOfFile(manifest))
  const sections = root.fields(SECTIONS, ANCHOR_SECTION)
  const users = readUsers(sections.users)
  const acls = readAcls(sections.acls)
  const like = options.brokerSetting?.('samsa.like')?.toString()
  const catalog = await SchemaCatalog.read(sections.schemas, folder, like, options.base?.schemas)
  const loader = new RecordLoader(folder, catalog, options)
  const defaults = staticLayers(loadConfig())
  const names = new Map<string, string>()
  const topics: SeedTopic[] = []
  const declared = sections.topics?.entries() ?? []
  const skipped = withoutKeySources(declared, options.skippedTopics)
  const readers = { folder, loader, catalog, defaults, options, skipped }
  for (const [name, field] of declared) {
    checkName(name, field, names)
    topics.push(await readTopic(name, field, readers))
  }
  const maxOffsets = new Map<SeedTopic, number[]>()
  const groups = options.isStructureOnly ? [] : (sections.groups?.entries() ?? [])
  const offsets = groups.flatMap(([group, field]) =>
    readOffsets(group, field, topics, { maxOffsets, skipped }),
  )
  const { schemas, compatibility } = catalog
  return { topics, schemas, compatibility, users, acls, offsets }
}

/** A topic takes keys only from earlier ones, so one pass from the end finds all sources. */
function withoutKeySources(declared: readonly [string, Field][], topics?: ReadonlySet<string>) {
  const skipped = new Set(topics)
  for (const [name, field] of skipped.size === 0 ? [] : declared.toReversed()) {
    if (skipped.has(name) || !field.isMap) continue
    for (const item of new Map(field.entries()).get('records')?.items() ?? [])
      for (const source of keySourcesOf(item)) skipped.delete(source)
  }
  return skipped
}

/** `names` collects the earlier topics by their collision key. */
function checkName(name: string, field: Field, names: Map<string, string>): void {
  const problem = invalidTopicName(name)
  if (problem !== undefined) field.fail(`Invalid topic name: ${problem}.`)
  if (INTERNAL_TOPICS.test(name)) field.fail('An internal topic cannot be seeded.')
  const key = collisionKey(name) ?? name
  const other = names.get(key)
  if (other !== undefined) {
    field.fail(
      `This topic name conflicts with the topic ${other}, because Kafka does not allow names ` +
        "that differ only in '.' and '_'.",
    )
  }
  names.set(key, name)
}

interface Readers {
  readonly folder: SeedFolder
  readonly loader: RecordLoader
  readonly catalog: SchemaCatalog
  /** The default broker configuration. */
  readonly defaults: ConfigLayers
  readonly options: LoadOptions
  readonly skipped: ReadonlySet<string>
}

async function readTopic(name: string, field: Field, readers: Readers): Promise<SeedTopic> {
  const { catalog, defaults, options } = readers
  const folder = options.directory
  const base = options.base?.topics.find((topic) => topic.name === name)
  if (!field.isMap && !field.isEmpty) {
    return {
      config: new Map(),
      ...base,
      name,
      folder,
      partitions: field.integer(1, MAX_PARTITIONS),
    }
  }
  rejectSourceFields(field)
  const fields = field.fields(TOPIC_FIELDS)
  const partitions = fields.partitions?.integer(1, MAX_PARTITIONS) ?? base?.partitions ?? 1
  const own = fields.config?.entries().map(([key, value]) => readSetting(key, value)) ?? []
  const config = new Map([...(base?.config ?? []), ...own])
  const conflict = own.length > 0 ? validateTopicConfigs(defaults, config) : undefined
  if (conflict !== undefined) fields.config!.fail(conflict)
  const setting = (key: string): string => {
    const { from = [], defaultValue } = topicKey(key)!
    const inherited = from[0] && options.brokerSetting?.(from[0].name)
    return config.get(key) ?? inherited ?? defaultValue!
  }
  // The topic's own message.timestamp.type and message.timestamp.before.max.ms take effect only
  // after its records have been written.
  const acceptsOld =
    config.has('message.timestamp.before.max.ms') ||
    (!config.has('message.timestamp.type') && setting('message.timestamp.type') === 'LogAppendTime')
  const valueSchema = catalog.topicDefault(fields.valueSchema, subjectOf(name, 'value'))
  const source = fields.source?.fields(['cluster', 'partitions'])
  const sourcePartitions = fields.source
    ?.required('partitions', source!.partitions)
    .integer(1, MAX_PARTITIONS)
  const rawParts = PARTS.filter((part) => fields[`${part}Schema`]?.isEmpty)
  const rules: TopicRules = {
    name,
    partitions,
    sourcePartitions,
    copiedSchemas: new CopiedSchemas(catalog, name, rawParts),
    isCompacted: setting('cleanup.policy').includes('compact'),
    maxBatchBytes: Number(setting('max.message.bytes')),
    maxFutureMs: Number(setting('message.timestamp.after.max.ms')),
    maxPastMs: acceptsOld ? Infinity : Number(setting('message.timestamp.before.max.ms')),
    keySchema: catalog.topicDefault(fields.keySchema, subjectOf(name, 'key')),
    valueSchema,
    freeSubject: (valueSchema ?? fields.valueSchema) ? undefined : subjectOf(name, 'value'),
  }
  return {
    name,
    folder,
    partitions,
    sourcePartitions,
    replicationFactor: fields.replicas?.integer(1, MAX_REPLICAS) ?? base?.replicationFactor,
    partitioner: fields.partitioner?.oneOf(PARTITIONERS) ?? base?.partitioner,
    config,
    data: await readRecords(fields.records?.items() ?? [], rules, readers),
  }
}

async function readRecords(items: readonly Field[], rules: TopicRules, readers: Readers) {
  const isSkipped = readers.options.isStructureOnly || readers.skipped.has(rules.name)
  if (rules.freeSubject !== undefined) await adoptAvroSchemas(items, rules.freeSubject, readers)
  return isSkipped ? undefined : readers.loader.read(items, rules)
}

function readSetting(key: string, field: Field): [string, string] {
  if (field.isEmpty) field.fail('The value is missing.')
  const value = field
    .items()
    .map((item) => item.text())
    .join(',')
  const problem = validateTopicConfig(key, value)
  return problem === undefined ? [key, value] : field.fail(problem)
}

/** `maxOffsets` keeps the results of `maxOffsetsOf` for the next group. */
function readOffsets(
  group: string,
  field: Field,
  topics: readonly SeedTopic[],
  { maxOffsets, skipped }: { maxOffsets: Map<SeedTopic, number[]> } & Pick<Readers, 'skipped'>,
): SeedOffsets[] {
  const { offsets } = field.fields(['offsets'])
  const entries = field
    .required('offsets', offsets)
    .entries()
    .filter(([name]) => !skipped.has(name))
  return entries.map(([name, position]) => {
    const known = topics.map((each) => each.name)
    const topic =
      topics[known.indexOf(name)] ??
      position.fail(`The seed has no topic ${name}. ${suggestion(name, known)}`)
    if (position.isMap) {
      const max = getOrCreate(maxOffsets, topic, () => maxOffsetsOf(topic))
      return { group, topic, position: readPartitionOffsets(position, max) }
    }
    if (/^\d+$/.test(position.text())) {
      position.fail(
        'An offset needs a partition number. Write it as { PARTITION: OFFSET }, for example { ' +
          `0: ${position.text()} }.`,
      )
    }
    return { group, topic, position: position.oneOf(['earliest', 'latest'] as const) }
  })
}

/** Returns the highest offset that a group can have in each partition. */
function maxOffsetsOf(topic: SeedTopic): number[] {
  const { data, partitioner, sourcePartitions, partitions: declared } = topic
  const partitions = sourcePartitions ?? declared
  const records = data?.records ?? []
  // The partition of an encoded key depends on its schema ID, which is not known yet.
  const isKnown =
    records.every((each) => each.keySchema === undefined || each.partition !== null) &&
    fitsPartitions(records, partitions) &&
    (sourcePartitions !== undefined || !hasCopies(topic))
  if (!isKnown) return Array.from({ length: partitions }, () => records.length)
  return splitByPartition(records, partitions, partitioner).map((part) => part.length)
}

function readPartitionOffsets(position: Field, maxOffsets: readonly number[]): Map<number, number> {
  return new Map(
    position.entries().map(([partition, offset]) => {
      if (!/^\d+$/.test(partition) || Number(partition) >= maxOffsets.length) {
        offset.fail(`Invalid partition: expected an integer from 0 to ${maxOffsets.length - 1}.`)
      }
      return [Number(partition), offset.integer(0, maxOffsets[Number(partition)]!)]
    }),
  )
}
