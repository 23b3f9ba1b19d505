// Synchronous compression and decompression of record batches, with a limit on the decompressed
// size. docs/decisions/0001-compression-and-checksum.md explains the choice of each implementation.
import { assert } from '../../../base/assert.ts'
import { gzipBlocks, gzipBound, gzipCompress, gzipDecompress } from './gzip.ts'
import { lz4Blocks, lz4Bound, lz4Compress, lz4Decompress } from './lz4.ts'
import { type CodecFault, type Decoding, Scratch } from './scratch.ts'
import { snappyBlocks, snappyBound, snappyCompress, snappyDecompress } from './snappy.ts'
import { ZstdDecoder, zstdBound, zstdCompress } from './zstd.ts'

/**
 * Compresses and decompresses with any of Kafka's codecs. Reuse one instance, because it keeps an
 * output buffer.
 */
export class Codecs {
  readonly #scratch = new Scratch()
  readonly #zstd = new ZstdDecoder()

  /**
   * Returns the decompressed bytes in a buffer that the next call may overwrite. For codec 0 it
   * returns `bytes` itself. It returns an error name instead of throwing: 'MESSAGE_TOO_LARGE' if
   * the output exceeds `maxBytes`, 'CORRUPT_MESSAGE' for invalid input, or
   * 'UNSUPPORTED_COMPRESSION_TYPE' for an unknown codec.
   */
  decompress(codec: number, bytes: Uint8Array, maxBytes: number): Uint8Array | CodecFault {
    this.#scratch.begin(maxBytes)
    const result = this.#decompress(codec, bytes, maxBytes)
    if (typeof result === 'string') this.#scratch.release()
    return result
  }

  /**
   * Returns the compressed bytes in a new buffer. Only gzip and zstd use `level`, each with its own
   * range and default.
   */
  compress(codec: number, bytes: Uint8Array, level?: number): Uint8Array {
    switch (codec) {
      case 0:
        return new Uint8Array(bytes)
      case 1:
        return gzipCompress(bytes, level)
      case 2:
        return snappyCompress(bytes)
      case 3:
        return lz4Compress(bytes)
      default:
        assert(codec === 4, `unknown compression codec ${codec}`)
        return zstdCompress(bytes, level)
    }
  }

  #decompress(codec: number, bytes: Uint8Array, maxBytes: number): Uint8Array | CodecFault {
    switch (codec) {
      case 0:
        return bytes
      case 1:
        return gzipDecompress(bytes, maxBytes)
      case 2:
        return snappyDecompress(bytes, this.#scratch)
      case 3:
        return lz4Decompress(bytes, this.#scratch)
      case 4:
        return this.#zstd.decompress(bytes, this.#scratch)
      default:
        return 'UNSUPPORTED_COMPRESSION_TYPE'
    }
  }
}

/**
 * Decompresses large inputs one block at a time. Output that the caller has consumed is dropped, so
 * the buffer holds little more than the codec's window. Each instance has its own buffer.
 */
export class StreamingDecoder {
  readonly #scratch = new Scratch(true)
  readonly #decoding: Decoding
  /** The position in `bytes` at which the output ends. */
  end = 0
  fault: CodecFault | undefined

  constructor(codec: number, bytes: Uint8Array, maxBytes: number) {
    this.#scratch.begin(maxBytes)
    this.#decoding = blocksOf(codec, bytes, this.#scratch)
  }

  /**
   * The output buffer. Output that the caller has not yet marked as used in a call to `next` is
   * never dropped from it.
   */
  get bytes(): Uint8Array {
    return this.#scratch.bytes
  }

  /** True after an lz4 frame with linked blocks, which Kafka's Java reader rejects. */
  get hasLinkedBlocks(): boolean {
    return this.#scratch.hasLinkedBlocks
  }

  /** Releases the decoder's memory. The output is invalid afterwards. */
  close(): void {
    this.#decoding.return(undefined)
    this.#scratch.release()
  }

  /**
   * Decodes one more block. Output before `used` may be dropped. Returns the number of bytes
   * dropped, by which all positions shift down. Returns -1 at the end of the input, or after an
   * error, which is stored in `fault`.
   */
  next(used: number): number {
    const scratch = this.#scratch
    const droppable = Math.min(used, this.end - scratch.window)
    // Dropping requires moving the remaining output, so do it only when the buffer is nearly full
    // and the gain is large.
    const { length } = scratch.bytes
    const isFull = length - this.end < MIN_DROP_BYTES && scratch.dropped + length < scratch.maxBytes
    const dropped = isFull && droppable >= Math.max(MIN_DROP_BYTES, scratch.window) ? droppable : 0
    if (dropped > 0) scratch.drop(dropped, this.end)
    const step = this.#decoding.next(dropped)
    if (step.done === true) {
      this.fault = step.value
      return -1
    }
    this.end = step.value
    return dropped
  }
}

const MIN_DROP_BYTES = 512 * 1024

function blocksOf(codec: number, bytes: Uint8Array, scratch: Scratch): Decoding {
  switch (codec) {
    case 0:
      return storedBytes(bytes, scratch)
    case 1:
      return gzipBlocks(bytes, scratch)
    case 2:
      return snappyBlocks(bytes, scratch)
    case 3:
      return lz4Blocks(bytes, scratch)
    default:
      assert(codec === 4, `unknown compression codec ${codec}`)
      return new ZstdDecoder().blocks(bytes, scratch)
  }
}

function* storedBytes(bytes: Uint8Array, scratch: Scratch): Decoding {
  let end = 0
  for (let at = 0; at < bytes.length; at += STORED_STEP_BYTES) {
    const step = bytes.subarray(at, at + STORED_STEP_BYTES)
    if (!scratch.reserve(end + step.length, end)) return 'MESSAGE_TOO_LARGE'
    scratch.bytes.set(step, end)
    end += step.length
    end -= yield end
  }
  return undefined
}

const STORED_STEP_BYTES = 128 * 1024

/**
 * Returns true if the input may decompress to more than `maxBytes`. It estimates the size from the
 * codec's headers, which is much cheaper than decompressing. Invalid input may be
 * underestimated.
 */
export function mayDecompressToMoreThan(
  codec: number,
  bytes: Uint8Array,
  maxBytes: number,
): boolean {
  switch (codec) {
    case 1:
      return gzipBound(bytes) > maxBytes
    case 2:
      return snappyBound(bytes, maxBytes) > maxBytes
    case 3:
      return lz4Bound(bytes) > maxBytes
    case 4:
      return zstdBound(bytes) > maxBytes
    default:
      return bytes.length > maxBytes
  }
}
