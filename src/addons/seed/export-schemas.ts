// Collects the subjects that an export needs, and decodes records with them. Versions are numbered
// from 1 without gaps, as they are after seeding.
import { getOrCreate } from '../../../base/maps.ts'
import type { Schema } from '../registry/formats/format.ts'
import type {
  RegisteredSchema,
  RegistryClient,
  RegistryError,
  SchemaRecords,
  SubjectVersion,
} from '../registry/serde/index.ts'
import { DEFAULT_LEVEL, type Formats, incompatibilityOf } from './compatibility.ts'
import type { ExportedFiles } from './export-files.ts'
import type { SchemaSelector } from '../registry/serde/schema-choice.ts'
import { withoutContext } from '../registry/serde/contexts.ts'
import { prefixLength, type SchemaKey, schemaKeyOf } from '../registry/serde/wire.ts'

const EXTENSIONS = { AVRO: '.avsc', PROTOBUF: '.proto', JSON: '.json' } as const

interface UsedSchema {
  readonly registered: RegisteredSchema
  /** Set once the schema has decoded a record. Null if no subject has the schema. */
  selector?: SchemaSelector | null
}

export class SchemaExport {
  readonly #registry: RegistryClient
  readonly #formats: Formats
  readonly #records: SchemaRecords
  readonly warn: (message: string) => void
  /** The subjects that are not deleted. */
  #liveSubjects: ReadonlySet<string> = new Set()
  readonly #subjects = new Map<string, readonly SubjectVersion[]>()
  /** The schemas of the records, by their topic's subject. Null if the registry has none. */
  readonly #used = new Map<string, Map<SchemaKey, UsedSchema | null>>()
  /** The seed's version for each pair of source version and subject. */
  readonly #seedVersions = new Map<string, number>()
  /** The highest version in the seed that a record or a reference uses, for each subject. */
  readonly #lastUsed = new Map<string, number>()

  private constructor(registry: RegistryClient, formats: Formats, warn: (text: string) => void) {
    this.#registry = registry
    this.#formats = formats
    this.#records = new formats.SchemaRecords(registry, { keepsNumbers: true })
    this.warn = warn
  }

  /**
   * Loads the list of subjects. Like the other asynchronous methods, it rejects with RegistryError
   * if a registry request fails.
   */
  static async open(registry: RegistryClient, warn: (text: string) => void): Promise<SchemaExport> {
    const schemas = new SchemaExport(registry, await import('../registry/bundled-formats.ts'), warn)
    schemas.#liveSubjects = new Set(await registry.subjects())
    return schemas
  }

