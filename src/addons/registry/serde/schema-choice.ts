// Decides which schema encodes a key or value, for `samsa produce`, seeds, the console and the
// fixture. A record's own `keySchema` or `valueSchema` comes first, and then the topic's schema,
// which is the subject TOPIC-key or TOPIC-value by default. This file does not load the formats.
import { isObject, tagOf } from '../../../../base/built-in-types.ts'

export const PARTS = ['key', 'value'] as const
export type Part = (typeof PARTS)[number]

/** A key or value before it is encoded. Without `json` and `native`, no schema applies to it. */
export interface Content {
  readonly json?: string | undefined
  /** An application's value, which can have bytes inside. It replaces `json`. */
  readonly native?: unknown
  /** The record's `keySchema` or `valueSchema`: an object, or null for no schema. */
  readonly schema?: unknown
}

export interface SchemaSelector {
  readonly subject: string
  /** Default: the latest version. */
  readonly version?: number | undefined
  /** The Protobuf message type. Default: the first in the schema. */
  readonly message?: string | undefined
  /** The schema with which `samsa consume` has decoded the record, possibly in another registry. */
  readonly decodedWith?: { readonly id: number; readonly type: unknown; readonly name: unknown }
}

/**
 * The content that the topic's schema encodes. Each level includes the one before:
 * - 'structures': JSON objects and arrays, which are encoded wherever a registry is known
 * - 'non-text': numbers and booleans too
 * - 'all': strings too
 */
export type Coverage = 'structures' | 'non-text' | 'all'

export interface TopicSchema {
  readonly selector: SchemaSelector
  readonly covers: Coverage
}

export function subjectOf(topic: string, part: Part): string {
  return `${topic}-${part}`
}

/**
 * Returns `ofTopic.selector` itself if the topic's schema applies, another selector if the record
 * names its schema, and undefined if the content is stored as it is.
 */
export function chooseSchema(content: Content, ofTopic: TopicSchema): SchemaSelector | undefined {
  const { schema } = content
  if (schema === null) return undefined
  const level = levelOf(content)
  if (level === undefined) return undefined
  if (isObject(schema)) return ownSelector(schema, ofTopic.selector)
  const { covers } = ofTopic
  const isCovered = covers === 'all' || level === 'structures' || level === covers
  return isCovered ? ofTopic.selector : undefined
}

/** Returns the lowest coverage that includes the content. */
function levelOf({ json, native }: Content): Coverage | undefined {
  if (json !== undefined) {
    if (/^\s*[[{]/.test(json)) return 'structures'
    return json.startsWith('"') ? 'all' : 'non-text'
  }
  if (native === undefined || native === null) return undefined
  const isBytes = ArrayBuffer.isView(native) || tagOf(native).endsWith('ArrayBuffer]')
  if (typeof native === 'string' || isBytes) return 'all'
  return typeof native === 'object' ? 'structures' : 'non-text'
}

/** `samsa consume` writes `id`, `type` and `name`, and `samsa export` the other fields. */
function ownSelector(given: Record<string, unknown>, ofTopic: SchemaSelector): SchemaSelector {
  const { subject, version, id, type, name } = given
  const named = given['message'] ?? (type === 'PROTOBUF' ? name : undefined)
  const base: SchemaSelector = typeof subject === 'string' ? { subject } : ofTopic
  const hasId = base === ofTopic && typeof id === 'number'
  return {
    subject: base.subject,
    version: typeof version === 'number' ? version : base.version,
    message: typeof named === 'string' ? named : base.message,
    ...(hasId && { decodedWith: { id, type, name: named ?? name } }),
  }
}

/**
 * Encodes JSON with a schema. A string can be the value itself or the value's JSON, and the schema
 * decides which it is. `isText` says that the file's format has only text. `encode` and this
 * function return the reason if the JSON does not match.
 */
export function encodeJson(
  json: string,
  isText: boolean,
  encode: (json: string) => Buffer | string,
): Buffer | string {
  const text = json.startsWith('"') ? (JSON.parse(json) as string) : undefined
  const readings = text === undefined ? [json] : [json, text]
  const looksLikeJson = /^\s*[[{]/.test(text ?? '')
  if (looksLikeJson && isText) readings.reverse()
  let problem: string | undefined
  for (const reading of readings) {
    const result = encode(reading)
    if (typeof result !== 'string') return result
    if (problem === undefined || (looksLikeJson && reading === text)) problem = result
  }
  return problem!
}
