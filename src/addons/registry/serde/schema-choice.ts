// Decides which schema encodes a key or value, and encodes it, for `samsa produce`, seeds, the
// console and the fixture. A record's own `keySchema` or `valueSchema` comes first, and then the
// topic's schema, which is the subject TOPIC-key or TOPIC-value by default. This file does not load
// the formats.
import { tryParseJson } from '../../../../base/exact-json.ts'
import type { RecordSchema } from '../../../client/records/record-schema.ts'
import { isSchemaError } from './schema-errors.ts'
import { idPrefix } from './wire.ts'

export const PARTS = ['key', 'value'] as const
export type Part = (typeof PARTS)[number]

/** A key or value before it is encoded. Without `json` and `native`, no schema applies to it. */
export interface Content {
  readonly json?: string | undefined
  /** An application's value, which can have bytes inside. It replaces `json`. */
  readonly native?: unknown
  /** The record's `keySchema` or `valueSchema`. Null stands for no schema. */
  readonly schema?: RecordSchema | null | undefined
  /** Whether the record's format has these two fields. */
  readonly mayNameSchema?: boolean | undefined
  /** Whether it is a null that stays null if the schema rejects it. */
  readonly isNullWithSchema?: boolean
}

export interface SchemaSelector {
  readonly subject: string
  /** Default: the latest version. */
  readonly version?: number | undefined
  /** The Protobuf message type. Default: the first in the schema. */
  readonly message?: string | undefined
  /** The schema with which `samsa consume` has decoded the record, possibly in another registry. */
  readonly decodedWith?: { readonly id: number; readonly type: unknown; readonly name: unknown }
  /** Whether the data is already encoded, so that the schema cannot check it. */
  readonly isEncoded?: true
}

/** Its functions return the bytes to store, or throw InvalidRecord. */
export interface ContentWriter {
  encode(json: string): Buffer
  encodeNative?(value: unknown): Buffer
  /** Undefined if an option has chosen the schema. In a seed, the ID is 0 until it is applied. */
  readonly registered?: { readonly id: number }
  /** Set for `isEncoded` outside a seed, if the subject has several versions. */
  readonly hasOtherVersions?: boolean | undefined
}

export function subjectOf(topic: string, part: Part): string {
  return `${topic}-${part}`
}

/**
 * Returns `ofTopic` itself if the topic's schema applies, another selector if the record names its
 * schema, and undefined if the content is stored as it is.
 */
export function chooseSchema(
  content: Content,
  ofTopic: SchemaSelector,
): SchemaSelector | undefined {
  const { schema } = content
  if (schema === null || (content.json ?? content.native ?? null) === null) return undefined
  if (schema === undefined) return ofTopic
  const { subject, version, id, type, name } = schema
  const message = schema.message ?? (type === 'PROTOBUF' ? name : undefined)
  const base: SchemaSelector = subject === undefined ? ofTopic : { subject }
  const hasId = subject === undefined && typeof id === 'number'
  return {
    subject: base.subject,
    version: version ?? base.version,
    message: typeof message === 'string' ? message : base.message,
    ...(hasId && { decodedWith: { id, type, name: message ?? name } }),
    ...(schema.encoded === true && { isEncoded: true }),
  }
}

/**
 * Returns the bytes, or the reason why the content does not match. A string can be the value itself
 * or the value's JSON, and the schema decides which it is. `isText` says that the file's format has
 * only text.
 */
export function encodeContent(
  content: Content,
  writer: ContentWriter,
  isText: boolean,
): Buffer | string {
  const { json, native, schema } = content
  if (schema?.encoded === true) return withSchemaId(content, writer)
  if (json === undefined) return attempt(() => writer.encodeNative!(native))
  const text = json.startsWith('"') ? tryParseJson(json) : undefined
  if (typeof text !== 'string') return attempt(() => writer.encode(json))
  const looksLikeJson = /^\s*[[{]/.test(text)
  let problem: string | undefined
  for (const reading of looksLikeJson && isText ? [text, json] : [json, text]) {
    const result = attempt(() => writer.encode(reading))
    if (typeof result !== 'string') return result
    if (problem === undefined || (looksLikeJson && reading === text)) problem = result
  }
  return problem!
}

/** Words a reason of `encodeContent` for the part. The formats call any datum "the value". */
export function reasonFor(part: Part, reason: string): string {
  return reason.replace(/^The value\b/, `The ${part}`)
}

/**
 * Says how to store a key or value that the topic's schema rejects. `otherRemedy` is for a format
 * whose records cannot name a schema.
 */
export function unencodedAdvice(part: Part, content: Content, otherRemedy?: string): string {
  const remedy = content.mayNameSchema ? noSchemaRemedy(part) : otherRemedy
  return remedy === undefined ? '' : ` To store it unchanged, ${remedy}.`
}

export function noSchemaRemedy(part: Part): string {
  return `give the record "${part}Schema": null`
}

function withSchemaId({ json, schema }: Content, writer: ContentWriter): Buffer | string {
  const { registered, hasOtherVersions } = writer
  const base64 = /^\{\s*"base64"\s*:\s*"([\w+/=]*)"\s*\}$/.exec(json ?? '')?.[1]
  if (base64 === undefined) return 'Expected {"base64": "..."} with "encoded": true.'
  if (registered === undefined) return 'It is already encoded, so no option can change its schema.'
  // An unknown ID falls back to the subject's latest version, which could misread the data.
  const { subject, id = registered.id } = schema!
  if (subject === undefined && registered.id !== 0 && id !== registered.id)
    return `It is encoded with schema ${JSON.stringify(id)}, which this registry does not have.`
  // An export numbers its versions from 1, so a version can be another schema in this registry.
  if (hasOtherVersions && schema!.id !== registered.id) {
    return (
      'It is already encoded, and no schema ID says which of the several versions of its ' +
      "subject it has. Load an export with 'samsa seed'."
    )
  }
  return Buffer.concat([idPrefix(registered.id), Buffer.from(base64, 'base64')])
}

function attempt(encode: () => Buffer): Buffer | string {
  try {
    return encode()
  } catch (error) {
    if (!isSchemaError(error)) throw error
    return error.message
  }
}
