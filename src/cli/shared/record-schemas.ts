// Schema support for `samsa consume` and `samsa produce`. Keys and values are converted to and from
// JSON with a schema from a registry or a file. The formats are loaded only if one of these options
// is given.
import { printableLines } from '../../../base/printable.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import type { ConsumedRecord, ProducerRecord } from '../../client/index.ts'
import type { DecodedField } from '../../client/records/record-json.ts'
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../../base/start-failure.ts'
import type { RecordCodec, RecordType, RegistryClient } from '../../addons/registry/serde/index.ts'
import { schemaHeader, schemaKeyOf } from '../../addons/registry/serde/wire.ts'
import type { ColumnType } from '../../addons/record-files/table-cells.ts'
import { columnTypesOf } from '../../addons/seed/column-types.ts'
import type { Arguments } from './arguments.ts'
import type { CommandContext } from './context.ts'
import { isSchemaText, schemaOfFile, unresolvedNameIn, withReferences } from './schema-files.ts'

const text = <Value extends string>(value: Value, doc: string) =>
  ({ type: 'string', value, doc }) as const

const MESSAGES = {
  'value-message': text(
    'NAME',
    'Use this Protobuf message type for values (default: the first in the schema)',
  ),
  'key-message': text('NAME', 'Like --value-message, for keys'),
} as const

export const READING_OPTIONS = {
  'schema-registry': text(
    'URL',
    'Decode Avro, Protobuf and JSON Schema records with this registry and print them as JSON',
  ),
  'value-schema': text(
    'FILE',
    'Decode values without a registry, using an .avsc, .proto or Protobuf descriptor file',
  ),
  'key-schema': text('FILE', 'Like --value-schema, for keys'),
  ...MESSAGES,
  'avro-length-prefix': {
    type: 'boolean',
    doc: 'Expect a length prefix before the data of records with the Avro schema "bytes"',
  },
} as const

export const WRITING_OPTIONS = {
  'schema-registry': text(
    'URL',
    'Read values as JSON and encode them with a schema from this registry (default: the ' +
      'latest schema of the subject TOPIC-value)',
  ),
  'value-schema': text(
    'FILE',
    'Encode values with this .avsc, .proto or .json schema, or that of an .avro file. With --schema-registry, the ' +
      "schema is also registered, and you can pass a schema ID or 'latest' instead of a file",
  ),
  'key-schema': text('FILE', 'Like --value-schema, for keys (default: send keys as text)'),
  'value-subject': text('NAME', 'Use this subject for values (default: TOPIC-value)'),
  'key-subject': text('NAME', 'Use this subject for keys (default: TOPIC-key)'),
  'value-reference': {
    ...text(
      'NAME=SUBJECT',
      'Resolve NAME (an Avro type, Protobuf import or $ref in the value schema) to the latest ' +
        'schema of SUBJECT. Write SUBJECT:VERSION for a specific version (repeatable)',
    ),
    multiple: true,
  },
  'key-reference': { ...text('NAME=SUBJECT', 'Like --value-reference, for keys'), multiple: true },
  ...MESSAGES,
} as const

type Part = 'key' | 'value'
type Options = Partial<
  Arguments<{
    name: string
    summary: string
    operands: []
    options: typeof READING_OPTIONS & typeof WRITING_OPTIONS
  }>['options']
>
type Formats = typeof import('../../addons/registry/bundled-formats.ts')

export interface ShownRecord extends ConsumedRecord {
  readonly decoded?: Readonly<Record<Part, DecodedField | undefined>>
}

interface RecordFilter {
  readonly readsKey: boolean
  matches(record: ShownRecord): boolean
}

export interface RecordReader {
  /**
   * Adds `decoded` to the records, and returns the first `max` that pass the filter. Rejects with
   * StartFailure if a registry request fails.
   */
  read(topic: string, records: readonly ConsumedRecord[], max: number): Promise<ShownRecord[]>
  /** Returns the exit code. */
  finish(): number
}

const MAX_REPORTED_RECORDS = 10
const ID = /^\d{1,9}$/

