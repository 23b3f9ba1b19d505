// The error for a schema that cannot be used, and the limits that bound the work on any schema.

/** Characters of one schema. */
export const MAX_SCHEMA_LENGTH = 2 * 1024 * 1024
/** Characters of a schema and of everything that it refers to. */
export const MAX_TOTAL_LENGTH = 4 * 1024 * 1024
/** Schemas that one schema refers to, directly or through others. */
export const MAX_REFERENCES = 1000
/** Levels of brackets, in a schema or in a record. */
export const MAX_NESTING = 200

/** The message is a sentence for the author of the schema. */
export class InvalidSchema extends Error {
  override readonly name = 'InvalidSchema'
}

const MAX_QUOTED_LENGTH = 120

/** A user's text inside a sentence: on one line, and of bounded length. */
export function quoted(text: string): string {
  return JSON.stringify(shortened(text))
}

export function shortened(text: string): string {
  return text.length > MAX_QUOTED_LENGTH ? `${text.slice(0, MAX_QUOTED_LENGTH)}...` : text
}
