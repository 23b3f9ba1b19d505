// Compresses with the zstd of node:zlib, which exists from Node.js 22.15.
import { zlib } from '../native.ts'

/** Older versions of @types/node do not declare this function. */
interface ZlibWithZstd {
  readonly zstdCompressSync?: (bytes: Uint8Array, options: { params: object }) => Uint8Array
}

/** ZSTD_c_compressionLevel of zstd.h. */
const COMPRESSION_LEVEL = 100

/** Compresses to one frame, at level 3 by default. Returns undefined if node:zlib has no zstd. */
export function nativeZstdCompress(bytes: Uint8Array, level = 3): Uint8Array | undefined {
  const compress = (zlib() as ZlibWithZstd).zstdCompressSync
  return compress?.(bytes, { params: { [COMPRESSION_LEVEL]: level } })
}
