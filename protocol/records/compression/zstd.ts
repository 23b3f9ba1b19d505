// The zstd frame format (RFC 8878, section 3.1.1). It supports concatenated frames, skippable
// frames and all block types, but not dictionaries. The JavaScript decoder skips the frame
// checksum, because the batch CRC already covers the data. If node:zlib supports zstd (Node.js
// 22.15 and later), `decompress` passes it any single frame of at least NATIVE_FROM_BYTES, after
// the same header checks.
import { uintLeAt } from '../../../base/little-endian.ts'
import { type CodecFault, type Decoding, decodeAll, type Scratch } from './scratch.ts'
import { ZSTD_BLOCK_BYTES, type ZstdBlock, ZstdBlockDecoder } from './zstd-block.ts'
import { zstdEncode } from './zstd-encode.ts'
import { nativeZstdCompress, nativeZstdDecompress } from './zstd-native.ts'

const FRAME_MAGIC = 0xfd2f_b528
const SKIPPABLE_MAGIC = 0x184d_2a50
const CHECKSUM_BIT = 0x04
const RESERVED_BIT = 0x08
const SINGLE_SEGMENT_BIT = 0x20
const RAW = 0
const RLE = 1
const COMPRESSED = 2
/**
 * The default window limit of the reference decoder, and so also of the clients that must read the
 * batch.
 */
const MAX_WINDOW_BYTES = 2 ** 27
/** Padding after the input, so that whole words can be read at its end. */
const PADDING_BYTES = 8
const MIN_INPUT_BYTES = 64 * 1024
const RETAINED_INPUT_BYTES = 1024 * 1024
/** For smaller inputs, setting up the native decoder costs more than decoding in JavaScript. */
const NATIVE_FROM_BYTES = 2 * 1024

/** Compresses to one frame. `level` has an effect only if node:zlib supports zstd. */
export function zstdCompress(bytes: Uint8Array, level?: number): Uint8Array {
  return nativeZstdCompress(bytes, level) ?? zstdEncode(bytes)
}

interface Frame {
  /** Where the blocks start. */
  readonly start: number
  readonly hasChecksum: boolean
  /** The decompressed size, if the frame header declares it. */
  readonly contentBytes: number | undefined
  readonly windowBytes: number
  readonly maxBlockBytes: number
}

export class ZstdDecoder {
  #input = Buffer.allocUnsafeSlow(0)
  #words = new DataView(this.#input.buffer)
  /** Created on first use, because it allocates 128 KB. */
  #blocks: ZstdBlockDecoder | undefined

  decompress(bytes: Uint8Array, scratch: Scratch): Uint8Array | CodecFault {
    if (bytes.length >= NATIVE_FROM_BYTES && isOneFrame(bytes, scratch.maxBytes)) {
      const result = nativeZstdDecompress(bytes, scratch.maxBytes)
      if (result !== undefined) return result
    }
    return this.decompressPortable(bytes, scratch)
  }

  /** Like `decompress`, but never uses node:zlib. */
  decompressPortable(bytes: Uint8Array, scratch: Scratch): Uint8Array | CodecFault {
    return decodeAll(this.blocks(bytes, scratch), scratch)
  }

  *blocks(bytes: Uint8Array, scratch: Scratch): Decoding {
    const padded = this.#padded(bytes)
    let produced = 0
    let at = 0
    do {
      const magic = uintLeAt(bytes, at, 4)
      if (magic !== undefined && (magic & 0xffff_fff0) === SKIPPABLE_MAGIC) {
        at += 8 + (uintLeAt(bytes, at + 4, 4) ?? bytes.length)
        if (at > bytes.length) return 'CORRUPT_MESSAGE'
        continue
      }
      const frame = magic === FRAME_MAGIC ? readFrame(bytes, at) : undefined
      if (frame === undefined) return 'CORRUPT_MESSAGE'
      const { contentBytes } = frame
      scratch.window = frame.windowBytes
      const frameStart = scratch.dropped + produced
      if (contentBytes !== undefined && !scratch.expect(produced + contentBytes, produced)) {
        return 'MESSAGE_TOO_LARGE'
      }
      const block: ZstdBlock = {
        bytes: padded,
        words: this.#words,
        start: frame.start,
        end: frame.start,
        out: scratch.bytes,
        outAt: produced,
        outEnd: produced,
        history: produced,
      }
      const fault = yield* this.#readBlocks(block, frame, scratch, bytes.length)
      if (fault !== undefined) return fault
      produced = block.outAt
      const frameBytes = scratch.dropped + produced - frameStart
      if (contentBytes !== undefined && frameBytes !== contentBytes) return 'CORRUPT_MESSAGE'
      at = block.end + (frame.hasChecksum ? 4 : 0)
      if (at > bytes.length) return 'CORRUPT_MESSAGE'
    } while (at < bytes.length)
    return undefined
  }

