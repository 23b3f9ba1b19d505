// Prepares schemas from the catalog for parsing. It resolves references and caches formatted text,
// so that a schema that clients request repeatedly is parsed only once.
//
// A schema gets error code 42201 if it has more than 1,000 direct and indirect references, or more
// than 4 MB together with them. So does a Protobuf descriptor with too many elements.
import { createHash } from 'node:crypto'
import { startOf } from '../../../base/printable.ts'
import { RestError } from '../../net/rest/exchange.ts'
import { type Catalog, LATEST, targetOf, type Version } from './catalog.ts'
import type { Level } from './config.ts'
import type { Content, Reference } from './content.ts'
import type { SchemaProcessor, SchemaJob } from './schema-jobs.ts'
import type { ResolvedReference, SchemaSource, SchemaType } from './formats/format.ts'
import { CODES, restError } from './errors.ts'

export const TYPES: readonly SchemaType[] = ['JSON', 'PROTOBUF', 'AVRO']
/** The maximum number of direct and transitive references of one schema. */
const MAX_REFERENCES = 1000
const MAX_TOTAL_LENGTH = 4 * 1024 * 1024
/** The capacity of the text cache, in characters. Each entry counts as at least ENTRY_LENGTH. */
const MAX_CACHED_LENGTH = 8 * 1024 * 1024
const ENTRY_LENGTH = 1024
/** The number of earlier versions compared in one job. Other jobs can run between two such jobs. */
const VERSIONS_PER_JOB = 16

type FormattedText = readonly [text: string, notAsNew?: string]

export class SchemaTexts {
  readonly #catalog: Catalog
  readonly #processor: SchemaProcessor
  /** The cached texts by job digest, oldest first. */
  readonly #cache = new Map<string, FormattedText>()
  #cachedLength = 0
  readonly #textsByVersion = new WeakMap<Version, Map<string, string>>()

  constructor(catalog: Catalog, examiner: SchemaProcessor) {
    this.#catalog = catalog
    this.#processor = examiner
  }