  /** Adds the subject to the export, and returns false if the registry does not have it. */
  async includeIfExists(subject: string): Promise<boolean> {
    if (this.#liveSubjects.has(subject)) await this.#include(subject)
    return this.has(subject)
  }

  /** Whether the export includes the subject so far. */
  has(subject: string): boolean {
    return this.#subjects.has(subject)
  }

  /**
   * Returns undefined if no schema decodes the bytes. `subject` is the topic's own subject. Data that
   * seeding could not encode again, such as JSON that violates its schema or lacks an unknown
   * Protobuf field, stays encoded.
   */
  async decode(
    subject: string,
    bytes: Uint8Array,
    header: Uint8Array | undefined,
    isKey = false,
  ): Promise<{ readonly json: string; readonly schema: object } | undefined> {
    const key = schemaKeyOf(bytes, header)!
    const ofSubject = getOrCreate(this.#used, subject, () => new Map())
    let used = ofSubject.get(key)
    if (used === null) return undefined
    const { InvalidRecord, InvalidSchema, RegistryError } = this.#formats
    try {
      if (used === undefined)
        ofSubject.set(key, (used = { registered: await this.#registry.schema(key, subject) }))
      const decoded = this.#records.decodeChecked(used.registered, bytes, header, isKey)
      const { id, type, name, json, isFaithful } = decoded
      if (used.selector === undefined) used.selector = await this.#selectorOf(id, subject)
      const { selector } = used
      if (selector === null) return undefined
      const message = type === 'PROTOBUF' ? name : undefined
      // Seeding compares a key's new ID with this one, to see whether the key has the same hash.
      const keyId = isKey && header === undefined ? id : undefined
      const schema = { subject: selector.subject, version: selector.version, message, id: keyId }
      if (isFaithful) return { json, schema }
      return stillEncoded(bytes, header, { ...selector, id: keyId })
    } catch (error) {
      if (error instanceof RegistryError && error.status === 404) ofSubject.set(key, null)
      else if (error instanceof InvalidRecord) return this.#invalid(subject, bytes, header, isKey)
      else if (!(error instanceof InvalidSchema)) throw error
      return undefined
    }
  }

  /** Invalid data keeps its schema if that is a version of the topic's own subject. */
  async #invalid(
    subject: string,
    bytes: Uint8Array,
    header: Uint8Array | undefined,
    isKey: boolean,
  ) {
    if (!this.has(subject)) return undefined
    const { id } = await this.#registry.schema(schemaKeyOf(bytes, header)!, subject)
    const version = this.#subjects.get(subject)!.findIndex((each) => each.id === id) + 1
    if (version === 0) return undefined
    this.#use(subject, version)
    const keyId = isKey && header === undefined ? id : undefined
    return stillEncoded(bytes, header, { subject, version, id: keyId })
  }

  /** Adds the schema files, and returns the `schemas` section of seed.yaml. */
  async write(files: ExportedFiles): Promise<Map<string, object>> {
    const section = new Map<string, object>()
    for (const subject of [...this.#subjects.keys()].sort()) {
      const all = await this.#versionsToWrite(subject)
      const versions = all.map(({ schema, references }, i) => ({
        file: files.add('schemas', `${subject}.v${i + 1}`, EXTENSIONS[schema.type], textOf(schema)),
        type: schema.type,
        ...(references.length > 0 && {
          references: references.map(({ name, subject: other, version }) => {
            return { name, subject: other, version: this.#seedVersions.get(`${version} ${other}`) }
          }),
        }),
      }))
      const compatibility = await this.#levelOf(subject, all)
      section.set(subject, { ...(compatibility !== DEFAULT_LEVEL && { compatibility }), versions })
    }
    return section
  }

  /** Soft-deleted versions are included, because records and references may still use them. */
  async #include(subject: string): Promise<readonly SubjectVersion[]> {
    const known = this.#subjects.get(subject)
    if (known !== undefined) return known
    const all = await this.#registry.history(subject)
    // Keep only the last version of each schema ID, because a registry gives a schema only one
    // version in a subject.
    const versions = all.filter(({ id }, i) => all.findLastIndex((each) => each.id === id) === i)
    this.#subjects.set(subject, versions)
    for (const { id, version } of all)
      this.#seedVersions.set(`${version} ${subject}`, versions.findIndex((v) => v.id === id) + 1)
    for (const { references } of versions) {
      for (const { subject: other, version } of references) {
        await this.#include(other)
        this.#use(other, this.#seedVersions.get(`${version} ${other}`) ?? 0)
      }
    }
    return versions
  }

  #use(subject: string, version: number): void {
    this.#lastUsed.set(subject, Math.max(version, this.#lastUsed.get(subject) ?? 0))
  }

  /** Omits unused soft-deleted versions only at the end, because records already name versions. */
  async #versionsToWrite(subject: string): Promise<readonly SubjectVersion[]> {
    const live = await this.#registry.versions(subject).catch((error: RegistryError): number[] => {
      if (error.status !== 404) throw error
      return []
    })
    const all = this.#subjects.get(subject)!
    const lastLive = all.findLastIndex(({ version }) => live.includes(version)) + 1
    const versions = all.slice(0, Math.max(1, lastLive, this.#lastUsed.get(subject) ?? 0))
    const deleted = versions.flatMap(({ version }, i) => (live.includes(version) ? [] : i + 1))
    if (deleted.length === 0) return versions
    const latest = deleted.includes(versions.length) ? ', including the latest' : ''
    this.warn(
      `${subject}: soft-deleted versions become active in the seed${latest} ` +
        `(versions in the seed: ${deleted.join(', ')}).`,
    )
    return versions
  }

  async #selectorOf(id: number, preferred: string): Promise<SchemaSelector | null> {
    const candidates = await this.#registry.subjectsOf(id, preferred)
    const subject =
      candidates.find((each) => withoutContext(each) === preferred) ?? candidates.toSorted()[0]
    const versions = subject === undefined ? [] : await this.#include(subject)
    const version = versions.findIndex((each) => each.id === id) + 1
    if (version === 0) return null
    this.#use(subject!, version)
    return { subject: subject!, version }
  }

  /**
   * Returns the subject's compatibility level, or NONE if its versions violate that level, for
   * example because the level was changed after they were registered.
   */
  async #levelOf(subject: string, versions: readonly SubjectVersion[]): Promise<string> {
    const { level } = await this.#registry.effectiveCompatibility(subject)
    const schemas = versions.map(({ schema }) => schema)
    const isValid = schemas.every(
      (schema, i) => !incompatibilityOf(this.#formats, schema, schemas.slice(0, i), { level }),
    )
    if (isValid) return level
    this.warn(
      `The versions of ${subject} are not ${level} compatible, so the seed sets the subject's ` +
        'compatibility level to NONE.',
    )
    return 'NONE'
  }
}

function stillEncoded(
  bytes: Uint8Array,
  header: Uint8Array | undefined,
  named: SchemaSelector & { readonly id: number | undefined },
) {
  // Protobuf's message indexes follow the ID, also in a header.
  const rest = (header ?? bytes).subarray(prefixLength(schemaKeyOf(bytes, header)!))
  const base64 = Buffer.concat(header ? [rest, bytes] : [rest]).toString('base64')
  const { id, ...selector } = named
  return { json: JSON.stringify({ base64 }), schema: { ...selector, encoded: true, id } }
}

function textOf({ canonical }: Schema): string {
  return `${canonical.trimEnd()}\n`
}
