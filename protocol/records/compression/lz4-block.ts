// Encodes one block in the lz4 block format (lz4_Block_format.md): sequences of literals and
// matches. lz4.ts handles frames, and blocks.wat decodes.

/** Shorter copies use a loop, which is cheaper than a native call. */
const NATIVE_FROM_BYTES = 40
const MIN_MATCH = 4
const MAX_DISTANCE = 0xffff
/**
 * The format requires that the last match starts at least this far from the end, and that the last
 * 5 bytes are literals.
 */
const END_OF_MATCHES = 12
const LAST_LITERALS = 5
const HASH_BITS = 14
const HASH_PRIME = 0x9e37_79b1

/** The input and output of one block. Encoding advances `outAt`. */
export interface Lz4Block {
  from: Uint8Array
  start: number
  end: number
  out: Uint8Array
  outAt: number
}

/** Returns the maximum compressed size of `length` bytes. */
export function lz4BlockBound(length: number): number {
  return length + Math.floor(length / 255) + 16
}

/**
 * Creates the match table, which is reused between blocks. It maps a hash of four bytes to their
 * last position + 1, or to 0.
 */
export function lz4HashTable(): Int32Array {
  return new Int32Array(1 << HASH_BITS)
}

/**
 * Encodes a block and advances `outAt`. `out` must have `lz4BlockBound` bytes free after `outAt`.
 */
export function lz4EncodeBlock(block: Lz4Block, table: Int32Array): void {
  const { from, start, end } = block
  const lastMatch = end - END_OF_MATCHES
  const matchLimit = end - LAST_LITERALS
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
      i - candidate > MAX_DISTANCE ||
      from[candidate] !== from[i] ||
      from[candidate + 1] !== from[i + 1] ||
      from[candidate + 2] !== from[i + 2] ||
      from[candidate + 3] !== from[i + 3]
    ) {
      // Take larger steps after repeated misses, to get through incompressible data quickly.
      i += 1 + (misses++ >> 6)
      continue
    }
    misses = 0
    let matched = i + MIN_MATCH
    for (let c = candidate + MIN_MATCH; matched < matchLimit && from[c] === from[matched]; c++) {
      matched++
    }
    const matchNibble = Math.min(15, matched - i - MIN_MATCH)
    putLiterals(block, anchor, i, matchNibble)
    block.out[block.outAt++] = i - candidate
    block.out[block.outAt++] = (i - candidate) >> 8
    if (matchNibble === 15) putLength(block, matched - i - MIN_MATCH - 15)
    i = anchor = matched
  }
  putLiterals(block, anchor, end, 0)
}

function putLiterals(block: Lz4Block, start: number, end: number, matchNibble: number): void {
  const length = end - start
  block.out[block.outAt++] = (Math.min(15, length) << 4) | matchNibble
  if (length >= 15) putLength(block, length - 15)
  if (length >= NATIVE_FROM_BYTES) {
    block.out.set(block.from.subarray(start, end), block.outAt)
    block.outAt += length
  } else {
    for (let i = start; i < end; i++) block.out[block.outAt++] = block.from[i]!
  }
}

function putLength(block: Lz4Block, length: number): void {
  let rest = length
  for (; rest >= 255; rest -= 255) block.out[block.outAt++] = 255
  block.out[block.outAt++] = rest
}
