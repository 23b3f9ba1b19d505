// Snappy (format_description.txt) in the two forms that Kafka clients use. librdkafka and some Go
// clients write the raw format. Java uses the "xerial" framing of snappy-java: a header, followed
// by length-prefixed raw blocks. No Kafka client uses snappy's official framing format.
//
// xerial: 82 53 4e 41 50 50 59 00, int32 version, int32 oldest reader; { int32 length, block }
import { int32At, putInt32 } from '../int.ts'
import { type Decoding, NO_BYTES, STEP_BYTES } from './decoding.ts'
import {
  type SnappyBlock,
  snappyBlockBound,
  snappyEncodeBlock,
  snappyHashTable,
} from './snappy-block.ts'
import { returnBlockDecoder, SPARE_BYTES, takeBlockDecoder } from './wasm.ts'

const XERIAL_MAGIC = Buffer.from([0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0x00])
const XERIAL_HEADER_BYTES = 16
const XERIAL_VERSION = 1
const WRITTEN_BLOCK_BYTES = 32 * 1024
/** A copy of 3 bytes yields at most 64. */
const MAX_RATIO = 22

export function* snappyChunks(bytes: Uint8Array, maxBytes: number): Decoding {
  if (!startsXerial(bytes, 0)) return yield* readBlock(bytes, maxBytes)
  for (let at = XERIAL_HEADER_BYTES; at < bytes.length;) {
    // Streams may be concatenated, each with its own header.
    if (startsXerial(bytes, at)) {
      at += XERIAL_HEADER_BYTES
      yield NO_BYTES
      continue
    }
    const start = at + 4
    at = start > bytes.length ? start : start + int32At(bytes, at)
    if (at < start || at > bytes.length) return 'CORRUPT_MESSAGE'
    const fault = yield* readBlock(bytes.subarray(start, at), maxBytes)
    if (fault !== undefined) return fault
  }
  return undefined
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

function startsXerial(bytes: Uint8Array, at: number): boolean {
  if (bytes.length - at < XERIAL_HEADER_BYTES) return false
  return XERIAL_MAGIC.every((byte, i) => bytes[at + i] === byte)
}

/** Decodes a raw block. The decoder holds all its output, because a copy may refer to any of it. */
function* readBlock(block: Uint8Array, maxBytes: number): Decoding {
  let size = 0
  let at = 0
  do {
    if (at === block.length || at === 5) return 'CORRUPT_MESSAGE'
    size += (block[at]! & 0x7f) * 2 ** (7 * at)
  } while (block[at++]! >= 0x80)
  if (size > maxBytes && size < 2 ** 32) return 'MESSAGE_TOO_LARGE'
  if (size > block.length * MAX_RATIO) return 'CORRUPT_MESSAGE'
  const first = block.length + SPARE_BYTES
  const decoder = takeBlockDecoder(first + size + SPARE_BYTES)
  const { wasm, heap } = decoder
  try {
    heap.set(block)
    for (let out = first; ;) {
      const outEnd = wasm.snappy(at, block.length, first, out, first + size, out + STEP_BYTES)
      at = wasm.stop.value
      if (outEnd < 0 || (at === block.length && outEnd < first + size)) return 'CORRUPT_MESSAGE'
      yield heap.subarray(out, outEnd)
      if (at === block.length) return undefined
      out = outEnd
    }
  } finally {
    returnBlockDecoder(decoder)
  }
}
