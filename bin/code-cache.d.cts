export interface Loaded {
  readonly exports: unknown
  /** True if V8 accepted the cached code. */
  readonly isFromCache: boolean
  /** Saves the compiled code, unless it came from the cache and little more was compiled. */
  keep(): void
}

/** `compiledBytes` returns the size of the bytecode that the process has compiled so far. */
export function loadWithCodeCache(
  file: string,
  directory: string,
  compiledBytes?: () => number,
): Loaded