/**
 * Returns a reader that decodes records. A key or value that is invalid or has an unknown schema is
 * printed unchanged. This is reported, except for a key whose schema ID the registry does not know.
 * Other registry errors fail the read.
 */
export async function recordReader(
  context: CommandContext,
  options: Options & { readonly isImplied?: boolean },
  showsKeys: boolean,
  filter?: RecordFilter,
): Promise<RecordReader> {
  const opened = await open(context, options)
  if (opened === undefined) return plainReader(context, filter)
  const { formats, registry } = opened
  const records =
    registry &&
    new formats.SchemaRecords(registry, { avroLengthPrefix: options['avro-length-prefix'] })
  const key = fileCodec(context, formats, options, 'key')
  const value = fileCodec(context, formats, options, 'value')
  let failures = 0
  let exitCode = 0
  const decode = async (
    topic: string,
    record: ConsumedRecord,
    part: Part,
  ): Promise<DecodedField | undefined> => {
    const bytes = record[part]
    const file = part === 'key' ? key : value
    if (bytes === null) return undefined
    try {
      const found = await records
        ?.decode(bytes, schemaHeader(record.headers, part), `${topic}-${part}`)
        .catch((error) => {
          // Fall back to the schema file, because plain data can start like a schema ID.
          const isUnknown = isSchemaError(error) && (error.status ?? 404) === 404
          if (file === undefined || !isUnknown) throw error
          return undefined
        })
      if (found === undefined) return file && { json: file.decode(bytes) }
      return { json: found.json, schema: { id: found.id, type: found.type, name: found.name } }
    } catch (error) {
      if (!isSchemaError(error) || (error.status ?? 404) !== 404) throw asFailure(error)
      // A numeric key often seems to start with a schema ID, and so may a value without a schema.
      if ((part === 'key' || options.isImplied) && error.status === 404) return undefined
      exitCode = EXIT_FAILURE
      const what = `the ${part} at offset ${record.offset} of partition ${record.partition}`
      const hint =
        records === undefined && schemaKeyOf(bytes) !== undefined ? ' Try --schema-registry.' : ''
      const use = filter ? 'filtered' : 'printed'
      const problem = `Cannot decode ${what}, so it is ${use} unchanged. ${error.message}${hint}`
      if (++failures <= MAX_REPORTED_RECORDS) context.error(`samsa: ${printableLines(problem)}\n`)
      return undefined
    }
  }
  return {
    async read(topic, batch, max) {
      const shown: ShownRecord[] = []
      for (const record of batch) {
        if (shown.length >= max) break
        const decoded = {
          key: showsKeys || filter?.readsKey ? await decode(topic, record, 'key') : undefined,
          value: await decode(topic, record, 'value'),
        }
        const whole = Object.assign(record, { decoded })
        if (filter?.matches(whole) ?? true) shown.push(whole)
      }
      return shown
    },
    finish() {
      const more = failures - MAX_REPORTED_RECORDS
      if (more > 0) context.error(`samsa: ${more} more keys or values could not be decoded.\n`)
      return exitCode
    },
  }
}

/**
 * Returns a reader that does not decode. On a terminal or with a filter, it prints one hint if the
 * values seem to have a schema.
 */
function plainReader(context: CommandContext, filter: RecordFilter | undefined): RecordReader {
  let mayHint = context.isInteractive === true || filter !== undefined
  return {
    read(_, records, max) {
      if (
        mayHint &&
        records.some(({ value }) => value !== null && schemaKeyOf(value) !== undefined)
      ) {
        context.error(
          'These values appear to be encoded with a schema. Use --schema-registry URL to ' +
            'print them as JSON.\n',
        )
        mayHint = false
      }
      if (filter === undefined) return Promise.resolve(records.slice(0, max))
      const shown: ShownRecord[] = []
      for (const record of records) {
        if (shown.length >= max) break
        if (filter.matches(record)) shown.push(record)
      }
      return Promise.resolve(shown)
    },
    finish: () => 0,
  }
}

