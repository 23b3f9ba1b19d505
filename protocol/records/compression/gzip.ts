// Gzip (RFC 1952) through node:zlib, synchronous and with an output limit. Concatenated members are
// read as one stream. Input that is too large to decompress in one step goes through inflate.ts,
// which can pause.
import { uint32LeAt } from '../../../base/little-endian.ts'
import { zlib } from '../native.ts'
import { DEFLATE_MATCH_BYTES, DEFLATE_WINDOW_BYTES, Inflate } from './inflate.ts'
import type { CodecFault, Decoding, Scratch } from './scratch.ts'

const MIN_CHUNK_BYTES = 4 * 1024
const MAX_CHUNK_BYTES = 1024 * 1024
/** The size of an empty member's header and trailer. */
const MIN_MEMBER_BYTES = 18

const MAGIC = Buffer.from([0x1f, 0x8b, 8])
const HEADER_BYTES = 10
const FLAGS_AT = 3
const [HEADER_CHECKSUM_BIT, EXTRA_BIT, NAME_BIT, COMMENT_BIT, RESERVED_BITS] = [2, 4, 8, 16, 0xe0]
const STEP_BYTES = 128 * 1024
/** The maximum compression ratio of deflate. */
const MAX_RATIO = 1032

/**
 * Returns an upper bound on the decompressed size of valid input. The size in the trailer covers
 * only the last member, so it is used only if there is a single member.
 */
export function gzipBound(bytes: Uint8Array): number {
  const { buffer, byteOffset, length } = bytes
  if (length < MIN_MEMBER_BYTES) return 0
  const isOne = Buffer.from(buffer, byteOffset, length).indexOf(MAGIC, HEADER_BYTES) < 0
  return isOne ? uint32LeAt(bytes, length - 4)! : length * MAX_RATIO
}

/** Decodes every member. Like zlib, it ignores any bytes after the last member. */
export function* gzipBlocks(bytes: Uint8Array, scratch: Scratch): Decoding {
  scratch.window = DEFLATE_WINDOW_BYTES
  const maxBytes = scratch.maxBytes
  // Reserve room for one extra step, because only that step shows whether the stream ends exactly
  // at the limit.
  scratch.maxBytes += STEP_BYTES + DEFLATE_MATCH_BYTES
  let end = 0
  let at = 0
  do {
    const start = skipHeader(bytes, at)
    if (start === undefined) return 'CORRUPT_MESSAGE'
    const inflate = new Inflate(bytes, start)
    let [history, checksum, size] = [end, 0, 0]
    while (!inflate.isEnded) {
      const pause = end + STEP_BYTES
      scratch.reserve(pause + DEFLATE_MATCH_BYTES, end)
      const next = inflate.run(scratch.bytes, end, { pause, history })
      if (next < 0) return 'CORRUPT_MESSAGE'
      if (scratch.dropped + next > maxBytes) return 'MESSAGE_TOO_LARGE'
      checksum = zlib().crc32(scratch.bytes.subarray(end, next), checksum)
      size += next - end
      const dropped = yield next
      end = next - dropped
      history = Math.max(0, history - dropped)
    }
    at = inflate.end + 8
    if (at > bytes.length) return 'CORRUPT_MESSAGE'
    const isIntact = uint32LeAt(bytes, at - 8) === checksum && uint32LeAt(bytes, at - 4) === size
    if (!isIntact) return 'CORRUPT_MESSAGE'
  } while (bytes[at] === MAGIC[0] && bytes[at + 1] === MAGIC[1])
  return undefined
}

/**
 * Returns the start of the deflate data of the member at `start`, or undefined if its header is
 * invalid.
 */
function skipHeader(bytes: Uint8Array, start: number): number | undefined {
  if (!MAGIC.every((byte, i) => bytes[start + i] === byte)) return undefined
  const flags = bytes[start + FLAGS_AT]!
  if (flags & RESERVED_BITS) return undefined
  let at = start + HEADER_BYTES
  if (flags & EXTRA_BIT) at += 2 + (bytes[at]! | (bytes[at + 1]! << 8))
  for (const bit of [NAME_BIT, COMMENT_BIT]) {
    if ((flags & bit) === 0) continue
    const end = bytes.indexOf(0, at)
    if (end < 0) return undefined
    at = end + 1
  }
  if (flags & HEADER_CHECKSUM_BIT) at += 2
  return at < bytes.length ? at : undefined
}

export function gzipDecompress(bytes: Uint8Array, maxBytes: number): Uint8Array | CodecFault {
  if (bytes.length < MIN_MEMBER_BYTES) return 'CORRUPT_MESSAGE'
  // Use the size in the trailer as the chunk size, so that zlib does not have to concatenate
  // chunks.
  const trailer = bytes.length - 4
  const hint = bytes[trailer]! | (bytes[trailer + 1]! << 8) | (bytes[trailer + 2]! << 16)
  const chunkSize = Math.min(Math.max(hint + 1, MIN_CHUNK_BYTES), MAX_CHUNK_BYTES)
  try {
    return zlib().gunzipSync(bytes, { maxOutputLength: Math.max(1, maxBytes), chunkSize })
  } catch (error) {
    const code = (error as { code?: unknown }).code
    return code === 'ERR_BUFFER_TOO_LARGE' ? 'MESSAGE_TOO_LARGE' : 'CORRUPT_MESSAGE'
  }
}

export function gzipCompress(bytes: Uint8Array, level?: number): Uint8Array {
  const { constants, gzipSync } = zlib()
  return gzipSync(bytes, { level: level ?? constants.Z_DEFAULT_COMPRESSION })
}
