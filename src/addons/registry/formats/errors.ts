// The errors for an invalid schema or record, and the size limits that apply to all schema formats.
import { shortened } from '../../../../base/printable.ts'

/** The maximum length of one schema, in characters. */
export const MAX_SCHEMA_LENGTH = 2 * 1024 * 1024
/** The maximum combined length of a schema and all its references, in characters. */
export const MAX_TOTAL_LENGTH = 4 * 1024 * 1024
/** The maximum number of direct and transitive references of one schema. */
export const MAX_REFERENCES = 1000
/** The maximum nesting depth of a schema or a record. */
export const MAX_NESTING = 200

/** Thrown for an invalid schema. The message is written for the schema's author. */
export class InvalidSchema extends Error {
  override readonly name = 'InvalidSchema'
}

/** Thrown for a schema that uses a type or `$ref` which neither it nor its references define. */
export class UnresolvedName extends InvalidSchema {
  /** The first Protobuf import that is not among the references. */
  readonly missingImport: string | undefined

  constructor(message: string, missingImport?: string) {
    super(message)
    this.missingImport = missingImport
  }
}

/**
 * Thrown for a record that cannot be serialized or deserialized, usually because it does not match
 * its schema. For a mismatch, the message names the field.
 */
export class InvalidRecord extends Error {
  override readonly name = 'InvalidRecord'
}

const MAX_QUOTED_LENGTH = 120

/** Quotes user input for an error message, on one line and truncated if it is long. */
export function quoted(text: string): string {
  return JSON.stringify(truncateText(text))
}

export function truncateText(text: string): string {
  return shortened(text, MAX_QUOTED_LENGTH)
}
