// Registers schemas, looks them up in a subject, and checks their compatibility with earlier
// versions. This file decides which records to write but does not write them.
//
// An import cannot replace a version that has a different ID, even if that version is soft-deleted.
// Metadata and rules of more than 131,072 characters of JSON get error code 42209.
import type { JsonObject } from '../../net/rest/exchange.ts'
import { type Catalog, LATEST, type Version } from './catalog.ts'
import type { Change } from './changes.ts'
import { serializeWithoutText, type Content, isSameContent, readContent } from './content.ts'
import {
  checkContractSize,
  checkRuleSet,
  mergedMetadata,
  mergedRuleSets,
  versionIn,
  withVersion,
} from './contracts.ts'
import { legacySchemaText } from './legacy-schema-text.ts'
import { optional, int32 } from './fields.ts'
import { restError } from './errors.ts'
import type { SchemaTexts } from './schema-texts.ts'
import { rejectIfReadOnly } from './settings.ts'
import { contextOf } from './subject-names.ts'

export interface SchemaRequest {
  readonly subject: string
  readonly content: Content
  /** The requested schema ID, which only an import sets. */
  readonly id: number | undefined
  /**
   * The requested version number, 0 or LATEST. With 0, any version that has this schema is reused.
   * With LATEST, only the latest version is reused. If neither finds a version to reuse, the next
   * version is created.
   */
  readonly version: number
  readonly normalize: boolean
}

export interface Registered {
  readonly version: number
  readonly id: number
  readonly content: Content
  /** The records to write. The list is empty if the version already exists. */
  readonly changes: readonly Change[]
}

/** Slightly less than Kafka's default batch size limit. */
const MAX_SCHEMA_BYTES = 1024 * 1024
/** The highest schema ID and version number. */
const MAX_ID_OR_VERSION = 2 ** 31 - 1

/** Reads and validates the schema in a request body. Throws RestError. */
export function readSchemaRequest(
  subject: string,
  body: JsonObject,
  normalize: boolean,
): SchemaRequest {
  checkContractSize(body['metadata'], body['ruleSet'])
  const content = readContent(body)
  checkRuleSet(content.ruleSet)
  if (Buffer.byteLength(content.schema) > MAX_SCHEMA_BYTES) {
    throw restError('schemaTooLarge', `The schema exceeds the limit of ${MAX_SCHEMA_BYTES} bytes.`)
  }
  const id = optional(body, 'id', int32) ?? -1
  const version = Math.max(optional(body, 'version', int32) ?? 0, LATEST)
  return { subject, content, id: id < 0 ? undefined : id, version, normalize }
}

export class Registration {
  readonly #catalog: Catalog
  readonly #texts: SchemaTexts
  readonly #isVersion7: boolean

  constructor(catalog: Catalog, texts: SchemaTexts, isVersion7: boolean) {
    this.#isVersion7 = isVersion7
    this.#catalog = catalog
    this.#texts = texts
  }

