// Copies long matches for the deflate, lz4, snappy and zstd decoders. A match repeats the output
// from `distance` bytes earlier and may overlap its own output. For example, a run of one byte is a
// match with distance 1.

/** Shorter copies use a loop, which is cheaper than a native call. */
export const NATIVE_FROM_BYTES = 40
const DOUBLE_FROM_BYTES = 1024

/** Returns whether `copyMatch` is faster than a byte-by-byte loop for this distance and length. */
export function isLongMatch(distance: number, length: number): boolean {
  return length >= NATIVE_FROM_BYTES && (distance >= length || length >= DOUBLE_FROM_BYTES)
}

/** Repeats the `distance` bytes before `at` over out[at, at + length). */
export function copyMatch(out: Uint8Array, at: number, distance: number, length: number): void {
  let done = Math.min(distance, length)
  out.copyWithin(at, at - distance, at - distance + done)
  while (done < length) {
    const more = Math.min(done, length - done)
    out.copyWithin(at + done, at, at + more)
    done += more
  }
}
