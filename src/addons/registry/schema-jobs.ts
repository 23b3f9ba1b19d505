// Defines the jobs that need a parsed schema. Jobs consist of plain values, so that a worker thread
// can run them. This file does not depend on subjects or the schemas topic.
import { UnresolvedName } from './formats/errors.ts'
import {
  incompatibilities,
  InvalidSchema,
  parseSchema,
  type Schema,
  type SchemaSource,
} from './formats/format.ts'

interface EarlierVersion {
  readonly version: number
  readonly source: SchemaSource
}

export type SchemaJob =
  /**
   * Formats a schema. The result is the text, followed by an error message if the schema is valid
   * only as a stored schema and not as a new one. `form` is 'canonical', 'normalized', or a value
   * of `format=`.
   */
  | {
      readonly kind: 'spell'
      readonly source: SchemaSource
      readonly form: string
    }
  /**
   * Checks compatibility. The result lists the incompatibilities with the first incompatible
   * version in `earlier`.
   */
  | {
      readonly kind: 'compare'
      readonly source: SchemaSource
      readonly earlier: readonly EarlierVersion[]
      readonly isBackward: boolean
      readonly isForward: boolean
      readonly isLenient?: boolean
    }

export type Outcome = { readonly texts: readonly string[] } | { readonly invalid: string }

/** Runs schema jobs in the order in which they are submitted. */
export interface SchemaProcessor {
  /** Rejects with RestError if the job could not be run. */
  examine(job: SchemaJob): Outcome | Promise<Outcome>
  close(): void
}

const MAX_REPORTED_REASONS = 50

export function examine(job: SchemaJob): Outcome {
  try {
    return { texts: job.kind === 'compare' ? reasonsOf(job) : formatSchema(job.source, job.form) }
  } catch (error) {
    if (error instanceof InvalidSchema) return { invalid: error.message }
    throw error
  }
}

function formatSchema(source: SchemaSource, form: string): string[] {
  const newSchemaErrors: string[] = []
  let schema: Schema
  try {
    schema = parseSchema(source, { isNew: true })
  } catch (error) {
    if (!(error instanceof InvalidSchema)) throw error
    schema = parseSchema(source)
    // Without validation, an unresolved name would accept every value.
    const advice =
      error instanceof UnresolvedName
        ? 'Add a reference with that name.'
        : 'To accept such schemas, send {"validateNewSchemas": false} to PUT /config.'
    newSchemaErrors.push(`${error.message} ${advice}`)
  }
  return [form === 'normalized' ? schema.normalized() : schema.formatted(form), ...newSchemaErrors]
}

function reasonsOf(job: Extract<SchemaJob, { kind: 'compare' }>): string[] {
  const next = parseSchema(job.source)
  const own = 'the new schema'
  const { isLenient = false } = job
  for (const { version, source } of job.earlier) {
    const other = `version ${version}`
    let old: Schema
    try {
      old = parseSchema(source)
    } catch (error) {
      if (!(error instanceof InvalidSchema)) throw error
      return [
        `Cannot check compatibility with version ${version} of the subject, because that ` +
          `version's schema cannot be parsed: ${error.message}`,
      ]
    }
    const found = [
      ...(job.isBackward
        ? incompatibilities(next, old, { reader: own, writer: other, isLenient })
        : []),
      ...(job.isForward
        ? incompatibilities(old, next, { reader: other, writer: own, isLenient })
        : []),
    ]
    const reasons = found
      .slice(0, MAX_REPORTED_REASONS)
      .map(({ code, message }) => `${code}: ${message}`)
    if (found.length > MAX_REPORTED_REASONS)
      reasons.push(`${found.length - MAX_REPORTED_REASONS} more incompatibilities are not shown.`)
    if (reasons.length > 0) return reasons
  }
  return []
}
