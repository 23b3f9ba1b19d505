// Compresses to one zstd frame with node:zlib, either at once or in synchronous steps.
import type { ZstdCompress } from 'node:zlib'
import { assert } from '../../../base/assert.ts'
import { zlib } from '../native.ts'

const DEFAULT_LEVEL = 3
/** Levels above this one ask for a window of up to 128 MB if the input size is unknown. */
const MAX_ORDINARY_LEVEL = 19
/** 8 MB, which RFC 8878, 3.1.1.1.2, recommends as the limit for encoders. */
const MAX_WINDOW_LOG = 23
const OUTPUT_BYTES = 128 * 1024

/** Compresses to a frame that declares its content size. */
export function zstdCompress(bytes: Uint8Array, level = DEFAULT_LEVEL): Uint8Array {
  return zlib().zstdCompressSync(bytes, { params: paramsOf(level) })
}

/**
 * The private members through which `zstdCompressSync` drives a stream. The public API is either
 * asynchronous, or ends the frame with each call.
 */
interface SyncStream extends ZstdCompress {
  readonly _handle: {
    writeSync(
      flush: number,
      ...ranges: [Uint8Array, start: number, length: number, Buffer, start: number, length: number]
    ): void
  }
  /** The unused output space and the unread input after a call, in bytes. */
  readonly _writeState: Uint32Array
}

/** Compresses an input of unknown size. The garbage collector frees an abandoned stream. */
export class ZstdStream {
  readonly #stream: SyncStream
  readonly #output = Buffer.allocUnsafe(OUTPUT_BYTES)
  readonly #parts: Buffer[] = []

  constructor(level = DEFAULT_LEVEL) {
    const { constants, createZstdCompress } = zlib()
    const params = paramsOf(level)
    if (level > MAX_ORDINARY_LEVEL) params[constants.ZSTD_c_windowLog] = MAX_WINDOW_LOG
    this.#stream = createZstdCompress({ params }) as SyncStream
    // #write throws the error, which must not also become an uncaught exception.
    this.#stream.on('error', () => undefined)
  }

  /** Adds a chunk. The caller may reuse its buffer after the call. */
  add(chunk: Uint8Array): void {
    this.#write(chunk, zlib().constants.ZSTD_e_continue)
  }

  end(): Uint8Array {
    this.#write(Buffer.alloc(0), zlib().constants.ZSTD_e_end)
    this.#stream.close()
    return Buffer.concat(this.#parts)
  }

  #write(chunk: Uint8Array, flush: number): void {
    const { _handle: handle, _writeState: state } = this.#stream
    let unread = chunk.length
    let written: number
    do {
      state[0] = OUTPUT_BYTES + 1
      handle.writeSync(flush, chunk, chunk.length - unread, unread, this.#output, 0, OUTPUT_BYTES)
      if (this.#stream.errored) throw this.#stream.errored
      written = OUTPUT_BYTES - state[0]
      assert(written >= 0, 'node:zlib did not report the progress of a zstd write')
      unread = state[1]!
      this.#parts.push(Buffer.from(this.#output.subarray(0, written)))
    } while (unread > 0 || written === OUTPUT_BYTES)
  }
}

function paramsOf(level: number): Record<number, number> {
  const { ZSTD_c_compressionLevel: levelKey, ZSTD_c_targetLength: lengthKey } = zlib().constants
  // Node takes -1 for "not set". Negative levels differ only in their target length.
  return level === -1 ? { [levelKey]: -2, [lengthKey]: 1 } : { [levelKey]: level }
}
