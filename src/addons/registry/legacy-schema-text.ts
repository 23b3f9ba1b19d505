// Earlier releases stored some Protobuf schemas with a text that lost information. A client that
// sends such a schema again has to get the version and the id that it got then.
import type { Content } from './content.ts'

const BASE64 = /^[A-Za-z\d+/]+={0,2}$/

/**
 * Returns the schema as earlier releases understood it, or undefined if there is no difference.
 * `sent` is the schema of the request, and `spelled` is the text that would be stored for it today.
 */
export function legacySchemaText(sent: Content, spelled: string): string | undefined {
  if (sent.schemaType !== 'PROTOBUF') return undefined
  // An escaped byte was stored as the Latin-1 character with that number.
  let text = spelled.replaceAll(/\\(?:([23][0-7]{2})|.)/g, (escape, octal: string | undefined) =>
    octal === undefined ? escape : String.fromCharCode(parseInt(octal, 8)),
  )
  // Earlier releases rejected edition 2024 syntax in a schema sent as text, but silently dropped it
  // from a schema sent as a base64 descriptor.
  if (BASE64.test(sent.schema.trim())) {
    text = text.replaceAll(
      /^import option .*$|(?:local|export) (?=(?:message|enum) \w+ \{\}?$)/gm,
      '',
    )
  }
  return text === spelled ? undefined : text
}
