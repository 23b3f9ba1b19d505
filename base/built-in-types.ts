// Type checks for JavaScript's built-in types that work across realms. Jest runs our code in a
// sandbox with its own Error, Map and Promise, so `instanceof` is false for the errors and values
// that Node creates. These checks use nothing of Node, because the lab runs them in a browser.

/** Returns whether the value is an error. With `kind`, such as RangeError, it must be that kind. */
export function isError(value: unknown, kind: ErrorConstructor = Error): value is Error {
  if (value instanceof kind) return true
  const tag = tagOf(value)
  if (tag !== '[object Error]' && tag !== '[object DOMException]') return false
  return kind === Error || (value as Error).name === kind.name
}

/** Returns a thrown value as an Error, wrapping it if necessary. */
export function asError(value: unknown): Error {
  return isError(value) ? value : new Error(String(value))
}

/** Returns whether the value is a Uint8Array, which includes Buffer. */
export function isBytes(value: unknown): value is Uint8Array {
  return (
    value instanceof Uint8Array ||
    (ArrayBuffer.isView(value) && tagOf(value) === '[object Uint8Array]')
  )
}

export function isMap(value: unknown): value is Map<unknown, unknown> {
  return tagOf(value) === '[object Map]'
}

export function isRegExp(value: unknown): value is RegExp {
  return tagOf(value) === '[object RegExp]'
}

/** Returns whether `await` would wait for the value. */
export function isPromise(value: unknown): value is PromiseLike<unknown> {
  if (typeof value !== 'object' && typeof value !== 'function') return false
  const candidate: Partial<PromiseLike<unknown>> | null = value
  return typeof candidate?.then === 'function'
}

export function tagOf(value: unknown): string {
  return Object.prototype.toString.call(value)
}

/** Returns whether the value is an object other than an array. */
export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
