// Reads an item under `records` in seed.yaml that generates records from the topic's schemas.
import { ImportFormatError } from '../record-files/fields.ts'
import { type FileRecord, NO_HEADERS } from '../record-files/file-record.ts'
import { type RecordTime, recordTimeIn } from '../record-files/record-time.ts'
import { TopicKeys } from '../record-files/topic-keys.ts'
import type { GeneratedRecord } from '../registry/generator/index.ts'
import type { Formats } from './compatibility.ts'
import type { Field } from './field.ts'
import type { Encoder } from './schema-catalog.ts'
import { MAX_SEED_RECORDS, type TopicData } from './seed.ts'

export interface GeneratedSource {
  readonly count: number
  /** Text that changes if the options, the schemas or the generator do, but not with the time. */
  readonly identity: string
  /** The value is already encoded. Relative times count from `nowMs`. Throws StartFailure. */
  record(index: number, nowMs: number): FileRecord
}

interface SourceOptions {
  readonly formats: Formats
  readonly keySchema: Encoder | undefined
  readonly valueSchema: Encoder | undefined
  readonly defaultRandomSeed: number
  readonly earlierTopics: ReadonlyMap<string, TopicData>
  readonly warn: (message: string) => void
}

const FIELDS = [
  'generate',
  'rate',
  'randomSeed',
  'startTime',
  'keyField',
  'set',
  'setKey',
  'keysFrom',
] as const
const DEFAULT_RATE = 1000
const IDENTITY_RECORDS = 10
/** The time for the records in `identity`. Any fixed time would do. */
const IDENTITY_TIME_MS = 1_800_000_000_000
/** The end of the year 9999. */
const MAX_TIME_MS = 253_402_300_799_999

export function isGenerated(item: Field): boolean {
  return item.isMap && item.entries().some(([name]) => name === 'generate')
}

/** Returns the topics that an item under `records` names in `keysFrom`. */
export function keySourcesOf(item: Field): string[] {
  const keysFrom = isGenerated(item) ? new Map(item.entries()).get('keysFrom') : undefined
  return keysFrom?.entries().map(([, topic]) => topic.text()) ?? []
}

/** Rejects with StartFailure. */
export async function readGenerated(item: Field, options: SourceOptions): Promise<GeneratedSource> {
  const { formats, keySchema, valueSchema } = options
  const fields = item.fields(FIELDS)
  const count = item.required('generate', fields.generate).integer(0, MAX_SEED_RECORDS)
  if (valueSchema === undefined) {
    return item.fail(
      'Generating records needs a schema. Declare the subject TOPIC-value under schemas, or set ' +
        'valueSchema for the topic.',
    )
  }
  if (keySchema === undefined || fields.keyField !== undefined)
    fields.setKey?.fail('This field requires a key schema, and cannot be used with keyField.')
  const rate = Number(fields.rate?.text() ?? DEFAULT_RATE)
  if (!(rate > 0)) fields.rate!.fail('Expected the records per second, such as 100 or 0.5.')
  const offsetOf = (index: number) => Math.round((index * 1000) / rate)
  const start = startOf(fields.startTime) ?? { timestamp: -offsetOf(count - 1), isRelative: true }
  const { recordGenerator, textsOf, GenerationError } = await formats.loadGenerator()
  const checked = <Result>(run: () => Result): Result => {
    try {
      return run()
    } catch (error) {
      if (!(error instanceof GenerationError)) throw error
      return item.fail(error.message)
    }
  }
  const partOf = ({ schema, selector }: Encoder, set: Field | undefined) => ({
    type: formats.recordTypeOf(schema.parsed, selector.message),
    fixed: new Map(set?.entries().map(([path, value]) => [path, value.json()])),
  })
  const keysFrom = fields.keysFrom?.entries() ?? []
  const keys = new Map(keysFrom.map(([path, topic]) => [path, keysOf(topic, options)]))
  const generate = checked(() =>
    recordGenerator({
      value: { ...partOf(valueSchema, fields.set), keys, encode: valueSchema.encodeParsed },
      warn: options.warn,
      key: keySchema && partOf(keySchema, fields.setKey),
      keyField: fields.keyField?.text(),
      randomSeed: fields.randomSeed?.integer(0, 2 ** 32 - 1) ?? options.defaultRandomSeed,
      advice: (part, path) =>
        `Give it a value with ${part === 'key' ? 'setKey' : 'set'}: { ${JSON.stringify(path)}: VALUE }.`,
    }),
  )
  const samples = Array.from({ length: Math.min(count, IDENTITY_RECORDS) }, (_, index) =>
    textsOf(checked(() => generate(index, IDENTITY_TIME_MS))),
  )
  const schemas = [keySchema, valueSchema].map((each) => each?.schema.parsed.canonical)
  const sources = keysFrom.map(([, topic]) => options.earlierTopics.get(topic.text())!.hash)
  return {
    count,
    identity: JSON.stringify([item.json(), schemas, samples, ...sources]),
    record(index, nowMs) {
      const timestamp = start.timestamp + offsetOf(index)
      const { isRelative } = start
      // Fractions of a second vary in their encoded size, and nodes that load the seed at slightly
      // different times have to agree on the batches.
      const timeMs = timestamp + (isRelative ? nowMs - (nowMs % 1000) : 0)
      if (!(timeMs >= 0 && timeMs <= MAX_TIME_MS))
        item.fail('The times must be in the years 1970 to 9999. Correct startTime or rate.')
      const generated = checked(() => generate(index, timeMs))
      return fileRecordOf(generated, timestamp, isRelative)
    },
  }
}

function keysOf(field: Field, { formats, earlierTopics }: SourceOptions): string[] {
  const topic = field.text()
  const { records } =
    earlierTopics.get(topic) ??
    field.fail(`Declare the topic ${topic} with records above this one.`)
  const keys = new TopicKeys(topic, (message) => field.fail(message))
  for (const { key, value, keySchema } of records)
    keys.add(key, value === null, keySchema && formats.framedJson(keySchema.parsed, key!))
  return keys.sorted()
}

function fileRecordOf(
  generated: GeneratedRecord,
  timestamp: number,
  isRelative: boolean,
): FileRecord {
  const key = fieldOf(generated.key)
  const value = { bytes: generated.encodedValue, json: undefined, isDecoded: false }
  const headers = NO_HEADERS
  return { line: 0, isText: false, key, value, headers, partition: null, timestamp, isRelative }
}

function fieldOf(text: string | null): FileRecord['key'] {
  return {
    bytes: text === null ? null : Buffer.from(text),
    json: text ?? undefined,
    isDecoded: false,
  }
}

function startOf(field: Field | undefined): RecordTime | undefined {
  try {
    return field && recordTimeIn(field.text())
  } catch (error) {
    if (!(error instanceof ImportFormatError)) throw error
    return field!.fail(error.message)
  }
}