  /** Returns the version of the subject that has this schema, if any. Rejects with RestError. */
  async lookUp(submitted: SchemaRequest, withDeleted: boolean): Promise<Version | undefined> {
    const versions = this.#catalog.versions(submitted.subject, withDeleted)
    return this.#findByText(
      submitted,
      async (content) =>
        (await this.#findEquivalent(versions, content)) ??
        (await this.#findEquivalent(
          versions,
          this.#withInheritedContract(submitted.subject, content),
        )),
    )
  }

  /**
   * Returns the existing version if the schema is already registered, which is true for most
   * requests. Such a request needs no write, so a follower or a read-only registry can also respond
   * to it. Rejects with RestError.
   */
  async existing(submitted: SchemaRequest): Promise<Version | undefined> {
    const { subject, id, version } = submitted
    const all = this.#catalog.versions(subject)
    if (all.length === 0 || submitted.content.schema.trim() === '') return undefined
    if (version > 0 && id === undefined) return undefined
    const wanted = version > 0 ? all.filter((one) => one.version === version) : all
    const fitting = wanted
      .slice(version === LATEST ? -1 : 0)
      .filter((one) => id === undefined || one.id === id)
    const config = this.#catalog.config(subject)
    const { defaultMetadata, overrideMetadata, defaultRuleSet, overrideRuleSet } = config
    const adds = defaultMetadata ?? overrideMetadata ?? defaultRuleSet ?? overrideRuleSet
    return this.#findByText(
      submitted,
      async (content) =>
        (adds === undefined ? await this.#findEquivalent(fitting, content) : undefined) ??
        (id === undefined
          ? await this.#findEquivalent(fitting, this.#withInheritedContract(subject, content))
          : undefined),
    )
  }

  /**
   * Decides on the version, ID and records for a registration. `isForced` skips the compatibility
   * check. Rejects with RestError.
   */
  async register(submitted: SchemaRequest, isForced: boolean): Promise<Registered> {
    const { subject } = submitted
    const known = await this.existing(submitted)
    if (known !== undefined) return unchangedResult(known)
    const isImport = this.#checkMode(submitted)
    const next = (this.#catalog.version(subject, LATEST, true)?.version ?? 0) + 1
    const version = submitted.version > 0 ? submitted.version : next
    if (version > MAX_ID_OR_VERSION) {
      throw restError(
        'notPermitted',
        `The subject '${subject}' has reached the maximum version number.`,
      )
    }
    if (!isImport && version !== next) {
      throw restError(
        'invalidSchema',
        `Cannot register version ${version} of '${subject}': the next version must be ${next}.`,
      )
    }
    const content = isImport
      ? await this.#canonicalize(submitted, false)
      : await this.#nextVersionContent(submitted, next)
    if (!isImport) {
      const versions = this.#catalog.versions(subject)
      const same =
        submitted.version === 0 ? await this.#findEquivalent(versions, content) : undefined
      if (same !== undefined) return unchangedResult(same)
      const reasons = isForced ? [] : await this.#checkCompatibility(subject, content, versions)
      if (reasons.length > 0) {
        const { compatibilityLevel: level } = this.#catalog.config(subject)
        const what = `The schema is incompatible with an earlier schema of '${subject}' (${level})`
        throw restError('incompatibleSchema', `${what}. ${reasons.join(' ')}`)
      }
    }
    const id = this.#idFor(submitted, content, version)
    return { version, id, content, changes: this.#changes({ subject, version, id }, content) }
  }

  /**
   * Returns the reasons why the schema is incompatible with the given versions. Rejects with
   * RestError.
   */
  async test(submitted: SchemaRequest, earlier: readonly Version[]): Promise<readonly string[]> {
    const content = this.#withInheritedContract(
      submitted.subject,
      await this.#canonicalize(submitted, true),
    )
    return this.#checkCompatibility(submitted.subject, content, earlier)
  }

  /**
   * Searches with the schema's current canonical text, then with the text that earlier releases
   * stored.
   */
  async #findByText(
    submitted: SchemaRequest,
    find: (content: Content) => Promise<Version | undefined>,
  ): Promise<Version | undefined> {
    const content = await this.#canonicalize(submitted, false)
    const found = await find(content)
    const schema =
      found === undefined ? legacySchemaText(submitted.content, content.schema) : undefined
    if (schema === undefined) return found
    return find(await this.#canonicalize({ ...submitted, content: { ...content, schema } }, false))
  }

  /**
   * Throws if the subject's mode does not allow this registration. Returns whether the subject is
   * in IMPORT mode.
   */
  #checkMode({ subject, id }: SchemaRequest): boolean {
    rejectIfReadOnly(this.#catalog, subject)
    const isImport = this.#catalog.mode(subject) === 'IMPORT'
    if (isImport === (id !== undefined)) return isImport
    const why = isImport
      ? 'is in IMPORT mode, so the request must include a schema ID'
      : 'is not in IMPORT mode, so the request must not include a schema ID'
    throw restError('notPermitted', `The subject '${subject}' ${why}.`)
  }

  /**
   * Builds the content of the next version. A request without schema text reuses the latest
   * version's schema with new metadata or rules.
   */
  async #nextVersionContent(submitted: SchemaRequest, next: number): Promise<Content> {
    const latest = this.#catalog.version(submitted.subject, LATEST)
    let given = submitted.content
    if (given.schema.trim() === '' && latest !== undefined) {
      const { schema, schemaType, references } = latest
      given = { ...given, schema, schemaType, references }
    }
    const spelled = await this.#canonicalize({ ...submitted, content: given }, true)
    const content = this.#withInheritedContract(submitted.subject, spelled)
    const isNumbered = submitted.version !== 0 || versionIn(content.metadata) !== undefined
    return isNumbered ? { ...content, metadata: withVersion(content.metadata, next) } : content
  }

  async #canonicalize(
    { subject, content, normalize }: SchemaRequest,
    isNew: boolean,
  ): Promise<Content> {
    const config = this.#catalog.config(subject)
    const isImport = this.#catalog.mode(subject) === 'IMPORT'
    const isNormalized = !isImport && (normalize || config.normalize === true)
    const pinned = this.#texts.pinned(subject, content)
    const isStored = (one: Version): boolean => isSameContent(one, pinned)
    if (!isNew && !isNormalized && this.#catalog.versions(subject).some(isStored)) return pinned
    const form = isNormalized ? 'normalized' : 'canonical'
    const isStrict = isNew && config.validateNewSchemas !== false
    const isLenient = this.#isVersion7 && content.schemaType === 'AVRO' && !isNormalized
    const validates = isNew && (config.validateNewSchemas ?? !isLenient)
    const schema = await this.#texts.format(subject, pinned, form, { isNew: isStrict, validates })
    const references = isNormalized ? sortedByName(pinned.references) : pinned.references
    return { ...pinned, schema, references }
  }

  /**
   * Merges the config's default and override metadata and rules into `content`. If `content` has no
   * metadata or rules, it inherits those of the latest version.
   */
  #withInheritedContract(subject: string, content: Content): Content {
    const latest = this.#catalog.version(subject, LATEST)
    const config = this.#catalog.config(subject)
    const { metadata = latest?.metadata, ruleSet = latest?.ruleSet } = content
    return {
      ...content,
      metadata: mergedMetadata(config.defaultMetadata, metadata, config.overrideMetadata),
      ruleSet: mergedRuleSets(config.defaultRuleSet, ruleSet, config.overrideRuleSet),
    }
  }

  /**
   * Returns the newest of `versions` that is identical to `content`, or else the newest one that is
   * equivalent.
   */
  async #findEquivalent(
    versions: readonly Version[],
    content: Content,
  ): Promise<Version | undefined> {
    const exact = versions.findLast((one) => isSameContent(one, content))
    if (exact !== undefined) return exact
    const numbered = versionIn(content.metadata)
    const wanted = serializeWithoutText(withoutVersionProperty(content))
    for (const candidate of versions.toReversed()) {
      if (
        numbered !== undefined &&
        numbered !== (versionIn(candidate.metadata) ?? `${candidate.version}`)
      )
        continue
      // Classes generated from Avro schemas have their referenced types inlined.
      const isInlined =
        candidate.schemaType === 'AVRO' &&
        candidate.references.length > 0 &&
        content.references.length === 0
      const references = isInlined ? [] : candidate.references
      if (
        candidate.schemaType !== content.schemaType ||
        references.length !== content.references.length
      )
        continue
      // Compare the text first, because it is cached and large metadata is slow to compare.
      const text = await this.#texts.formatVersion(candidate, isInlined ? 'resolved' : 'canonical')
      if (text !== content.schema) continue
      if (serializeWithoutText(withoutVersionProperty({ ...candidate, references })) === wanted)
        return candidate
    }
    return undefined
  }

  #checkCompatibility(
    subject: string,
    content: Content,
    versions: readonly Version[],
  ): Promise<readonly string[]> {
    const config = this.#catalog.config(subject)
    const { compatibilityLevel: level, compatibilityGroup: group } = config
    const groupOf = ({ metadata }: Content): unknown =>
      group === undefined ? undefined : metadata?.properties?.[group]
    const earlier = versions.filter((one) => groupOf(one) === groupOf(content))
    const isLenient = config.compatibilityPolicy?.toUpperCase() === 'LENIENT'
    return this.#texts.checkCompatibility(subject, content, earlier, { level, isLenient })
  }

  #idFor({ subject, id }: SchemaRequest, content: Content, version: number): number {
    const context = contextOf(subject)
    if (id === undefined) {
      const found = this.#catalog.idOf(context, content) ?? this.#catalog.maxId(context) + 1
      if (found <= MAX_ID_OR_VERSION) return found
      throw restError('notPermitted', `The context ${context} has reached the maximum schema ID.`)
    }
    if (this.#catalog.withId(context, id).some((one) => !isSameContent(one, content))) {
      throw restError('notPermitted', `The ID ${id} already belongs to a different schema.`)
    }
    // Existing records may still use the ID of a soft-deleted version.
    const taken = this.#catalog.version(subject, version, true)
    if (taken === undefined || taken.id === id) return id
    const what = `Version ${version} of '${subject}' already exists with the ID ${taken.id}`
    throw restError('notPermitted', `${what}${taken.deleted ? ' (it is soft-deleted)' : ''}.`)
  }

  #changes(place: Pick<Version, 'subject' | 'version' | 'id'>, content: Content): Change[] {
    const { subject, version, id } = place
    const context = contextOf(subject)
    const isNewContext = !this.#catalog.contexts().includes(context)
    // An ID appears only once per subject, so a soft-deleted version with the same ID is removed
    // unless another schema references it.
    const replaced = this.#catalog
      .versions(subject, true)
      .filter((one) => one.deleted && one.id === id && one.version < version)
      .filter((one) => this.#catalog.referrers(one).length === 0)
    return [
      ...(isNewContext ? [{ kind: 'CONTEXT', context, exists: true } as const] : []),
      { kind: 'SCHEMA', subject, version, stored: { ...content, id, deleted: false } },
      ...replaced.map((old) => {
        return { kind: 'SCHEMA', subject, version: old.version, stored: undefined } as const
      }),
    ]
  }
}

function unchangedResult(existing: Version): Registered {
  return { version: existing.version, id: existing.id, content: existing, changes: [] }
}

/**
 * Removes the version property from the metadata. Missing and empty metadata are equal afterwards.
 */
function withoutVersionProperty(content: Content): Content {
  return { ...content, metadata: withVersion(content.metadata, undefined) }
}

function sortedByName(references: Content['references']): Content['references'] {
  const distinct = new Map(references.map((one) => [JSON.stringify(one), one]))
  return [...distinct.values()].sort((one, other) => (one.name < other.name ? -1 : 1))
}
