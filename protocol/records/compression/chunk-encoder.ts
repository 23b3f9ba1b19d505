// Compresses data chunk by chunk into a single stream that any decoder for the codec can read,
// without keeping a large input in memory. Chunks are normally compressed independently. However,
// gzip uses the previous chunk as its dictionary, and zstd keeps one encoder for all chunks.
import { assert } from '../../../base/assert.ts'
import { zlib } from '../native.ts'
import { DEFLATE_WINDOW_BYTES } from './inflate.ts'
import { lz4Compress } from './lz4.ts'
import { snappyCompress } from './snappy.ts'
import { zstdCompress, ZstdStream } from './zstd-encode.ts'

/**
 * The target chunk size. Smaller chunks compress poorly, and larger ones block the event loop for
 * too long.
 */
export const CHUNK_BYTES = 256 * 1024
/**
 * zstd input up to this size is compressed in one call, so that the frame declares its content
 * size, from which clients allocate their buffer.
 */
const MAX_BUFFERED_ZSTD_BYTES = 8 * 1024 * 1024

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
 * Writes a single frame. With several, clients that call `zlib.zstdDecompressSync` would lose
 * records, because it ignores all but the first frame in Node 26.1, for example.
 */
class ZstdChunkEncoder implements ChunkEncoder {
  readonly #level: number | undefined
  #buffered: Buffer[] = []
  #bufferedBytes = 0
  #stream: ZstdStream | undefined

  constructor(level?: number) {
    this.#level = level
  }

  add(chunk: Uint8Array): void {
    if (this.#stream !== undefined) return this.#stream.add(chunk)
    this.#buffered.push(Buffer.from(chunk))
    this.#bufferedBytes += chunk.length
    if (this.#bufferedBytes <= MAX_BUFFERED_ZSTD_BYTES) return
    this.#stream = new ZstdStream(this.#level)
    for (const one of this.#buffered) this.#stream.add(one)
    this.#buffered = []
  }

  end(): Uint8Array {
    return this.#stream?.end() ?? zstdCompress(Buffer.concat(this.#buffered), this.#level)
  }
}
