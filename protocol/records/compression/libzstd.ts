// Calls the reference zstd decoder, which the zstddec package has compiled to WebAssembly.
import { type CodecFault, MAX_IDLE } from './decoding.ts'
import { type Functions, instantiate, type Memory } from './wasm.ts'

/** The maximum size of a block, before and after decompression. */
export const ZSTD_BLOCK_BYTES = 128 * 1024
/** A ZSTD_inBuffer and a ZSTD_outBuffer, each with an address, a size and a position. */
const FIELDS = 6
/** The room for the input and for the output: one block and its header. */
const ROOM_BYTES = ZSTD_BLOCK_BYTES + 8
/** The negated ZSTD_error_memory_allocation of zstd_errors.h. */
const OUT_OF_MEMORY = -64

const idle: Libzstd[] = []

export class Libzstd {
  /** Reading `memory.buffer` after every block would be a call into the runtime. */
  #isHeapStale = false
  readonly #wasm = instantiate('zstd', () => ({
    emscripten_notify_memory_growth: () => void (this.#isHeapStale = true),
  })) as Functions<'malloc' | `ZSTD_${'createDCtx' | 'freeDCtx' | 'decompressStream'}`> & {
    memory: Memory
  }
  readonly #address = this.#wasm.malloc(4 * FIELDS + 2 * ROOM_BYTES)
  #context = this.#wasm.ZSTD_createDCtx()
  #heap = new Uint8Array(this.#wasm.memory.buffer)
  #fields = new Int32Array(this.#heap.buffer, this.#address, FIELDS)
  readonly #initialBytes = this.#heap.length
  /** The last result: 0 between frames, negative after an error. */
  #status = 0

  static take(): Libzstd {
    return idle.pop() ?? new Libzstd()
  }

  /** Decodes a frame header or one block. The output is valid until the next call. */
  decode(bytes: Uint8Array): Uint8Array | CodecFault {
    const input = this.#address + 4 * FIELDS
    const output = input + ROOM_BYTES
    this.#heap.set(bytes, input)
    const fields = this.#fields
    fields[0] = input
    fields[1] = bytes.length
    fields[3] = output
    fields[4] = ROOM_BYTES
    fields[2] = fields[5] = 0
    // The polyfill throws if it cannot grow the memory.
    this.#status = OUT_OF_MEMORY
    this.#status = this.#wasm.ZSTD_decompressStream(
      this.#context,
      this.#address + 12,
      this.#address,
    )
    if (this.#isHeapStale) {
      this.#isHeapStale = false
      this.#heap = new Uint8Array(this.#wasm.memory.buffer)
      this.#fields = new Int32Array(this.#heap.buffer, this.#address, FIELDS)
    }
    if (this.#status >= 0) return this.#heap.subarray(output, output + this.#fields[5]!)
    return this.#status === OUT_OF_MEMORY ? 'UNKNOWN_SERVER_ERROR' : 'CORRUPT_MESSAGE'
  }

  /** Keeps the instance for reuse, unless it needed more memory, which it can never release. */
  release(): void {
    const hasGrown = this.#heap.length > this.#initialBytes || this.#status === OUT_OF_MEMORY
    if (hasGrown || idle.length >= MAX_IDLE) return
    if (this.#status !== 0) {
      this.#wasm.ZSTD_freeDCtx(this.#context)
      this.#context = this.#wasm.ZSTD_createDCtx()
      this.#status = 0
    }
    idle.push(this)
  }
}
