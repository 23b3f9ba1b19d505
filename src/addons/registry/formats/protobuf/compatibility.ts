// Checks whether one Protobuf schema can read data written with another, using the rules of
// Confluent's registry. Fields are matched by number and messages by name. Enums may change freely.
import type { Mismatch, Incompatibility, ComparisonLabels } from '../comparison.ts'
import { addNestedMismatches, asIncompatibilities, WorkBudget } from '../comparison.ts'
import { type LinkedField, mapEntryOf, type MessageType, type ProtoSchema } from './link.ts'
import type { Container } from './syntax.ts'

export function protobufIncompatibilities(
  reader: ProtoSchema,
  writer: ProtoSchema,
  sides: ComparisonLabels,
): Incompatibility[] {
  const found: Mismatch[] = []
  if (reader.file.package !== writer.file.package) {
    const [read, written] = [reader, writer].map(({ file }) => file.package || 'absent')
    const detail = `is ${read} in ${sides.reader} and ${written} in ${sides.writer}`
    found.push({ code: 'PACKAGE_CHANGED', path: 'package', detail })
  }
  addNestedMismatches(
    found,
    '',
    new Comparison(reader, writer, sides).nested(reader.file, writer.file, ''),
  )
  return asIncompatibilities('', found)
}

/**
 * Maps scalar types with the same wire encoding to a common key. Any other scalar type is
 * compatible only with itself.
 */
const ENCODINGS = new Map([
  ...['int32', 'int64', 'uint32', 'uint64', 'bool'].map((type) => [type, 'varint'] as const),
  ['sint64', 'sint32'],
  ['bytes', 'string'],
  ['sfixed32', 'fixed32'],
  ['sfixed64', 'fixed64'],
])

class Comparison {
  readonly #reader: ProtoSchema
  readonly #writer: ProtoSchema
  readonly #labels: ComparisonLabels
  readonly #budget = new WorkBudget()
  readonly #seen = new Map<MessageType, Set<MessageType>>()

  constructor(reader: ProtoSchema, writer: ProtoSchema, sides: ComparisonLabels) {
    this.#reader = reader
    this.#writer = writer
    this.#labels = sides
  }

