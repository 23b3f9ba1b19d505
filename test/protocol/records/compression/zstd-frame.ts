import { zstdEncodeBlocks } from '../../../../protocol/records/compression/zstd-encode.ts'

/** Returns the blocks of Samsa's own encoder in a frame whose byte 5 declares a window of 1 MB. */
export function zstdEncode(bytes: Uint8Array): Buffer {
  const header = Buffer.of(0x28, 0xb5, 0x2f, 0xfd, 0, 10 << 3)
  return Buffer.concat([header, zstdEncodeBlocks(bytes), Buffer.of(1, 0, 0)])
}
