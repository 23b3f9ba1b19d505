// Reads the `schemas` section of seed.yaml: subjects, their versions and their references.
import { usageFailure } from '../../../base/start-failure.ts'
import { LEVELS } from '../registry/config.ts'
import type { ResolvedReference, SchemaType } from '../registry/formats/format.ts'
import { isLikeVersion7 } from '../registry/release.ts'
import type { ContentWriter, SchemaSelector } from '../registry/serde/schema-choice.ts'
import { ImportFormatError } from '../record-files/fields.ts'
import type { ColumnType } from '../record-files/table-cells.ts'
import { avroSchemaOf, isAvroFile } from '../record-files/avro-file.ts'
import { columnTypesOf } from './column-types.ts'
import { DEFAULT_LEVEL, type Formats, incompatibilityOf } from './compatibility.ts'
import { type Field, suggestion } from './field.ts'
import { type SeedFile, type SeedFolder, textOfFile } from './folder.ts'
import type { SeedSchema } from './seed.ts'
import { wrappedSchema } from './wrapped-schema.ts'

export interface Encoder extends ContentWriter {
  /** Versions count from 1 in the order of seed.yaml. */
  readonly selector: SchemaSelector
  readonly schema: SeedSchema
  readonly encodeParsed: (value: unknown) => Buffer
  /** Returns the types of the schema's top-level fields. */
  readonly columnTypes: () => ReadonlyMap<string, ColumnType>
}

type Fail = (message: string) => never

const VERSION_FIELDS = ['file', 'type', 'references'] as const
const MAX_VERSION = 2 ** 31 - 1

/**
 * The schemas of a seed. The methods report errors by throwing StartFailure, or by calling the
 * `fail` function that they are given.
 */
export class SchemaCatalog {
  readonly schemas: SeedSchema[] = []
  readonly compatibility = new Map<string, string>()
  readonly #folder: SeedFolder
  readonly #validatesAvro: boolean
  /** Loaded only if the seed has schemas or Avro files. */
  #formats: Formats | undefined
  readonly #declared = new Map<string, readonly Field[]>()
  readonly #loaded = new Map<Field, SeedSchema | 'loading'>()
  /** The schemas that were taken from Avro files, by the item that names the file. */
  readonly #avroFileSchemas = new Map<Field, SeedSchema>()
  readonly #encoders = new Map<string, Encoder>()
  /** The versions of the subjects that the seed builds on, unless it declares them itself. */
  #inherited = new Map<string, SeedSchema[]>()
  #byFingerprint: Map<string, SeedSchema[]> | undefined

  private constructor(folder: SeedFolder, formats: Formats | undefined, like: string | undefined) {
    this.#validatesAvro = !isLikeVersion7(like)
    this.#folder = folder
    this.#formats = formats
  }

  /** `like` is the broker's value of samsa.like. `inherited` is from `LoadOptions.base`. */
  static async read(
    section: Field | undefined,
    folder: SeedFolder,
    like?: string,
    inherited: readonly SeedSchema[] = [],
  ): Promise<SchemaCatalog> {
    const subjects = section?.entries() ?? []
    const formats =
      subjects.length + inherited.length > 0
        ? await import('../registry/bundled-formats.ts')
        : undefined
    const catalog = new SchemaCatalog(folder, formats, like)
    catalog.#inherited = Map.groupBy(inherited, ({ subject }) => subject)
    for (const [subject] of subjects) catalog.#inherited.delete(subject)
    for (const [subject, field] of subjects) catalog.#declare(subject, field)
    for (const [subject, field] of subjects) catalog.#find({ subject }, (why) => field.fail(why))
    return catalog
  }

