// The schema options of `samsa consume` and `samsa produce`, which name a registry or schema files.
// The formats are loaded only if one of these options is given.
import { readFile } from '../../../storage/fs/whole-file.ts'
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../../base/start-failure.ts'
import type { RecordCodec, RecordType, RegistryClient } from '../../addons/registry/serde/index.ts'
import type { Part } from '../../addons/registry/serde/schema-choice.ts'
import { isSchemaError } from '../../addons/registry/serde/schema-errors.ts'
import type { ColumnType } from '../../addons/record-files/table-cells.ts'
import { columnTypesOf } from '../../addons/seed/column-types.ts'
import type { Arguments } from './arguments.ts'
import type { CommandContext } from './context.ts'
import { registryOptions } from './registry-options.ts'
import { isSchemaText, schemaOfFile, unresolvedNameIn } from './schema-files.ts'

const text = <Value extends string>(value: Value, doc: string) =>
  ({ type: 'string', value, doc }) as const

const MESSAGES = {
  'value-message': {
    ...text('NAME', 'Use this Protobuf message type for values (default: the first in the schema)'),
    brief: 'Use this Protobuf message type (default: the first)',
  },
  'key-message': text('NAME', 'Like --value-message, for keys'),
} as const

export const READING_OPTIONS = {
  'schema-registry': {
    ...text(
      'URL',
      'Decode Avro, Protobuf and JSON Schema records with this registry and print them as JSON',
    ),
    heading: 'Schemas',
    brief: 'Decode records with this registry, and print JSON',
  },
  'value-schema': {
    ...text(
      'FILE',
      'Decode values that have no schema ID, using an .avsc, .proto or Protobuf descriptor file',
    ),
    brief: 'Decode values with an .avsc, .proto or descriptor file',
  },
  'key-schema': text('FILE', 'Like --value-schema, for keys'),
  ...MESSAGES,
  'avro-length-prefix': {
    type: 'boolean',
    brief: 'Expect a length prefix with the Avro schema "bytes"',
    doc: 'Expect a length prefix before the data of records with the Avro schema "bytes"',
  },
} as const

export const WRITING_OPTIONS = {
  'schema-registry': {
    ...text(
      'URL',
      'Read values as JSON and encode them with a schema from this registry (default: the ' +
        'latest schema of the subject TOPIC-value)',
    ),
    heading: 'Schemas',
    brief: 'Encode JSON values with a schema from this registry',
  },
  'value-schema': {
    ...text(
      'FILE',
      'Encode values with this .avsc, .proto or .json schema, or that of an .avro file. With a registry, the ' +
        "schema is also registered, and you can pass a schema ID or 'latest' instead of a file",
    ),
    brief:
      'Encode values with this .avsc, .proto or .json schema. With a registry, also register it',
  },
  'key-schema': {
    ...text('FILE', 'Like --value-schema, for keys (default: the subject TOPIC-key, if it exists)'),
    brief: 'Like --value-schema, for keys',
  },
  'value-subject': text('NAME', 'Use this subject for values (default: TOPIC-value)'),
  'key-subject': text('NAME', 'Use this subject for keys (default: TOPIC-key)'),
  'value-reference': {
    ...text(
      'NAME=SUBJECT',
      'Resolve NAME (an Avro type, Protobuf import or $ref in the value schema) to the latest ' +
        'schema of SUBJECT. Write SUBJECT:VERSION for a specific version (repeatable)',
    ),
    multiple: true,
    brief: 'Resolve an imported NAME to SUBJECT (repeatable)',
  },
  'key-reference': { ...text('NAME=SUBJECT', 'Like --value-reference, for keys'), multiple: true },
  ...MESSAGES,
} as const

export type SchemaOptions = Partial<
  Arguments<{
    name: string
    summary: string
    operands: []
    options: Omit<typeof READING_OPTIONS, keyof typeof WRITING_OPTIONS> & typeof WRITING_OPTIONS
  }>['options']
>
export type Formats = typeof import('../../addons/registry/bundled-formats.ts')

export const SCHEMA_ID = /^\d{1,9}$/

/** Whether a registry can use this value of --value-schema. It cannot store a descriptor file. */
export function isForRegistry(schema: string): boolean {
  return isSchemaText(schema) || schema === 'latest' || SCHEMA_ID.test(schema)
}

export function hasSchemaFile(options: SchemaOptions): boolean {
  return (options['value-schema'] ?? options['key-schema']) !== undefined
}

/** Checks the schema options. Returns undefined if none is given. Rejects with StartFailure. */
export async function openSchemas(
  context: CommandContext,
  options: SchemaOptions,
): Promise<{ formats: Formats; connect: (() => RegistryClient) | undefined } | undefined> {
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
  if (url === undefined && !hasSchemaFile(options)) return undefined
  const formats = await import('../../addons/registry/bundled-formats.ts')
  if (url === undefined) return { formats, connect: undefined }
  return { formats, connect: await registryConnector(context, formats, url) }
}

/** Returns a function that creates a client with an empty cache. Rejects with StartFailure. */
export async function registryConnector(
  context: CommandContext,
  formats: Formats,
  url: string,
): Promise<() => RegistryClient> {
  const options = await registryOptions(context, url)
  const connect = () => new formats.RegistryClient(options)
  try {
    connect()
    return connect
  } catch (error) {
    throw isSchemaError(error) ? usageFailure(`--schema-registry: ${error.message}`) : error
  }
}

export interface SchemaWriter extends Pick<RecordCodec, 'encode' | 'encodeParsed'> {
  readonly recordType: () => RecordType
  /** Returns the types of the schema's fields. Undefined for a Protobuf descriptor file. */
  readonly columnTypes?: (() => ReadonlyMap<string, ColumnType>) | undefined
}

/** Returns the codec of the schema file that an option names, if any. Throws StartFailure. */
export function fileCodec(
  context: CommandContext,
  formats: Formats,
  options: SchemaOptions,
  part: Part,
): (RecordCodec & SchemaWriter) | undefined {
  const path = options[`${part}-schema`]
  if (path === undefined) return undefined
  const isFile = context.fs.stat(path)?.kind === 'file'
  if (
    !isFile &&
    (path === 'latest' || SCHEMA_ID.test(path)) &&
    options['schema-registry'] === undefined
  )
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

export function asFailure(error: unknown): unknown {
  return isSchemaError(error) ? new StartFailure(error.message, EXIT_FAILURE, error) : error
}
