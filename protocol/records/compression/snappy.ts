// Snappy (format_description.txt) in the two forms that Kafka clients use. librdkafka and some Go
// clients write the raw format. Java uses the "xerial" framing of snappy-java: a header, followed
// by length-prefixed raw blocks. No Kafka client uses snappy's official framing format.
//
// xerial: 82 53 4e 41 50 50 59 00, int32 version, int32 oldest reader; { int32 length, block }
import { int32At, putInt32 } from '../int.ts'
import { type CodecFault, type Decoding, decodeAll, type Scratch } from './scratch.ts'
import {
  type SnappyBlock,
  snappyBlockBound,
  snappyDecodeBlock,
  snappyEncodeBlock,
  snappyHashTable,
  snappyLength,
  snappyWindow,
} from './snappy-block.ts'

const XERIAL_MAGIC = Buffer.from([0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0x00])
/** The first four bytes of the magic, as they appear when read as a block length. */
const XERIAL_START = XERIAL_MAGIC.readInt32BE(0)
const XERIAL_HEADER_BYTES = 16
const XERIAL_VERSION = 1
const WRITTEN_BLOCK_BYTES = 32 * 1024

/** The amount of output that one step decodes from a raw block when streaming. */
const STEP_BYTES = 128 * 1024

export function snappyDecompress(bytes: Uint8Array, scratch: Scratch): Uint8Array | CodecFault {
  return decodeAll(snappyBlocks(bytes, scratch), scratch)
}

export function* snappyBlocks(bytes: Uint8Array, scratch: Scratch): Decoding {
  const block: SnappyBlock = { from: bytes, start: 0, end: bytes.length, out: bytes, outAt: 0 }
  if (!startsXerial(bytes, 0)) return yield* readBlock(block, scratch)
  const blocks = xerialBlocks(bytes)
  if (blocks === undefined) return 'CORRUPT_MESSAGE'
  // Each block declares its decompressed size, so oversized input is rejected before any decoding.
  if (!scratch.expect(blocks.total, 0)) return 'MESSAGE_TOO_LARGE'
  for (let i = 0; i < blocks.bounds.length; i += 2) {
    block.start = blocks.bounds[i]!
    block.end = blocks.bounds[i + 1]!
    const fault = yield* readBlock(block, scratch)
    if (fault !== undefined) return fault
  }
  return undefined
}

/**
 * Returns the decompressed size that the blocks declare. It may stop adding once the total exceeds
 * `maxBytes`.
 */
export function snappyBound(bytes: Uint8Array, maxBytes: number): number {
  if (startsXerial(bytes, 0)) return xerialBlocks(bytes, maxBytes)?.total ?? 0
  return snappyLength({ from: bytes, start: 0, end: bytes.length, out: bytes, outAt: 0 }) ?? 0
}

export function snappyCompress(bytes: Uint8Array): Uint8Array {
  const blocks = Math.ceil(bytes.length / WRITTEN_BLOCK_BYTES)
  const bound = XERIAL_HEADER_BYTES + blocks * (4 + snappyBlockBound(WRITTEN_BLOCK_BYTES))
  const out = Buffer.allocUnsafe(bound)
  out.set(XERIAL_MAGIC)
  putInt32(out, 8, XERIAL_VERSION)
  putInt32(out, 12, XERIAL_VERSION)
  let at = XERIAL_HEADER_BYTES
  const table = snappyHashTable()
  for (let start = 0; start < bytes.length; start += WRITTEN_BLOCK_BYTES) {
    const end = Math.min(start + WRITTEN_BLOCK_BYTES, bytes.length)
    const block: SnappyBlock = { from: bytes, start, end, out, outAt: at + 4 }
    snappyEncodeBlock(block, table)
    putInt32(out, at, block.outAt - at - 4)
    at = block.outAt
  }
  return out.subarray(0, at)
}

interface XerialBlocks {
  /** The start and end position of each raw block, as consecutive pairs of numbers. */
  readonly bounds: readonly number[]
  /** The total decompressed size that the blocks declare. */
  readonly total: number
}

function xerialBlocks(bytes: Uint8Array, maxBytes = Infinity): XerialBlocks | undefined {
  const bounds: number[] = []
  let total = 0
  for (let at = 0; at < bytes.length && total <= maxBytes;) {
    const left = bytes.length - at
    const size = left < 4 ? -1 : int32At(bytes, at)
    if (size === XERIAL_START && startsXerial(bytes, at)) {
      // Streams may be concatenated, each with its own header.
      at += XERIAL_HEADER_BYTES
      continue
    }
    if (size < 0 || size > left - 4) return undefined
    const block = { from: bytes, start: at + 4, end: at + 4 + size, out: bytes, outAt: 0 }
    const length = snappyLength(block)
    if (length === undefined) return undefined
    bounds.push(at + 4, block.end)
    total += length
    at = block.end
  }
  return { bounds, total }
}

function startsXerial(bytes: Uint8Array, at: number): boolean {
  if (bytes.length - at < XERIAL_HEADER_BYTES) return false
  return XERIAL_MAGIC.every((byte, i) => bytes[at + i] === byte)
}

/** Decodes the raw block from `start` to `end`, and appends its output to the scratch buffer. */
function* readBlock(block: SnappyBlock, scratch: Scratch): Decoding {
  const size = snappyLength(block)
  if (size === undefined) return 'CORRUPT_MESSAGE'
  if (!scratch.expect(block.outAt + size, block.outAt)) return 'MESSAGE_TOO_LARGE'
  const isWhole = !scratch.isStreaming || size <= STEP_BYTES
  scratch.window = isWhole ? 0 : snappyWindow(block)
  const last = block.outAt + size + scratch.dropped
  let history = block.outAt
  do {
    const outEnd = last - scratch.dropped
    const pause = isWhole ? Infinity : block.outAt + STEP_BYTES
    // A literal that crosses `pause` cannot be longer than the remaining input of the block.
    const room = Math.min(outEnd, pause + block.end - block.start + STEP_BYTES)
    if (!scratch.reserve(room, block.outAt)) return 'MESSAGE_TOO_LARGE'
    block.out = scratch.bytes
    if (!snappyDecodeBlock(block, { history, pause, outEnd: room })) return 'CORRUPT_MESSAGE'
    if (block.start >= block.end && block.outAt !== outEnd) return 'CORRUPT_MESSAGE'
    const dropped = yield block.outAt
    block.outAt -= dropped
    history = Math.max(0, history - dropped)
  } while (block.start < block.end)
  return undefined
}