  /**
   * Returns the encoder that a topic's `keySchema` or `valueSchema` selects. Without the field, the
   * topic uses `subject` if the seed has it.
   */
  topicDefault(field: Field | undefined, subject: string): Encoder | undefined {
    if (field === undefined) {
      if (this.#inherited.has(subject)) return this.encoder({ subject }, failInherited)
      const last = this.#declared.get(subject)?.at(-1)
      return last && this.encoder({ subject }, (why) => last.fail(why))
    }
    if (field.isEmpty) return undefined
    const fail: Fail = (why) => field.fail(why)
    if (!field.isMap) return this.encoder({ subject: field.text() }, fail)
    const fields = field.fields(['subject', 'version', 'message'])
    const selector = {
      subject: fields.subject?.text() ?? subject,
      version: fields.version?.integer(1, MAX_VERSION),
      message: fields.message?.text(),
    }
    return this.encoder(selector, fail)
  }

  encoder(selector: SchemaSelector, fail: Fail): Encoder {
    const key = `${selector.version}\0${selector.message}\0${selector.subject}`
    const known = this.#encoders.get(key)
    if (known !== undefined) return known
    const schema = this.#find(selector, fail)
    const { framedEncoder, readJson } = this.#formats!
    const registered = { id: 0, schema: schema.parsed }
    const encodeParsed = this.#parseOrFail(fail, () =>
      framedEncoder(registered, selector.message, {}),
    )
    const encode = (json: string): Buffer => encodeParsed(readJson(json))
    const columnTypes = () => columnTypesOf(this.#formats!, schema.parsed, selector.message)
    this.#encoders.set(key, { selector, schema, registered, encode, encodeParsed, columnTypes })
    return this.#encoders.get(key)!
  }

  /** Finds a declared schema by its fingerprint, if possible in the subject `preferred`. */
  selectorOf(fingerprint: string, preferred: string): SchemaSelector | undefined {
    this.#byFingerprint ??= Map.groupBy(
      this.schemas.filter(({ subject }) => this.#declared.has(subject)),
      ({ parsed }) => this.#formats!.fingerprintOf(parsed),
    )
    const candidates = this.#byFingerprint.get(fingerprint) ?? []
    const schema = candidates.find(({ subject }) => subject === preferred) ?? candidates[0]
    if (schema === undefined) return undefined
    const { subject } = schema
    const index = this.#declared
      .get(subject)!
      .findIndex((each) => this.#loaded.get(each) === schema)
    return { subject, version: index + 1 }
  }

  async formats(): Promise<Formats> {
    return (this.#formats ??= await import('../registry/bundled-formats.ts'))
  }

  /** Adds the schema of the Avro file that `item` names to a subject that is not declared. */
  adopt(subject: string, text: string, item: Field): SeedSchema {
    const known = this.#avroFileSchemas.get(item)
    if (known !== undefined) return known
    const fail: Fail = (why) =>
      item.fail(
        `Cannot register the schema of this file. ${why} To store the values as JSON, set ` +
          'valueSchema: null for the topic.',
      )
    const formats = this.#formats!
    const parsed = this.#parseOrFail(fail, () =>
      formats.parseSchema({ type: 'AVRO', text }, { isNew: this.#validatesAvro }),
    )
    const earlier = this.schemas.filter((each) => each.subject === subject)
    let schema = earlier.find((each) => each.parsed.canonical === parsed.canonical)
    if (schema === undefined) {
      const before = earlier.map((each) => each.parsed)
      const problem = incompatibilityOf(formats, parsed, before, { level: DEFAULT_LEVEL })
      if (problem !== undefined) fail(`It is not compatible with the earlier files. ${problem}`)
      this.schemas.push((schema = { subject, type: 'AVRO', text, references: [], parsed }))
    }
    this.#avroFileSchemas.set(item, schema)
    return schema
  }

  #declare(subject: string, field: Field): void {
    let versions = field.items()
    if (field.isMap) {
      const fields = field.fields([...VERSION_FIELDS, 'versions', 'compatibility'])
      const level = fields.compatibility?.oneOf(LEVELS)
      if (level !== undefined) this.compatibility.set(subject, level)
      if (fields.versions !== undefined) {
        field.fields(['versions', 'compatibility'])
        versions = fields.versions.items()
      }
    }
    if (versions.length === 0) field.fail('This subject has no versions. Add a schema file.')
    for (const version of versions) {
      if (version !== field && version.isMap) version.fields(VERSION_FIELDS)
    }
    this.#declared.set(subject, versions)
  }

  #find({ subject, version }: SchemaSelector, fail: Fail): SeedSchema {
    const inherited = this.#inherited.get(subject)
    if (inherited !== undefined) {
      const outside = `${subject} has no version ${version}: expected 1 to ${inherited.length}.`
      return inherited[(version ?? inherited.length) - 1] ?? fail(outside)
    }
    const versions =
      this.#declared.get(subject) ??
      fail(`The seed has no subject ${subject}. ${suggestion(subject, [...this.#declared.keys()])}`)
    if (version !== undefined && version > versions.length) {
      fail(`${subject} has no version ${version}: expected 1 to ${versions.length}.`)
    }
    const earlier: SeedSchema[] = []
    for (const field of versions.slice(0, version)) {
      const loaded = this.#loaded.get(field) ?? this.#load(subject, field, earlier)
      if (loaded === 'loading') fail(`The references of ${subject} form a cycle.`)
      earlier.push(loaded)
    }
    return earlier.at(-1)!
  }

  #load(subject: string, field: Field, earlier: readonly SeedSchema[]): SeedSchema {
    this.#loaded.set(field, 'loading')
    const formats = this.#formats!
    const fields = field.isMap
      ? field.fields([...VERSION_FIELDS, 'compatibility'])
      : { file: field }
    const fileField = field.required('file', fields.file)
    const file = this.#folder.file(fileField)
    const content = schemaTextOf(file, fileField)
    const wrapped = wrappedSchema(content)
    const text = wrapped?.text ?? content
    const type =
      fields.type?.oneOf(['AVRO', 'PROTOBUF', 'JSON']) ??
      wrapped?.type ??
      typeOf(file.path, text) ??
      fileField.fail(
        'Expected an .avsc, .proto or .json file. For any other file, set "type" to AVRO, ' +
          'PROTOBUF or JSON.',
      )
    const references =
      fields.references?.items().map((each) => this.#reference(each)) ??
      (wrapped?.references ?? []).map((each) => this.#savedReference(each, fileField))
    const isNew = type !== 'AVRO' || this.#validatesAvro
    const parsed = this.#parseOrFail(
      (why) => fileField.fail(`${file.path} is not a valid schema. ${why}`),
      () =>
        formats.parseSchema({ type, text, references: resolveReferences(references) }, { isNew }),
    )
    const level = this.compatibility.get(subject) ?? DEFAULT_LEVEL
    const before = earlier.map((each) => each.parsed)
    const problem = incompatibilityOf(formats, parsed, before, { level })
    if (problem !== undefined) {
      fileField.fail(
        `${file.path} is not ${level} compatible with the earlier versions. ${problem} ` +
          "Change the schema or the subject's compatibility.",
      )
    }
    const schema = { subject, type, text, references, parsed }
    this.#loaded.set(field, schema)
    this.schemas.push(schema)
    return schema
  }

  #reference(field: Field): SeedSchema['references'][number] {
    const { name, subject, version } = field.fields(['name', 'subject', 'version'])
    const selector = {
      subject: field.required('subject', subject).text(),
      version: version?.integer(1, MAX_VERSION),
    }
    const schema = this.#find(selector, (why) => field.fail(why))
    return { name: field.required('name', name).text(), schema }
  }

  /** Resolves a reference of a saved response, whose version numbers are those of its registry. */
  #savedReference(saved: unknown, file: Field): SeedSchema['references'][number] {
    const fail: Fail = (why) =>
      file.fail(`Cannot resolve a reference in this file. ${why} To override it, set "references".`)
    const { name, subject, version } = (saved ?? {}) as Readonly<Record<string, unknown>>
    if (typeof name !== 'string' || typeof subject !== 'string') fail('It has no name or subject.')
    const hasChoice = this.#declared.get(subject)?.length !== 1
    const isNumbered = typeof version === 'number' && version >= 1
    return {
      name,
      schema: this.#find({ subject, version: hasChoice && isNumbered ? version : undefined }, fail),
    }
  }

