// Helpers for the content of a google.protobuf.Any whose type the schema neither defines nor
// imports.
//
// An Any whose type is neither in the schema nor well known is printed as {"@type": "...", "value":
// "BASE64"}. It cannot be written field by field.
import { ByteReader } from '../bytes.ts'
import { RecordCursor } from '../cursor.ts'
import { datumOf, type Members } from '../datum.ts'
import { type EnumType, type MessageType, ProtoSchema } from './link.ts'
import { parseProto } from './syntax.ts'
import { wellKnownTypePaths } from './well-known.ts'
import { FieldScanner } from './wire.ts'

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
export function serializedIn(members: Members): Buffer | undefined {
  if (members.names.length === 0) return Buffer.alloc(0)
  const value = datumOf(members.get('value'))
  if (members.names.length > 1) return undefined
  if (Buffer.isBuffer(value)) return value
  if (typeof value !== 'string') return undefined
  const bytes = Buffer.from(value, 'base64')
  if (bytes.toString('base64') !== value) return undefined
  const cursor = new RecordCursor('value')
  const error = cursor.attempt(() => {
    const scanner = new FieldScanner()
    for (const input = new ByteReader(bytes, cursor); input.left > 0;) {
      scanner.readTag(input)
      scanner.skipContent(input)
    }
  })
  return error === undefined ? bytes : undefined
}
