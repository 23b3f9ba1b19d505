// Identifies a schema by its content, because its ID has a meaning only in one registry. Dumps
// store these fingerprints, so their computation is a stored format: see test/release/README.md.
import { createHash } from 'node:crypto'
import { compareTexts } from '../../../../base/arrays.ts'
import { InvalidSchema, parseSchema, type Schema, type SchemaSource } from '../formats/format.ts'
import { withoutContext } from './contexts.ts'
import { type RegisteredSchema, type RegistryClient, RegistryError } from './registry-client.ts'
import { type Part, subjectOf } from './schema-choice.ts'
import { isSchemaError } from './schema-errors.ts'
import type { SchemaRecords } from './schema-records.ts'
import { type RecordToDecode, schemaKeyIn } from './topic-decoder.ts'
import { schemaHeader, type SchemaKey } from './wire.ts'

const FINGERPRINT_BYTES = 8
const LONG_BYTES = 8
/** Other binary data can look like ever new schema IDs. */
const MAX_REMEMBERED_IDS = 10_000

/** Schemas have the same fingerprint if they and their references differ only in formatting. */
export function fingerprintOf({ source }: Schema): string {
  const { type, references = [] } = source
  const referenced = references
    .map(({ name, text }, i) => {
      return { name, text: normalized({ type, text, references: references.slice(0, i) }) }
    })
    .toSorted((one, other) => compareTexts(one.name, other.name))
  const content = JSON.stringify([type, normalized(source), referenced])
  return createHash('sha256').update(content).digest().toString('hex', 0, FINGERPRINT_BYTES)
}

function normalized(source: SchemaSource): string {
  try {
    return parseSchema(source).normalized()
  } catch (error) {
    // The text is too large to normalize, or is valid only together with its referrer.
    if (error instanceof InvalidSchema) return source.text
    throw error
  }
}

export interface WantedSchema {
  readonly fingerprint: string
  /** The schema's ID or GUID in the source, which is tried first. */
  readonly key: SchemaKey | undefined
  /** The subjects to search first. The first one is that of the topic that gets the record. */
  readonly subjects: readonly string[]
}

/** The lookups that a copy makes in its target's registry. They reject with RegistryError. */
export interface CopyRegistry {
  /** Returns the key under which the registry has the schema, or undefined if it lacks it. */
  find(wanted: WantedSchema): Promise<SchemaKey | undefined>
  /**
   * Returns a test for bytes that start with `id`: whether consumers would decode them, or expect a
   * schema because one of the subjects exists.
   */
  claimOf(id: number, subjects: readonly string[]): Promise<(bytes: Uint8Array) => boolean>
}

export function copyRegistryOf(records: SchemaRecords): CopyRegistry {
  const { registry } = records
  let existing: readonly string[] | undefined
  return {
    find: (wanted) => findSchema(registry, wanted),
    async claimOf(id, subjects) {
      existing ??= await registry.subjects()
      if (existing.some((subject) => subjects.includes(subject))) return () => true
      const found = await registry.schema(id, subjects[0]).catch(ifUnusable)
      return (bytes) => found !== undefined && decodes(records, found, bytes)
    },
  }
}

async function findSchema(
  registry: RegistryClient,
  { fingerprint, key, subjects }: WantedSchema,
): Promise<SchemaKey | undefined> {
  const isWanted = (found: RegisteredSchema | undefined): boolean =>
    found !== undefined && fingerprintOf(found.schema) === fingerprint
  // Each context has its own IDs, so an ID counts only if the topic's consumers would resolve it.
  const resolves = async (id: SchemaKey): Promise<boolean> => {
    const fetching =
      typeof id === 'number' ? registry.currentSchema(id, subjects[0]) : registry.schema(id)
    return isWanted(await fetching.catch(ifUnusable))
  }
  if (key !== undefined && (await resolves(key))) return key
  for (const subject of new Set([...subjects, ...(await registry.subjects())])) {
    const versions = (await registry.history(subject).catch(ifUnusable)) ?? []
    const found = versions.findLast(isWanted)
    if (found !== undefined && (await resolves(found.id))) return found.id
  }
  return undefined
}

function ifUnusable(error: unknown): undefined {
  if (error instanceof InvalidSchema) return undefined
  if (error instanceof RegistryError && [403, 404].includes(error.status)) return undefined
  throw error
}

interface KnownSchema {
  readonly registered: RegisteredSchema
  readonly fingerprint: string
  /** Whether the topic's subject has the schema, or an earlier record has certainly used it. */
  isUsed: boolean
}

/** Finds the fingerprints of the schemas that the keys and values of one topic have. */
export class TopicFingerprints {
  readonly #records: SchemaRecords
  readonly #topic: string
  readonly #schemas = new Map<string, KnownSchema | undefined>()

  constructor(records: SchemaRecords, topic: string) {
    this.#records = records
    this.#topic = topic
  }

  /**
   * Returns null for a number that only resembles a schema ID, and undefined if the key or value
   * has no schema ID or the registry cannot tell. Rejects with RegistryError.
   */
  async of(part: Part, record: RecordToDecode): Promise<string | null | undefined> {
    const key = schemaKeyIn(record, part)
    if (key === undefined) return undefined
    const name = `${part} ${key}`
    if (!this.#schemas.has(name)) {
      if (this.#schemas.size === MAX_REMEMBERED_IDS) this.#schemas.clear()
      this.#schemas.set(name, await this.#lookUp(key, subjectOf(this.#topic, part)))
    }
    const known = this.#schemas.get(name)
    const bytes = record[part]!
    const header = schemaHeader(record.headers, part)
    const mayBeLong = header === undefined && bytes.length === LONG_BYTES
    if (known?.isUsed && !mayBeLong) return known.fingerprint
    if (known === undefined || !decodes(this.#records, known.registered, bytes, header))
      return mayBeLong ? null : undefined
    known.isUsed ||= !mayBeLong
    // Some numbers are valid data of another topic's schema.
    return known.isUsed ? known.fingerprint : undefined
  }

  async #lookUp(key: SchemaKey, subject: string): Promise<KnownSchema | undefined> {
    const { registry } = this.#records
    const registered = await registry.schema(key, subject).catch(ifUnusable)
    if (registered === undefined) return undefined
    const subjects = (await registry.subjectsOf(registered.id, subject).catch(ifUnusable)) ?? []
    const isUsed = subjects.some((each) => withoutContext(each) === subject)
    return { registered, fingerprint: fingerprintOf(registered.schema), isUsed }
  }
}

function decodes(
  records: SchemaRecords,
  schema: RegisteredSchema,
  bytes: Uint8Array,
  header?: Uint8Array,
): boolean {
  try {
    records.decodeWith(schema, bytes, header)
    return true
  } catch (error) {
    if (!isSchemaError(error)) throw error
    return false
  }
}