  nested(reader: Container, writer: Container, dot = '.'): Mismatch[] {
    const found: Mismatch[] = []
    const read = new Map(reader.messages.map((message) => [message.name, message]))
    for (const message of writer.messages) {
      const written = this.#writer.typeOf(message)
      const same = read.get(message.name)
      if (written.isMapEntry) continue
      const below =
        same === undefined
          ? [this.#missing('MESSAGE_REMOVED', '')]
          : this.#message(this.#reader.typeOf(same), written)
      addNestedMismatches(found, dot + message.name, below)
    }
    return found
  }

  /** Compares two messages. Each pair is reported only once, at its first occurrence. */
  #message(reader: MessageType, writer: MessageType): Mismatch[] {
    const seen = this.#seen.get(reader) ?? new Set()
    if (seen.has(writer)) return []
    this.#seen.set(reader, seen.add(writer))
    return this.#budget.descend(() => {
      this.#budget.spend(reader.fields.size + writer.fields.size)
      const found = this.#oneofs(reader, writer)
      for (const [number, written] of writer.fields) {
        const read = reader.fields.get(number)
        if (read !== undefined)
          addNestedMismatches(found, `.${read.name}`, this.#field(read, written))
        else if (written.declaration.label === 'required') {
          addNestedMismatches(found, `.${written.name}`, [
            this.#missing('REQUIRED_FIELD_REMOVED', 'required '),
          ])
        }
      }
      for (const [number, read] of reader.fields) {
        if (writer.fields.has(number) || read.declaration.label !== 'required') continue
        const detail = `is required in ${this.#labels.reader} and missing from ${this.#labels.writer}`
        found.push({ code: 'REQUIRED_FIELD_ADDED', path: `.${read.name}`, detail })
      }
      addNestedMismatches(found, '', this.nested(reader.declaration, writer.declaration))
      return found
    })
  }

  #oneofs(reader: MessageType, writer: MessageType): Mismatch[] {
    const found: Mismatch[] = []
    const oneofOf = (field: LinkedField) => field.declaration.oneof?.name
    const read = Map.groupBy(reader.fields.values(), oneofOf)
    for (const [name, fields] of read) {
      const known = fields.flatMap(({ number }) => writer.fields.get(number) ?? [])
      const origins = [...Map.groupBy(known, (field) => oneofOf(field) ?? field).values()]
      if (name === undefined || origins.length < 2) continue
      const moved = known.filter((field) => oneofOf(field) === undefined).length
      found.push({
        code: moved > 1 ? 'MULTIPLE_FIELDS_MOVED_TO_ONEOF' : 'FIELD_MOVED_TO_EXISTING_ONEOF',
        path: `.${origins[1]![0]!.name}`,
        detail:
          `is in the same oneof as ${origins[0]![0]!.name} in ${this.#labels.reader}, but ` +
          `${this.#labels.writer} can set both fields`,
      })
    }
    for (const [name, fields] of Map.groupBy(writer.fields.values(), oneofOf)) {
      const gone = fields.filter(({ number }) => !reader.fields.has(number))
      // A oneof may be removed as a whole.
      if (name === undefined || (gone.length === fields.length && !read.has(name))) continue
      for (const field of gone) {
        addNestedMismatches(found, `.${field.name}`, [
          this.#missing('ONEOF_FIELD_REMOVED', 'part of a oneof '),
        ])
      }
    }
    return found
  }

  #field(reader: LinkedField, writer: LinkedField): Mismatch[] {
    const { reader: reading, writer: writing } = this.#labels
    const differs = (code: string, read = typeText(reader), written = typeText(writer)) => [
      { code, path: '', detail: `is ${read} in ${reading} and ${written} in ${writing}` },
    ]
    const read = messageOf(reader)
    const written = messageOf(writer)
    if (read === undefined && written === undefined) {
      if (encodingOf(reader) !== encodingOf(writer)) return differs('FIELD_SCALAR_KIND_CHANGED')
      const now = reader.declaration.label
      const before = writer.declaration.label
      const isFree = now === before || now === undefined || before === undefined
      return isFree || encodingOf(reader) === 'string'
        ? []
        : differs('FIELD_NUMERIC_LABEL_CHANGED', now, before)
    }
    const isMap = mapEntryOf(reader) !== undefined
    if (
      read === undefined ||
      written === undefined ||
      isMap !== (mapEntryOf(writer) !== undefined)
    ) {
      return differs('FIELD_KIND_CHANGED')
    }
    if (isMap) {
      const found: Mismatch[] = []
      for (const [number, step] of [
        [1, '.key'],
        [2, '.value'],
      ] as const) {
        const a = read.fields.get(number)!
        const b = written.fields.get(number)!
        addNestedMismatches(
          found,
          step,
          this.#budget.descend(() => this.#field(a, b)),
        )
      }
      return found
    }
    if (localName(read) !== localName(written)) return differs('FIELD_NAMED_TYPE_CHANGED')
    // Messages that are not imported are compared at their declaration, so skip them here.
    const isOwn = read.file === this.#reader.file && written.file === this.#writer.file
    return isOwn && !reader.isGroup ? [] : this.#message(read, written)
  }

  #missing(code: string, role: string): Mismatch {
    const detail = `is ${role}in ${this.#labels.writer} and missing from ${this.#labels.reader}`
    return { code, path: '', detail }
  }
}

function messageOf({ type }: LinkedField): MessageType | undefined {
  return typeof type !== 'string' && type.kind === 'message' ? type : undefined
}

function encodingOf({ type }: LinkedField): string {
  return typeof type === 'string' ? (ENCODINGS.get(type) ?? type) : 'varint'
}

function localName({ fullName, file }: MessageType): string {
  return file.package === '' ? fullName : fullName.slice(file.package.length + 1)
}

function typeText(field: LinkedField): string {
  if (mapEntryOf(field) !== undefined) return 'a map'
  return typeof field.type === 'string' ? field.type : `${field.type.kind} ${field.type.fullName}`
}
