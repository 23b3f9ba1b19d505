// A record as it is written in a JSON or CSV file. The console's import and export and seed folders
// share this form.

/** A key, value or header value: text, bytes or null. */
export type Content = { readonly text: string } | { readonly base64: string } | null

export interface RecordDraft {
  readonly key: Content
  readonly value: Content
  readonly headers: readonly (readonly [name: string, value: Content])[]
  /** If null, the partition is chosen by key. */
  readonly partition: number | null
  /** If null, the current time is used. */
  readonly timestamp: number | null
}

/** The prefix of a CSV cell that holds base64-encoded bytes. */
export const BASE64 = 'base64:'
/**
 * Matches text that a spreadsheet would evaluate as a formula, even after apostrophes that an
 * earlier export added.
 */
export const FORMULA = /^'*[=+\-@\t\r]/
