// Encodes and decodes the records of `_schemas` in the JSON format of Confluent's registry.
// Compaction compares keys byte for byte, so key fields are written in Confluent's order.
import type { JsonObject } from '../../net/rest/exchange.ts'
import { type Config, type Mode, readConfig, readMode } from './config.ts'
import { type Content, readContent } from './content.ts'
import { mapOf, object, optional, text, bool, unlessEmpty, int32 } from './fields.ts'

export interface StoredSchema extends Content {
  readonly id: number
  readonly deleted: boolean
  /** Confluent's registry stores the GUID in this field when it has encrypted the metadata. */
  readonly md5?: string | undefined
}

/**
 * One record of `_schemas`. A `scope` is a subject or a context, and '' is the default context. An
 * undefined value removes the entry.
 */
export type Change =
  | {
      readonly kind: 'SCHEMA'
      readonly subject: string
      readonly version: number
      readonly stored: StoredSchema | undefined
    }
  | { readonly kind: 'CONFIG'; readonly scope: string; readonly config: Config | undefined }
  | { readonly kind: 'MODE'; readonly scope: string; readonly mode: Mode | undefined }
  /** Soft-deletes the versions up to this one. */
  | { readonly kind: 'DELETE_SUBJECT'; readonly subject: string; readonly version: number }
  /** Removes the soft-deleted versions. */
  | { readonly kind: 'CLEAR_SUBJECT'; readonly scope: string }
  | { readonly kind: 'CONTEXT'; readonly context: string; readonly exists: boolean }
  /**
   * Other registries ignore the value of this record. Samsa stores the highest ID of each context
   * in it, so that an ID is not reused after compaction has removed its schema.
   */
  | { readonly kind: 'NOOP'; readonly maxIds: Readonly<Record<string, number>> }

const TENANT = 'default'

export function recordOf(change: Change): { key: Buffer; value: Buffer | null } {
  const [key, value] = fieldsOf(change)
  const magic = change.kind === 'SCHEMA' ? 1 : 0
  return {
    key: Buffer.from(JSON.stringify({ keytype: change.kind, ...key, magic })),
    value: value === undefined ? null : Buffer.from(JSON.stringify(value)),
  }
}

function fieldsOf(change: Change): [key: object, value: object | undefined] {
  const scope = 'scope' in change && change.scope !== '' ? { subject: change.scope } : {}
  switch (change.kind) {
    case 'SCHEMA': {
      const key = { subject: change.subject, version: change.version }
      return [key, change.stored && { ...key, ...storedFields(change.stored) }]
    }
    case 'CONFIG':
      return [scope, change.config && { ...scope, ...change.config }]
    case 'MODE':
      return [scope, change.mode && { ...scope, mode: change.mode }]
    case 'DELETE_SUBJECT':
      return [{ subject: change.subject }, { subject: change.subject, version: change.version }]
    case 'CLEAR_SUBJECT':
      return [scope, scope]
    case 'CONTEXT': {
      const key = { tenant: TENANT, context: change.context }
      return [key, change.exists ? key : undefined]
    }
    case 'NOOP':
      return [{}, { maxIds: change.maxIds }]
  }
}

function storedFields(stored: StoredSchema): object {
  const { id, md5, metadata, ruleSet, schema, deleted } = stored
  const schemaType = stored.schemaType === 'AVRO' ? undefined : stored.schemaType
  const references = unlessEmpty(stored.references)
  return { id, md5, schemaType, references, metadata, ruleSet, schema, deleted }
}

/**
 * Decodes a record. Returns undefined if the record does not affect this registry's state, and
 * throws if it is malformed.
 */
export function changeOf(
  keyBytes: Uint8Array | null,
  valueBytes: Uint8Array | null,
): Change | undefined {
  const key = objectIn(keyBytes, 'key') ?? {}
  const value = objectIn(valueBytes, 'value')
  const kind = text(key['keytype'], 'keytype')
  const subject = optional(key, 'subject', text) ?? ''
  switch (kind) {
    case 'SCHEMA': {
      const version = int32(key['version'], 'version')
      return { kind, subject, version, stored: value && storedIn(value) }
    }
    case 'CONFIG':
      return { kind, scope: subject, config: value && readConfig(value) }
    case 'MODE':
      return {
        kind,
        scope: subject,
        mode: value === undefined ? undefined : readMode(value['mode'], 'mode'),
      }
    case 'DELETE_SUBJECT':
      return value && { kind, subject, version: int32(value['version'], 'version') }
    case 'CLEAR_SUBJECT':
      return value && { kind, scope: subject }
    case 'CONTEXT':
      return { kind, context: text(key['context'], 'context'), exists: value !== undefined }
    case 'NOOP':
      return value && { kind, maxIds: optional(value, 'maxIds', mapOf(int32)) ?? {} }
    default:
      return undefined
  }
}

function storedIn(value: JsonObject): StoredSchema {
  return {
    ...readContent(value),
    id: int32(value['id'], 'id'),
    deleted: optional(value, 'deleted', bool) ?? false,
    md5: optional(value, 'md5', text),
  }
}

function objectIn(bytes: Uint8Array | null, name: string): JsonObject | undefined {
  if (bytes === null || bytes.length === 0) return undefined
  return object(JSON.parse(Buffer.from(bytes).toString()), name)
}
