// Turns the schema options of `samsa produce` into the encoder of its topic.
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../../base/start-failure.ts'
import type { TopicCopyOptions } from '../../addons/record-files/topic-copy.ts'
import type { RegisteredSchema, RegistryClient } from '../../addons/registry/serde/index.ts'
import { type Part, PARTS, subjectOf } from '../../addons/registry/serde/schema-choice.ts'
import { isSchemaError, SUBJECT_NOT_FOUND } from '../../addons/registry/serde/schema-errors.ts'
import { EncodingError, TopicEncoder } from '../../addons/registry/serde/topic-encoder.ts'
import { columnTypesOf } from '../../addons/seed/column-types.ts'
import type { ProducerOptions } from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import { fileCodec, type Formats, openSchemas } from '../shared/record-schemas.ts'
import { SCHEMA_ID, type SchemaOptions, type SchemaWriter } from '../shared/record-schemas.ts'
import { isSchemaText, referenceAdvice, schemaOfFile } from '../shared/schema-files.ts'
import { withReferences } from '../shared/schema-files.ts'

/** A writer is undefined if that part has no schema. */
export type SchemaWriters = Readonly<Record<Part, SchemaWriter | undefined>>

export interface Encoders {
  readonly topic: TopicEncoder
  /** The schemas that are known before the first record, for tables and generated records. */
  readonly writers: SchemaWriters
  /** Undefined without a registry. */
  readonly registry?: TopicCopyOptions['registry']
  /** Stops the producer before it sends outdated schema IDs. Undefined without a registry. */
  readonly checkTopic?: ProducerOptions['checkTopic']
  /** Set if the values need a subject that does not exist, unless they name their source. */
  readonly missingSubject?: StartFailure | undefined
  /** The schemas whose registration `Settings.isChecked` has deferred. */
  readonly unregistered?: { readonly [Name in Part]?: UnregisteredSchema }
}

/** A schema file whose writer leaves the ID at 0. */
export interface UnregisteredSchema {
  /** Whether these bytes are the writer's latest result, and not bytes from the input. */
  hasJustEncoded(bytes: Uint8Array | null): boolean
  /** Resolves with the ID. Rejects with StartFailure. */
  register(): Promise<number>
}

interface Settings {
  readonly topic: string
  readonly options: SchemaOptions
  /** The URL of the broker's own registry, if no option has asked for a value schema. */
  readonly impliedRegistry: string | undefined
  /** Whether the input can be a dump, whose records bring their own schemas. */
  readonly mayBeDump?: boolean
  /** Whether `--format lines` would send the same keys and values without their schemas. */
  readonly fitsLines?: boolean
  /** Whether the input is checked first, so that no schema must be registered until it passes. */
  readonly isChecked?: boolean
  /** Whether the generator takes the keys from a field, and so needs their schema in advance. */
  readonly generatesKeys?: boolean
}

const NO_REGISTRY =
  "It was decoded to JSON by 'samsa consume' and must be encoded again. Pass " +
  "--schema-registry URL, or run 'samsa consume' with --raw to copy the original bytes."

/**
 * An option that names a schema applies to every record. With --schema-registry alone, TOPIC-value
 * must exist. Rejects with StartFailure.
 */
export async function openEncoders(context: CommandContext, settings: Settings): Promise<Encoders> {
  const { topic, impliedRegistry } = settings
  const url = impliedRegistry ?? settings.options['schema-registry']
  const options = { ...settings.options, 'schema-registry': url }
  const opened = await openSchemas(context, options)
  if (opened?.connect === undefined) {
    const writerOf = (part: Part) => opened && fileCodec(context, opened.formats, options, part)
    const writers = { key: writerOf('key'), value: writerOf('value') }
    const registry = { advice: NO_REGISTRY }
    return { topic: new TopicEncoder({ topic, registry, fixed: writers }), writers }
  }
  const { formats } = opened
  const registry = opened.connect()
  // The partitions of a dump's records depend on the ID in their keys.
  const deferred = PARTS.filter(
    (part) => settings.isChecked && !(part === 'key' && settings.mayBeDump),
  )
  const source: Source = { context, formats, registry, options, topic, deferred, unregistered: {} }
  const fixed = { key: await namedWriter(source, 'key'), value: await namedWriter(source, 'value') }
  const encoder = new TopicEncoder({
    topic,
    registry: { open: () => Promise.resolve(new formats.SchemaRecords(registry)) },
    linesFormat: impliedRegistry !== undefined && settings.fitsLines ? '--format lines' : undefined,
    fixed,
    onTopicSchema: (part, { registered }) => checkRules(source, subjectOf(topic, part), registered),
  })
  const latest = (part: Part) => latestWriter(source, encoder, part, impliedRegistry !== undefined)
  const key = fixed.key ?? (settings.generatesKeys ? await latest('key') : undefined)
  const value = fixed.value ?? (await latest('value'))
  const isMissing = value === undefined && impliedRegistry === undefined
  const missing = isMissing ? missingSubject(subjectOf(topic, 'value'), 'value') : undefined
  if (missing !== undefined && !settings.mayBeDump) throw missing
  return {
    topic: encoder,
    writers: { key, value },
    registry: formats.copyRegistryOf(new formats.SchemaRecords(registry)),
    checkTopic: topicCheck(registry),
    missingSubject: missing,
    unregistered: source.unregistered,
  }
}

