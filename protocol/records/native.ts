// Lazily loads optional native modules and node:zlib, to keep them out of startup. A missing
// optional module is not an error, because each caller has a slower fallback.
import { createRequire } from 'node:module'

/** Returns the module, or undefined if it is not installed or fails to load on this machine. */
export function optionalModule(name: string): unknown {
  try {
    return createRequire(import.meta.url)(name)
  } catch {
    return undefined
  }
}

let loadedZlib: typeof import('node:zlib') | undefined

/** Returns node:zlib, loading it on first use. */
export function zlib(): typeof import('node:zlib') {
  return (loadedZlib ??= process.getBuiltinModule('node:zlib'))
}
