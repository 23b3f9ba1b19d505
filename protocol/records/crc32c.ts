// CRC-32C (Castagnoli, RFC 3720 appendix B.4), the checksum of record batches. It uses the pure
// JavaScript crc-32 package, or the optional native @node-rs/crc32 when that is faster. See
// docs/decisions/0001-compression-and-checksum.md for measurements.
import { crc32cLibrary, type CrcLibrary } from './crc-library.cjs'
import { optionalModule } from './native.ts'

interface NativeCrc {
  crc32c(bytes: Uint8Array): number
}

/** Shorter ranges are faster in JS than through the native call. */
const NATIVE_FROM_BYTES = 320
/**
 * Loading a library takes as long as checksumming this many bytes, so a startup that reads less
 * uses node:zlib instead.
 */
const STARTUP_BYTES = 64 * 1024

let sums: CrcLibrary | undefined
let native: NativeCrc | undefined
let nativeTried = false
let summedBytes = 0

/** Returns the checksum of bytes[start, end) as an unsigned 32-bit number. */
export function crc32c(bytes: Uint8Array, start: number, end: number): number {
  if (summedBytes <= STARTUP_BYTES && (summedBytes += end - start) <= STARTUP_BYTES) {
    return crc32cOfZlib(bytes.subarray(start, end)) ?? portableCrc32c(bytes, start, end)
  }
  if (end - start >= NATIVE_FROM_BYTES) {
    if (!nativeTried) {
      nativeTried = true
      native = optionalModule('@node-rs/crc32') as NativeCrc | undefined
    }
    if (native !== undefined) return native.crc32c(bytes.subarray(start, end))
  }
  return portableCrc32c(bytes, start, end)
}

/** Returns undefined in a browser, and in runtimes that lack the function, such as Node 26.10. */
function crc32cOfZlib(bytes: Uint8Array): number | undefined {
  const zlib = globalThis.process?.getBuiltinModule?.('node:zlib') as Partial<NativeCrc> | undefined
  return zlib?.crc32c?.(bytes)
}

/** Like crc32c, but always in pure JavaScript. */
export function portableCrc32c(bytes: Uint8Array, start: number, end: number): number {
  return (sums ??= crc32cLibrary()).buf(bytes.subarray(start, end)) >>> 0
}
