// Compares a record's JSON value or headers with the fields that a wait asks for.

/**
 * Returns whether `whole` contains every field of `part`, comparing nested objects in the same way.
 * Arrays must also have the same length.
 */
export function containsFields(whole: unknown, part: unknown): boolean {
  if (typeof part !== 'object' || part === null) return whole === part
  if (typeof whole !== 'object' || whole === null) return false
  if (Array.isArray(part) && (!Array.isArray(whole) || whole.length !== part.length)) return false
  const inside = whole as Readonly<Record<string, unknown>>
  return Object.entries(part).every(([name, value]) => containsFields(inside[name], value))
}
