// The content that a schema ID identifies: the schema text with its type, references, metadata and
// rules. This file also computes the content's GUID, which is the same in every registry.
import { createHash } from 'node:crypto'
import type { JsonObject } from '../../net/rest/exchange.ts'
import { type Metadata, readMetadata, readRuleSet, type RuleSet, rulesOf } from './contracts.ts'
import { listOf, object, optional, sortedEntries, text, int32 } from './fields.ts'

export interface Reference {
  readonly name: string
  /**
   * The referenced subject. If it names no context, it is in the context of the referencing schema.
   */
  readonly subject: string
  readonly version: number
}

export interface Content {
  /**
   * The schema type. It can be any string, because another registry may have stored a type that
   * this registry cannot parse.
   */
  readonly schemaType: string
  readonly references: readonly Reference[]
  readonly metadata: Metadata | undefined
  readonly ruleSet: RuleSet | undefined
  readonly schema: string
}

/** Reads the content from a request body or a `_schemas` record. Throws RestError. */
export function readContent(from: JsonObject): Content {
  return {
    schemaType: optional(from, 'schemaType', text) || 'AVRO',
    references: optional(from, 'references', listOf(readReference)) ?? [],
    metadata: optional(from, 'metadata', readMetadata),
    ruleSet: optional(from, 'ruleSet', readRuleSet),
    schema: optional(from, 'schema', text) ?? '',
  }
}

function readReference(value: unknown, where: string): Reference {
  const { name, subject, version } = object(value, where)
  return {
    name: text(name, `${where}.name`),
    subject: text(subject, `${where}.subject`),
    version: int32(version, `${where}.version`),
  }
}

export function isSameContent(one: Content, other: Content): boolean {
  return one.schema === other.schema && serializeWithoutText(one) === serializeWithoutText(other)
}

export function serializeWithoutText({
  schemaType,
  references,
  metadata,
  ruleSet,
}: Content): string {
  return JSON.stringify([schemaType, references, metadata, ruleSet])
}

/**
 * Returns the GUID: an MD5 hash of the content's parts in Confluent's order, formatted as a UUID.
 * Records can carry the GUID in a header, so it must not change when a topic moves between Samsa's
 * registry and Confluent's.
 */
export function guidOf({ schema, references, metadata, ruleSet }: Content): string {
  const hash = createHash('md5').update(schema)
  const add = (...parts: (string | undefined)[]): void => void hash.update(parts.join(''))
  for (const { name, subject, version } of references) {
    add(name, subject)
    const bytes = Buffer.alloc(4)
    bytes.writeInt32BE(version)
    hash.update(bytes)
  }
  if (metadata !== undefined) {
    const pairs = [...sortedEntries(metadata.tags), ...sortedEntries(metadata.properties)]
    add(PRESENT, pairs.flat(2).join(''), metadata.sensitive?.join(''))
  }
  if (ruleSet !== undefined) add(PRESENT)
  for (const rule of rulesOf(ruleSet)) {
    add(rule.name, rule.doc, rule.kind, rule.mode, rule.type, rule.tags?.join(''))
    add(sortedEntries(rule.params).flat().join(''), rule.expr, rule.onSuccess, rule.onFailure)
    if (rule.disabled) add(PRESENT)
  }
  add(ruleSet?.enableAt)
  return asUuid(hash.digest('hex'))
}

const PRESENT = '\u0001'

/**
 * Formats 32 hexadecimal digits as a UUID. Text that is already a UUID is only converted to
 * lowercase.
 */
export function asUuid(hex: string): string {
  return hex.toLowerCase().replace(/^(\w{8})(\w{4})(\w{4})(\w{4})(\w{12})$/, '$1-$2-$3-$4-$5')
}