interface SchemaWriter extends Pick<RecordCodec, 'encode'> {
  readonly recordType: () => RecordType
  /** Returns the types of the schema's fields. Undefined for a Protobuf descriptor file. */
  readonly columnTypes?: (() => ReadonlyMap<string, ColumnType>) | undefined
}

/** The encoders for keys and values. An encoder is undefined if that part has no schema. */
export type SchemaWriters = Readonly<Record<Part, SchemaWriter | undefined>>

/** Returns the encoders that the schema options select, or undefined if no such option is given. */
export async function schemaWriters(
  context: CommandContext,
  options: Options,
  topic: string,
): Promise<SchemaWriters | undefined> {
  const opened = await open(context, options)
  if (opened === undefined) return undefined
  const { formats, registry } = opened
  const writerOf = async (part: Part): Promise<SchemaWriter | undefined> => {
    if (registry === undefined) return fileCodec(context, formats, options, part)
    const given = options[`${part}-schema`]
    const named = options[`${part}-subject`]
    if (part === 'key' && (given ?? named) === undefined) return undefined
    const subject = named ?? `${topic}-${part}`
    const references = options[`${part}-reference`] ?? []
    try {
      const found = await registered(context, registry, {
        subject,
        given: given ?? 'latest',
        references,
      })
      if (found.transform !== undefined)
        throw new StartFailure(`${subject}: ${formats.transformRefusal(found.transform)}`)
      if (found.hasConditions)
        context.error(`samsa: The condition rules of ${subject} do not check these records.\n`)
      const message = options[`${part}-message`]
      const writer = new formats.SchemaRecords(registry).writer(found, message)
      const type = formats.recordTypeOf(found.schema, message)
      return {
        ...writer,
        recordType: () => type,
        columnTypes: () => columnTypesOf(formats, found.schema, message),
      }
    } catch (error) {
      if (!isSchemaError(error)) throw error
      if (error.code === 40_401 && references.length === 0) {
        throw new StartFailure(
          `Subject ${subject} does not exist in the registry. Use --${part}-schema FILE to ` +
            'register a schema.',
        )
      }
      const unresolved = unresolvedNameIn(error)
      const missing = unresolved?.missingImport
      const advice = `If the schema refers to another subject, add --${part}-reference NAME=SUBJECT.`
      if (missing === undefined) {
        throw unresolved
          ? new StartFailure(`${error.message} ${advice}`, EXIT_FAILURE, error)
          : asFailure(error)
      }
      throw new StartFailure(
        `${error.message} Register the imported file first, by running this command with ` +
          `empty input and --value-schema ${missing} --value-subject ${missing}. ${advice}`,
      )
    }
  }
  return { key: await writerOf('key'), value: await writerOf('value') }
}

/**
 * Encodes the key and value of a line, each only if it has a schema. The JSON text `null` becomes a
 * null key or value. Returns an error if the line does not match its schema, and undefined for an
 * empty line if values have a schema.
 */
export function encodedLine(
  line: ProducerRecord,
  writers: SchemaWriters,
  separator: string | undefined,
): ProducerRecord | Error | undefined {
  const encoded = { key: line.key, value: line.value }
  for (const part of ['key', 'value'] as const) {
    const writer = writers[part]
    const bytes = line[part]
    if (writer === undefined || bytes === null) continue
    const json = Buffer.from(bytes).toString()
    if (part === 'value' && json.trim() === '') {
      if (line.key === null) return undefined
      return new Error('The value is empty. To send a tombstone, write null as the value.')
    }
    try {
      encoded[part] = json.trim() === 'null' ? null : writer.encode(json)
    } catch (error) {
      if (!isSchemaError(error)) throw error
      // Drop the parser's "line 1", because the caller prints the real input line number.
      const why = error.message.replace(' at line 1, column ', ' at column ')
      if (line.key === null) return new Error(why)
      const advice =
        separator !== undefined && isTruncatedJson(Buffer.from(line.key).toString())
          ? ` The key ends at the first ${JSON.stringify(separator)}. Choose a separator that ` +
            'does not occur in the key.'
          : ''
      return new Error(`The ${part} does not match its schema. ${why}${advice}`)
    }
  }
  return { ...line, ...encoded }
}

