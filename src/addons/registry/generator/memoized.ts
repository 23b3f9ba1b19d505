// Caches what the generator derives from a part of a schema, because every record needs it again.

/** Returns a function that calls `derive` once for each part. */
export function memoized<Part extends object, Result extends object>(
  derive: (part: Part) => Result,
): (part: Part) => Result {
  const results = new WeakMap<Part, Result>()
  return (part) => {
    let result = results.get(part)
    if (result === undefined) results.set(part, (result = derive(part)))
    return result
  }
}
