// Reads the schema file that `--value-schema` or `--key-schema` names, and determines its format
// and references.
import { isError } from '../../../base/built-in-types.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { ImportFormatError } from '../../addons/record-files/fields.ts'
import { avroSchemaOf, isAvroFile } from '../../addons/record-files/avro-file.ts'
import { wrappedSchema } from '../../addons/seed/wrapped-schema.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import type { UnresolvedName } from '../../addons/registry/formats/errors.ts'
import type { RegistryClient, SchemaToRegister } from '../../addons/registry/serde/index.ts'
import { type CommandContext } from './context.ts'
import { readText } from '../../config/text-file.ts'
import { shellWord } from './hints.ts'

/** Whether the file is a schema in text form. Other files are treated as Protobuf descriptors. */
export function isSchemaText(path: string): boolean {
  return /\.(avsc|avro|json|proto)$/i.test(path)
}

export function schemaOfFile(context: CommandContext, path: string): SchemaToRegister {
  if (/\.avro$/i.test(path)) return { type: 'AVRO', text: containerSchema(context, path) }
  const text = readText(context, path)
  if (!/\.(avsc|json)$/i.test(path)) return wrappedSchema(text) ?? { type: 'PROTOBUF', text }
  // Avro schemas are also stored in .json files.
  const isAvro = /\.avsc$/i.test(path) || /"type"\s*:\s*"record"/.test(text)
  return wrappedSchema(text) ?? { type: isAvro ? 'AVRO' : 'JSON', text }
}

/** Returns the schema in the header of an Avro container file, or else the file's text. */
function containerSchema(context: CommandContext, path: string): string {
  try {
    const bytes = readFile(context.fs, path)
    if (bytes !== undefined && isAvroFile(bytes)) return avroSchemaOf(bytes)
  } catch (error) {
    if (error instanceof ImportFormatError) throw usageFailure(`${path}: ${error.message}`)
    if (codeOf(error) === '') throw error
  }
  return readText(context, path)
}

/**
 * Adds references given as NAME=SUBJECT[:VERSION] to a schema for the subject `referrer`. They
 * replace those of the same name.
 */
export async function withReferences(
  registry: RegistryClient,
  referrer: string,
  schema: SchemaToRegister,
  options: readonly string[],
): Promise<SchemaToRegister> {
  if (options.length === 0) return schema
  const references = new Map(schema.references?.map((each) => [each.name, each]))
  for (const option of options) {
    const [, name, subject, given] = /^([^=]+)=(.+?)(?::(\d{1,9}|latest))?$/.exec(option) ?? []
    if (name === undefined || subject === undefined) {
      throw usageFailure(
        `Invalid reference '${option}': expected NAME=SUBJECT or NAME=SUBJECT:VERSION, such ` +
          'as item.proto=item-value:2. NAME is the Avro type, Protobuf import or $ref.',
      )
    }
    const version =
      (given ?? 'latest') === 'latest'
        ? await registry.latestVersion(subject, referrer)
        : Number(given)
    references.set(name, { name, subject, version })
  }
  return {
    ...schema,
    references: await registry.importsOf(referrer, schema, [...references.values()]),
  }
}

/** Returns the unresolved name for which the parser or a registry rejected a schema, if any. */
export function unresolvedNameIn(rejection: Error): UnresolvedName | undefined {
  // The bundle of the formats has its own copy of the class.
  return [rejection, rejection.cause].find(
    (each): each is UnresolvedName => isError(each) && 'missingImport' in each,
  )
}

/**
 * Returns the next step for a schema that was rejected for an unresolved name, or else ''. `url` is
 * the value of --schema-registry, which is not repeated because it may hold a password.
 */
export function referenceAdvice(rejection: Error, option: string, url: string | undefined): string {
  const unresolved = unresolvedNameIn(rejection)
  if (unresolved === undefined) return ''
  const advice = ` If the schema refers to another subject, add ${option} NAME=SUBJECT.`
  if (unresolved.missingImport === undefined) return advice
  const path = shellWord(unresolved.missingImport)
  const registry = url === undefined ? '' : ' and the same --schema-registry'
  return ` Register the imported file first, with 'samsa schemas register ${path} --schema ${path}'${registry}.${advice}`
}
