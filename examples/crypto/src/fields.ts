// Checks the fields of JSON from a request, an exchange or a topic.
export { fieldsOf, withFields } from '../../lib/fields.ts'

export const NAME_RULE = '1 to 40 letters, digits, underscores or hyphens'

export function isName(value: unknown): value is string {
  return typeof value === 'string' && /^[\w-]{1,40}$/.test(value)
}

export function isPositive(value: unknown): value is number {
  return typeof value === 'number' && Number.isFinite(value) && value > 0
}

export function isPositiveInteger(value: unknown): value is number {
  return isPositive(value) && Number.isSafeInteger(value)
}

/** The limits keep the sums and ratios of prices finite. */
export function isPrice(value: unknown): value is number {
  return typeof value === 'number' && value >= 1e-15 && value <= 1e15
}

/** Returns whether the value can be the name of an exchange or a pair. */
export function isLabel(value: unknown): value is string {
  return typeof value === 'string' && /^\P{C}{1,100}$/u.test(value)
}
