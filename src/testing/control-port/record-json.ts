// Converts records to and from the JSON of the control port.
import { isUtf8 } from 'node:buffer'
import { isObject } from '../../../base/built-in-types.ts'
import { ExactDecimal } from '../../../base/exact-decimal.ts'
import { isLongInteger, membersOf, memberText, withStrings } from '../../../base/exact-json.ts'
import { usageFailure } from '../../../base/start-failure.ts'
import { PARTITIONERS } from '../../client/partitioner.ts'
import { isPairList } from '../arguments/arguments.ts'
import {
  BYTES_MEMBER,
  type Content,
  type HeaderPair,
  headerPairs,
  KafkaRecord,
  PARTS,
  type RecordToSend,
} from '../records/record.ts'
import { JsonSource } from '../schemas/schema-encoder.ts'
import { fields } from './request-fields.ts'
import { type ControlRequest, count, object, text, texts } from './route.ts'

const decoding = {
  oneOf: [object({ json: text }, ['json']), object({ error: text }, ['error'])],
  description:
    'The content as JSON text, or the reason why it cannot be decoded. Present only with ' +
    '?decode=true, if the content has a schema ID',
}
const schemaChoice = {
  oneOf: [
    { type: ['string', 'null'] },
    object({ subject: text, version: { ...count, minimum: 1 }, message: text }, ['subject']),
  ],
  description:
    "Encode the content with this subject's schema, unless it is null (default: the latest " +
    'version, and the first Protobuf message). null means no schema',
}
export const record = object({
  topic: text,
  partition: count,
  offset: count,
  timestamp: { ...count, description: 'Milliseconds since the epoch' },
  key: { type: ['string', 'null'] },
  value: { type: ['string', 'null'] },
  headers: { type: 'object', additionalProperties: { type: ['string', 'null'] } },
  keyBase64: {
    ...text,
    description: 'The key in base64, present only if the key has a schema or is not valid UTF-8',
  },
  valueBase64: {
    ...text,
    description: 'The value in base64, present only if the value is not valid UTF-8',
  },
  headersBase64: {
    ...texts,
    description: 'The headers whose values are not valid UTF-8, in base64',
  },
  decodedKey: decoding,
  decoded: decoding,
})
const newHeaders = {
  oneOf: [texts, { type: 'array', items: { type: 'array', items: { type: ['string', 'null'] } } }],
  description: 'A map from names to values, or [name, value] pairs',
}
export const newRecord = object(
  {
    key: { description: 'Like the value, but TOPIC-key also encodes a string (default: no key)' },
    value: {
      description:
        'A string is sent unchanged, and null is a tombstone. Any other value is encoded with ' +
        'the subject TOPIC-value if it exists, and otherwise as JSON. For a schema, write bytes ' +
        `inside it as {"${BYTES_MEMBER}": BASE64}`,
    },
    keyBase64: text,
    valueBase64: text,
    keySchema: schemaChoice,
    valueSchema: schemaChoice,
    headers: newHeaders,
    headersBase64: newHeaders,
    partition: count,
    timestamp: count,
    partitioner: { enum: PARTITIONERS },
  },
  [],
)

export function recordJson(
  record: KafkaRecord,
  query: URLSearchParams,
): Readonly<Record<string, unknown>> {
  const { topic, partition, offset, timestamp, key, value, headers } = record
  const keyBytes = record.keyBytes()
  const valueBytes = record.valueBytes()
  const binaryHeaders = Object.keys(headers).flatMap((name) => {
    const bytes = record.headerBytes(name)
    return bytes && !isUtf8(bytes) ? [[name, base64(bytes)]] : []
  })
  return {
    topic,
    partition,
    offset,
    timestamp,
    key,
    value,
    headers,
    ...(keyBytes === null || Buffer.from(key!).equals(keyBytes)
      ? {}
      : { keyBase64: base64(keyBytes) }),
    ...(valueBytes === null || isUtf8(valueBytes) ? {} : { valueBase64: base64(valueBytes) }),
    ...(binaryHeaders.length > 0 && { headersBase64: Object.fromEntries(binaryHeaders) }),
    ...(query.get('decode') === 'true' && {
      decodedKey: KafkaRecord.decodingOf(record, 'key'),
      decoded: KafkaRecord.decodingOf(record, 'value'),
    }),
  }
}

function base64(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('base64')
}

interface GivenRecord extends Partial<RecordToSend> {
  readonly keyBase64?: string
  readonly valueBase64?: string
  readonly headersBase64?: unknown
}

export function recordsFrom({ body, bodyText }: ControlRequest): RecordToSend[] {
  let sources: readonly { readonly text: string }[] | undefined
  return (Array.isArray(body) ? body : [body]).map((given, i) => {
    let record = recordFrom(given)
    for (const part of PARTS) {
      if (record[part] === null || ArrayBuffer.isView(record[part])) continue
      if (typeof record[part] === 'string') continue
      sources ??= Array.isArray(body) ? membersOf(bodyText) : [{ text: bodyText }]
      const json = memberText(sources[i]!.text, part)
      const source = withoutOptionalEscapes(json)
      const hasBytes = source.includes(`{"${BYTES_MEMBER}":`)
      record = { ...record, [part]: hasBytes ? withBytes(source) : new JsonSource(source) }
    }
    return record
  })
}

/** Parses JSON that has bytes inside, and keeps each number as it is written. */
function withBytes(json: string): unknown {
  return JSON.parse(json, (_, value: unknown, { source }: { source?: string } = {}) => {
    if (typeof value === 'number' && String(value) !== source)
      return isLongInteger(source!) ? BigInt(source!) : new ExactDecimal(source!)
    const base64 = isObject(value) && Object.keys(value).length === 1 && value[BYTES_MEMBER]
    return typeof base64 === 'string' ? Buffer.from(base64, 'base64') : value
  })
}

/** JSON libraries escape different characters, which must not change the bytes of a record. */
function withoutOptionalEscapes(json: string): string {
  return json.includes('\\')
    ? withStrings(json, (quoted) => JSON.stringify(JSON.parse(quoted)))
    : json
}

function recordFrom(given: unknown): RecordToSend {
  const record: GivenRecord = fields(given, Object.keys(newRecord.properties))
  const { keyBase64, valueBase64, headersBase64, key, value, ...rest } = record
  if (value === undefined && valueBase64 === undefined) {
    throw usageFailure('A record needs a value. Pass null to send a tombstone.')
  }
  const content = (plain: Content | undefined, encoded: string | undefined): Content =>
    encoded === undefined ? (plain ?? null) : Buffer.from(encoded, 'base64')
  const decoded = { ...rest, key: content(key, keyBase64), value: content(value, valueBase64) }
  if (headersBase64 === undefined) return decoded
  const binary = binaryHeadersFrom(headersBase64)
  const isReplaced = (name: string): boolean => binary.some(([other]) => other === name)
  const texts = headerPairs(rest.headers ?? []).filter((pair) => !isReplaced(pair?.[0]))
  return { ...decoded, headers: [...texts, ...binary] }
}

function binaryHeadersFrom(given: unknown): HeaderPair[] {
  return (isPairList(given) ? given : Object.entries(fields(given))).map(([name, encoded]) => {
    if (encoded === null) return [name, null]
    if (typeof encoded === 'string') return [name, Buffer.from(encoded, 'base64')]
    throw usageFailure(
      `Invalid header ${name} in headersBase64: expected a string, got ${JSON.stringify(encoded)}.`,
    )
  })
}
