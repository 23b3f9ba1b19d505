export interface Loaded {
  readonly exports: unknown
  /** True if V8 accepted the cached code. */
  readonly isFromCache: boolean
  /** Saves the compiled code, unless it came from the cache and little more was compiled. */
  keep(): void
}

export interface LoadOptions {
  /** Returns how much has been compiled, and is given its result for the cached code. */
  readonly measure?: (cached?: number) => number
  /** Reads all chunks into memory at once, and keeps no file open. */
  readonly closesFiles?: boolean
}

export function loadWithCodeCache(
  file: string,
  directory: string | undefined,
  options?: LoadOptions,
): Loaded
export function prebuiltDirectory(file: string): string
export function cacheDirectory(options?: { readonly isInTest?: boolean }): string | undefined
