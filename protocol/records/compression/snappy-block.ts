// Encodes one raw snappy block (format_description.txt): the uncompressed length as a varint,
// followed by literals and copies. blocks.wat decodes.

const MIN_MATCH = 4
/** The encoder does not look for matches within this many bytes of the end. */
const END_OF_MATCHES = 15
const HASH_BITS = 14
const HASH_PRIME = 0x1e35_a7bd

export interface SnappyBlock {
  from: Uint8Array
  start: number
  end: number
  out: Uint8Array
  outAt: number
}

/** Returns the maximum compressed size of `length` bytes. */
export function snappyBlockBound(length: number): number {
  return 32 + length + Math.floor(length / 6)
}

/**
 * Creates the match table, which is reused between blocks. It maps a hash of four bytes to their
 * last position + 1, or to 0.
 */
export function snappyHashTable(): Int32Array {
  return new Int32Array(1 << HASH_BITS)
}

/**
 * Encodes at most 64 KB and advances `outAt`. `out` must have `snappyBlockBound` bytes free after
 * `outAt`.
 */
export function snappyEncodeBlock(block: SnappyBlock, table: Int32Array): void {
  const { from, start, end, out } = block
  let rest = end - start
  for (; rest >= 0x80; rest >>>= 7) out[block.outAt++] = (rest & 0x7f) | 0x80
  out[block.outAt++] = rest
  const lastMatch = end - END_OF_MATCHES
  let anchor = start
  let misses = 0
  table.fill(0)
  for (let i = start; i <= lastMatch;) {
    const four = from[i]! | (from[i + 1]! << 8) | (from[i + 2]! << 16) | (from[i + 3]! << 24)
    const slot = Math.imul(four, HASH_PRIME) >>> (32 - HASH_BITS)
    const candidate = table[slot]! - 1
    table[slot] = i + 1
    if (
      candidate < start ||
      from[candidate] !== from[i] ||
      from[candidate + 1] !== from[i + 1] ||
      from[candidate + 2] !== from[i + 2] ||
      from[candidate + 3] !== from[i + 3]
    ) {
      // Take larger steps after repeated misses, to get through incompressible data quickly.
      i += 1 + (misses++ >> 5)
      continue
    }
    misses = 0
    let matched = i + MIN_MATCH
    for (let c = candidate + MIN_MATCH; matched < end && from[c] === from[matched]; c++) matched++
    if (i > anchor) putLiteral(block, anchor, i)
    putCopies(block, i - candidate, matched - i)
    i = anchor = matched
  }
  if (anchor < end) putLiteral(block, anchor, end)
}

function putLiteral(block: SnappyBlock, start: number, end: number): void {
  const { out } = block
  const last = end - start - 1
  if (last < 60) {
    out[block.outAt++] = last << 2
  } else {
    const extra = last < 0x100 ? 1 : 2
    out[block.outAt++] = (59 + extra) << 2
    out[block.outAt++] = last
    if (extra === 2) out[block.outAt++] = last >> 8
  }
  out.set(block.from.subarray(start, end), block.outAt)
  block.outAt += end - start
}

/**
 * Writes a match as copies of at most 64 bytes, split so that the last one has the required minimum
 * of 4 bytes.
 */
function putCopies(block: SnappyBlock, distance: number, length: number): void {
  const { out } = block
  let rest = length
  while (rest > 0) {
    let part = rest
    if (rest > 64) part = rest < 68 ? 60 : 64
    if (part < 12 && distance < 2048) {
      out[block.outAt++] = ((distance >> 8) << 5) | ((part - 4) << 2) | 1
      out[block.outAt++] = distance
    } else {
      out[block.outAt++] = ((part - 1) << 2) | 2
      out[block.outAt++] = distance
      out[block.outAt++] = distance >> 8
    }
    rest -= part
  }
}
