// Encodes the key and value of a plain line of `samsa produce`. With a schema, text that looks like
// JSON is read as JSON, and other text is a string.
import { asBuffer } from '../../../protocol/records/binary.ts'
import { type Content, type Part, PARTS } from '../../addons/registry/serde/schema-choice.ts'
import { EncodingError, type TopicEncoder } from '../../addons/registry/serde/topic-encoder.ts'
import type { ProducerRecord } from '../../client/index.ts'
import type { ReadRecord } from './deferred-records.ts'

type Contents = Readonly<Record<Part, Content>>

/** The first two tokens of a JSON object or array. A later mistake in the JSON is an error. */
const STRUCTURE_START = /^\s*(?:\{\s*["}]|\[\s*(?:[[\]{"\d-]|(?:true|false|null)\b))/
const LITERAL = /^\s*(?:-?\d[\d.eE+-]*|true|false)\s*$/

/**
 * Encodes the key and value, each only if it has a schema. The JSON text `null` then becomes a null
 * key or value. Returns an error if the line does not match its schema, and undefined for an empty
 * line if all values have a schema.
 */
export function encodedLine(
  line: ProducerRecord,
  encoder: TopicEncoder,
  separator: string | undefined,
): ReadRecord['record'] {
  const key = encoder.mayEncode('key') ? line.key : null
  const value = encoder.mayEncode('value') ? line.value : null
  if (key === null && value === null) return line
  const contents = { key: contentOf(key), value: contentOf(value) }
  const encode = () => withEncodedParts(line, contents, encoder, separator)
  const preparing = encoder.prepare(contents)
  return preparing === undefined ? encode() : () => preparing.then(encode)
}

function contentOf(bytes: Uint8Array | null): Content {
  return { json: bytes === null ? undefined : asBuffer(bytes).toString() }
}

function withEncodedParts(
  line: ProducerRecord,
  contents: Contents,
  encoder: TopicEncoder,
  separator: string | undefined,
): ProducerRecord | Error | undefined {
  const encoded = { ...line }
  for (const part of PARTS) {
    if (!encoder.hasSchema(part, contents[part])) continue
    const json = contents[part].json!.trim()
    if (part === 'value' && json === '') {
      if (line.key === null) return undefined
      return new Error('The value is empty. To send a tombstone, write null as the value.')
    }
    try {
      encoded[part] = json === 'null' ? null : encodedText(contents[part].json!, part, encoder)
    } catch (error) {
      if (!(error instanceof EncodingError)) throw error
      return lineError(error, contentOf(line.key).json, separator)
    }
  }
  return encoded
}

/** A key such as `[eu]42` or `{user1}:cart` is a string, and so is `7` if its schema wants one. */
function encodedText(text: string, part: Part, encoder: TopicEncoder): Buffer {
  const encode = (json: string): Buffer => encoder.encodePart(part, { json }) ?? Buffer.from(text)
  if (startsAsJson(text)) return encode(text)
  if (!LITERAL.test(text)) return encode(JSON.stringify(text))
  try {
    return encode(text)
  } catch (error) {
    if (!(error instanceof EncodingError)) throw error
    return encode(JSON.stringify(text))
  }
}

function lineError(error: EncodingError, key: string | undefined, separator: string | undefined) {
  const { message } = key === undefined ? error.reason : error
  const advice =
    separator !== undefined && key !== undefined && isTruncatedJson(key)
      ? ` The key ends at the first ${JSON.stringify(separator)}. Choose a separator that does ` +
        'not occur in the key.'
      : ''
  // Drop the parser's "line 1", because the caller prints the real input line number.
  return new Error(message.replace(' at line 1, column ', ' at column ') + advice)
}

function isTruncatedJson(key: string): boolean {
  const text = key.trim()
  const end = ['{}', '[]', '""'].find((pair) => pair[0] === text[0])?.[1]
  return startsAsJson(text) && !text.endsWith(end!)
}

function startsAsJson(text: string): boolean {
  return STRUCTURE_START.test(text) || /^\s*"/.test(text)
}
