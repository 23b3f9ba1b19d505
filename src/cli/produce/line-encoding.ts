// Encodes the key and value of a plain line of `samsa produce`, as a seed encodes text. If an option
// has asked for the schema, the text is first read as JSON.
import { isUtf8 } from 'node:buffer'
import { isObject } from '../../../base/built-in-types.ts'
import { tryParseJson } from '../../../base/exact-json.ts'
import { asBuffer } from '../../../protocol/records/binary.ts'
import type { RegisteredSchema } from '../../addons/registry/serde/registry-client.ts'
import { type Content, type Part, PARTS } from '../../addons/registry/serde/schema-choice.ts'
import { EncodingError, type TopicEncoder } from '../../addons/registry/serde/topic-encoder.ts'
import type { ProducerRecord } from '../../client/index.ts'
import type { ReadRecord } from './deferred-records.ts'

type Contents = Readonly<Record<Part, Content>>

interface LineForm {
  readonly separator?: string | undefined
  /** Whether --schema-registry is given, which asks for the schema of the values. */
  readonly hasRegistryOption?: boolean
}

/**
 * Encodes the key and value, each only if it has a schema. Returns an error if the line does not
 * match its schema, and undefined for an empty line if all values have a schema.
 */
export function encodedLine(
  line: ProducerRecord,
  encoder: TopicEncoder,
  form: LineForm = {},
): ReadRecord['record'] {
  const key = encoder.mayEncode('key') ? line.key : null
  const value = encoder.mayEncode('value') ? line.value : null
  if (key === null && value === null) return line
  const contents = { key: contentOf(key), value: contentOf(value) }
  const encode = () => withEncodedParts(line, contents, encoder, form)
  const preparing = encoder.prepare(contents)
  return preparing === undefined ? encode() : () => preparing.then(encode)
}

/** Returns enough of the content to choose its schema. */
function contentOf(bytes: Uint8Array | null): Content {
  if (bytes === null) return { json: undefined }
  // Only a text that may start with a schema ID affects the choice of its schema.
  return bytes[0] === 0 ? textOf(bytes) : { json: '""' }
}

function textOf(bytes: Uint8Array): Content {
  return { json: JSON.stringify(asBuffer(bytes).toString()) }
}

function withEncodedParts(
  line: ProducerRecord,
  contents: Contents,
  encoder: TopicEncoder,
  { separator, hasRegistryOption }: LineForm,
): ProducerRecord | Error | undefined {
  const encoded = { ...line }
  for (const part of PARTS) {
    if (!encoder.hasSchema(part, contents[part])) continue
    const bytes = asBuffer(line[part]!)
    if (!isUtf8(bytes)) return new Error(`The ${part} is not valid UTF-8, which its schema needs.`)
    const text = bytes.toString().trim()
    const readsJson = encoder.isFixed(part) || (part === 'value' && hasRegistryOption === true)
    if (part === 'value' && text === '') {
      if (line.key === null) return undefined
      if (readsJson)
        return new Error('The value is empty. To send a tombstone, write null as the value.')
    }
    try {
      const ofJson = encodedJson(text, part, encoder, readsJson)
      encoded[part] = ofJson === undefined ? encoder.encodePart(part, textOf(bytes), true)! : ofJson
    } catch (error) {
      if (!(error instanceof EncodingError)) throw error
      return lineError(error, line.key, separator)
    }
  }
  return encoded
}

/** Returns undefined if the line is to be encoded as text. Throws EncodingError. */
function encodedJson(
  json: string,
  part: Part,
  encoder: TopicEncoder,
  readsJson: boolean,
): Buffer | null | undefined {
  if (!readsJson && !/^[[{]/.test(json)) return undefined
  try {
    return json === 'null' ? null : encoder.encodePart(part, { json })
  } catch (error) {
    if (!(error instanceof EncodingError)) throw error
    const isStructure = /^\{\s*"/.test(json) || Array.isArray(tryParseJson(json))
    if ((isStructure && readsJson) || (part === 'value' && encoder.isFixed(part))) throw error
    // A JSON Schema without a type would accept any invalid JSON as a string.
    if ((isStructure || readsJson) && isUntyped(encoder.schemaOf(part, { json }))) throw error
    return undefined
  }
}

function isUntyped(registered: RegisteredSchema | undefined): boolean {
  if (registered?.schema.type !== 'JSON') return false
  const root = tryParseJson(registered.schema.canonical)
  return isObject(root) && root['type'] === undefined
}

function lineError(error: EncodingError, key: Uint8Array | null, separator: string | undefined) {
  const { message } = key === null ? error.reason : error
  const advice =
    separator !== undefined && key !== null && isTruncatedJson(asBuffer(key).toString().trim())
      ? ` The key ends at the first ${JSON.stringify(separator)}. Choose a separator that does ` +
        'not occur in the key.'
      : ''
  // Drop the parser's "line 1", because the caller prints the real input line number.
  return new Error(message.replace(' at line 1, column ', ' at column ') + advice)
}

function isTruncatedJson(key: string): boolean {
  const end = ['{}', '[]', '""'].find((pair) => pair[0] === key[0])?.[1]
  return end !== undefined && !key.includes(end, 1)
}
