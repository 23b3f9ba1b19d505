// Chooses the schema with which `samsa produce` encodes a key or value. An option that names one
// comes first, then the schema that a dump has recorded, and then the subject TOPIC-value.
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import type { RecordCodec, RegistryClient } from '../../addons/registry/serde/index.ts'
import type { ParsedField } from '../../client/records/record-json.ts'
import type { CommandContext } from '../shared/context.ts'
import { isSchemaError, type SchemaWriters, schemaWriters } from '../shared/record-schemas.ts'

type Part = 'key' | 'value'
type Options = Parameters<typeof schemaWriters>[1]
type Writer = Pick<RecordCodec, 'encode'>

interface Settings {
  readonly topic: string
  readonly options: Options
  /** The URL of the broker's own registry, if no option has asked for a schema. */
  readonly impliedRegistry: string | undefined
}

const SUBJECT_NOT_FOUND = 40_401
const STRUCTURED = /^\s*[[{]/
/** A dump has few schemas, but its descriptions can contain anything. */
const MAX_DESCRIBED_SCHEMAS = 1000

export class Encoders {
  /** The encoders that the options or the subject select. */
  readonly writers: SchemaWriters | undefined
  readonly #context: CommandContext
  readonly #settings: Settings
  readonly #described = new Map<string, Writer | Error>()

  private constructor(context: CommandContext, settings: Settings, writers?: SchemaWriters) {
    this.writers = writers
    this.#context = context
    this.#settings = settings
  }

  /** Rejects with StartFailure. */
  static async open(context: CommandContext, settings: Settings): Promise<Encoders> {
    const { topic, options, impliedRegistry: url } = settings
    if (url !== undefined && !(await hasSubject(context, url, `${topic}-value`)))
      return new Encoders(context, settings)
    const selected = url === undefined ? options : { 'schema-registry': url }
    return new Encoders(context, settings, await schemaWriters(context, selected, topic))
  }

  /** Returns the encoders for a plain line with this value. */
  forLine(value: Uint8Array | null): SchemaWriters | undefined {
    if (this.writers === undefined || this.#settings.impliedRegistry === undefined)
      return this.writers
    return value !== null && STRUCTURED.test(Buffer.from(value).toString())
      ? this.writers
      : undefined
  }

  /** Returns 'unknown' if `lookUp` must be called first, and an error if that has failed. */
  forField(part: Part, field: ParsedField): Writer | Error | 'unknown' | undefined {
    if (this.#usesOwnSchema(part, field))
      return this.#described.get(describedKey(part, field)) ?? 'unknown'
    // An implied subject leaves other values unchanged, so that bytes can be copied.
    const isImplied = this.#settings.impliedRegistry !== undefined
    return isImplied && !STRUCTURED.test(field.json ?? '') ? undefined : this.writers?.[part]
  }

  /** Fetches the schemas that the record describes in `keySchema` and `valueSchema`. */
  async lookUp(record: Readonly<Record<Part, ParsedField>>): Promise<void> {
    const formats = await import('../../addons/registry/bundled-formats.ts')
    const records = new formats.SchemaRecords(await registryAt(this.#context, this.#registryUrl()!))
    if (this.#described.size >= MAX_DESCRIBED_SCHEMAS) this.#described.clear()
    for (const part of ['key', 'value'] as const) {
      const field = record[part]
      if (this.forField(part, field) !== 'unknown') continue
      const writer = await formats
        .describedWriter(records, `${this.#settings.topic}-${part}`, field.schema as object)
        .catch((error: unknown) => {
          if (!isSchemaError(error)) throw error
          return new Error(`Cannot use the ${part}Schema of this record. ${error.message}`)
        })
      this.#described.set(describedKey(part, field), writer)
    }
  }

  #usesOwnSchema(part: Part, { isDecoded }: ParsedField): boolean {
    if (!isDecoded || this.#registryUrl() === undefined) return false
    const { options } = this.#settings
    const named = options[`${part}-schema`] ?? options[`${part}-subject`]
    return (named ?? options[`${part}-message`]) === undefined
  }

  #registryUrl(): string | undefined {
    return this.#settings.options['schema-registry'] ?? this.#settings.impliedRegistry
  }
}

function describedKey(part: Part, { schema }: ParsedField): string {
  return `${part} ${JSON.stringify(schema)}`
}

async function hasSubject(context: CommandContext, url: string, subject: string): Promise<boolean> {
  try {
    await (await registryAt(context, url)).version(subject)
    return true
  } catch (error) {
    if (!isSchemaError(error)) throw error
    if (error.code === SUBJECT_NOT_FOUND) return false
    const advice = 'To send the lines unchanged, pass --format lines.'
    throw new StartFailure(`${error.message} ${advice}`, EXIT_FAILURE, error)
  }
}

async function registryAt(context: CommandContext, url: string): Promise<RegistryClient> {
  const formats = await import('../../addons/registry/bundled-formats.ts')
  return new formats.RegistryClient({ url, network: await context.network(), clock: context.clock })
}