function isTruncatedJson(key: string): boolean {
  const text = key.trim()
  const end = ['{}', '[]', '""'].find((pair) => pair[0] === text[0])?.[1]
  return end !== undefined && !text.endsWith(end)
}

async function registered(
  context: CommandContext,
  registry: RegistryClient,
  { subject, given, references }: { subject: string; given: string; references: readonly string[] },
) {
  if (given === 'latest') return registry.version(subject)
  if (ID.test(given)) return registry.schema(Number(given), subject)
  if (!isSchemaText(given)) {
    throw usageFailure(
      `Cannot register ${given}: expected a file that ends in .avsc, .proto or .json.`,
    )
  }
  return registry.register(
    subject,
    await withReferences(registry, subject, schemaOfFile(context, given), references),
  )
}

async function open(
  context: CommandContext,
  options: Options,
): Promise<{ formats: Formats; registry: RegistryClient | undefined } | undefined> {
  const url = options['schema-registry']
  for (const part of ['key', 'value'] as const) {
    const isRegistered = url !== undefined && isSchemaText(options[`${part}-schema`] ?? '')
    if (!isRegistered && (options[`${part}-reference`] ?? []).length > 0) {
      throw usageFailure(
        `--${part}-reference requires --schema-registry and --${part}-schema FILE.`,
      )
    }
    if (url !== undefined) continue
    if (options[`${part}-subject`] !== undefined)
      throw usageFailure(`--${part}-subject requires --schema-registry.`)
    if (options[`${part}-message`] !== undefined && options[`${part}-schema`] === undefined) {
      throw usageFailure(`--${part}-message requires --${part}-schema or --schema-registry.`)
    }
  }
  if ((url ?? options['value-schema'] ?? options['key-schema']) === undefined) return undefined
  const formats = await import('../../addons/registry/bundled-formats.ts')
  if (url === undefined) return { formats, registry: undefined }
  try {
    return {
      formats,
      registry: new formats.RegistryClient({
        url,
        network: await context.network(),
        clock: context.clock,
      }),
    }
  } catch (error) {
    throw isSchemaError(error) ? usageFailure(`--schema-registry: ${error.message}`) : error
  }
}

function fileCodec(
  context: CommandContext,
  formats: Formats,
  options: Options,
  part: Part,
): (RecordCodec & SchemaWriter) | undefined {
  const path = options[`${part}-schema`]
  if (path === undefined) return undefined
  const isFile = context.fs.stat(path)?.kind === 'file'
  if (!isFile && (path === 'latest' || ID.test(path)) && options['schema-registry'] === undefined)
    throw usageFailure(`--${part}-schema ${path} requires --schema-registry.`)
  // If the path is not a file, schemaOfFile throws the error message for it.
  const schema = isSchemaText(path) || !isFile ? schemaOfFile(context, path) : undefined
  try {
    const message = options[`${part}-message`]
    const file = {
      type: schema?.type ?? 'PROTOBUF',
      bytes: schema === undefined ? readFile(context.fs, path)! : Buffer.from(schema.text),
      message,
    }
    const codec = formats.codecOfFile(file)
    const columnTypes =
      schema &&
      (() =>
        columnTypesOf(
          formats,
          formats.parseSchema({ type: schema.type, text: schema.text }),
          message,
        ))
    return { ...codec, columnTypes, recordType: () => formats.recordTypeOfFile(file) }
  } catch (error) {
    if (!isSchemaError(error)) throw error
    const advice =
      unresolvedNameIn(error)?.missingImport &&
      " Pass a descriptor file instead, created with 'protoc --include_imports -o FILE'."
    throw usageFailure(`${path}: ${error.message}${advice ?? ''}`)
  }
}

export function isSchemaError(error: unknown): error is Error & { status?: number; code?: number } {
  return ['InvalidRecord', 'InvalidSchema', 'RegistryError'].includes((error as Error).name)
}

function asFailure(error: unknown): unknown {
  return isSchemaError(error) ? new StartFailure(error.message, EXIT_FAILURE, error) : error
}
