// Finds the values that JSON.stringify writes without changing or dropping anything but `undefined`.

/** Deeper values may be circular. */
const MAX_DEPTH = 200

/** Whether the value consists only of plain objects, arrays and the scalars of JSON. */
export function isNativeJson(value: unknown, depth = 0): boolean {
  if (typeof value === 'string' || typeof value === 'boolean') return true
  if (typeof value !== 'object') return value === undefined || Number.isFinite(value)
  if (value === null) return true
  if (depth >= MAX_DEPTH || 'toJSON' in value) return false
  if (Array.isArray(value)) {
    for (let i = 0; i < value.length; i++) if (!isNativeJson(value[i], depth + 1)) return false
    return true
  }
  if (value.constructor !== Object) return false
  for (const name in value)
    if (!isNativeJson((value as Record<string, unknown>)[name], depth + 1)) return false
  return true
}
