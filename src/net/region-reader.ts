// Reads a file region for one socket in the background, piece by piece and in order, so that a page
// cache miss blocks a worker thread instead of the event loop. The reader owns a piece's buffer
// until the piece is taken, and reads at most one piece ahead.
import { assert } from '../../base/assert.ts'
import type { BufferPool } from './buffer-pool.ts'
import type { ReadableRegion } from './network.ts'
import type { ReadPace } from './read-pace.ts'

const PIECE_BYTES = 256 * 1024
/**
 * For regions that may be truncated, and so cannot use zero-copy. Only the few followers read
 * them, so larger pieces cost little memory, and save three of four switches to a worker thread.
 */
const UNREPLICATED_PIECE_BYTES = 1024 * 1024

export interface RegionPiece {
  /** The caller that takes the piece must return this buffer to the pool. */
  readonly buffer: Buffer
  readonly length: number
}

export interface RegionReaderOptions {
  readonly region: ReadableRegion
  /** The first byte to read. */
  readonly from: number
  readonly pool: BufferPool
  /** Receives the duration of each read, measured with `monotonic`. */
  readonly pace: ReadPace
  readonly monotonic: () => number
  /** Called when a piece is ready or a read has failed, never synchronously. */
  readonly ready: (error: Error | null) => void
}

export class RegionReader {
  readonly #options: RegionReaderOptions
  #state: 'idle' | 'reading' | 'read' | 'abandoned' = 'idle'
  #piece: RegionPiece | undefined
  #from: number
  #startedAt = 0
  /** Called when an abandoned read has finished. */
  #ended: () => void = () => undefined

  constructor(options: RegionReaderOptions) {
    this.#options = options
    this.#from = options.from
  }

  /**
   * Returns the next piece, or undefined if it is not ready. In that case a read is started if
   * necessary.
   */
  take(): RegionPiece | undefined {
    if (this.#state === 'idle') this.readAhead()
    if (this.#state !== 'read') return undefined
    const piece = this.#piece
    this.#piece = undefined
    this.#state = 'idle'
    return piece
  }

  /** Whether the next piece is ready to be taken. */
  isReady(): boolean {
    return this.#state === 'read'
  }

  /**
   * Starts reading the next piece, unless the region is finished or a piece is already ready or
   * being read.
   */
  readAhead(): void {
    const { region, pool, monotonic } = this.#options
    const maxBytes = region.descriptor < 0 ? UNREPLICATED_PIECE_BYTES : PIECE_BYTES
    const length = Math.min(maxBytes, region.byteLength - this.#from)
    if (this.#state !== 'idle' || length === 0) return
    const piece = { buffer: pool.take(length), length }
    this.#piece = piece
    this.#state = 'reading'
    const from = this.#from
    this.#from += length
    this.#startedAt = monotonic()
    region.readLater(piece.buffer, from, length, (error) => this.#done(piece, error))
  }

  /** Stops reading. Calls the callback, possibly synchronously, when the region can be released. */
  abandon(ended: () => void): void {
    const isReading = this.#state === 'reading'
    assert(this.#state !== 'abandoned', 'a region reader must be abandoned only once')
    if (this.#state === 'read') this.#options.pool.release(this.#piece!.buffer)
    this.#piece = undefined
    this.#state = 'abandoned'
    if (isReading) this.#ended = ended
    else ended()
  }

  #done(piece: RegionPiece, error: Error | null): void {
    const { pool, pace, monotonic, ready } = this.#options
    pace.recordAsyncRead(monotonic() - this.#startedAt)
    if (this.#state === 'abandoned' || error !== null) {
      this.#piece = undefined
      pool.release(piece.buffer)
      const wasAbandoned = this.#state === 'abandoned'
      this.#state = 'abandoned'
      if (wasAbandoned) this.#ended()
      else ready(error)
      return
    }
    this.#state = 'read'
    ready(null)
  }
}
