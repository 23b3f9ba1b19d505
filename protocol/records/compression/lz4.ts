// The lz4 frame format (lz4_Frame_format.md). The reader supports all block sizes, linked blocks,
// block checksums, content size, concatenated frames and skippable frames. It skips the content
// checksum, because the batch CRC already covers the data. The writer produces independent 64 KB
// blocks, as Kafka's Java reader requires.
import { uint32LeAt } from '../../../base/little-endian.ts'
import { lz4BlockBound, lz4EncodeBlock, lz4HashTable } from './lz4-block.ts'
import { type Decoding, NO_BYTES } from './decoding.ts'
import { type BlockDecoder, returnBlockDecoder, SPARE_BYTES, takeBlockDecoder } from './wasm.ts'
import { xxh32 } from './xxh32.ts'

const FRAME_MAGIC = 0x184d_2204
const SKIPPABLE_MAGIC = 0x184d_2a50
const MAGIC_BYTES = 4
const VERSION_BITS = 0x40
const INDEPENDENT_BIT = 0x20
const BLOCK_CHECKSUM_BIT = 0x10
const CONTENT_SIZE_BIT = 0x08
const CONTENT_CHECKSUM_BIT = 0x04
const DICTIONARY_BIT = 0x01
const UNCOMPRESSED_BIT = 0x8000_0000
const WRITTEN_BLOCK_CODE = 4
const WRITTEN_BLOCK_BYTES = 64 * 1024
/**
 * The size of the window that matches can refer to. The maximum match distance is one byte less.
 */
const WINDOW_BYTES = 64 * 1024
/** The decoder's memory holds the window, the output of one block, and then its input. */
const INPUT_AT = WINDOW_BYTES + 4 * 1024 * 1024 + SPARE_BYTES

export function* lz4Chunks(bytes: Uint8Array, seen: { hasLinkedBlocks: boolean }): Decoding {
  const input = { bytes, at: 0 }
  const decoder = takeBlockDecoder()
  try {
    for (;;) {
      const magic = uint32LeAt(bytes, input.at) ?? 0
      if ((magic & 0xffff_fff0) === SKIPPABLE_MAGIC) {
        input.at += 8 + (uint32LeAt(bytes, input.at + MAGIC_BYTES) ?? bytes.length)
      } else {
        const header = magic === FRAME_MAGIC ? readHeader(input) : undefined
        if (header === undefined) return 'CORRUPT_MESSAGE'
        if (!(header.flags & INDEPENDENT_BIT)) seen.hasLinkedBlocks = true
        const fault = yield* readBlocks(input, header, decoder)
        if (fault !== undefined) return fault
      }
      if (input.at >= bytes.length) return input.at > bytes.length ? 'CORRUPT_MESSAGE' : undefined
      yield NO_BYTES
    }
  } finally {
    returnBlockDecoder(decoder)
  }
}

export function lz4Compress(bytes: Uint8Array): Uint8Array {
  const blocks = Math.ceil(bytes.length / WRITTEN_BLOCK_BYTES)
  const out = Buffer.allocUnsafe(15 + blocks * (4 + lz4BlockBound(WRITTEN_BLOCK_BYTES)))
  out.writeUInt32LE(FRAME_MAGIC, 0)
  out[4] = VERSION_BITS | INDEPENDENT_BIT
  out[5] = WRITTEN_BLOCK_CODE << 4
  out[6] = xxh32(out, MAGIC_BYTES, 6) >> 8
  let at = 7
  const table = lz4HashTable()
  for (let start = 0; start < bytes.length; start += WRITTEN_BLOCK_BYTES) {
    const end = Math.min(start + WRITTEN_BLOCK_BYTES, bytes.length)
    const body = at + 4
    const block = { from: bytes, start, end, out, outAt: body }
    lz4EncodeBlock(block, table)
    const size = block.outAt - body
    if (size < end - start) {
      at = out.writeUInt32LE(size, at) + size
    } else {
      at = out.writeUInt32LE((UNCOMPRESSED_BIT | (end - start)) >>> 0, at) + (end - start)
      out.set(bytes.subarray(start, end), body)
    }
  }
  return out.subarray(0, out.writeUInt32LE(0, at))
}

interface Input {
  readonly bytes: Uint8Array
  at: number
}

interface FrameHeader {
  readonly flags: number
  readonly maxBlockBytes: number
}

function* readBlocks(input: Input, header: FrameHeader, { wasm, heap }: BlockDecoder): Decoding {
  const { bytes } = input
  const { flags, maxBlockBytes } = header
  for (let out = 0; ;) {
    const word = uint32LeAt(bytes, input.at)
    if (word === undefined) return 'CORRUPT_MESSAGE'
    if (word === 0) break
    const size = word & ~UNCOMPRESSED_BIT
    const start = input.at + 4
    const end = start + size
    if (size > maxBlockBytes || end > bytes.length) return 'CORRUPT_MESSAGE'
    const hasChecksum = (flags & BLOCK_CHECKSUM_BIT) !== 0
    if (hasChecksum && uint32LeAt(bytes, end) !== xxh32(bytes, start, end)) return 'CORRUPT_MESSAGE'
    input.at = hasChecksum ? end + 4 : end
    const isStored = (word & UNCOMPRESSED_BIT) !== 0
    heap.set(bytes.subarray(start, end), isStored ? out : INPUT_AT)
    const outEnd = isStored
      ? out + size
      : wasm.lz4(INPUT_AT, INPUT_AT + size, 0, out, out + maxBlockBytes)
    if (outEnd < 0) return 'CORRUPT_MESSAGE'
    yield heap.subarray(out, outEnd)
    if (flags & INDEPENDENT_BIT) continue
    out = Math.min(outEnd, WINDOW_BYTES)
    heap.copyWithin(0, outEnd - out, outEnd)
  }
  input.at += flags & CONTENT_CHECKSUM_BIT ? 8 : 4
  return undefined
}

/**
 * Reads the frame header and advances past it. Returns undefined if it is malformed or requires a
 * dictionary.
 */
function readHeader(input: Input): FrameHeader | undefined {
  const { bytes } = input
  const start = input.at + MAGIC_BYTES
  const flags = bytes[start] ?? 0
  const sizeCode = ((bytes[start + 1] ?? 0) >> 4) & 7
  if ((flags & 0xc0) !== VERSION_BITS || flags & DICTIONARY_BIT || sizeCode < 4) return undefined
  const end = start + 2 + (flags & CONTENT_SIZE_BIT ? 8 : 0)
  if (end >= bytes.length) return undefined
  const checksum = bytes[end]
  // Kafka producers before 0.10 wrongly included the magic number in this checksum (KAFKA-3160), so
  // both forms are accepted.
  const valid =
    ((xxh32(bytes, start, end) >> 8) & 0xff) === checksum ||
    ((xxh32(bytes, input.at, end) >> 8) & 0xff) === checksum
  input.at = end + 1
  return valid ? { flags, maxBlockBytes: 1 << (8 + 2 * sizeCode) } : undefined
}
