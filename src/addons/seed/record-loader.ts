// Turns the record files of a topic into encoded records, and checks that the topic accepts them.
import { createHash } from 'node:crypto'
import { type Clock, yieldToEventLoop } from '../../../base/clock.ts'
import { randomOf } from '../../../base/random.ts'
import { sourceKeyIdOf } from '../record-files/copies.ts'
import type { Warn } from '../record-files/entry.ts'
import {
  ImportFormatError,
  MAX_RECORD_CHARACTERS,
  timestampWarning,
} from '../record-files/fields.ts'
import { innerArrayAdvice } from '../record-files/inner-array.ts'
import { batchSizeOf, type TopicLimits, violationOf } from './topic-limits.ts'
import {
  chooseSchema,
  encodeContent,
  type Part,
  reasonFor,
  unencodedAdvice,
} from '../registry/serde/schema-choice.ts'
import { idPrefix } from '../registry/serde/wire.ts'
import type { CopiedSchemas } from './copied-schemas.ts'
import type { Field } from './field.ts'
import type { Formats } from './compatibility.ts'
import { type FileRecord, recordOfJson } from '../record-files/file-record.ts'
import type { SeedFolder } from './folder.ts'
import { isGenerated, readGenerated } from './generated-source.ts'
import { HeapBudget, LARGER_HEAP } from './heap-limits.ts'
import { maxSizeOf } from './partitioning.ts'
import { fileReader } from '../record-files/record-file.ts'
import { failureOf, isInlineRecord, readSource, type RecordSource } from './record-source.ts'
import type { Encoder, SchemaCatalog } from './schema-catalog.ts'
import {
  type Generation,
  MAX_SEED_BYTES,
  MAX_SEED_RECORDS,
  type RecordOrigin,
  type SeedRecord,
  type SeedSchema,
  type TopicData,
} from './seed.ts'

export interface TopicRules extends TopicLimits {
  readonly name: string
  readonly sourcePartitions: number | undefined
  readonly copiedSchemas: CopiedSchemas
  readonly keySchema: Encoder | undefined
  readonly valueSchema: Encoder | undefined
  /** The subject for the schemas of Avro files, unless the seed declares how to encode values. */
  readonly freeSubject: string | undefined
}

interface OpenSource extends RecordSource {
  readonly item: Field
  readonly formats: Formats | undefined
}

interface LoaderOptions {
  readonly clock: Clock
  readonly signal?: AbortSignal | undefined
  readonly warn?: (message: string) => void
  readonly progress?: (message: string) => void
}

/** The records of one `generate` item, which start at the index `first` among the topic's. */
interface GeneratedRun {
  readonly first: number
  readonly count: number
  readonly identity: string
  readonly recordAt: (index: number, nowMs: number) => SeedRecord
}

const SCHEMA_FIELDS = { key: 'keySchema', value: 'valueSchema' } as const
/** Stands for the schema of a topic that has none. */
const NO_SCHEMA = { subject: '' }
const NO_HEADERS: SeedRecord['headers'] = []
const RECORDS_PER_PROGRESS = 250_000
/** A broker reads its seed while it serves clients and commands, so it must not be blocked. */
const RECORDS_PER_TICK = 1000

export class RecordLoader {
  readonly #folder: SeedFolder
  readonly #catalog: SchemaCatalog
  readonly #options: LoaderOptions
  readonly #nowMs: number
  readonly #topics = new Map<string, TopicData>()
  readonly #heap = new HeapBudget()
  #count = 0
  #lastOrigin: RecordOrigin | undefined
  #generatedBytes = 0

  constructor(folder: SeedFolder, catalog: SchemaCatalog, options: LoaderOptions) {
    this.#folder = folder
    this.#catalog = catalog
    this.#options = options
    this.#nowMs = options.clock.now()
  }

