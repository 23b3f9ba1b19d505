// A client for any registry with Confluent's REST API. It fetches schemas with all their references
// and caches the parsed results. A registry that has lost its data gives the same IDs to other
// schemas, so a schema for writing is always fetched, and replaces what is cached under its ID.
import { createHash } from 'node:crypto'
import { maxOf } from '../../../../base/arrays.ts'
import type { ResolvedReference, Schema, SchemaType } from '../formats/format.ts'
import {
  InvalidSchema,
  MAX_REFERENCES,
  MAX_TOTAL_LENGTH,
  parseSchema,
  SCHEMA_TYPES,
} from '../formats/format.ts'
import { parseProto } from '../formats/protobuf/syntax.ts'
import { wellKnownFile } from '../formats/protobuf/well-known.ts'
import { contextPrefixOf, inContextOf, withoutContext } from './contexts.ts'
import { RegistryError, RegistryHttp, type RegistryHttpOptions } from './registry-http.ts'
import { INVALID_SCHEMA } from './schema-errors.ts'
import type { SchemaKey } from './wire.ts'

export { RegistryError }

export interface RegistryOptions extends RegistryHttpOptions {
  /** Default: FAILURE_KEPT_MS. */
  readonly failureKeptMs?: number
}

export interface SchemaReference {
  readonly name: string
  readonly subject: string
  readonly version: number
}

export interface SchemaToRegister {
  readonly type: SchemaType
  readonly text: string
  /**
   * The schemas that this schema references. If omitted for Protobuf, each import other than the
   * well-known files refers to the latest version of the subject named after its path, if it
   * exists.
   */
  readonly references?: readonly SchemaReference[] | undefined
}

export interface RegisteredSchema {
  /**
   * The schema ID, or 0 if the schema was fetched by GUID and the registry did not return an ID.
   */
  readonly id: number
  readonly schema: Schema
  /** Set if the schema's data contract has conditions for writing, which Samsa does not check. */
  readonly hasConditions?: true
  /** The name and type of a rule that changes records when they are written, such as ENCRYPT. */
  readonly transform?: string
}

/** A version of a subject as the registry stores it, without parsing its schema. */
export interface StoredVersion {
  readonly version: number
  readonly id: number
  /** The registry's `schemaType`. It may be a custom type. */
  readonly type: string
  readonly text: string
  readonly references: readonly SchemaReference[]
}

export interface SubjectVersion extends RegisteredSchema {
  readonly version: number
  readonly references: readonly SchemaReference[]
}

interface CompatibilityConfig {
  readonly level: string
  /** Whether a new version is compared only with those of its `compatibilityGroup`. */
  readonly hasGroups: boolean
}

export const MAX_CACHED_SCHEMAS = 1000
/** The maximum total length of the cached schemas and their references, in characters. */
const MAX_CACHED_LENGTH = 16 * 1024 * 1024
/**
 * How long a failed lookup is cached, unless its status is temporary. Without this, every record
 * with the same ID would cause a request.
 */
export const FAILURE_KEPT_MS = 5000
/** The maximum length of a list that is read in pages. */
const MAX_LISTED = 1_000_000
/** Apicurio lists only this many versions of a subject, whatever the `offset`. */
const TRUNCATED_VERSIONS = 500

interface Entry {
  readonly pending: Promise<RegisteredSchema>
  found?: RegisteredSchema
  failure?: { readonly error: unknown; readonly until: number }
  length: number
  digest?: string
}

interface ParsedSchema extends RegisteredSchema {
  /** The length of the schema and its references, in characters. */
  readonly length: number
  /** A hash of the schema and its references. */
  readonly digest: string
}

interface Rule {
  readonly name?: unknown
  readonly kind?: unknown
  readonly type?: unknown
  readonly mode?: unknown
  readonly disabled?: unknown
}

interface SchemaResponse {
  readonly subject?: unknown
  readonly id?: unknown
  readonly version?: unknown
  readonly schema: string
  readonly schemaType?: unknown
  readonly ruleSet?: Partial<Record<'domainRules' | 'encodingRules', readonly Rule[]>> | null
  readonly references?: readonly SchemaReference[] | null
}

