import { constants, zstdCompressSync } from 'node:zlib'

/** Returns a frame without a content size, whose byte 5 declares a window of 128 KB. */
export function zstdEncode(bytes: Uint8Array): Buffer {
  const params = { [constants.ZSTD_c_windowLog]: 17, [constants.ZSTD_c_contentSizeFlag]: 0 }
  return zstdCompressSync(bytes, { params })
}
