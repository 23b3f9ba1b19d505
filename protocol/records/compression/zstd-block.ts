// Decodes compressed zstd blocks (RFC 8878, section 3.1.1.3): literals, followed by sequences that
// copy literals and matches to the output. The decoder keeps the tables that a block may reuse from
// the previous block.
import { NATIVE_FROM_BYTES, copyMatch, isLongMatch } from './match.ts'
import {
  type FseSource,
  FseTable,
  HuffmanTable,
  type HuffmanStream,
  newCounts,
} from './zstd-entropy.ts'
import {
  LITERAL_LENGTH_BASE,
  LITERAL_LENGTH_BITS,
  LITERAL_LENGTH_DEFAULT,
  MATCH_LENGTH_BASE,
  MATCH_LENGTH_BITS,
  MATCH_LENGTH_DEFAULT,
  OFFSET_DEFAULT,
} from './zstd-tables.ts'

/** The maximum decompressed size of a block. */
export const ZSTD_BLOCK_BYTES = 128 * 1024

/** The input and output range of one block. The decoder advances `outAt`. */
export interface ZstdBlock {
  bytes: Uint8Array
  /** A view of `bytes`. It must extend at least one word past `end`. */
  words: DataView
  start: number
  end: number
  out: Uint8Array
  outAt: number
  outEnd: number
  /** The start of the frame's output. Matches may not refer to anything before it. */
  history: number
}

interface SequenceKind {
  readonly defaults: readonly number[]
  readonly defaultLog: number
  readonly largestLog: number
}

const LITERAL_LENGTHS: SequenceKind = {
  defaults: LITERAL_LENGTH_DEFAULT,
  defaultLog: 6,
  largestLog: 9,
}
const OFFSETS: SequenceKind = { defaults: OFFSET_DEFAULT, defaultLog: 5, largestLog: 8 }
const MATCH_LENGTHS: SequenceKind = {
  defaults: MATCH_LENGTH_DEFAULT,
  defaultLog: 6,
  largestLog: 9,
}
const MAX_LITERAL_LENGTH_CODE = 35
const MAX_OFFSET_CODE = 31
const MAX_MATCH_LENGTH_CODE = 52

export class ZstdBlockDecoder {
  readonly #huffman = new HuffmanTable()
  readonly #literalLengths = new FseTable()
  readonly #offsets = new FseTable()
  readonly #matchLengths = new FseTable()
  readonly #counts = newCounts()
  readonly #decoded = Buffer.alloc(ZSTD_BLOCK_BYTES)
  #literals: Uint8Array = this.#decoded
  #literalAt = 0
  #literalEnd = 0
  #repeatOffsets: [number, number, number] = [1, 4, 8]

  /** Starts a new frame, discarding the tables and repeat offsets of the previous one. */
  reset(): void {
    this.#huffman.log = -1
    this.#literalLengths.log = -1
    this.#offsets.log = -1
    this.#matchLengths.log = -1
    this.#repeatOffsets = [1, 4, 8]
  }

  /**
   * Decodes a compressed block. Returns false if it is malformed or does not fit before `outEnd`.
   */
  decode(block: ZstdBlock): boolean {
    const sequences = this.#readLiterals(block)
    if (sequences < 0 || sequences >= block.end) return false
    const source: FseSource = {
      bytes: block.bytes,
      start: sequences,
      end: block.end,
      counts: this.#counts,
    }
    const count = readSequenceCount(source)
    if (count === 0) return source.start === block.end && this.#putRest(block)
    if (count < 0 || !this.#readTables(source)) return false
    return this.#runSequences(block, source.start, count) && this.#putRest(block)
  }

  /**
   * Reads the literals section into `#literals`. Returns the start of the sequences section, or -1
   * if the input is malformed.
   */
  #readLiterals(block: ZstdBlock): number {
    const { bytes, start, end } = block
    if (end - start < 1) return -1
    const kind = bytes[start]! & 3
    const format = (bytes[start]! >> 2) & 3
    const word = bytes[start]! | (bytes[start + 1]! << 8) | (bytes[start + 2]! << 16)
    if (kind >= 2) return this.#readHuffman(block, kind === 3, format)
    const headerBytes = format === 3 ? 3 : format === 1 ? 2 : 1
    const size =
      format === 3
        ? (word >> 4) & 0xf_ffff
        : format === 1
          ? (word >> 4) & 0xfff
          : (word & 0xff) >> 3
    const at = start + headerBytes
    const sectionEnd = at + (kind === 0 ? size : 1)
    if (size > ZSTD_BLOCK_BYTES || sectionEnd > end) return -1
    if (kind === 0) {
      this.#literals = bytes
      this.#literalAt = at
      this.#literalEnd = sectionEnd
    } else {
      this.#useDecoded(size)
      this.#decoded.fill(bytes[at]!, 0, size)
    }
    return sectionEnd
  }

