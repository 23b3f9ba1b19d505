// Handles keys and values that have a schema. It looks up or registers the schema that a request
// specifies, and decodes records by their schema ID. The schema formats are loaded on first use.
//
// Both JSON styles of Protobuf omit the unset optional fields of proto2 and of Protobuf editions.
import { createHash } from 'node:crypto'
import type { Clock } from '../../../base/clock.ts'
import type * as Formats from '../registry/bundled-formats.ts'
import { jsonText } from '../registry/formats/json.ts'
import { contextPrefixOf } from '../registry/serde/contexts.ts'
import type {
  RegisteredSchema,
  RegistryError,
  RegistryOptions,
} from '../registry/serde/registry-client.ts'
import { SchemaCache } from '../registry/serde/schema-cache.ts'
import { type Part, subjectOf as topicSubject } from '../registry/serde/schema-choice.ts'
import type { SchemaRecords } from '../registry/serde/schema-records.ts'
import { RestError } from '../../net/rest/exchange.ts'
import { reject } from './call.ts'
import type { Fields } from './fields.ts'
import type { SchemaFormat } from './payloads.ts'
import { NOT_AUTHORIZED } from './errors.ts'

export const STRATEGIES = ['TOPIC_NAME', 'RECORD_NAME', 'TOPIC_RECORD_NAME'] as const

/**
 * Selects the schema for a key or value. Without `id`, `version` or `given`, it selects the latest
 * version of the subject.
 */
export interface SchemaSelector {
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
  /** The schema's canonical text. */
  readonly text: string
  /** Encodes a field with this schema. Throws RestError if the value does not match. */
  bytes(fields: Fields, name: string): Buffer | null
}

/** How long the schema that a selector resolved to is cached. */
export const SELECTION_TTL_MS = 5000
const MAX_CACHED_SELECTIONS = 100
const NOT_SERIALIZED = 42207
/** The statuses with which registries reject an unknown or invalid schema ID. */
const UNKNOWN_ID_STATUSES = [400, 404, 422]

let formatsPromise: Promise<typeof Formats> | undefined

/**
 * Loads the schema formats. Tests that use virtual time call this first, because loading takes real
 * time.
 */
export function loadFormats(): Promise<typeof Formats> {
  return (formatsPromise ??= import('../registry/bundled-formats.ts'))
}

export class Schemas {
  readonly #clock: Clock
  readonly #options: Omit<RegistryOptions, 'clock'> | undefined
  /** The cached schemas by selector digest, oldest first. */
  readonly #choices = new Map<string, { until: number; chosen: ChosenSchema }>()
  #cache: SchemaCache | undefined

  constructor(clock: Clock, options: Omit<RegistryOptions, 'clock'> | undefined) {
    this.#clock = clock
    this.#options = options
  }

  /** Returns the registry options, or throws RestError if the proxy has no registry. */
  requireRegistry(): Omit<RegistryOptions, 'clock'> {
    const how = "'samsa start --schema-registry-port N' or 'samsa rest-proxy --schema-registry URL'"
    return (
      this.#options ??
      reject(
        NOT_SERIALIZED,
        `This record format requires a schema registry. Restart the REST proxy with one: ${how}.`,
      )
    )
  }

