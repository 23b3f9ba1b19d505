// The zstd frame format (RFC 8878, section 3.1.1), with concatenated and skippable frames but
// without dictionaries. This file reads the headers, and libzstd decodes the blocks. The frame
// checksum is skipped, because the batch CRC already covers the data.
import { uintLeAt } from '../../../base/little-endian.ts'
import { Libzstd, ZSTD_BLOCK_BYTES } from './libzstd.ts'
import { type Decoding, NO_BYTES } from './decoding.ts'

const FRAME_MAGIC = 0xfd2f_b528
const SKIPPABLE_MAGIC = 0x184d_2a50
const CHECKSUM_BIT = 0x04
const RESERVED_BIT = 0x08
const SINGLE_SEGMENT_BIT = 0x20
const RLE = 1
const COMPRESSED = 2
/**
 * The default window limit of the reference decoder, and so also of the clients that must read the
 * batch.
 */
const MAX_WINDOW_BYTES = 2 ** 27
/** Releases up to 0.4.0 accepted matches as far back as twice the window plus this. */
const EXTRA_HISTORY_BYTES = 1.25 * 1024 * 1024
/** The magic number, no flags, and a window descriptor that `simpleHeader` fills in. */
const sharedHeader = Uint8Array.of(0x28, 0xb5, 0x2f, 0xfd, 0, 0)

interface Frame {
  /** Where the blocks start. */
  readonly start: number
  readonly hasChecksum: boolean
  /** The decompressed size, if the frame header declares it. */
  readonly contentBytes: number | undefined
  readonly windowBytes: number
  readonly maxBlockBytes: number
}

export function* zstdChunks(bytes: Uint8Array, maxBytes: number): Decoding {
  const libzstd = Libzstd.take()
  try {
    for (let at = 0; ;) {
      const magic = uintLeAt(bytes, at, 4) ?? 0
      if ((magic & 0xffff_fff0) === SKIPPABLE_MAGIC) {
        at += 8 + (uintLeAt(bytes, at + 4, 4) ?? bytes.length)
      } else {
        const frame = magic === FRAME_MAGIC ? readFrame(bytes, at) : undefined
        if (frame === undefined) return 'CORRUPT_MESSAGE'
        if ((frame.contentBytes ?? 0) > maxBytes) return 'MESSAGE_TOO_LARGE'
        const started = libzstd.decode(simpleHeader(bytes, frame, maxBytes))
        if (typeof started === 'string') return started
        let size = 0
        at = frame.start
        for (let isLast = false; !isLast;) {
          const end = blockEnd(bytes, at, frame)
          if (end > bytes.length) return 'CORRUPT_MESSAGE'
          const chunk = libzstd.decode(bytes.subarray(at, end))
          if (typeof chunk === 'string') return chunk
          if (chunk.length > frame.maxBlockBytes) return 'CORRUPT_MESSAGE'
          size += chunk.length
          isLast = (bytes[at]! & 1) === 1
          at = end
          yield chunk
        }
        if (size !== (frame.contentBytes ?? size)) return 'CORRUPT_MESSAGE'
        if (frame.hasChecksum) at += 4
      }
      if (at >= bytes.length) return at > bytes.length ? 'CORRUPT_MESSAGE' : undefined
      yield NO_BYTES
    }
  } finally {
    libzstd.release()
  }
}

/** Returns the end of the block at `at`, or Infinity if its header is invalid. */
function blockEnd(bytes: Uint8Array, at: number, frame: Frame): number {
  const header = uintLeAt(bytes, at, 3) ?? 0
  const kind = (header >> 1) & 3
  const size = header >> 3
  if (size > frame.maxBlockBytes || (kind === COMPRESSED && size === 0)) return Infinity
  return at + 3 + (kind === RLE ? 1 : size)
}

/**
 * Returns the frame header that libzstd gets instead of the real one. It declares no checksum. Its
 * window is no larger than the blocks can fill, because libzstd allocates the whole window, and a
 * small batch may declare 128 MB.
 */
function simpleHeader(bytes: Uint8Array, frame: Frame, maxBytes: number): Uint8Array {
  const limit = Math.min(2 * frame.windowBytes + EXTRA_HISTORY_BYTES, MAX_WINDOW_BYTES, maxBytes)
  let window = ZSTD_BLOCK_BYTES
  for (let at = frame.start; window < limit && at < bytes.length && !(bytes[at]! & 1);) {
    at = blockEnd(bytes, at, frame)
    window += ZSTD_BLOCK_BYTES
  }
  const log = 31 - Math.clz32(window)
  const eighths = Math.ceil(window / (1 << (log - 3))) - 8
  sharedHeader[5] = ((log - 10) << 3) + eighths
  return sharedHeader
}

/**
 * Reads the header of the frame at `at`. Returns undefined if it is malformed, requires a
 * dictionary, or has a window descriptor above MAX_WINDOW_BYTES.
 */
function readFrame(bytes: Uint8Array, at: number): Frame | undefined {
  const flags = bytes[at + 4]
  if (flags === undefined || flags & RESERVED_BIT) return undefined
  const single = (flags & SINGLE_SEGMENT_BIT) !== 0
  let next = at + 5
  let windowBytes = Infinity
  if (!single) {
    const descriptor = bytes[next++]
    if (descriptor === undefined) return undefined
    const base = 1024 * ((1 << (descriptor >> 3)) >>> 0)
    windowBytes = base + (base / 8) * (descriptor & 7)
    if (windowBytes > MAX_WINDOW_BYTES) return undefined
  }
  const dictionaryBytes = [0, 1, 2, 4][flags & 3]!
  if (uintLeAt(bytes, next, dictionaryBytes) !== 0) return undefined
  next += dictionaryBytes
  const sizeBytes = [single ? 1 : 0, 2, 4, 8][flags >> 6]!
  const size = uintLeAt(bytes, next, sizeBytes)
  if (size === undefined) return undefined
  const contentBytes = sizeBytes === 0 ? undefined : sizeBytes === 2 ? size + 256 : size
  if (single) windowBytes = contentBytes!
  return {
    start: next + sizeBytes,
    hasChecksum: (flags & CHECKSUM_BIT) !== 0,
    contentBytes,
    windowBytes,
    maxBlockBytes: Math.min(ZSTD_BLOCK_BYTES, windowBytes),
  }
}