  #useDecoded(size: number): void {
    this.#literals = this.#decoded
    this.#literalAt = 0
    this.#literalEnd = size
  }

  #readHuffman(block: ZstdBlock, treeless: boolean, format: number): number {
    const { bytes, start, end } = block
    const headerBytes = format < 2 ? 3 : format + 2
    if (start + headerBytes > end) return -1
    const width = format < 2 ? 10 : format === 2 ? 14 : 18
    const word =
      bytes[start]! +
      bytes[start + 1]! * 2 ** 8 +
      bytes[start + 2]! * 2 ** 16 +
      (headerBytes > 3 ? bytes[start + 3]! * 2 ** 24 : 0) +
      (headerBytes > 4 ? bytes[start + 4]! * 2 ** 32 : 0)
    const size = Math.floor(word / 16) % 2 ** width
    const packed = Math.floor(word / 2 ** (4 + width)) % 2 ** width
    let at = start + headerBytes
    const sectionEnd = at + packed
    if (size > ZSTD_BLOCK_BYTES || sectionEnd > end) return -1
    if (treeless) {
      if (this.#huffman.log < 0) return -1
    } else {
      at = this.#huffman.read({ bytes, start: at, end: sectionEnd, counts: this.#counts })
      if (at < 0) return -1
    }
    this.#useDecoded(size)
    const stream = { bytes, start: at, end: sectionEnd, out: this.#decoded, from: 0, to: size }
    const good = format === 0 ? this.#huffman.decode(stream) : this.#decodeFourStreams(stream)
    return good ? sectionEnd : -1
  }

  /**
   * Decodes a jump table of three sizes and then four Huffman streams, each with a quarter of the
   * literals.
   */
  #decodeFourStreams(all: HuffmanStream): boolean {
    const { bytes, start, end, to } = all
    const quarter = (to + 3) >> 2
    if (end - start < 6 || quarter * 3 > to) return false
    const stream = { ...all, start: start + 6 }
    for (let i = 0; i < 4; i++) {
      const size =
        i === 3 ? end - stream.start : bytes[start + 2 * i]! | (bytes[start + 2 * i + 1]! << 8)
      stream.end = stream.start + size
      stream.from = quarter * i
      stream.to = i === 3 ? to : quarter * (i + 1)
      if (stream.end > end || !this.#huffman.decode(stream)) return false
      stream.start = stream.end
    }
    return true
  }

  #readTables(source: FseSource): boolean {
    if (source.start >= source.end) return false
    const modes = source.bytes[source.start++]!
    if ((modes & 3) !== 0) return false
    return (
      readTable(this.#literalLengths, source, LITERAL_LENGTHS, modes >> 6) &&
      readTable(this.#offsets, source, OFFSETS, (modes >> 4) & 3) &&
      readTable(this.#matchLengths, source, MATCH_LENGTHS, (modes >> 2) & 3)
    )
  }

  #runSequences(block: ZstdBlock, start: number, count: number): boolean {
    const { bytes, words, end, out, outEnd, history } = block
    const lengths = this.#literalLengths
    const offsets = this.#offsets
    const matches = this.#matchLengths
    const last = start < end ? bytes[end - 1]! : 0
    if (last === 0) return false
    let left = (end - 1 - start) * 8 + 31 - Math.clz32(last)
    let lengthState = bitsAt(words, start, (left -= lengths.log), lengths.log)
    let offsetState = bitsAt(words, start, (left -= offsets.log), offsets.log)
    let matchState = bitsAt(words, start, (left -= matches.log), matches.log)
    const literals = this.#literals
    const repeated = this.#repeatOffsets
    let literalAt = this.#literalAt
    let o = block.outAt
    for (let i = 1; ; i++) {
      const offsetCode = offsets.symbols[offsetState]!
      const matchCode = matches.symbols[matchState]!
      const lengthCode = lengths.symbols[lengthState]!
      let offset = 1
      let width = offsetCode
      if (width > 24) {
        offset = (1 << (width - 24)) | bitsAt(words, start, (left -= width - 24), width - 24)
        width = 24
      }
      offset = offset * (1 << width) + bitsAt(words, start, (left -= width), width)
      width = MATCH_LENGTH_BITS[matchCode]!
      const matchLength =
        MATCH_LENGTH_BASE[matchCode]! + bitsAt(words, start, (left -= width), width)
      width = LITERAL_LENGTH_BITS[lengthCode]!
      const length = LITERAL_LENGTH_BASE[lengthCode]! + bitsAt(words, start, (left -= width), width)
      if (left < 0) return false
      const distance = stepRepeated(repeated, offset, length === 0)
      const literalEnd = literalAt + length
      if (literalEnd > this.#literalEnd || o + length + matchLength > outEnd) return false
      if (length >= NATIVE_FROM_BYTES) {
        out.set(literals.subarray(literalAt, literalEnd), o)
        o += length
        literalAt = literalEnd
      } else {
        while (literalAt < literalEnd) out[o++] = literals[literalAt++]!
      }
      let match = o - distance
      if (distance <= 0 || match < history) return false
      const matchEnd = o + matchLength
      if (isLongMatch(distance, matchLength)) {
        copyMatch(out, o, distance, matchLength)
        o = matchEnd
      } else {
        while (o < matchEnd) out[o++] = out[match++]!
      }
      // These stores are inside the loop so that V8 has seen them run. Otherwise it deoptimizes at
      // the end of each block.
      this.#literalAt = literalAt
      block.outAt = o
      const usedUp = left === 0
      if (i === count) return usedUp
      width = lengths.bits[lengthState]!
      lengthState = lengths.base[lengthState]! + bitsAt(words, start, (left -= width), width)
      width = matches.bits[matchState]!
      matchState = matches.base[matchState]! + bitsAt(words, start, (left -= width), width)
      width = offsets.bits[offsetState]!
      offsetState = offsets.base[offsetState]! + bitsAt(words, start, (left -= width), width)
    }
  }

  /** Copies the literals that remain after the last sequence. */
  #putRest(block: ZstdBlock): boolean {
    const rest = this.#literals.subarray(this.#literalAt, this.#literalEnd)
    if (block.outAt + rest.length > block.outEnd) return false
    block.out.set(rest, block.outAt)
    block.outAt += rest.length
    return true
  }
}

/**
 * Returns `width` bits (at most 25) starting at bit `at` of the stream at `start`. In a corrupt
 * stream, `at` can fall to -89 before the error is detected. The result is then garbage, but the
 * read stays in bounds, because at least 12 bytes precede a frame's first stream.
 */
function bitsAt(words: DataView, start: number, at: number, width: number): number {
  return (words.getUint32(start + (at >> 3), true) >>> (at & 7)) & ((1 << width) - 1)
}

/**
 * Returns the match distance and updates the repeat offsets. Offset values 1 to 3 refer to the
 * three most recent distances, and the distance used moves to the front.
 */
function stepRepeated(last: [number, number, number], offset: number, noLiterals: boolean): number {
  if (offset > 3) {
    last[2] = last[1]
    last[1] = last[0]
    last[0] = offset - 3
    return last[0]
  }
  const which = noLiterals ? offset : offset - 1
  if (which === 0) return last[0]
  const distance = which === 3 ? last[0] - 1 : last[which]!
  if (which > 1) last[2] = last[1]
  last[1] = last[0]
  last[0] = distance
  return distance
}

function readSequenceCount(source: FseSource): number {
  const { bytes, start, end } = source
  const first = bytes[start]!
  const size = first < 128 ? 1 : first < 255 ? 2 : 3
  source.start = start + size
  if (source.start > end) return -1
  if (size === 1) return first
  if (size === 2) return ((first - 128) << 8) + bytes[start + 1]!
  return bytes[start + 1]! + (bytes[start + 2]! << 8) + 0x7f00
}

/**
 * Sets up a sequence table. `mode` is 0 for the predefined table, 1 for a single symbol (RLE), 2
 * for a table described in the block, and 3 to reuse the previous table.
 */
function readTable(table: FseTable, source: FseSource, kind: SequenceKind, mode: number): boolean {
  const largestSymbol =
    kind === OFFSETS
      ? MAX_OFFSET_CODE
      : kind === MATCH_LENGTHS
        ? MAX_MATCH_LENGTH_CODE
        : MAX_LITERAL_LENGTH_CODE
  switch (mode) {
    case 0:
      source.counts.normalized.set(kind.defaults)
      return table.build(source.counts, kind.defaults.length, kind.defaultLog)
    case 1: {
      if (source.start >= source.end) return false
      const symbol = source.bytes[source.start++]!
      table.setSingle(symbol)
      return symbol <= largestSymbol
    }
    case 2:
      source.start = table.read(source, kind.largestLog, largestSymbol)
      return source.start >= 0
    default:
      return table.log >= 0
  }
}
