// Keys and values with a schema: finds the one that a request names in the registry, or registers
// it, and decodes records by the one that they name. The formats are loaded at the first use.
import { createHash } from 'node:crypto'
import type { Clock } from '../../../base/clock.ts'
import type * as Formats from '../registry/bundled-formats.ts'
import { jsonText } from '../registry/formats/json.ts'
import type { RegisteredSchema, RegistryOptions } from '../registry/serde/registry-client.ts'
import type { SchemaRecords } from '../registry/serde/schema-records.ts'
import { RestError } from '../../net/rest/exchange.ts'
import { refuse } from './call.ts'
import type { Fields } from './fields.ts'
import type { SchemaFormat } from './payloads.ts'
import { NOT_AUTHORIZED } from './refusals.ts'

export const STRATEGIES = ['TOPIC_NAME', 'RECORD_NAME', 'TOPIC_RECORD_NAME'] as const

/** `declared`: `{"first_name":"t","n":5}`. `standard`, as Confluent's proxy: `{"firstName":"t","n":"5"}`. */
export type ProtobufJson = 'declared' | 'standard'

/** Without `id`, `version` and `given` it means the latest version of its subject. */
export interface SchemaWish {
  readonly topic: string
  readonly of: 'key' | 'value'
  readonly subject?: string | undefined
  readonly strategy?: (typeof STRATEGIES)[number] | undefined
  readonly id?: number | undefined
  readonly version?: number | undefined
  readonly given?: { readonly format: SchemaFormat; readonly text: string } | undefined
}

export interface ChosenSchema {
  readonly format: SchemaFormat
  readonly subject: string
  readonly id: number
  readonly version: number
  /** Throws RestError. */
  bytes(fields: Fields, name: string): Buffer | null
}

/** So long the registry is not asked again what a wish means. */
const CHOICE_KEPT_MS = 5000
const MOST_CHOICES = 100
const NOT_SERIALIZED = 42207

let loading: Promise<typeof Formats> | undefined

/** Tests on virtual time call it first: loading takes real time. */
export function loadFormats(): Promise<typeof Formats> {
  return (loading ??= import('../registry/bundled-formats.ts'))
}

export class Schemas {
  readonly #clock: Clock
  readonly #options: Omit<RegistryOptions, 'clock'> | undefined
  /** The oldest first. */
  readonly #choices = new Map<string, { until: number; chosen: ChosenSchema }>()
  readonly #protobufJson: ProtobufJson
  #records: SchemaRecords | undefined

  constructor(
    clock: Clock,
    options: Omit<RegistryOptions, 'clock'> | undefined,
    protobufJson: ProtobufJson,
  ) {
    this.#protobufJson = protobufJson
    this.#clock = clock
    this.#options = options
  }

  /** Throws RestError where the proxy has no registry. */
  needRegistry(): Omit<RegistryOptions, 'clock'> {
    const how = 'samsa start with --schema-registry-port, samsa rest-proxy with --schema-registry'
    return this.#options ?? refuse(NOT_SERIALIZED, `Schemas need a registry: run ${how}.`)
  }

  /** Rejects with RestError. */
  async choose(wish: SchemaWish): Promise<ChosenSchema> {
    const key = createHash('sha256').update(JSON.stringify(wish)).digest('base64')
    const now = this.#clock.monotonic()
    for (const [oldest, { until }] of this.#choices) {
      if (until > now && this.#choices.size <= MOST_CHOICES) break
      this.#choices.delete(oldest)
    }
    const known = this.#choices.get(key)
    if (known !== undefined) return known.chosen
    const chosen = await this.#choose(wish).catch((error: unknown) => {
      throw asRefusal(error)
    })
    this.#choices.set(key, { until: now + CHOICE_KEPT_MS, chosen })
    return chosen
  }

  /** JSON text. Rejects with a sentence. */
  async decode(format: SchemaFormat, bytes: Uint8Array, header?: Uint8Array): Promise<string> {
    const decoded = await (await this.#loaded()).decode(bytes, header)
    if (decoded === undefined) throw new Error('its first bytes name no schema')
    if (formatOf(decoded.type) === format) return decoded.json
    throw new Error(`its schema ${decoded.id} is ${formatOf(decoded.type)}`)
  }

  async #loaded(): Promise<SchemaRecords> {
    if (this.#records !== undefined) return this.#records
    const options = { ...this.needRegistry(), clock: this.#clock }
    const { RegistryClient, SchemaRecords: Records } = await loadFormats()
    const protobuf = { isStandard: this.#protobufJson === 'standard' }
    return (this.#records ??= new Records(new RegistryClient(options), {
      isStandard: true,
      protobuf,
    }))
  }

  async #choose(wish: SchemaWish): Promise<ChosenSchema> {
    const records = await this.#loaded()
    const { subject, registered } = await find(records, wish)
    const { id, schema } = registered
    const version =
      wish.version ??
      (await records.registry.versionIn(subject, id)) ??
      refuse(NOT_SERIALIZED, `The schema ${id} is no version of the subject ${subject}.`)
    const writer = records.writer(registered)
    const bytes = (fields: Fields, name: string): Buffer | null => {
      try {
        return fields.has(name) ? writer.encode(jsonText(fields.json(name))) : null
      } catch (error) {
        if ((error as Error).name !== 'InvalidRecord') throw error
        const why = (error as Error).message
        return refuse(42203, `${fields.pathOf(name)} does not fit the schema ${id}. ${why}`)
      }
    }
    return { format: formatOf(schema.type), subject, id, version, bytes }
  }
}

async function find(
  { registry }: SchemaRecords,
  wish: SchemaWish,
): Promise<{ subject: string; registered: RegisteredSchema }> {
  if (wish.id !== undefined) {
    const registered = await registry.schema(wish.id)
    return { subject: subjectOf(wish, registered.schema.name), registered }
  }
  if (wish.given === undefined) {
    const subject = subjectOf(wish, undefined)
    return { subject, registered: await registry.version(subject, wish.version) }
  }
  const { format, text } = wish.given
  const source = { type: format === 'JSONSCHEMA' ? ('JSON' as const) : format, text }
  const subject = subjectOf(wish, (await loadFormats()).parseSchema(source).name)
  // A known schema needs no right to register one.
  const registered = await registry
    .register(subject, source, { isLookUp: true })
    .catch(() => registry.register(subject, source))
  return { subject, registered }
}

function subjectOf(wish: SchemaWish, recordName: string | undefined): string {
  const { subject, strategy = 'TOPIC_NAME', topic, of } = wish
  if (subject !== undefined) return subject
  if (strategy === 'TOPIC_NAME') return `${topic}-${of}`
  if (recordName === undefined) {
    refuse(400, `${strategy} needs a schema with a name, given as schema or schema_id.`)
  }
  return strategy === 'RECORD_NAME' ? recordName : `${topic}-${recordName}`
}

function formatOf(type: RegisteredSchema['schema']['type']): SchemaFormat {
  return type === 'JSON' ? 'JSONSCHEMA' : type
}

/** By name: the formats are another built file, with classes of its own. */
function asRefusal(error: unknown): unknown {
  const { name, message, status } = error as Error & { readonly status?: number }
  if (name === 'InvalidSchema') return new RestError(42205, `The schema is invalid. ${message}`)
  if (name !== 'RegistryError') return error
  return new RestError(status === 403 ? NOT_AUTHORIZED : NOT_SERIALIZED, message)
}
