// Compresses data chunk by chunk into a single stream that any decoder for the codec can read,
// without keeping a large input in memory. Chunks are normally compressed independently. However,
// gzip uses the previous chunk as its dictionary, and zstd may buffer up to NATIVE_ZSTD_BYTES to
// compress the whole input at once.
import { assert } from '../../../base/assert.ts'
import { zlib } from '../native.ts'
import { DEFLATE_WINDOW_BYTES } from './inflate.ts'
import { lz4Compress } from './lz4.ts'
import { snappyCompress } from './snappy.ts'
import { zstdEncodeBlocks } from './zstd-encode.ts'
import { zstdCompress } from './zstd.ts'

/**
 * The target chunk size. Smaller chunks compress poorly, and larger ones block the event loop for
 * too long.
 */
export const CHUNK_BYTES = 256 * 1024
/**
 * The maximum input that is buffered for node:zlib's zstd encoder, which compresses better than
 * ours but needs the whole input at once.
 */
const NATIVE_ZSTD_BYTES = 8 * 1024 * 1024

export interface ChunkEncoder {
  /** Adds a chunk. The caller may reuse its buffer after the call. */
  add(chunk: Uint8Array): void
  end(): Uint8Array
}

export function createChunkEncoder(codec: number, level?: number): ChunkEncoder {
  switch (codec) {
    case 0:
      return independentBlockEncoder({
        pack: (chunk) => Buffer.from(chunk),
        front: 0,
        back: 0,
        last: EMPTY,
      })
    case 1:
      return new GzipChunkEncoder(level)
    case 2:
      return independentBlockEncoder({
        pack: snappyCompress,
        front: XERIAL_HEADER_BYTES,
        back: 0,
        last: EMPTY,
      })
    case 3:
      return independentBlockEncoder({
        pack: lz4Compress,
        front: LZ4_HEADER_BYTES,
        back: 4,
        last: LZ4_END,
      })
    default:
      assert(codec === 4, `unknown compression codec ${codec}`)
      return new ZstdChunkEncoder(level)
  }
}

const EMPTY = Buffer.alloc(0)
const XERIAL_HEADER_BYTES = 16
const LZ4_HEADER_BYTES = 7
const LZ4_END = Buffer.alloc(4)

/**
 * Creates an encoder for a codec with independent blocks. It compresses each chunk as its own
 * stream, and joins the blocks under a single header.
 */
function independentBlockEncoder(form: {
  readonly pack: (chunk: Uint8Array) => Uint8Array
  readonly front: number
  readonly back: number
  readonly last: Buffer
}): ChunkEncoder {
  const { pack, front, back, last } = form
  const parts = [Buffer.from(pack(EMPTY).subarray(0, front))]
  return {
    add(chunk) {
      const packed = pack(chunk)
      parts.push(Buffer.from(packed.subarray(front, packed.length - back)))
    },
    end: () => Buffer.concat([...parts, last]),
  }
}

// The gzip magic, the deflate method, no flags, no timestamp and an unknown operating system.
const GZIP_HEADER = Buffer.from([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff])

class GzipChunkEncoder implements ChunkEncoder {
  readonly #parts: Uint8Array[] = [GZIP_HEADER]
  readonly #level: number
  #before: Uint8Array = EMPTY
  #checksum = 0
  #size = 0

  constructor(level?: number) {
    this.#level = level ?? zlib().constants.Z_DEFAULT_COMPRESSION
  }

  add(chunk: Uint8Array): void {
    // A sync flush ends on a byte boundary and leaves the stream open.
    this.#deflate(chunk, zlib().constants.Z_SYNC_FLUSH)
    this.#checksum = zlib().crc32(chunk, this.#checksum)
    this.#size += chunk.length
    this.#before = Buffer.from(chunk.subarray(-DEFLATE_WINDOW_BYTES))
  }

  end(): Uint8Array {
    this.#deflate(EMPTY, zlib().constants.Z_FINISH)
    const trailer = Buffer.alloc(8)
    trailer.writeUInt32LE(this.#checksum, 0)
    trailer.writeUInt32LE(this.#size >>> 0, 4)
    return Buffer.concat([...this.#parts, trailer])
  }

  #deflate(chunk: Uint8Array, finishFlush: number): void {
    const dictionary = this.#before.length === 0 ? undefined : this.#before
    const options = { level: this.#level, finishFlush, ...(dictionary && { dictionary }) }
    this.#parts.push(zlib().deflateRawSync(chunk, options))
  }
}

/**
 * A frame header with no content size and a 1 MB window (RFC 8878, 3.1.1.1), which is the encoder's
 * maximum match distance.
 */
const ZSTD_HEADER = Buffer.from([0x28, 0xb5, 0x2f, 0xfd, 0, 10 << 3])
/** An empty raw block that is marked as the last block. */
const ZSTD_END = Buffer.from([1, 0, 0])

class ZstdChunkEncoder implements ChunkEncoder {
  readonly #level: number | undefined
  /** Input buffered for the zstd in node:zlib. Undefined if it has grown too large. */
  #buffered: Buffer[] | undefined = []
  #bufferedBytes = 0
  readonly #parts: Uint8Array[] = [ZSTD_HEADER]

  constructor(level?: number) {
    this.#level = level
  }

  add(chunk: Uint8Array): void {
    if (this.#buffered === undefined) return this.#encode(chunk)
    this.#buffered.push(Buffer.from(chunk))
    this.#bufferedBytes += chunk.length
    if (this.#bufferedBytes <= NATIVE_ZSTD_BYTES) return
    const kept = this.#buffered
    this.#buffered = undefined
    for (const one of kept) this.#encode(one)
  }

  end(): Uint8Array {
    if (this.#buffered !== undefined)
      return zstdCompress(Buffer.concat(this.#buffered), this.#level)
    return Buffer.concat([...this.#parts, ZSTD_END])
  }

  #encode(chunk: Uint8Array): void {
    if (chunk.length > 0) this.#parts.push(zstdEncodeBlocks(chunk))
  }
}
