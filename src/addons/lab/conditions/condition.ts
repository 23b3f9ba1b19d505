// A condition is the wording of a check, as a regular expression, and the test that it stands for.
import type { View } from '../tables.ts'

export interface Condition {
  readonly form: RegExp
  readonly test: Test
}

/** `parts` has the groups that the form has captured, with '' for an absent optional one. */
export type Test = (view: View, ...parts: string[]) => boolean

export const PARTITION = '([\\w.-]+-\\d+)'
export const NAME = '([\\w.-]+)'

/** `text` is the source of a regular expression, which must match the whole check. */
export function defineCondition(text: string, test: Test): Condition {
  return { form: new RegExp(`^${text}$`), test }
}

/** Compares `found` with `wanted`. If `more` is not empty, larger numbers match too. */
export function matchesCount(found: number, wanted: string, more: string): boolean {
  return more === '' ? found === Number(wanted) : found >= Number(wanted)
}
