// Helpers for the content of a google.protobuf.Any whose type the schema neither defines nor
// imports.
import { ByteReader, RecordCursor } from '../bytes.ts'
import type { JsonObject } from '../json.ts'
import { type EnumType, type MessageType, ProtoSchema } from './link.ts'
import { parseProto } from './syntax.ts'
import { wellKnownTypePaths } from './well-known.ts'
import { readField } from './wire.ts'

let builtIn: ProtoSchema | undefined

export function typeNameIn(url: string): string {
  return url.slice(url.lastIndexOf('/') + 1)
}

/** Finds a well-known type, such as google.protobuf.Duration. An Any needs no import for these. */
export function builtInType(fullName: string): MessageType | EnumType | undefined {
  if (builtIn === undefined) {
    const imports = wellKnownTypePaths().map((path) => `import "${path}";`)
    builtIn = new ProtoSchema(parseProto(imports.join('')), new Map())
  }
  return builtIn.find(fullName)
}

/**
 * Returns the serialized content of an Any, if `members` is empty or has the form that the decoder
 * prints for an unknown type: a single `value` with a well-formed message in padded base64. The
 * check is strict because many ordinary strings are valid base64 and could be mistaken for bytes.
 */
export function serializedIn(members: JsonObject): Buffer | undefined {
  if (members.size === 0) return Buffer.alloc(0)
  const value = members.get('value')
  if (members.size > 1 || typeof value !== 'string') return undefined
  const bytes = Buffer.from(value, 'base64')
  if (bytes.toString('base64') !== value) return undefined
  const cursor = new RecordCursor('value')
  const error = cursor.attempt(() => {
    for (const reader = new ByteReader(bytes, cursor); reader.left > 0;) readField(reader, cursor)
  })
  return error === undefined ? bytes : undefined
}
