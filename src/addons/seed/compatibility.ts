// Checks the versions of a subject against its compatibility level, as a registry would.
import type { Schema } from '../registry/formats/format.ts'

export type Formats = typeof import('../registry/bundled-formats.ts')

export const DEFAULT_LEVEL = 'BACKWARD'

/** Returns why `schema` cannot follow the `earlier` versions, or undefined if it can. */
export function incompatibilityOf(
  { incompatibilities }: Formats,
  schema: Schema,
  earlier: readonly Schema[],
  { level, isLenient = false }: { readonly level: string; readonly isLenient?: boolean },
): string | undefined {
  const sides = { reader: "the reader's schema", writer: "the writer's schema", isLenient }
  const problems = (level.endsWith('_TRANSITIVE') ? earlier : earlier.slice(-1)).flatMap((old) => [
    ...(/^(BACKWARD|FULL)/.test(level) ? incompatibilities(schema, old, sides) : []),
    ...(/^(FORWARD|FULL)/.test(level) ? incompatibilities(old, schema, sides) : []),
  ])
  return problems[0]?.message
}
