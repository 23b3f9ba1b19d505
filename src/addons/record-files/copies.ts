// The rules by which a record that names its source keeps its meaning in another topic. Seeds apply
// them with their own schemas, and topic-copy.ts with those of a registry.
import { isObject } from '../../../base/built-in-types.ts'
import type { RecordHeader } from '../../../protocol/records/index.ts'
import type { DumpSource, ParsedField } from '../../client/records/record-json.ts'
import { noSchemaRemedy, type Part, subjectOf } from '../registry/serde/schema-choice.ts'
import { SchemaEvidence } from '../registry/serde/schema-evidence.ts'
import { idPrefix, schemaHeader, type SchemaKey, schemaKeyOf } from '../registry/serde/wire.ts'

export interface CopiedRecord extends Readonly<Record<Part, ParsedField>> {
  readonly headers: readonly RecordHeader[]
  readonly partition?: number | null | undefined
  readonly source?: DumpSource | undefined
}

/** The schema that a key or value had in its source. */
export interface SourceSchema {
  readonly key: SchemaKey | undefined
  /** Undefined if the dump was written without a registry. */
  readonly fingerprint: string | undefined
}

/** A computed property name would be slow, and this runs many times for each record. */
export function fingerprintIn({ source }: CopiedRecord, part: Part): string | null | undefined {
  return part === 'key' ? source?.keySchema : source?.valueSchema
}

/** Returns undefined if the key or value has nothing that could be a schema ID. */
export function sourceSchemaOf(record: CopiedRecord, part: Part): SourceSchema | undefined {
  const { bytes, isDecoded, schema } = record[part]
  const fingerprint = fingerprintIn(record, part)
  if (isDecoded) {
    const id = isObject(schema) ? schema['id'] : undefined
    return { key: typeof id === 'number' ? id : undefined, fingerprint: fingerprint ?? undefined }
  }
  if (bytes === null || fingerprint === null) return undefined
  const key = schemaKeyOf(bytes, schemaHeader(record.headers, part))
  return key === undefined ? undefined : { key, fingerprint }
}

const LONG_BYTES = 8

/** Returns the ID if the dump does not say whether the part is a long or has that schema ID. */
export function idOfLong(record: CopiedRecord, part: Part): number | undefined {
  const { bytes, isDecoded } = record[part]
  if (isDecoded || bytes?.length !== LONG_BYTES) return undefined
  const isUnknown = fingerprintIn(record, part) === undefined
  if (!isUnknown || schemaHeader(record.headers, part) !== undefined) return undefined
  return schemaKeyOf(bytes) as number | undefined
}

/** Returns the part's subjects for the target's topic and for the source's. */
export function subjectsOfCopy(topic: string, record: CopiedRecord, part: Part): string[] {
  return [topic, record.source!.topic ?? topic].map((each) => subjectOf(each, part))
}

/** Notices the schema IDs in a dump that was written without a registry. */
export class UnnamedSchemas {
  #evidence: SchemaEvidence | undefined
  #topic: string | undefined

  /**
   * Call this for each record, in their order. A part that `idOfLong` accepts counts as a number,
   * unless `isClaimed` says that a schema of the target applies to it.
   */
  isIn(record: CopiedRecord, part: Part, isClaimed: boolean): boolean {
    const { bytes, isDecoded } = record[part]
    const source = record.source!
    if (isDecoded || fingerprintIn(record, part) !== undefined) return false
    if (this.#evidence === undefined || source.topic !== this.#topic) {
      this.#topic = source.topic
      this.#evidence = new SchemaEvidence(source.topic ?? '')
    }
    this.#evidence.add(part, bytes, schemaHeader(record.headers, part), isClaimed)
    return this.#evidence.has(part) && sourceSchemaOf(record, part) !== undefined
  }
}

/** A dump does not say whether it was written without a registry, or that lacked the ID. */
export function unnamedSchemaProblem(record: CopiedRecord, part: Part): string {
  const { partition = null, source } = record
  const hasPlace = partition !== null && source?.offset !== undefined
  const place = hasPlace ? `, at offset ${source.offset} of partition ${partition}` : ''
  return (
    `The ${part} seems to have a schema ID (${sourceSchemaOf(record, part)!.key}${place}), but the ` +
    "dump does not say which schema it stands for. If the source's registry lacks that ID, " +
    `remove the line, or ${noSchemaRemedy(part)} to keep its bytes. If the dump was written ` +
    "without a registry, add --raw --schema-registry URL to 'samsa consume --json'."
  )
}

/** Returns the schema ID with which the key started in its source, if any. */
export function sourceKeyIdOf(record: CopiedRecord): SchemaKey | undefined {
  const hasHeader = schemaHeader(record.headers, 'key') !== undefined
  return hasHeader ? undefined : sourceSchemaOf(record, 'key')?.key
}

/** Returns a key that was encoded for the target, with the schema ID that it had in its source. */
export function keyInSource(key: Uint8Array, id: SchemaKey | undefined): Uint8Array {
  if (typeof id !== 'number') return key
  const prefix = idPrefix(id)
  return Buffer.concat([prefix, key.subarray(prefix.length)])
}

export interface Move {
  readonly sourcePartitions: number
  readonly partitions: number
  /** Another schema ID is enough to change a key's hash. */
  readonly key: 'none' | 'same' | 'changed'
}

/**
 * Returns the partition of a copy, or null if its key decides. Records without a key stay together,
 * so that they keep their order.
 */
export function partitionOfCopy(partition: number, move: Move): number | null {
  const isResized = move.sourcePartitions !== move.partitions
  if (move.key === 'none') return isResized ? partition % move.partitions : partition
  return isResized || move.key === 'changed' ? null : partition
}