/** The first topic ID is checked too, because the first line can come long after the start. */
function topicCheck(registry: RegistryClient): ProducerOptions['checkTopic'] {
  let checkedId: string | undefined
  return async (topic, topicId) => {
    const problem = topicId === checkedId ? undefined : await registry.findOutdated()
    if (problem !== undefined) {
      throw new StartFailure(
        `${problem}, so consumers of ${topic} would misread further records. Run the command again.`,
      )
    }
    checkedId = topicId
  }
}

interface Source {
  readonly context: CommandContext
  readonly formats: Formats
  readonly registry: RegistryClient
  readonly options: SchemaOptions
  readonly topic: string
  readonly deferred: readonly Part[]
  readonly unregistered: { [Name in Part]?: UnregisteredSchema }
}

async function latestWriter(source: Source, encoder: TopicEncoder, part: Part, isImplied: boolean) {
  const found = await encoder.topicWriter(part).catch((error: unknown) => {
    if (!(error instanceof EncodingError)) throw error
    const advice = isImplied ? ' To send the lines unchanged, pass --format lines.' : ''
    throw new StartFailure(error.reason.message + advice, EXIT_FAILURE, error)
  })
  return found && schemaWriter(source, found.registered, undefined)
}

/** Returns undefined if no option names the part's schema. */
async function namedWriter(source: Source, part: Part): Promise<SchemaWriter | undefined> {
  const { context, registry, options, topic } = source
  const given = options[`${part}-schema`]
  const named = options[`${part}-subject`]
  const message = options[`${part}-message`]
  if ((given ?? named ?? message) === undefined) return undefined
  const subject = named ?? subjectOf(topic, part)
  const references = options[`${part}-reference`] ?? []
  const explained = <Result>(step: () => Promise<Result>): Promise<Result> =>
    step().catch((error: unknown) => {
      if (!isSchemaError(error)) throw error
      if (error.code === SUBJECT_NOT_FOUND && references.length === 0)
        throw missingSubject(subject, part)
      const advice = referenceAdvice(error, `--${part}-reference`, options['schema-registry'])
      throw new StartFailure(error.message + advice, EXIT_FAILURE, error)
    })
  const checked = (found: RegisteredSchema): RegisteredSchema => {
    checkRules(source, subject, found)
    return found
  }
  return explained(async () => {
    const writerOf = (found: RegisteredSchema) => schemaWriter(source, checked(found), message)
    if (given === undefined || given === 'latest') return writerOf(await registry.version(subject))
    if (SCHEMA_ID.test(given)) return writerOf(await registry.schema(Number(given), subject))
    const schema = await withReferences(registry, subject, schemaIn(context, given), references)
    if (!source.deferred.includes(part)) return writerOf(await registry.register(subject, schema))
    const writer = writerOf({ id: 0, schema: await registry.validate(subject, schema, false) })
    let last: Uint8Array | undefined
    source.unregistered[part] = {
      hasJustEncoded: (bytes) => bytes === last,
      register: () => explained(async () => checked(await registry.register(subject, schema)).id),
    }
    return { ...writer, encode: (json) => (last = writer.encode(json)) }
  })
}

function schemaWriter(
  { formats, registry }: Source,
  found: RegisteredSchema,
  message: string | undefined,
): SchemaWriter {
  const type = formats.recordTypeOf(found.schema, message)
  return {
    ...new formats.SchemaRecords(registry).writer(found, message),
    recordType: () => type,
    columnTypes: () => columnTypesOf(formats, found.schema, message),
  }
}

function checkRules({ context, formats }: Source, subject: string, found: RegisteredSchema): void {
  if (found.transform !== undefined)
    throw new StartFailure(`${subject}: ${formats.transformRefusal(found.transform)}`)
  if (found.hasConditions)
    context.error(`samsa: The condition rules of ${subject} do not check these records.\n`)
}

function missingSubject(subject: string, part: Part): StartFailure {
  return new StartFailure(
    `Subject ${subject} does not exist in the registry. Use --${part}-schema FILE to register ` +
      'a schema.',
  )
}

function schemaIn(context: CommandContext, file: string) {
  if (isSchemaText(file)) return schemaOfFile(context, file)
  throw usageFailure(
    `Cannot register ${file}: expected a file that ends in .avsc, .proto or .json.`,
  )
}