  /** Returns undefined if the items have no records. Rejects with StartFailure. */
  async read(items: readonly Field[], rules: TopicRules): Promise<TopicData | undefined> {
    const records: SeedRecord[] = []
    const hash = createHash('sha256')
    const runs: GeneratedRun[] = []
    for (const item of items) {
      if (isGenerated(item)) {
        runs.push(await this.#generate(item, runs.length, rules, records))
        hash.update(runs.at(-1)!.identity)
        continue
      }
      if (isInlineRecord(item)) {
        const json = item.json()
        hash.update(json)
        records.push(this.#readInline(item, json, rules))
        continue
      }
      const source = readSource(item, this.#folder)
      hash.update(source.file.bytes)
      if (item.isMap) hash.update(JSON.stringify([source.form, source.ignoresPartitions]))
      const formats = source.form.format === 'avro' ? await this.#catalog.formats() : undefined
      try {
        await this.#readFile({ ...source, item, formats }, rules, records)
      } catch (error) {
        throw error instanceof ImportFormatError ? failureOf(source, error) : error
      }
    }
    if (records.length === 0) return undefined
    const generation = runs.length === 0 ? undefined : generationOf(runs, records, this.#nowMs)
    const { name, maxBatchBytes } = rules
    this.#topics.set(name, { records, hash: hash.digest('hex'), maxBatchBytes, generation })
    return this.#topics.get(name)
  }

  /** Appends the records of an item. `position` counts the topic's earlier generated items. */
  async #generate(
    item: Field,
    position: number,
    rules: TopicRules,
    records: SeedRecord[],
  ): Promise<GeneratedRun> {
    const formats = await this.#catalog.formats()
    const defaultRandomSeed = randomOf(0, `${position} ${rules.name}`).uint32()
    const warn = (notice: string) => position === 0 && this.#options.warn?.(item.located(notice))
    const options = { ...rules, formats, defaultRandomSeed, earlierTopics: this.#topics, warn }
    const source = await readGenerated(item, options)
    const { count, identity } = source
    const first = records.length
    const recordAt = (index: number, nowMs: number): SeedRecord => {
      try {
        const entry = source.record(index, nowMs)
        if (rules.isCompacted && entry.key.bytes === null)
          item.fail('The topic is compacted, so its records need keys. Add keyField: FIELD.')
        const isNew = first + index === records.length
        const { schema } = rules.valueSchema!
        return isNew
          ? this.#recordOf(entry, rules, schema)
          : this.#encodeRecord(entry, rules, schema)
      } catch (error) {
        if (!(error instanceof ImportFormatError)) throw error
        return item.fail(error.withoutLine)
      }
    }
    for (let index = 0; index < count; index++) {
      records.push(recordAt(index, this.#nowMs))
      if (this.#count % RECORDS_PER_TICK === 0) await this.#letOthersRun()
      this.#generatedBytes += maxSizeOf(records.at(-1)!)
      if (this.#generatedBytes <= MAX_SEED_BYTES) continue
      item.fail(
        `The generated records exceed the limit of ${MAX_SEED_BYTES} bytes. Generate fewer, or ` +
          "use 'samsa produce --generate'.",
      )
    }
    return { first, count, identity, recordAt }
  }

  #readInline(item: Field, json: string, rules: TopicRules): SeedRecord {
    try {
      const entry = recordOfJson(json, 0, true)
      if (entry instanceof ImportFormatError) throw entry
      const warning = entry.isRelative ? undefined : timestampWarning(entry.timestamp)
      if (warning !== undefined) this.#options.warn?.(item.located(warning))
      return this.#recordOf(entry, rules)
    } catch (error) {
      if (!(error instanceof ImportFormatError)) throw error
      return item.fail(error.withoutLine)
    }
  }

  async #readFile(source: OpenSource, rules: TopicRules, records: SeedRecord[]): Promise<void> {
    const { file, form, item, formats, ignoresPartitions } = source
    const warn: Warn = (message, line) => this.#options.warn?.(`${file.path}:${line}: ${message}`)
    const schemaTypes = form.format === 'table' ? rules.valueSchema?.columnTypes() : undefined
    const limits = {
      maxCharacters: MAX_RECORD_CHARACTERS,
      maxRecordBytes: () => rules.maxBatchBytes,
    }
    const read = fileReader({ name: file.path, form, formats, schemaTypes, ...limits, warn })
    let warning: string | undefined
    for (const entry of read(file.bytes, true)) {
      if (entry instanceof ImportFormatError) throw entry
      if (warning === undefined && !entry.isRelative) {
        warning = timestampWarning(entry.timestamp)
        if (warning !== undefined) warn(warning, entry.line)
      }
      const { avro } = entry
      const ownSchema =
        avro && rules.freeSubject
          ? this.#catalog.adopt(rules.freeSubject, avro.schema, item)
          : undefined
      records.push(
        this.#recordOf(ignoresPartitions ? { ...entry, partition: null } : entry, rules, ownSchema),
      )
      if (this.#count % RECORDS_PER_TICK === 0) await this.#letOthersRun()
    }
  }

  async #letOthersRun(): Promise<void> {
    await yieldToEventLoop(this.#options.clock)
    this.#options.signal?.throwIfAborted()
  }

  /** `ownSchema` is the schema of a value that the generator or an Avro file has encoded. */
  #recordOf(entry: FileRecord, rules: TopicRules, ownSchema?: SeedSchema): SeedRecord {
    if (++this.#count > MAX_SEED_RECORDS) {
      const limit = `The seed exceeds the limit of ${MAX_SEED_RECORDS} records.`
      throw new ImportFormatError(limit, entry.line)
    }
    if (!this.#heap.takeRecord(entry)) {
      const limit = `The heap can hold only ${this.#count - 1} records of this seed, with their headers.`
      throw new ImportFormatError(`${limit} ${LARGER_HEAP}`, entry.line)
    }
    if (this.#count % RECORDS_PER_PROGRESS === 0) {
      this.#options.progress?.(`Read ${this.#count} seed records`)
    }
    return this.#encodeRecord(entry, rules, ownSchema)
  }

  #encodeRecord(given: FileRecord, rules: TopicRules, ownSchema?: SeedSchema): SeedRecord {
    const origin = this.#originOf(given, rules)
    const entry = rules.copiedSchemas.named(given)
    const { key, value, headers, partition, timestamp, isRelative } = entry
    const keyEncoder = this.#encoderOf(entry, 'key', rules.keySchema)
    const valueEncoder = this.#encoderOf(entry, 'value', rules.valueSchema)
    const stored =
      ownSchema && (entry.avro ? Buffer.concat([idPrefix(0), entry.avro.bytes]) : value.bytes!)
    const encodedKey = keyEncoder && encode(entry, 'key', keyEncoder)
    const encodedValue = stored ?? (valueEncoder && encode(entry, 'value', valueEncoder))
    const record = {
      key: encodedKey ?? key.bytes,
      value: encodedValue ?? value.bytes,
      headers: headers.length === 0 ? NO_HEADERS : headers,
      partition,
      timestamp,
      isRelative,
      keySchema: encodedKey && keyEncoder.schema,
      valueSchema: encodedValue && (ownSchema ?? valueEncoder!.schema),
      ...(origin && { origin }),
    }
    check(entry, record, rules, this.#nowMs)
    return record
  }

  /** Consecutive records share the object, because a seed is held in memory. */
  #originOf(entry: FileRecord, rules: TopicRules): RecordOrigin | undefined {
    const partitions = entry.source?.partitions ?? rules.sourcePartitions
    if (partitions === undefined || entry.partition === null) return undefined
    const keyId = sourceKeyIdOf(entry)
    const last = this.#lastOrigin
    const isSame = last?.partitions === partitions && last.keyId === keyId
    return isSame ? last : (this.#lastOrigin = { partitions, keyId })
  }

  /**
   * Returns the schema encoder for a key or value, or undefined if it is stored without encoding.
   */
  #encoderOf(entry: FileRecord, part: Part, ofTopic: Encoder | undefined): Encoder | undefined {
    const content = entry[part]
    if (content.schema === undefined && ofTopic === undefined) return undefined
    const inherited = ofTopic?.selector ?? NO_SCHEMA
    const reject = (why: string): never => fail(entry, SCHEMA_FIELDS[part], why)
    const selector = chooseSchema(content, inherited)
    if (selector === undefined) return undefined
    if (selector === inherited) return ofTopic
    if (selector.subject !== NO_SCHEMA.subject) return this.#catalog.encoder(selector, reject)
    return reject(
      `Cannot tell which schema to use. Add a "subject" field to ${SCHEMA_FIELDS[part]} in this ` +
        `record, or set ${SCHEMA_FIELDS[part]} for the topic in seed.yaml.`,
    )
  }
}

function generationOf(
  runs: readonly GeneratedRun[],
  records: SeedRecord[],
  nowMs: number,
): Generation {
  const { length: prefixLength } = idPrefix(0)
  const generation = {
    timeMs: nowMs,
    count: runs.reduce((sum, { count }) => sum + count, 0),
    moveTo(timeMs: number): void {
      if (timeMs === generation.timeMs) return
      generation.timeMs = timeMs
      for (const { first, count, recordAt } of runs) {
        for (let index = 0; index < count; index++) {
          const old = records[first + index]!
          const record = recordAt(index, timeMs)
          if (record.keySchema) record.key!.set(old.key!.subarray(0, prefixLength))
          record.value!.set(old.value!.subarray(0, prefixLength))
          records[first + index] = record
        }
      }
    },
  }
  return generation
}

function fail({ line }: FileRecord, field: string, message: string): never {
  throw new ImportFormatError(`${field}: ${message}`, line)
}

function encode(entry: FileRecord, part: Part, encoder: Encoder): Buffer | undefined {
  const result = encodeContent(entry[part], encoder, entry.isText)
  if (typeof result !== 'string') return result
  if (entry[part].isNullWithSchema) return undefined
  const { subject } = encoder.schema
  const forTopic = `set ${SCHEMA_FIELDS[part]}: null for the topic`
  const advice =
    entry[part].schema === undefined ? unencodedAdvice(part, entry[part], forTopic) : ''
  return fail(
    entry,
    part,
    `The ${part} does not match the schema of ${subject}. ${reasonFor(part, result)}${advice}`,
  )
}

function check(entry: FileRecord, record: SeedRecord, rules: TopicRules, nowMs: number): void {
  const { maxBatchBytes, maxFutureMs, maxPastMs, partitions } = rules
  const { origin } = record
  if (origin !== undefined && record.partition! >= origin.partitions) {
    const problem = `Invalid partition ${record.partition}: expected one of the source's partitions`
    fail(entry, 'partition', `${problem}, 0 to ${origin.partitions - 1}.`)
  }
  const timestamp = record.timestamp + (record.isRelative ? nowMs : 0)
  if (timestamp < 0) fail(entry, 'timestamp', 'The timestamp is before 1970.')
  // A copy gets its partition later.
  const placed = origin === undefined ? record : { ...record, partition: null }
  const violation = violationOf(placed, rules, nowMs - timestamp)
  if (violation === 'partition') {
    fail(
      entry,
      'partition',
      `Invalid partition ${record.partition}: the topic has ${partitions} ` +
        `${partitions === 1 ? 'partition' : 'partitions'}. Set partitions: ` +
        `${record.partition! + 1} or more in seed.yaml, or ignore a file's partitions with ` +
        'records: { file: FILE, partition: auto }.',
    )
  }
  if (violation === 'key')
    fail(entry, 'key', 'The record has no key, but the topic is compacted and requires one.')
  if (violation === 'past' || violation === 'future') {
    const isPast = violation === 'past'
    fail(
      entry,
      'timestamp',
      `The timestamp is more than ${isPast ? maxPastMs : maxFutureMs} ms in the ${violation}. ` +
        `Correct it, or raise message.timestamp.${isPast ? 'before' : 'after'}.max.ms in the ` +
        "topic's config.",
    )
  }
  if (violation === 'size') {
    fail(
      entry,
      'value',
      `The record is ${batchSizeOf(record)} bytes, which exceeds the limit of ${maxBatchBytes} ` +
        `bytes. Raise max.message.bytes in the topic's config${innerArrayAdvice(entry.value.bytes)}.`,
    )
  }
}