  /** Looks up or registers the selected schema. Rejects with RestError. */
  async choose(selector: SchemaSelector): Promise<ChosenSchema> {
    const key = createHash('sha256').update(JSON.stringify(selector)).digest('base64')
    const now = this.#clock.monotonic()
    for (const [oldest, { until }] of this.#choices) {
      if (until > now && this.#choices.size <= MAX_CACHED_SELECTIONS) break
      this.#choices.delete(oldest)
    }
    const known = this.#choices.get(key)
    if (known !== undefined) return known.chosen
    const chosen = await this.#choose(selector).catch((error: unknown) => {
      throw toSchemaRestError(error)
    })
    // A registry that has lost its data gives the same IDs to other schemas.
    for (const [other, { chosen: earlier }] of this.#choices) {
      const isSameContext = contextPrefixOf(earlier.subject) === contextPrefixOf(chosen.subject)
      if (isSameContext && earlier.id === chosen.id && earlier.text !== chosen.text)
        this.#choices.delete(other)
    }
    this.#choices.set(key, { until: now + SELECTION_TTL_MS, chosen })
    return chosen
  }

  /**
   * Decodes a key or value to JSON text. Errors may be sentence fragments, which the caller appends
   * to a message that names the record.
   */
  async decode(
    format: SchemaFormat,
    bytes: Uint8Array,
    header: Uint8Array | undefined,
    { topic, topicId, of }: { topic: string; topicId: string; of: Part },
  ): Promise<string> {
    const cache = await this.#loadCache()
    cache.checkTopic(topic, topicId)
    const decoded = await cache.records.decode(bytes, header, topicSubject(topic, of))
    if (decoded === undefined) throw new Error('it does not start with a schema ID')
    if (formatOf(decoded.type) === format) return decoded.json
    throw new Error(`its schema (ID ${decoded.id}) has the format ${formatOf(decoded.type)}`)
  }

  async #loadCache(): Promise<SchemaCache> {
    if (this.#cache !== undefined) return this.#cache
    const options = { ...this.requireRegistry(), clock: this.#clock }
    const { RegistryClient, SchemaRecords: Records } = await loadFormats()
    const style = { isStandard: true, protobuf: { isStandard: true } }
    return (this.#cache ??= new SchemaCache(() => new Records(new RegistryClient(options), style)))
  }

  async #choose(selector: SchemaSelector): Promise<ChosenSchema> {
    const { records } = await this.#loadCache()
    const { subject, registered } = await find(records, selector)
    const { id, schema } = registered
    const version =
      selector.version ??
      (await records.registry.versionIn(subject, id)) ??
      reject(
        NOT_SERIALIZED,
        `The schema with ID ${id} is not registered under the subject ${subject}.`,
      )
    const writer = records.writer(registered)
    const bytes = (fields: Fields, name: string): Buffer | null => {
      try {
        return fields.has(name) ? writer.encode(jsonText(fields.json(name))) : null
      } catch (error) {
        if ((error as Error).name !== 'InvalidRecord') throw error
        const why = (error as Error).message
        return reject(
          42203,
          `${fields.pathOf(name)} does not match the schema with ID ${id}. ${why}`,
        )
      }
    }
    return { format: formatOf(schema.type), subject, id, version, text: schema.canonical, bytes }
  }
}

async function find(
  { registry }: SchemaRecords,
  selector: SchemaSelector,
): Promise<{ subject: string; registered: RegisteredSchema }> {
  if (selector.id !== undefined) {
    const registered = await registry.currentSchema(selector.id, selector.subject)
    return { subject: subjectOf(selector, registered.schema.name), registered }
  }
  if (selector.given === undefined) {
    const subject = subjectOf(selector, undefined)
    return { subject, registered: await registry.version(subject, selector.version) }
  }
  const { format, text } = selector.given
  const source = { type: format === 'JSONSCHEMA' ? ('JSON' as const) : format, text }
  const subject = subjectOf(selector, (await loadFormats()).parseSchema(source).name)
  // Look the schema up first, because that does not require permission to register it.
  const registered = await registry
    .register(subject, source, { isLookUp: true })
    .catch(() => registry.register(subject, source))
  return { subject, registered }
}

function subjectOf(selector: SchemaSelector, recordName: string | undefined): string {
  const { subject, strategy = 'TOPIC_NAME', topic, of } = selector
  if (subject !== undefined) return subject
  if (strategy === 'TOPIC_NAME') return `${topic}-${of}`
  if (recordName === undefined) {
    reject(
      400,
      `With subject_name_strategy ${strategy}, the subject is derived from the schema's record ` +
        'name. Set schema or schema_id to a schema that has a record name.',
    )
  }
  return strategy === 'RECORD_NAME' ? recordName : `${topic}-${recordName}`
}

function formatOf(type: RegisteredSchema['schema']['type']): SchemaFormat {
  return type === 'JSON' ? 'JSONSCHEMA' : type
}

/**
 * Returns whether a lookup failed for a reason that is not the record's, such as an outage or
 * missing permissions. A 404 without an error code comes from another server than the registry.
 */
export function isRegistryUnavailable(error: Error): boolean {
  if (error.name !== 'RegistryError') return false
  const { status, code } = error as RegistryError
  return code === undefined || !UNKNOWN_ID_STATUSES.includes(status)
}

/**
 * Converts schema and registry errors to RestError. They are recognized by name, because the
 * formats are a separate bundle with its own classes.
 */
function toSchemaRestError(error: unknown): unknown {
  const { name, message, status } = error as Error & { readonly status?: number }
  if (name === 'InvalidSchema') return new RestError(42205, `The schema is invalid. ${message}`)
  if (name !== 'RegistryError') return error
  return new RestError(status === 403 ? NOT_AUTHORIZED : NOT_SERIALIZED, message)
}
