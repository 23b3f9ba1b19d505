// Checks the fields of JSON from a request, an exchange or a topic.

/** Returns the fields of an object, and none for any other value. */
export function fieldsOf(value: unknown): Record<string, unknown> {
  return typeof value === 'object' ? { ...value } : {}
}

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