export class RegistryClient {
  readonly #options: RegistryOptions
  readonly #http: RegistryHttp
  /** The schema cache, with the least recently used entry first. */
  readonly #cache = new Map<SchemaKey, Entry>()
  #cachedLength = 0
  /** The schema that each ID had when it was first fetched, for `findOutdated`. */
  readonly #firstSeen = new Map<SchemaKey, { id: number; subject: string; digest: string }>()

  /** Throws RegistryError if a URL is invalid. No request is sent yet. */
  constructor(options: RegistryOptions) {
    this.#options = options
    this.#http = new RegistryHttp(options)
  }

  /**
   * Fetches a schema by ID or GUID. Each context has its own IDs, so pass the `subject` that the ID
   * probably belongs to. If it has no context prefix, the registry searches all contexts for it,
   * and then uses the default context. Like all async methods of this class, it rejects with
   * RegistryError or InvalidSchema.
   */
  schema(key: SchemaKey, subject = ''): Promise<RegisteredSchema> {
    const cacheKey = cacheKeyOf(key, subject)
    const known = this.#entry(cacheKey)
    if (known !== undefined) return known.pending
    const { failureKeptMs = FAILURE_KEPT_MS } = this.#options
    const entry: Entry = {
      length: 0,
      pending: this.#fetchByKey(key, subject).then(
        ({ id, length, digest, ...parsed }) => {
          entry.digest = digest
          if (typeof key === 'number') this.#noteSeen(key, subject, digest)
          if (this.#cache.get(cacheKey) === entry) this.#cachedLength += entry.length = length
          this.#evict()
          return (entry.found = { id: typeof key === 'number' ? key : id, ...parsed })
        },
        (error: unknown) => {
          const keptMs = error instanceof RegistryError && error.isTemporary ? 0 : failureKeptMs
          entry.failure = { error, until: this.#options.clock.monotonic() + keptMs }
          throw error
        },
      ),
    }
    this.#cache.set(cacheKey, entry)
    this.#evict()
    return entry.pending
  }

  /**
   * Returns a cached schema without sending a request. If a failed lookup is cached, throws its
   * error.
   */
  known(key: SchemaKey, subject = ''): RegisteredSchema | undefined {
    const entry = this.#entry(cacheKeyOf(key, subject))
    if (entry?.failure !== undefined) throw entry.failure.error
    return entry?.found
  }

  /** Like `known`, but returns undefined for a failed lookup. */
  cached(key: SchemaKey, subject = ''): RegisteredSchema | undefined {
    return this.#entry(cacheKeyOf(key, subject))?.found
  }

  /** Like `schema`, but always asks the registry. */
  async currentSchema(id: number, subject = ''): Promise<RegisteredSchema> {
    return this.#dropOutdated({ ...(await this.#fetchByKey(id, subject)), id }, subject)
  }

  async version(subject: string, version: number | 'latest' = 'latest'): Promise<RegisteredSchema> {
    const response = await this.#fetchSchema('GET', `${pathOf(subject)}/versions/${version}`)
    return this.#dropOutdated(await this.#parseSchema(response, subject), subject)
  }

  /**
   * Fetches again each schema that this client has returned, and describes the first ID that has
   * lost its schema. Call it when a topic has a new ID, as after a restart without data.
   */
  async findOutdated(): Promise<string | undefined> {
    for (const { id, subject, digest } of this.#firstSeen.values()) {
      const now = await this.#fetchByKey(id, subject).catch((error: unknown) => {
        if (!(error instanceof RegistryError)) return { digest: '' }
        // A user may be allowed to read a subject, but not its schemas by ID.
        if (error.status === 403) return { digest }
        if (error.status === 404) return undefined
        throw error
      })
      if (now === undefined) return `The schema registry no longer has schema ${id}`
      if (now.digest !== digest) return `The schema registry has given ID ${id} to another schema`
    }
    return undefined
  }

  #noteSeen(id: number, subject: string, digest: string): void {
    const key = cacheKeyOf(id, subject)
    if (this.#firstSeen.size < MAX_CACHED_SCHEMAS && !this.#firstSeen.has(key))
      this.#firstSeen.set(key, { id, subject, digest })
  }

  /**
   * Returns the latest version number. A subject without a prefix is in the context of `referrer`.
   */
  async latestVersion(subject: string, referrer = ''): Promise<number> {
    const path = `${pathOf(inContextOf(referrer, subject))}/versions/latest`
    return Number((await this.#fetchSchema('GET', path)).version)
  }

  /** Returns all versions of a subject, oldest first, including soft-deleted ones. */
  async history(subject: string): Promise<SubjectVersion[]> {
    const numbers = await this.versions(subject, { withDeleted: true })
    const versions: SubjectVersion[] = []
    for (const version of numbers.sort((a, b) => a - b)) {
      const found = await this.#fetchSchema(
        'GET',
        `${pathOf(subject)}/versions/${version}?deleted=true`,
      )
      const { id, schema } = await this.#parseSchema(found, subject)
      versions.push({ id, schema, version, references: found.references ?? [] })
    }
    return versions
  }

  /**
   * Returns the subjects that have the schema, including soft-deleted ones. `subject` selects the
   * context, as in `schema`.
   */
  async subjectsOf(id: number, subject = ''): Promise<string[]> {
    const query = `?deleted=true${subjectQuery(subject, '&')}`
    const subjects = await this.#allPages(`/schemas/ids/${id}/subjects${query}`).catch(ifNotFound)
    if (subjects !== undefined) return subjects.map(String)
    // Karapace has only this list. It is not the first choice, because Redpanda ignores `deleted`.
    const versions = await this.#subjectVersions(`/schemas/ids/${id}/versions${query}`)
    return [...new Set(versions.map((each) => each.subject))]
  }

  /** Sends any request of the registry's API, and resolves with the parsed response. */
  request(method: string, path: string, body?: object): Promise<unknown> {
    return this.#http.call(method, path, body)
  }

  async subjects({ withDeleted = false } = {}): Promise<string[]> {
    return (await this.#allPages(`/subjects${withDeleted ? '?deleted=true' : ''}`)).map(String)
  }

  async versions(subject: string, { withDeleted = false } = {}): Promise<number[]> {
    const query = withDeleted ? '?deleted=true' : ''
    const numbers = (await this.#list(`${pathOf(subject)}/versions${query}`)).map(Number)
    if (numbers.length !== TRUNCATED_VERSIONS) return numbers
    const find = (version: number | 'latest') =>
      this.storedVersion(subject, version, { withDeleted }).catch(ifNotFound)
    const latest = Math.min((await find('latest'))?.version ?? 0, MAX_LISTED)
    for (let version = maxOf(numbers) + 1; version <= latest; version++)
      if (await find(version)) numbers.push(version)
    return numbers
  }

  async storedVersion(
    subject: string,
    version: number | 'latest',
    { withDeleted = false } = {},
  ): Promise<StoredVersion> {
    const query = withDeleted ? '?deleted=true' : ''
    const found = await this.#fetchSchema('GET', `${pathOf(subject)}/versions/${version}${query}`)
    return {
      version: Number(found.version),
      id: Number(found.id),
      type: typeof found.schemaType === 'string' ? found.schemaType : 'AVRO',
      text: found.schema,
      references: found.references ?? [],
    }
  }

  /**
   * Returns a subject's compatibility level, and whether it is inherited from the subject's context
   * or the registry's default. The subject '' stands for that default.
   */
  async effectiveCompatibility(subject: string): Promise<{ level: string; isInherited: boolean }> {
    const { level } = await this.effectiveConfig(subject)
    if (subject === '') return { level, isInherited: false }
    // For a subject without a level of its own, Apicurio responds with its built-in default.
    const own = await this.#config(configPathOf(subject)).catch(ifNotFound)
    return { level, isInherited: own?.level !== level }
  }

  /** Returns the settings with which the registry checks a new version of the subject. */
  async effectiveConfig(subject: string): Promise<CompatibilityConfig> {
    // Karapace responds with 404 for a subject that does not exist yet.
    const path = `${configPathOf(subject)}?defaultToGlobal=true`
    const found = subject === '' ? undefined : await this.#config(path).catch(ifNotFound)
    const config = found ?? (await this.#config('/config'))
    if (config === undefined) throw this.unexpectedResponse()
    return config
  }

  async #config(path: string): Promise<CompatibilityConfig | undefined> {
    const config = (await this.#http.call('GET', path)) as Record<string, unknown> | null
    const level = config?.['compatibilityLevel'] ?? config?.['compatibility']
    if (typeof level !== 'string') return undefined
    return { level, hasGroups: typeof config?.['compatibilityGroup'] === 'string' }
  }

  async setCompatibility(subject: string, level: string): Promise<void> {
    const response = await this.#http.call('PUT', configPathOf(subject), { compatibility: level })
    if (response === null) throw this.unexpectedResponse()
  }

  /** Returns the IDs of the schemas that reference a version. */
  async referencedBy(subject: string, version: number): Promise<number[]> {
    return (await this.#allPages(`${pathOf(subject)}/versions/${version}/referencedby`)).map(Number)
  }

  /**
   * Returns the subject versions that use the schema with this ID. `context` is a subject prefix
   * such as `:.eu:`.
   */
  versionsWithId(id: number, context = ''): Promise<Omit<SchemaReference, 'name'>[]> {
    return this.#subjectVersions(`/schemas/ids/${id}/versions${subjectQuery(context)}`)
  }

  async #subjectVersions(path: string): Promise<Omit<SchemaReference, 'name'>[]> {
    const found = (await this.#allPages(path)) as (Partial<SchemaReference> | null)[]
    return found.flatMap((reference) => {
      if (typeof reference?.subject !== 'string') return []
      return [{ subject: reference.subject, version: Number(reference.version) }]
    })
  }

  /**
   * Returns the version that a schema has in a subject, or undefined if it is not registered there.
   */
  async versionIn(subject: string, id: number): Promise<number | undefined> {
    const versions = await this.versionsWithId(id, contextPrefixOf(subject))
    // All results are in one context. If the URL selects it, only their names have its prefix.
    const name = withoutContext(subject)
    return versions.findLast((each) => withoutContext(each.subject) === name)?.version
  }

  /**
   * Registers a schema. An already registered schema keeps its ID. With `isLookUp`, an unknown
   * schema is not registered, and the call rejects with status 404.
   */
  async register(
    subject: string,
    given: SchemaToRegister,
    options: { readonly isLookUp?: boolean } = {},
  ): Promise<RegisteredSchema> {
    return this.currentSchema(await this.submit(subject, given, options), subject)
  }

  /** Like `register`, but returns only the ID, so Samsa need not be able to parse the schema. */
  async submit(
    subject: string,
    given: SchemaToRegister,
    { isLookUp = false } = {},
  ): Promise<number> {
    const body = await this.bodyOf(subject, given)
    const path = pathOf(subject) + (isLookUp ? '' : '/versions')
    const response = await this.#http
      .call('POST', path, body)
      .catch(async (error: RegistryError) => {
        // A registry has one code for all invalid schemas, so our own parser supplies the cause.
        if (error.code === INVALID_SCHEMA)
          await this.#parseSchema(body, subject, true).catch(
            (cause: unknown) => (error.cause = cause),
          )
        throw error
      })
    const id = (response as SchemaResponse | null)?.id
    if (typeof id !== 'number') throw this.unexpectedResponse()
    return id
  }

  /** Parses a schema with its references. `isNew` adds the checks that a registry can turn off. */
  async validate(subject: string, given: SchemaToRegister, isNew: boolean): Promise<Schema> {
    return (await this.#parseSchema(await this.bodyOf(subject, given), subject, isNew)).schema
  }

  /** Returns a schema in the form of the registry's requests. */
  async bodyOf(subject: string, given: SchemaToRegister) {
    // A registry would take an empty text for the subject's latest schema.
    if (given.text.trim() === '') throw new InvalidSchema('The schema is empty.')
    const { type, text, references = await this.importsOf(subject, given) } = given
    return { schema: text, ...(type !== 'AVRO' && { schemaType: type }), references }
  }

  /**
   * Returns `known`, plus a reference for each further Protobuf import whose path is the name of a
   * subject in the context of `subject`. Imports of well-known files need no reference and are
   * skipped.
   */
  async importsOf(
    subject: string,
    { type, text }: SchemaToRegister,
    known: readonly SchemaReference[] = [],
  ): Promise<SchemaReference[]> {
    const references = [...known]
    for (const { path } of type === 'PROTOBUF' ? parseProto(text).imports : []) {
      if (wellKnownFile(path) !== undefined || known.some(({ name }) => name === path)) continue
      try {
        const version = await this.latestVersion(path, subject)
        references.push({ name: path, subject: path, version })
      } catch (error) {
        // Skip an import that has no subject. If the schema needs it, the registry reports it as
        // missing.
        if (!(error instanceof RegistryError) || error.status !== 404) throw error
      }
    }
    return references
  }

  async #fetchByKey(key: SchemaKey, subject: string): Promise<ParsedSchema> {
    if (typeof key !== 'number') {
      // A GUID belongs to no context, and the registry qualifies its references.
      const path = `/schemas/guids/${encodeURIComponent(key)}`
      return this.#parseSchema(await this.#fetchSchema('GET', path), '')
    }
    const context = contextPrefixOf(subject)
    const path = `/schemas/ids/${key}${subjectQuery(context || subject)}`
    const found = await this.#fetchSchema('GET', path).catch((error: RegistryError) => {
      // A 404 without an error code is from another server, such as a gateway without a backend.
      throw error.status === 404 && error.code === undefined ? this.unexpectedResponse() : error
    })
    return this.#parseSchema(
      found,
      context || (typeof found.subject === 'string' ? found.subject : ''),
    )
  }

  #entry(key: SchemaKey): Entry | undefined {
    const entry = this.#cache.get(key)
    if (entry === undefined) return undefined
    this.#cache.delete(key)
    if (entry.failure !== undefined && entry.failure.until <= this.#options.clock.monotonic())
      return undefined
    this.#cache.set(key, entry)
    return entry
  }

  /** Drops every other result that is cached under the ID of this schema, for any subject. */
  #dropOutdated(
    { length: _length, digest, ...found }: ParsedSchema,
    subject: string,
  ): RegisteredSchema {
    this.#noteSeen(found.id, subject, digest)
    for (const [key, entry] of this.#cache) {
      const hasId = key === found.id || String(key).startsWith(`${found.id} `)
      if (hasId && entry.digest !== digest) this.#drop(key, entry)
    }
    return found
  }

  #evict(): void {
    for (const [key, entry] of this.#cache) {
      if (this.#cache.size <= MAX_CACHED_SCHEMAS && this.#cachedLength <= MAX_CACHED_LENGTH) return
      this.#drop(key, entry)
    }
  }

  #drop(key: SchemaKey, { length }: Entry): void {
    this.#cache.delete(key)
    this.#cachedLength -= length
  }

  /** Parses a schema. Its references are resolved in the context of `ownSubject`. */
  async #parseSchema(
    response: SchemaResponse,
    ownSubject: string,
    isNew = false,
  ): Promise<ParsedSchema> {
    const type = SCHEMA_TYPES.find((each) => each === (response.schemaType ?? 'AVRO'))
    if (type === undefined)
      throw new InvalidSchema(
        'The schema has an unsupported type: expected Avro, Protobuf or JSON Schema.',
      )
    const references: ResolvedReference[] = []
    const seen = new Set<string>()
    let length = response.schema.length
    const follow = async (from: SchemaResponse, referrer: string): Promise<void> => {
      for (const { name, subject: target, version } of from.references ?? []) {
        if (seen.has(name)) continue
        const subject = inContextOf(referrer, target)
        if (seen.add(name).size > MAX_REFERENCES || length > MAX_TOTAL_LENGTH) {
          throw new InvalidSchema(
            `The schema's references exceed the limit of ${MAX_REFERENCES} schemas or ` +
              `${MAX_TOTAL_LENGTH} characters.`,
          )
        }
        // The referenced version may have been soft-deleted since.
        const path = `${pathOf(subject)}/versions/${encodeURIComponent(version)}?deleted=true`
        const referred = await this.#fetchSchema('GET', path)
        length += referred.schema.length
        await follow(referred, subject)
        references.push({ name, text: referred.schema })
      }
    }
    await follow(response, ownSubject)
    const id = typeof response.id === 'number' ? response.id : 0
    const source = { type, text: response.schema, references }
    const schema = parseSchema(source, { isNew })
    const digest = createHash('sha256').update(JSON.stringify(source)).digest('base64')
    const rules = [response.ruleSet?.domainRules, response.ruleSet?.encodingRules].flat()
    const active = rules.filter((rule) => rule && rule.mode !== 'READ' && !rule.disabled)
    const hasConditions = active.some((rule) => rule?.kind === 'CONDITION')
    const changing = active.find((rule) => rule?.kind !== 'CONDITION')
    return {
      id,
      length,
      digest,
      schema,
      ...(hasConditions && { hasConditions }),
      ...(changing && { transform: `${String(changing.name)} (${String(changing.type)})` }),
    }
  }

  async #fetchSchema(method: string, path: string): Promise<SchemaResponse> {
    const response = (await this.#http.call(method, path)) as Partial<SchemaResponse> | null
    const references: unknown = response?.references ?? []
    const isReference = (each: Partial<SchemaReference> | null) =>
      typeof each?.name === 'string' && typeof each.subject === 'string'
    if (
      typeof response?.schema !== 'string' ||
      !Array.isArray(references) ||
      !references.every(isReference)
    ) {
      throw this.unexpectedResponse()
    }
    return response as SchemaResponse
  }

  /**
   * Apicurio and Confluent's registry truncate a long list without saying so, while Karapace and
   * Redpanda ignore `offset`. The list is therefore complete when a page adds nothing.
   */
  async #allPages(path: string): Promise<unknown[]> {
    const items = new Map<string, unknown>()
    const add = (page: unknown[]): boolean => {
      const { size } = items
      for (const item of page) items.set(JSON.stringify(item), item)
      return items.size > size
    }
    add(await this.#list(path))
    const next = `${path}${path.includes('?') ? '&' : '?'}limit=${MAX_LISTED}&offset=`
    while (add(await this.#list(`${next}${items.size}`))) {
      if (items.size > MAX_LISTED)
        throw new RegistryError(`The schema registry lists more than ${MAX_LISTED} items.`, 502)
    }
    return [...items.values()]
  }

  async #list(path: string): Promise<unknown[]> {
    const list = await this.#http.call('GET', path)
    if (!Array.isArray(list)) throw this.unexpectedResponse()
    return list as unknown[]
  }

  unexpectedResponse(): RegistryError {
    return this.#http.unexpectedResponse()
  }
}

/** Returns undefined for a 404, and rethrows any other error. */
export function ifNotFound(error: unknown): undefined {
  if (error instanceof RegistryError && error.status === 404) return undefined
  throw error
}

function cacheKeyOf(key: SchemaKey, subject: string): SchemaKey {
  if (subject === '' || typeof key !== 'number') return key
  return `${key} ${contextPrefixOf(subject) || subject}`
}

function subjectQuery(subject: string, separator = '?'): string {
  if (subject === '') return ''
  return `${separator}subject=${encodeURIComponent(Buffer.from(subject).toString())}`
}

export function pathOf(subject: string): string {
  return `/subjects/${encodeURIComponent(Buffer.from(subject).toString())}`
}

function configPathOf(subject: string): string {
  return subject === ''
    ? '/config'
    : `/config/${encodeURIComponent(Buffer.from(subject).toString())}`
}
