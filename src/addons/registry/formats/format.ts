// The common interface to Avro, JSON Schema and Protobuf. It parses and validates a schema, formats
// it as Confluent's registry does, and explains why two schemas are incompatible. All work is
// synchronous and bounded (see errors.ts and comparison.ts). Schema text is never evaluated as
// code, and nothing is fetched.
import { avroIncompatibilities } from './avro/compatibility.ts'
import { type AvroSchema, isNamed, parseAvro } from './avro/schema.ts'
import { avroText } from './avro/text.ts'
import { ComparisonTooLarge, type Incompatibility, type ComparisonLabels } from './comparison.ts'
import { jsonText } from './json.ts'
import { jsonIncompatibilities } from './json-schema/compatibility.ts'
import { JsonSchema } from './json-schema/document.ts'
import { protobufIncompatibilities } from './protobuf/compatibility.ts'
import { descriptorOf, readDescriptor, schemaOfDescriptor } from './protobuf/descriptor.ts'
import { ProtoSchema } from './protobuf/link.ts'
import { parseProto } from './protobuf/syntax.ts'
import { protoText } from './protobuf/text.ts'
import {
  InvalidRecord,
  InvalidSchema,
  MAX_REFERENCES,
  MAX_SCHEMA_LENGTH,
  MAX_TOTAL_LENGTH,
} from './errors.ts'

export type { Incompatibility, ComparisonLabels }
export { InvalidSchema, MAX_REFERENCES, MAX_TOTAL_LENGTH }

export const SCHEMA_TYPES = ['JSON', 'PROTOBUF', 'AVRO'] as const
export type SchemaType = (typeof SCHEMA_TYPES)[number]

export interface SchemaSource {
  readonly type: SchemaType
  /** The schema text. For Protobuf, a base64 FileDescriptorProto is also accepted. */
  readonly text: string
  /**
   * All direct and transitive references. Each name appears once, after the references that it
   * depends on.
   */
  readonly references?: readonly ResolvedReference[]
}

export interface ResolvedReference {
  /** The name that the referencing schema uses: a type name, an import path or a `$ref`. */
  readonly name: string
  readonly text: string
}

export interface ParseOptions {
  /**
   * True if the schema is being registered. This enables checks that stored schemas are exempt
   * from, such as validation of Avro defaults.
   */
  readonly isNew?: boolean
}

export type Schema = ParsedSchema & { readonly source: SchemaSource }

type ParsedSchema = {
  /**
   * The text to store and compare. Schemas that differ only in formatting have the same canonical
   * text.
   */
  readonly canonical: string
  /** The text for `normalize=true`. Parsing it gives a schema with this text as `canonical`. */
  normalized(): string
  /**
   * Returns the text for `format=resolved` (Avro) or `format=serialized` (Protobuf). Any other
   * format returns `canonical`.
   */
  formatted(format: string): string
  /**
   * The name that RecordNameStrategy uses: the Avro type's full name, the first Protobuf message,
   * or the JSON Schema title.
   */
  readonly name: string | undefined
} & (
  | { readonly type: 'AVRO'; readonly model: AvroSchema }
  | { readonly type: 'JSON'; readonly model: JsonSchema }
  | { readonly type: 'PROTOBUF'; readonly model: ProtoSchema }
)

/**
 * Parses a schema or throws InvalidSchema. The result's `normalized` and `formatted` methods also
 * throw it if their text would be too large.
 */
export function parseSchema(source: SchemaSource, { isNew = false }: ParseOptions = {}): Schema {
  const { type, text, references = [] } = source
  checkSize(text, references)
  const schema = { AVRO: avro, JSON: json, PROTOBUF: protobuf }[type](text, references, isNew)
  // The canonical text can be longer than the submitted text. It is stored, so it must also pass
  // the size check when it is parsed again.
  checkSize(schema.canonical, references)
  return { ...schema, source }
}

/**
 * Returns the reasons why `reader` cannot read all data written with `writer`, or an empty list if
 * it can. For BACKWARD compatibility the new schema is the reader, and for FORWARD it is the
 * writer.
 */