  #parseOrFail<Result>(fail: Fail, parse: () => Result): Result {
    try {
      return parse()
    } catch (error) {
      if (error instanceof this.#formats!.InvalidSchema) fail(error.message)
      throw error
    }
  }
}

function failInherited(message: string): never {
  throw usageFailure(message)
}

function schemaTextOf(file: SeedFile, field: Field): string {
  try {
    return isAvroFile(file.bytes) ? avroSchemaOf(file.bytes) : textOfFile(file)
  } catch (error) {
    if (!(error instanceof ImportFormatError)) throw error
    return field.fail(error.message)
  }
}

function typeOf(path: string, text: string): SchemaType | undefined {
  if (/\.(avsc|avro)$/i.test(path)) return 'AVRO'
  if (/\.proto$/i.test(path)) return 'PROTOBUF'
  if (!/\.json$/i.test(path)) return undefined
  // Avro schemas are also stored in .json files.
  return /"type"\s*:\s*"record"/.test(text) ? 'AVRO' : 'JSON'
}

/** Lists direct and indirect references, each after those that it references itself. */
function resolveReferences(references: SeedSchema['references']): ResolvedReference[] {
  const texts = new Map<string, string>()
  const visit = (list: SeedSchema['references']): void => {
    for (const { name, schema } of list) {
      if (texts.has(name)) continue
      visit(schema.references)
      texts.set(name, schema.text)
    }
  }
  visit(references)
  return Array.from(texts, ([name, text]) => ({ name, text }))
}
