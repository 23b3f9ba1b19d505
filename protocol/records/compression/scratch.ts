// The reusable output buffer of the decoders. Allocating a new buffer for each call would cost more
// than decoding. The buffer grows up to a limit, and a large one is released at the next call.
// Decoders yield after each block, so that the caller can consume the output and drop it.

/** The largest buffer that is reused. A larger one is released when the next call begins. */
const RETAINED_BYTES = 4 * 1024 * 1024
const MIN_BYTES = 64 * 1024
const GROWN_BYTES = 256 * 1024
/**
 * A streaming buffer holds the window, the output that can be dropped, and this much more for one
 * incomplete record and one block.
 */
const STREAMING_EXTRA_BYTES = 1.25 * 1024 * 1024

/** Why bytes could not be decompressed, as the name of a Kafka error. */
export type CodecFault =
  | 'UNKNOWN_SERVER_ERROR'
  | 'MESSAGE_TOO_LARGE'
  | 'CORRUPT_MESSAGE'
  | 'UNSUPPORTED_COMPRESSION_TYPE'

/**
 * A running decoder. It yields the end position of its output, and is resumed with the number of
 * bytes dropped from the front of the buffer in the meantime. It returns an error name, or
 * undefined once all output has been yielded.
 */
export type Decoding = Generator<number, CodecFault | undefined, number>

export class Scratch {
  /** The output buffer. Decoders may write up to the size they have reserved. */
  bytes: Uint8Array = new Uint8Array(0)
  /** The output limit of the current call. */
  maxBytes = 0
  /** The number of bytes dropped from the front of the buffer so far. */
  dropped = 0
  /** How far back the decoder's matches can refer. This much output must not be dropped. */
  window = 0
  hasLinkedBlocks = false
  /** True if output is consumed and dropped while decoding is still in progress. */
  readonly isStreaming: boolean

  constructor(isStreaming = false) {
    this.isStreaming = isStreaming
  }

  /** Starts a call that may produce at most `maxBytes`. */
  begin(maxBytes: number): void {
    this.maxBytes = maxBytes
    this.dropped = 0
    if (this.bytes.length > RETAINED_BYTES) this.bytes = new Uint8Array(0)
  }

  /**
   * Releases a large buffer immediately. Used when a call fails, because no result refers to the
   * buffer.
   */
  release(): void {
    if (this.bytes.length > RETAINED_BYTES) this.bytes = new Uint8Array(0)
  }

  /**
   * Announces a total output of `size` bytes, and reserves room for it unless streaming. Returns
   * false if it exceeds the limit.
   */
  expect(size: number, used: number): boolean {
    if (this.isStreaming) return this.dropped + size <= this.maxBytes
    return this.reserve(size, used)
  }

  /** Drops the first `count` bytes, and moves the rest of the `used` bytes to the front. */
  drop(count: number, used: number): void {
    this.bytes.copyWithin(0, count, used)
    this.dropped += count
  }

  /**
   * Grows the buffer to at least `size` bytes, keeping the first `used`. Returns false if that
   * exceeds the limit.
   */
  reserve(size: number, used: number): boolean {
    if (this.dropped + size > this.maxBytes) return false
    if (size <= this.bytes.length) return true
    const wanted = Math.max(size, this.bytes.length * 2, MIN_BYTES)
    const doubled = wanted > GROWN_BYTES ? Math.max(wanted, this.#streamingBytes()) : wanted
    const larger = Buffer.allocUnsafeSlow(Math.max(size, Math.min(doubled, this.maxBytes)))
    larger.set(this.bytes.subarray(0, used))
    this.bytes = larger
    return true
  }

  /**
   * Returns the final size of a streaming buffer. Growing straight to that size avoids repeatedly
   * copying a large window, and memory that has not been written costs nothing.
   */
  #streamingBytes(): number {
    return this.isStreaming ? 2 * this.window + STREAMING_EXTRA_BYTES : 0
  }

  /**
   * Like `reserve`, but reserves less if `size` exceeds the limit. Returns the end of the reserved
   * room.
   */
  reserveUpTo(size: number, used: number): number {
    const end = Math.min(size, this.maxBytes - this.dropped)
    this.reserve(end, used)
    return end
  }
}

/** Runs a decoder to completion, and returns its output or an error name. */
export function decodeAll(decoding: Decoding, scratch: Scratch): Uint8Array | CodecFault {
  for (let end = 0; ;) {
    const step = decoding.next(0)
    if (step.done === true) return step.value ?? scratch.bytes.subarray(0, end)
    end = step.value
  }
}