export function incompatibilities(
  reader: Schema,
  writer: Schema,
  sides: ComparisonLabels = { reader: "the reader's schema", writer: "the writer's schema" },
): Incompatibility[] {
  try {
    if (reader.type === 'AVRO' && writer.type === 'AVRO') {
      return avroIncompatibilities(reader.model.root, writer.model.root, sides)
    }
    if (reader.type === 'JSON' && writer.type === 'JSON') {
      return jsonIncompatibilities(reader.model, writer.model, sides)
    }
    if (reader.type === 'PROTOBUF' && writer.type === 'PROTOBUF') {
      return protobufIncompatibilities(reader.model, writer.model, sides)
    }
    const message =
      `The schema types differ: ${sides.reader} is ${reader.type}, but ${sides.writer} is ` +
      `${writer.type}.`
    return [{ code: 'SCHEMA_TYPE_CHANGED', path: '', message }]
  } catch (error) {
    if (!(error instanceof ComparisonTooLarge)) throw error
    const message =
      `The schemas are too complex for a compatibility check: comparing ${sides.reader} ` +
      `with ${sides.writer} ${error.message}.`
    return [{ code: 'COMPARISON_TOO_LARGE', path: '', message }]
  }
}

function avro(
  text: string,
  references: readonly ResolvedReference[],
  isNew: boolean,
): ParsedSchema {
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

function json(
  text: string,
  references: readonly ResolvedReference[],
  isNew: boolean,
): ParsedSchema {
  const model = new JsonSchema(text, references, isNew)
  const canonical = jsonText(model.written())
  const title = model.root instanceof Map ? model.root.get('title') : undefined
  return {
    type: 'JSON',
    model,
    canonical,
    name: typeof title === 'string' ? title : undefined,
    normalized: () => jsonText(model.written(), { isSorted: true }),
    formatted: () => canonical,
  }
}

function protobuf(text: string, references: readonly ResolvedReference[]): ParsedSchema {
  const files = new Map(
    references.map(({ name, text: other }) => {
      const bytes = descriptorIn(other)
      return [name, bytes === undefined ? parseProto(other) : readDescriptor(bytes)]
    }),
  )
  const bytes = descriptorIn(text)
  const model =
    bytes === undefined
      ? new ProtoSchema(parseProto(text), files)
      : schemaOfDescriptor(bytes, files)
  const canonical = protoText(model, false)
  // The stored text must be parseable, and a descriptor can contain things that .proto syntax
  // cannot express.
  if (bytes !== undefined) parseProto(canonical)
  const [first] = model.file.messages
  const serialized = () => {
    try {
      return descriptorOf(model).toString('base64')
    } catch (error) {
      if (!(error instanceof InvalidRecord)) throw error
      throw new InvalidSchema(
        `Cannot convert the schema to a Protobuf descriptor. ${error.message}`,
      )
    }
  }
  return {
    type: 'PROTOBUF',
    model,
    canonical,
    name: first === undefined ? undefined : model.typeOf(first).fullName,
    normalized: () => protoText(model, true),
    formatted: (format) => (format === 'serialized' ? serialized() : canonical),
  }
}

/**
 * Decodes the text if it is a base64 descriptor. A .proto file with any declaration contains
 * characters outside the base64 alphabet.
 */
function descriptorIn(text: string): Buffer | undefined {
  return /^[A-Za-z\d+/]+={0,2}$/.test(text.trim()) ? Buffer.from(text, 'base64') : undefined
}

function checkSize(text: string, references: readonly ResolvedReference[]): void {
  if (text.trim() === '') throw new InvalidSchema('The schema is empty.')
  if (text.length > MAX_SCHEMA_LENGTH) {
    throw new InvalidSchema(`The schema exceeds the limit of ${MAX_SCHEMA_LENGTH} characters.`)
  }
  if (references.length > MAX_REFERENCES) {
    throw new InvalidSchema(`The schema exceeds the limit of ${MAX_REFERENCES} references.`)
  }
  if (references.reduce((sum, each) => sum + each.text.length, text.length) > MAX_TOTAL_LENGTH) {
    throw new InvalidSchema(
      `The schema and its references together exceed the limit of ${MAX_TOTAL_LENGTH} ` +
        'characters.',
    )
  }
}
