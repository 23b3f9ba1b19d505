// Constant tables of zstd's sequences (RFC 8878, sections 3.1.1.3.2.1.1 and 3.1.1.3.2.2): the
// baselines and extra bits of the length codes, and the default distributions.

// prettier-ignore
export const LITERAL_LENGTH_BITS = Uint8Array.of(
  0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 1, 1, 1, 2, 2, 3, 3, 4, 6, 7, 8, 9, 10, 11, 12,
  13, 14, 15, 16,
)
export const LITERAL_LENGTH_BASE = baselines(LITERAL_LENGTH_BITS, 0)

// prettier-ignore
export const MATCH_LENGTH_BITS = Uint8Array.of(
  0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0,
  1, 1, 1, 1, 2, 2, 3, 3, 4, 4, 5, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16,
)
export const MATCH_LENGTH_BASE = baselines(MATCH_LENGTH_BITS, 3)

// prettier-ignore
export const LITERAL_LENGTH_DEFAULT: readonly number[] = [
  4, 3, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 1, 1, 1, 2, 2, 2, 2, 2, 2, 2, 2, 2, 3, 2, 1, 1, 1, 1, 1,
  -1, -1, -1, -1,
]
// prettier-ignore
export const MATCH_LENGTH_DEFAULT: readonly number[] = [
  1, 4, 3, 2, 2, 2, 2, 2, 2, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1,
  1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, -1, -1, -1, -1, -1, -1, -1,
]
// prettier-ignore
export const OFFSET_DEFAULT: readonly number[] = [
  1, 1, 1, 1, 1, 1, 2, 2, 2, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, -1, -1, -1, -1, -1,
]

/**
 * Computes the baseline of each code. Each code covers the next 2^bits values after the previous
 * code.
 */
function baselines(bits: Uint8Array, first: number): Int32Array {
  const base = new Int32Array(bits.length)
  let next = first
  for (let code = 0; code < bits.length; code++) {
    base[code] = next
    next += 2 ** bits[code]!
  }
  return base
}

/** State s decodes to symbols[s], and the next state is base[s] plus bits[s] bits of input. */
export type FseTable = Record<'symbols' | 'bits' | 'base', Uint8Array> & { log: number }

/** Builds the FSE decoding table (section 4.1.1) of a default distribution, with 2^log states. */
export function fseTable(distribution: readonly number[], log: number): FseTable {
  const size = 1 << log
  const step = (size >> 1) + (size >> 3) + 3
  const symbols = new Uint8Array(size)
  let high = size - 1
  for (const [symbol, count] of distribution.entries()) if (count === -1) symbols[high--] = symbol
  let at = 0
  for (const [symbol, count] of distribution.entries()) {
    for (let i = count; i > 0; i--) {
      symbols[at] = symbol
      do at = (at + step) & (size - 1)
      while (at > high)
    }
  }
  const next = distribution.map((count) => Math.abs(count))
  const sequels = symbols.map((symbol) => next[symbol]!++)
  const bits = sequels.map((sequel) => log - (31 - Math.clz32(sequel)))
  return { symbols, bits, log, base: sequels.map((sequel, s) => (sequel << bits[s]!) - size) }
}
