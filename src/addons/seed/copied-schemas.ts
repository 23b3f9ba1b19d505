// Gives the records of a dump in a seed the seed's own schemas, because the dump's schema IDs mean
// nothing in the registry that the seed is applied to.
import { type CopiedRecord, sourceSchemaOf, UnnamedSchemas } from '../record-files/copies.ts'
import { idOfLong, subjectsOfCopy, unnamedSchemaProblem } from '../record-files/copies.ts'
import { ImportFormatError } from '../record-files/fields.ts'
import type { FileRecord } from '../record-files/file-record.ts'
import { type Part, PARTS, subjectOf } from '../registry/serde/schema-choice.ts'
import { prefixLength, SCHEMA_HEADERS, schemaHeader } from '../registry/serde/wire.ts'
import type { SchemaCatalog } from './schema-catalog.ts'

export class CopiedSchemas {
  readonly #catalog: SchemaCatalog
  readonly #topic: string
  readonly #rawParts: readonly Part[]
  readonly #unnamed = new UnnamedSchemas()

  /** `rawParts` keep their bytes, because seed.yaml says that they have no schema. */
  constructor(catalog: SchemaCatalog, topic: string, rawParts: readonly Part[]) {
    this.#catalog = catalog
    this.#topic = topic
    this.#rawParts = rawParts
  }

  /** Returns the record as `samsa export` would have written it. Throws ImportFormatError. */
  named(record: FileRecord): FileRecord {
    if (record.source === undefined) return record
    let named = record
    for (const part of PARTS) {
      const field = record[part]
      if (!field.isDecoded && (this.#rawParts.includes(part) || field.schema === null)) continue
      const advice = `To keep the bytes unchanged, set ${part}Schema: null for the topic.`
      if (this.#unnamed.isIn(record, part, this.#claims(record, part)))
        throw new ImportFormatError(`${unnamedSchemaProblem(record, part)} ${advice}`, record.line)
      const { key, fingerprint } = sourceSchemaOf(record, part) ?? {}
      if (fingerprint === undefined) continue
      const selector = this.#catalog.selectorOf(fingerprint, subjectOf(this.#topic, part))
      if (selector === undefined) {
        const withRaw = `${advice} Then write the dump again, and add --raw to 'samsa consume --json'.`
        throw new ImportFormatError(
          `The seed does not have the schema of the ${part}, which is schema ${key} in the ` +
            `source. Add it under schemas in seed.yaml. ${field.isDecoded ? withRaw : advice}`,
          record.line,
        )
      }
      const content = field.isDecoded
        ? { schema: { ...(field.schema as object), ...selector } }
        : { json: payloadOf(record, part), schema: { ...selector, encoded: true } }
      // The new schema ID is put in front of the data.
      const headers = named.headers.filter((header) => header.key !== SCHEMA_HEADERS[part])
      named = { ...named, headers, [part]: { ...field, ...content } }
    }
    return named
  }

  /** Whether a part that may be a long has a subject, or an ID that a new registry gives out. */
  #claims(record: FileRecord, part: Part): boolean {
    const id = idOfLong(record, part)
    if (id === undefined) return false
    const { schemas } = this.#catalog
    const subjects = subjectsOfCopy(this.#topic, record, part)
    return id <= schemas.length || schemas.some(({ subject }) => subjects.includes(subject))
  }
}

function payloadOf(record: CopiedRecord, part: Part): string {
  const bytes = record[part].bytes!
  const header = schemaHeader(record.headers, part)
  // Protobuf's message indexes follow the ID, also in a header.
  const rest = (header ?? bytes).subarray(prefixLength(sourceSchemaOf(record, part)!.key!))
  return JSON.stringify({
    base64: Buffer.concat(header ? [rest, bytes] : [rest]).toString('base64'),
  })
}