  /** Returns a copy of the input with trailing padding, because bits are read a word at a time. */
  #padded(compressed: Uint8Array): Uint8Array {
    const needed = compressed.length + PADDING_BYTES
    if (this.#input.length < needed || this.#input.length > RETAINED_INPUT_BYTES) {
      this.#input = Buffer.allocUnsafeSlow(Math.max(needed, MIN_INPUT_BYTES))
      this.#words = new DataView(this.#input.buffer)
    }
    this.#input.set(compressed)
    return this.#input
  }

  *#readBlocks(block: ZstdBlock, frame: Frame, scratch: Scratch, inputEnd: number): Decoding {
    const { bytes } = block
    const blocks = (this.#blocks ??= new ZstdBlockDecoder())
    blocks.reset()
    for (;;) {
      if (block.end + 3 > inputEnd) return 'CORRUPT_MESSAGE'
      const header = uintLeAt(bytes, block.end, 3)!
      const kind = (header >> 1) & 3
      const size = header >> 3
      block.start = block.end + 3
      block.end = block.start + (kind === RLE ? 1 : size)
      if (block.end > inputEnd || size > frame.maxBlockBytes) return 'CORRUPT_MESSAGE'
      const room = block.outAt + (kind === COMPRESSED ? frame.maxBlockBytes : size)
      block.outEnd = scratch.reserveUpTo(room, block.outAt)
      block.out = scratch.bytes
      const fits = block.outEnd === room
      if (kind === COMPRESSED) {
        if (!blocks.decode(block)) return fits ? 'CORRUPT_MESSAGE' : 'MESSAGE_TOO_LARGE'
      } else {
        if (kind > COMPRESSED) return 'CORRUPT_MESSAGE'
        if (!fits) return 'MESSAGE_TOO_LARGE'
        if (kind === RAW) block.out.set(bytes.subarray(block.start, block.end), block.outAt)
        else block.out.fill(bytes[block.start]!, block.outAt, room)
        block.outAt = room
      }
      const dropped = yield block.outAt
      block.outAt -= dropped
      block.history = Math.max(0, block.history - dropped)
      if (header & 1) return undefined
    }
  }
}

/**
 * Returns an upper bound on the decompressed size of the frames, stopping at the first invalid
 * frame.
 */
export function zstdBound(bytes: Uint8Array): number {
  let bound = 0
  for (let at = 0; ;) {
    const magic = uintLeAt(bytes, at, 4) ?? 0
    if ((magic & 0xffff_fff0) === SKIPPABLE_MAGIC) {
      at += 8 + (uintLeAt(bytes, at + 4, 4) ?? bytes.length)
      continue
    }
    const frame = magic === FRAME_MAGIC ? readFrame(bytes, at) : undefined
    if (frame === undefined) return bound
    bound += frame.contentBytes ?? 0
    at = frame.start
    for (let isLast = false; !isLast;) {
      const header = uintLeAt(bytes, at, 3) ?? 1
      const [kind, size] = [(header >> 1) & 3, header >> 3]
      if (frame.contentBytes === undefined)
        bound += kind === COMPRESSED ? frame.maxBlockBytes : size
      at += 3 + (kind === RLE ? 1 : size)
      isLast = (header & 1) === 1
    }
    if (frame.hasChecksum) at += 4
  }
}

/** Returns true if `bytes` is exactly one frame that does not declare a size above `maxBytes`. */
function isOneFrame(bytes: Uint8Array, maxBytes: number): boolean {
  const frame = uintLeAt(bytes, 0, 4) === FRAME_MAGIC ? readFrame(bytes, 0) : undefined
  if (frame === undefined || (frame.contentBytes ?? 0) > maxBytes) return false
  let at = frame.start
  for (;;) {
    const header = uintLeAt(bytes, at, 3)
    if (header === undefined) return false
    at += 3 + (((header >> 1) & 3) === RLE ? 1 : header >> 3)
    if (header & 1) return at + (frame.hasChecksum ? 4 : 0) === bytes.length
  }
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
    const base = 2 ** (10 + (descriptor >> 3))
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
