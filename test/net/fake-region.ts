// An in-memory ReadableRegion that counts its reads. Tests can delay its background reads and make
// reads fail.
import type { ReadableRegion } from '../../src/net/network.ts'

export class FakeRegion implements ReadableRegion {
  readonly kind = 'region'
  readonly byteLength: number
  readonly mayWait: boolean
  readonly descriptor = -1
  readonly position = 0
  /** The end position of the furthest read. */
  readsAhead = 0
  /** `later` counts background reads, and `now` counts synchronous reads. */
  later = 0
  now = 0
  /** If true, background reads wait in `held` until the test runs them. */
  holds = false
  readonly held: (() => void)[] = []
  readonly #bytes: Buffer
  readonly #failsAt: number

  constructor(bytes: Buffer, { mayWait = false, failsAt = Infinity } = {}) {
    this.#bytes = bytes
    this.byteLength = bytes.length
    this.mayWait = mayWait
    this.#failsAt = failsAt
  }

  readInto(buffer: Uint8Array, offset: number, from: number, length: number): void {
    this.now++
    this.#read(buffer, offset, from, length)
  }

  #read(buffer: Uint8Array, ...[offset, from, length]: [number, number, number]): void {
    if (from + length > this.#failsAt) throw new Error('EIO')
    this.readsAhead = Math.max(this.readsAhead, from + length)
    buffer.set(this.#bytes.subarray(from, from + length), offset)
  }

  readLater(
    buffer: Uint8Array,
    from: number,
    length: number,
    done: (error: Error | null) => void,
  ): void {
    this.later++
    const read = (): void => {
      try {
        this.#read(buffer, 0, from, length)
      } catch (error) {
        done(error as Error)
        return
      }
      done(null)
    }
    if (this.holds) this.held.push(read)
    else setImmediate(read)
  }
}
