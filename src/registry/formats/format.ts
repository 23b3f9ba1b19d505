// What a registry needs of Avro, JSON Schema and Protobuf: it parses a text or refuses it, spells
// it as Confluent's registry does, and says why one schema cannot read what another wrote.
// Everything is synchronous and bounded (refusal.ts, comparison.ts). No text becomes code, and
// nothing is fetched.
import { avroIncompatibilities } from './avro/compatibility.ts'
import { type AvroSchema, isNamed, parseAvro } from './avro/schema.ts'
import { avroText } from './avro/text.ts'
import { ComparisonTooLarge, type Incompatibility, type Sides } from './comparison.ts'
import { InvalidSchema, MAX_REFERENCES, MAX_SCHEMA_LENGTH, MAX_TOTAL_LENGTH } from './refusal.ts'

export type { Incompatibility, Sides }
export { InvalidSchema, MAX_REFERENCES, MAX_SCHEMA_LENGTH, MAX_TOTAL_LENGTH }

export const SCHEMA_TYPES = ['JSON', 'PROTOBUF', 'AVRO'] as const
export type SchemaType = (typeof SCHEMA_TYPES)[number]

export interface SchemaSource {
  readonly type: SchemaType
  /** For Protobuf also a FileDescriptorProto in base64. */
  readonly text: string
  /** Direct and indirect ones, each name once, each after those that it refers to itself. */
  readonly references?: readonly ResolvedReference[]
}

export interface ResolvedReference {
  /** As the referring schema calls it: a type, an import or a `$ref`. */
  readonly name: string
  readonly text: string
}

export interface ParseOptions {
  /** The schema is being registered: also refuse what a stored one is forgiven (Avro's defaults). */
  readonly isNew?: boolean
}

export type Schema = {
  /** The text to store and to compare: texts that differ only in spelling have the same. */
  readonly canonical: string
  /** The text for `normalize=true`. Parsing it gives a schema with this text as `canonical`. */
  normalized(): string
  /** For `format=`: `resolved` (Avro), `serialized` (Protobuf). Any other gives `canonical`. */
  formatted(format: string): string
  /** Of the record, the first message, or the title: what RecordNameStrategy uses. */
  readonly name: string | undefined
} & { readonly type: 'AVRO'; readonly model: AvroSchema }

/** Throws InvalidSchema, and nothing else. */
export function parseSchema(source: SchemaSource, { isNew = false }: ParseOptions = {}): Schema {
  const { type, text, references = [] } = source
  checkSize(text, references)
  if (type !== 'AVRO') throw new InvalidSchema(`Schemas of type ${type} are not supported.`)
  return avro(text, references, isNew)
}

/**
 * Why `reader` cannot read everything that `writer` may write; empty if it can. BACKWARD asks this
 * with the new schema as the reader, FORWARD with the new schema as the writer.
 */
export function incompatibilities(
  reader: Schema,
  writer: Schema,
  sides: Sides = { reader: "the reader's schema", writer: "the writer's schema" },
): Incompatibility[] {
  try {
    return avroIncompatibilities(reader.model.root, writer.model.root, sides)
  } catch (error) {
    if (!(error instanceof ComparisonTooLarge)) throw error
    const message = `Comparing ${sides.reader} with ${sides.writer} ${error.message}.`
    return [{ code: 'COMPARISON_TOO_LARGE', path: '', message }]
  }
}

function avro(text: string, references: readonly ResolvedReference[], isNew: boolean): Schema {
  const texts = references.map((each) => each.text)
  const model = parseAvro(text, texts, isNew)
  const canonical = avroText(model, 'canonical')
  return {
    type: 'AVRO',
    model,
    canonical,
    name: isNamed(model.root) ? model.root.fullName : undefined,
    normalized: () => avroText(model, 'normalized'),
    formatted: (format) => (format === 'resolved' ? avroText(model, 'resolved') : canonical),
  }
}

function checkSize(text: string, references: readonly ResolvedReference[]): void {
  if (text.trim() === '') throw new InvalidSchema('The schema is empty.')
  if (text.length > MAX_SCHEMA_LENGTH) {
    throw new InvalidSchema(`The schema has more than ${MAX_SCHEMA_LENGTH} characters.`)
  }
  if (references.length > MAX_REFERENCES) {
    throw new InvalidSchema(`The schema refers to more than ${MAX_REFERENCES} others.`)
  }
  if (references.reduce((sum, each) => sum + each.text.length, text.length) > MAX_TOTAL_LENGTH) {
    throw new InvalidSchema(
      `The schema and its references have more than ${MAX_TOTAL_LENGTH} characters together.`,
    )
  }
}
