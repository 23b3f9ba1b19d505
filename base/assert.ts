/** Thrown when an internal invariant is violated, never for bad input. The affected shard stops. */
export class BrokenInvariant extends Error {
  override readonly name = 'BrokenInvariant'
}

/** Assertions stay on in production (see docs/internals.md). */
export function assert(condition: boolean, what: string): asserts condition {
  if (!condition) throw new BrokenInvariant(what)
}

/**
 * Makes a switch exhaustive. A missing case is a type error, and throws if it is reached anyway.
 */
export function unreachable(value: never, what: string): never {
  throw new BrokenInvariant(`${what}: unexpected ${String(value)}`)
}
