// The rules by which a record that names its source keeps its meaning in another topic. Seeds apply
// them with their own schemas, and topic-copy.ts with those of a registry.
import { isObject } from '../../../base/built-in-types.ts'
import type { RecordHeader } from '../../../protocol/records/index.ts'
import type { DumpSource, ParsedField } from '../../client/records/record-json.ts'
import { type Part, PARTS } from '../registry/serde/schema-choice.ts'
import { SchemaEvidence } from '../registry/serde/schema-evidence.ts'
import { schemaHeader, type SchemaKey, schemaKeyOf } from '../registry/serde/wire.ts'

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

/** Returns undefined if the key or value has nothing that could be a schema ID. */
export function sourceSchemaOf(record: CopiedRecord, part: Part): SourceSchema | undefined {
  const { bytes, isDecoded, schema } = record[part]
  const fingerprint = record.source?.[`${part}Schema`]
  if (isDecoded) {
    const id = isObject(schema) ? schema['id'] : undefined
    return { key: typeof id === 'number' ? id : undefined, fingerprint: fingerprint ?? undefined }
  }
  if (bytes === null || fingerprint === null) return undefined
  const key = schemaKeyOf(bytes, schemaHeader(record.headers, part))
  return key === undefined ? undefined : { key, fingerprint }
}

/** Notices the schema IDs in a dump that was written without a registry. */
export class UnnamedSchemas {
  readonly #eightByteParts: readonly Part[]
  #evidence: SchemaEvidence | undefined
  #topic: string | undefined

  /** Long keys are common, so they are doubted only if the target is known to have schemas. */
  constructor(hasSchemas: boolean) {
    this.#eightByteParts = hasSchemas ? PARTS : ['value']
  }

  /** Call this for each record, in their order. */
  isIn(record: CopiedRecord, part: Part): boolean {
    const { bytes, isDecoded } = record[part]
    const source = record.source!
    if (isDecoded || source[`${part}Schema`] !== undefined) return false
    if (this.#evidence === undefined || source.topic !== this.#topic) {
      this.#topic = source.topic
      this.#evidence = new SchemaEvidence(source.topic ?? '', this.#eightByteParts)
    }
    this.#evidence.add(part, bytes, schemaHeader(record.headers, part))
    return this.#evidence.has(part) && sourceSchemaOf(record, part) !== undefined
  }
}

export function unnamedSchemaProblem(part: Part): string {
  return (
    `The ${part} seems to have a schema ID, but the dump does not say which schema it stands ` +
    "for. Write the dump again, and add --raw --schema-registry URL to 'samsa consume --json'."
  )
}

/** Returns the schema ID with which the key started in its source, if any. */
export function sourceKeyIdOf(record: CopiedRecord): SchemaKey | undefined {
  const hasHeader = schemaHeader(record.headers, 'key') !== undefined
  return hasHeader ? undefined : sourceSchemaOf(record, 'key')?.key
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
