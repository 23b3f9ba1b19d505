// Zstd through node:zlib, which supports it from Node.js 22.15. On older versions these functions
// return undefined, and callers use the portable implementation. Pass only one frame, because zlib
// silently stops after the first.
import { zlib } from '../native.ts'
import type { CodecFault } from './scratch.ts'

interface ZstdOptions {
  readonly maxOutputLength?: number
  readonly chunkSize?: number
  readonly params?: Readonly<Record<number, number>>
}

/** The zstd functions of node:zlib, which older versions of @types/node do not declare. */
interface ZlibWithZstd {
  readonly zstdCompressSync?: (bytes: Uint8Array, options: ZstdOptions) => Uint8Array
  readonly zstdDecompressSync?: (bytes: Uint8Array, options: ZstdOptions) => Uint8Array
}

/** ZSTD_c_compressionLevel of zstd.h. */
const COMPRESSION_LEVEL = 100
const CHUNK_BYTES = 64 * 1024

/** Decompresses exactly one frame. Returns undefined if node:zlib has no zstd. */
export function nativeZstdDecompress(
  frame: Uint8Array,
  maxBytes: number,
): Uint8Array | CodecFault | undefined {
  const decompress = (zlib() as ZlibWithZstd).zstdDecompressSync
  if (decompress === undefined) return undefined
  try {
    return decompress(frame, { maxOutputLength: Math.max(1, maxBytes), chunkSize: CHUNK_BYTES })
  } catch (error) {
    const code = (error as { code?: unknown }).code
    return code === 'ERR_BUFFER_TOO_LARGE' ? 'MESSAGE_TOO_LARGE' : 'CORRUPT_MESSAGE'
  }
}

/** Compresses to one frame, at level 3 by default. Returns undefined if node:zlib has no zstd. */
export function nativeZstdCompress(bytes: Uint8Array, level = 3): Uint8Array | undefined {
  const compress = (zlib() as ZlibWithZstd).zstdCompressSync
  return compress?.(bytes, { params: { [COMPRESSION_LEVEL]: level } })
}