  /** Replaces version -1 in references with the latest version number. Throws RestError. */
  pinned(subject: string, content: Content): Content {
    const references = content.references.map((reference) => {
      if (reference.version !== LATEST) return reference
      return { ...reference, version: this.#target(subject, reference, false).version }
    })
    return { ...content, references }
  }

  /**
   * Returns the schema text in the given form: 'canonical', 'normalized', or a value of `format=`.
   * `isNew` forbids references to deleted versions, and `validates` checks defaults and names.
   * Rejects with RestError.
   */
  async format(
    subject: string,
    content: Content,
    form: string,
    { isNew = false, validates = false } = {},
  ): Promise<string> {
    const source = this.#sourceOf(subject, content, isNew)
    const key = keyOf(source, form)
    let formatted = this.#cache.get(key)
    if (formatted === undefined) {
      formatted = (await this.#runJob({ kind: 'spell', source, form })) as FormattedText
      this.#addToCache(key, formatted)
      // A canonical or normalized text may be stored next. It is its own canonical form, so cache
      // that result too.
      const isStorable = form === 'canonical' || form === 'normalized'
      if (isStorable)
        this.#addToCache(keyOf({ ...source, text: formatted[0] }, 'canonical'), formatted)
    }
    const [text, newSchemaErrors] = formatted
    if (validates && newSchemaErrors !== undefined) throw parseError(source.type, newSchemaErrors)
    return text
  }

  /**
   * Formats a stored version, which another registry may have formatted differently. A text that
   * cannot be parsed is returned unchanged.
   */
  async formatVersion(stored: Version, form: 'canonical' | 'resolved'): Promise<string> {
    const forms = this.#textsByVersion.get(stored) ?? new Map<string, string>()
    this.#textsByVersion.set(stored, forms)
    if (!forms.has(form)) {
      const text = await this.format(stored.subject, stored, form).catch((error: unknown) => {
        if (isInvalidSchema(error)) return stored.schema
        throw error
      })
      // Reuse the stored string if the text is equal, to save memory.
      forms.set(form, text === stored.schema ? stored.schema : text)
    }
    return forms.get(form)!
  }

  /**
   * Returns the reasons why `content` is incompatible with `earlier`, or an empty list if it is
   * compatible. `earlier` is ordered oldest first.
   */
  async checkCompatibility(
    subject: string,
    content: Content,
    earlier: readonly Version[],
    { level, isLenient }: { readonly level: Level; readonly isLenient: boolean },
  ): Promise<readonly string[]> {
    if (level === 'NONE') return []
    const compared = earlier.slice(level.endsWith('TRANSITIVE') ? 0 : -1).reverse()
    const alien = compared.find(({ schemaType }) => schemaType !== content.schemaType)
    if (alien !== undefined) {
      return [
        `The new schema has the type ${content.schemaType}, but version ${alien.version} ` +
          `has the type ${alien.schemaType}.`,
      ]
    }
    const job = {
      kind: 'compare',
      source: this.#sourceOf(subject, content, false),
      isBackward: !level.startsWith('FORWARD'),
      isForward: !level.startsWith('BACKWARD'),
      isLenient,
    } as const
    while (compared.length > 0) {
      const some = compared.splice(0, VERSIONS_PER_JOB).map((stored) => {
        return { version: stored.version, source: this.#sourceOf(stored.subject, stored, false) }
      })
      const reasons = await this.#runJob({ ...job, earlier: some })
      if (reasons.length > 0) return reasons
    }
    return []
  }

  async #runJob(job: SchemaJob): Promise<readonly string[]> {
    const outcome = await this.#processor.examine(job)
    if ('texts' in outcome) return outcome.texts
    throw parseError(job.source.type, outcome.invalid + typeAdvice(job.source))
  }

  /**
   * Resolves a schema's references for the parser. A new schema may not reference a soft-deleted
   * version.
   */
  #sourceOf(subject: string, content: Content, isNew: boolean): SchemaSource {
    const type = TYPES.find((one) => one === content.schemaType)
    if (type === undefined) {
      throw invalid(
        `the schemaType is ${startOf(content.schemaType, 100)}, but must be one of ` +
          TYPES.join(', '),
      )
    }
    const references: ResolvedReference[] = []
    const names = new Set<string>()
    let length = content.schema.length
    const visit = (parent: string, reference: Reference, withDeleted: boolean): void => {
      if (names.has(reference.name)) return
      names.add(reference.name)
      const target = this.#target(parent, reference, withDeleted)
      length += target.schema.length
      if (names.size > MAX_REFERENCES)
        throw invalid(`it exceeds the limit of ${MAX_REFERENCES} references`)
      if (length > MAX_TOTAL_LENGTH) throw invalid('the schema and its references exceed 4 MB')
      if (target.schemaType !== type) {
        throw invalid(
          `its type is ${type}, but the reference ${reference.name} has the type ` +
            target.schemaType,
        )
      }
      for (const inner of target.references) visit(target.subject, inner, true)
      references.push({ name: reference.name, text: target.schema })
    }
    for (const reference of content.references) visit(subject, reference, !isNew)
    return { type, text: content.schema, references }
  }

  #target(parent: string, reference: Reference, withDeleted: boolean): Version {
    const target = targetOf(parent, reference)
    const { subject, version, name } = target
    const found =
      this.#catalog.version(subject, version, withDeleted) ??
      (withDeleted ? this.#catalog.referencedById(subject) : undefined)
    if (found !== undefined) return found
    throw invalid(
      `the reference ${name} points to version ${version} of '${subject}', which does not exist`,
    )
  }

  #addToCache(key: string, formatted: FormattedText): void {
    if (this.#cache.has(key)) return
    this.#cache.set(key, formatted)
    this.#cachedLength += Math.max(formatted[0].length, ENTRY_LENGTH)
    for (const [oldest, [{ length }]] of this.#cache) {
      if (this.#cachedLength <= MAX_CACHED_LENGTH) break
      this.#cache.delete(oldest)
      this.#cachedLength -= Math.max(length, ENTRY_LENGTH)
    }
  }
}

export function isInvalidSchema(error: unknown): error is RestError {
  return error instanceof RestError && error.errorCode === CODES.invalidSchema
}

function keyOf({ type, text, references = [] }: SchemaSource, form: string): string {
  const hash = createHash('sha256')
  const parts = [type, form, text, ...references.flatMap((one) => [one.name, one.text])]
  for (const part of parts) hash.update(`${part.length} `).update(part)
  return hash.digest('base64')
}

/**
 * Suggests a schemaType if the text does not look like Avro, which is the default for requests
 * without one.
 */
function typeAdvice({ type, text }: SchemaSource): string {
  if (type !== 'AVRO') return ''
  if (/\bsyntax ?= ?["']proto|\bmessage \w{1,200} ?\{/.test(text))
    return ' If this is a Protobuf schema, set "schemaType": "PROTOBUF".'
  const isJsonSchema = !text.includes('"record"') && /"(\$schema|properties|object)"/.test(text)
  return isJsonSchema ? ' If this is a JSON Schema, set "schemaType": "JSON".' : ''
}

function parseError(type: SchemaType, why: string): RestError {
  return restError('invalidSchema', `Invalid schema of type ${type}: ${why}`)
}

function invalid(why: string): RestError {
  return restError('invalidSchema', `Invalid schema: ${why}.`)
}
