// Finds the differences between a record's schema and a serde's own schema that matter when a job
// reads a value with the first and writes it with the second.
import { decimalOf } from '../formats/avro/logical.ts'
import type { AvroType } from '../formats/avro/schema.ts'
import type { Schema } from '../formats/format.ts'
import type { LinkedField } from '../formats/protobuf/link.ts'
import { isVarint32 } from '../formats/protobuf/wire.ts'
import { messagesOf } from './record-codec.ts'

/**
 * Describes a field that has changed between text and bytes. Both are JavaScript strings, so a job
 * could not tell the text from base64.
 */
export function textChange(writer: Schema, own: Schema): string | undefined {
  const ownKinds = textKinds(own)
  for (const [field, kind] of textKinds(writer)) {
    const ownKind = ownKinds.get(field) ?? kind
    if (ownKind !== kind)
      return `${field} has the type ${kind} in the record, but ${ownKind} in the serde's schema`
  }
  return undefined
}

/** Whether a 32-bit Protobuf field of `own` has another type in `writer`, and may not hold it. */
export function narrowsInteger(writer: Schema, own: Schema): boolean {
  const placeOf = (name: string, { number }: LinkedField) => name.replace(/[^.]*$/, `${number}`)
  const written = new Map(
    Array.from(protobufFields(writer), ([name, field]) => [placeOf(name, field), field.type]),
  )
  return [...protobufFields(own)].some(
    ([name, field]) =>
      isVarint32(field.type) && field.type !== (written.get(placeOf(name, field)) ?? field.type),
  )
}

/** Returns the fields of a Protobuf schema and of the messages that it uses, by full name. */
export function* protobufFields(schema: Schema): Generator<[string, LinkedField]> {
  if (schema.type !== 'PROTOBUF') return
  const types = new Set(messagesOf(schema.model).map(({ type }) => type))
  for (const { fullName, fields } of types) {
    for (const field of fields.values()) {
      if (typeof field.type !== 'string' && field.type.kind === 'message') types.add(field.type)
      yield [`${fullName}.${field.name}`, field]
    }
  }
}

function textKinds(schema: Schema): Map<string, string> {
  const kinds = new Map<string, string>()
  for (const [name, { type }] of protobufFields(schema))
    if (type === 'string' || type === 'bytes') kinds.set(name, type)
  const queue: [string, AvroType][] =
    schema.type === 'AVRO' ? [['The value', schema.model.root]] : []
  const records = new Set<AvroType>()
  for (const [name, type] of queue) {
    if (type.kind === 'union') for (const branch of type.branches) queue.push([name, branch])
    else if (type.kind === 'array') queue.push([`${name}[]`, type.items])
    else if (type.kind === 'map') queue.push([`${name}{}`, type.values])
    else if (type.kind === 'record' && !records.has(type)) {
      records.add(type)
      for (const [key, field] of type.fields) queue.push([`${type.name}.${key}`, field.type])
    } else if (/string|bytes/.test(type.kind) && !decimalOf(type) && !kinds.has(name))
      kinds.set(name, type.kind)
  }
  return kinds
}
