export interface Loaded {
  readonly exports: unknown
  /** True if V8 accepted the cached code. */
  readonly isFromCache: boolean
  /** Saves the compiled code, unless it came from the cache and little more was compiled. */
  keep(): void
  /** Reads the remaining chunks into memory, and closes their files. */
  closeFiles(): void
}

/** `measure` returns how much has been compiled, and is given its result for the cached code. */
export function loadWithCodeCache(
  file: string,
  directory: string,
  measure?: (cached?: number) => number,
): Loaded
