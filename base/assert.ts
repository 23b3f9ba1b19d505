/**
 * Thrown when an internal invariant is violated, which indicates a bug or inconsistent stored data.
 * It is not used to reject invalid requests. The component that owns the affected state stops.
 */
export class BrokenInvariant extends Error {
  override readonly name = 'BrokenInvariant'
}

/** Assertions stay on in production (see docs/contributing/internals.md). */
export function assert(condition: boolean, what: string): asserts condition {
  if (!condition) throw new BrokenInvariant(what)
}

/** Whether a line of a broker's log reports a failed assertion or another unexpected exception. */
export function reportsBug(line: string): boolean {
  return /unexpected exception: |BrokenInvariant/.test(line)
}
