// The drafts of JSON Schema, and the keywords that only some of them have.
import type { Json } from '../json.ts'

/**
 * A JSON Schema draft. It is undefined if the schema declares no known draft, and then the keywords
 * of all drafts apply, except for `$defs`.
 */
export type Draft = 4 | 6 | 7 | 2019 | 2020 | undefined

const DRAFTS: readonly (readonly [Draft, RegExp])[] = [
  [4, /\/draft-04\//],
  [6, /\/draft-06\//],
  [7, /\/draft-07\//],
  [2019, /\/draft\/2019-\d\d\//],
  [2020, /\/draft\/20\d\d-\d\d\//],
]

const INTRODUCED_IN = new Map(
  Object.entries({
    6: 'const contains propertyNames',
    7: 'if then else',
    2019: `$defs $recursiveRef dependentRequired dependentSchemas minContains maxContains
      unevaluatedItems unevaluatedProperties`,
    2020: '$dynamicRef prefixItems',
  }).flatMap(([draft, keys]) => keys.split(/\s+/).map((key) => [key, Number(draft)] as const)),
)

export function declaredDraft(schema: Json): Draft {
  const uri = schema instanceof Map ? schema.get('$schema') : undefined
  return typeof uri === 'string' ? DRAFTS.find(([, pattern]) => pattern.test(uri))?.[0] : undefined
}

/** Whether the draft is 2019-09 or later, in which the sibling keywords of a `$ref` apply. */
export function isModern(draft: Draft): boolean {
  return draft !== undefined && draft >= 2019
}

/** Whether the keyword is ignored, because a later draft introduced it. */
export function isUnknownIn(draft: Draft, key: string): boolean {
  // Without a draft, only `$defs` is ignored. It restricts no value, and a `$ref` can still resolve
  // its members.
  if (draft === undefined) return key === '$defs'
  return (INTRODUCED_IN.get(key) ?? 0) > draft
}
