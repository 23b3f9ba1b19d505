// Checks the versions of a subject against its compatibility level, as a registry would.
import type { Schema } from '../registry/formats/format.ts'

export type Formats = typeof import('../registry/bundled-formats.ts')

export const DEFAULT_LEVEL = 'BACKWARD'

/** Returns why `schema` cannot follow the `earlier` versions, or undefined if it can. */
export function incompatibilityOf(
  { incompatibilities }: Formats,
  schema: Schema,
  earlier: readonly Schema[],
  level: string,
): string | undefined {
  const problems = (level.endsWith('_TRANSITIVE') ? earlier : earlier.slice(-1)).flatMap((old) => [
    ...(/^(BACKWARD|FULL)/.test(level) ? incompatibilities(schema, old) : []),
    ...(/^(FORWARD|FULL)/.test(level) ? incompatibilities(old, schema) : []),
  ])
  return problems[0]?.message
}
