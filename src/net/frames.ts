// Splits the byte stream of one connection into length-prefixed frames. Each chunk from the socket
// is only borrowed, because the caller reuses its memory. A frame that is complete within a chunk
// is returned as a view of that chunk. Other frames are collected in a receive buffer that grows
// with the bytes actually received, so the announced length serves only as a limit. Bytes are never
// dropped or reordered.
import { assert } from '../../base/assert.ts'
import type { BufferPool } from './buffer-pool.ts'

const EMPTY = Buffer.alloc(0)
const PREFIX = 4
/**
 * Once a peer has sent a frame of some size, the next buffer is allocated at that size immediately,
 * up to this limit.
 */
const MAX_PREALLOCATED_BYTES = 2 * 1024 * 1024

export type SplitResult = 'frame' | 'more' | 'rejected'

export class FrameSplitter {
  /**
   * After next() returns 'frame', buffer[start..end) holds the frame without its length prefix. The
   * bytes stay valid until the next call of next(), offer() or keep().
   */
  buffer: Buffer = EMPTY
  start = 0
  end = 0
  /** Longer frames are rejected. */
  maxFrameBytes: number
  readonly #pool: BufferPool | null
  /** The borrowed chunk, and the position of its first unconsumed byte. */
  #chunk: Buffer = EMPTY
  #chunkFrom = 0
  /** A copy of the unconsumed bytes that arrived before the current chunk. */
  #held: Buffer | null = null
  #heldFrom = 0
  #heldTo = 0
  /** The size of the largest frame so far, up to MAX_PREALLOCATED_BYTES. */
  #largestFrameBytes = 0
  /** The end position of the frame that next() found, or -1 if there is none. */
  #foundEnd = -1

  /**
   * Without a pool, each receive buffer is allocated once at the announced length. That suits a
   * client, which trusts the broker and keeps the buffer with `transferBuffer`.
   */
  constructor(pool: BufferPool | null, maxFrameBytes: number) {
    this.#pool = pool
    this.maxFrameBytes = maxFrameBytes
  }

  /** Borrows a chunk. The caller must call keep() before it reuses the chunk. */
  offer(chunk: Buffer): void {
    assert(
      this.#chunkFrom === this.#chunk.length,
      'keep() must be called before the next chunk is offered',
    )
    this.#chunk = chunk
    this.#chunkFrom = 0
  }

  /**
   * Looks for the next complete frame, and finds the same one until consume() is called. Returns
   * 'rejected' if the length is negative or above the limit, and firstBytes() then shows what was
   * received.
   */
  next(): SplitResult {
    if (this.#foundEnd >= 0) return 'frame'
    if (this.#heldTo === this.#heldFrom) {
      this.#releaseHeld()
      return this.#nextInChunk()
    }
    return this.#nextInHeld()
  }

  /** Advances past the frame that next() found. Its bytes stay in place for the handler. */
  consume(): void {
    assert(this.#foundEnd >= 0, 'next() must find a frame before consume() is called')
    if (this.buffer === this.#held) this.#heldFrom = this.#foundEnd
    else this.#chunkFrom = this.#foundEnd
    this.#foundEnd = -1
  }

  /**
   * Transfers ownership of the receive buffer that contains `view`, a part of the last frame.
   * Returns undefined if the view is not in that buffer, if the buffer has unconsumed bytes, or if
   * the view is less than half of it.
   */
  transferBuffer(view: Uint8Array): Buffer | undefined {
    const held = this.#held
    if (held === null || held.buffer !== view.buffer || this.#heldFrom !== this.#heldTo) {
      return undefined
    }
    if (held.length > 2 * view.length) return undefined
    this.#held = null
    this.#heldFrom = this.#heldTo = 0
    return held
  }

  /** Copies the rest of the borrowed chunk, so that the caller can reuse it. */
  copyRemainder(): void {
    const left = this.#chunk.length - this.#chunkFrom
    if (left > 0) {
      // If these bytes start a frame and include its length, use that length to size the buffer.
      const isBeginning = this.#heldTo === this.#heldFrom && left >= PREFIX
      const length = isBeginning ? this.#chunk.readInt32BE(this.#chunkFrom) : 0
      this.#appendToHeld(left, PREFIX + length)
      this.#foundEnd = -1
    }
    this.#chunk = EMPTY
    this.#chunkFrom = 0
    if (this.#heldTo === this.#heldFrom) this.#releaseHeld()
  }

  /**
   * Returns the number of buffered bytes, which belong to incomplete frames or to requests that
   * have not started.
   */
  heldBytes(): number {
    return this.#heldTo - this.#heldFrom
  }

  /**
   * Returns up to 16 bytes from the start of the next frame, to identify the protocol of a rejected
   * peer.
   */
  firstBytes(): Buffer {
    const held = this.#held?.subarray(this.#heldFrom, this.#heldTo) ?? EMPTY
    return Buffer.concat(
      [held.subarray(0, 16), this.#chunk.subarray(this.#chunkFrom)],
      16,
    ).subarray(0, Math.min(16, held.length + this.#chunk.length - this.#chunkFrom))
  }

  /** Discards all buffered bytes and returns the memory to the pool. */
  drop(): void {
    this.#chunk = EMPTY
    this.#chunkFrom = 0
    this.#foundEnd = -1
    this.#releaseHeld()
  }

  #nextInChunk(): SplitResult {
    const left = this.#chunk.length - this.#chunkFrom
    if (left < PREFIX) return 'more'
    const length = this.#chunk.readInt32BE(this.#chunkFrom)
    if (length < 0 || length > this.maxFrameBytes) return 'rejected'
    if (left < PREFIX + length) return 'more'
    return this.#setFrame(this.#chunk, this.#chunkFrom, length)
  }

  #nextInHeld(): SplitResult {
    if (this.heldBytes() < PREFIX) this.#appendToHeld(PREFIX - this.heldBytes(), 0)
    if (this.heldBytes() < PREFIX) return 'more'
    const length = this.#held!.readInt32BE(this.#heldFrom)
    if (length < 0 || length > this.maxFrameBytes) return 'rejected'
    const frameSize = PREFIX + length
    if (this.heldBytes() < frameSize) this.#appendToHeld(frameSize - this.heldBytes(), frameSize)
    if (this.heldBytes() < frameSize) return 'more'
    return this.#setFrame(this.#held!, this.#heldFrom, length)
  }

  #setFrame(buffer: Buffer, from: number, length: number): SplitResult {
    const frameSize = PREFIX + length
    if (frameSize > this.#largestFrameBytes)
      this.#largestFrameBytes = Math.min(frameSize, MAX_PREALLOCATED_BYTES)
    this.buffer = buffer
    this.start = from + PREFIX
    this.end = this.start + length
    this.#foundEnd = this.end
    return 'frame'
  }

  /** Appends up to `wanted` bytes of the chunk to the receive buffer. */
  #appendToHeld(wanted: number, frameBytes: number): void {
    const count = Math.min(wanted, this.#chunk.length - this.#chunkFrom)
    if (count === 0) return
    const held = this.#makeRoom(count, frameBytes)
    this.#chunk.copy(held, this.#heldTo, this.#chunkFrom, this.#chunkFrom + count)
    this.#heldTo += count
    this.#chunkFrom += count
  }

  /**
   * Makes room for `count` more bytes. The capacity requested from the pool is at most twice the
   * bytes received so far, or the size of the peer's earlier frames. It never exceeds what the
   * frame needs, although the pool may round it up.
   */
  #makeRoom(count: number, frameBytes: number): Buffer {
    const held = this.#held
    const bytes = this.heldBytes()
    if (held !== null && this.#heldTo + count <= held.length) return held
    if (held !== null && bytes + count <= held.length) {
      held.copyWithin(0, this.#heldFrom, this.#heldTo)
      this.#heldFrom = 0
      this.#heldTo = bytes
      return held
    }
    const likely = Math.max(2 * bytes, this.#largestFrameBytes)
    const wanted = Math.min(likely, Math.max(frameBytes, bytes + count))
    const grown =
      this.#pool?.take(Math.max(bytes + count, wanted)) ??
      Buffer.allocUnsafeSlow(Math.max(bytes + count, frameBytes))
    if (held !== null) {
      held.copy(grown, 0, this.#heldFrom, this.#heldTo)
      this.#pool?.release(held)
    }
    this.#held = grown
    this.#heldFrom = 0
    this.#heldTo = bytes
    return grown
  }

  #releaseHeld(): void {
    if (this.#held !== null) this.#pool?.release(this.#held)
    this.#held = null
    this.#heldFrom = 0
    this.#heldTo = 0
  }
}

/**
 * Describes the protocol of a non-Kafka peer from its first bytes. Returns undefined if it is not
 * recognized.
 */
export function describeProtocol(firstBytes: Buffer): string | undefined {
  if (isTlsHello(firstBytes)) return 'a TLS client hello (this listener is plaintext)'
  const verb = /^(?:GET |HEAD |POST|PUT |DELE|OPTI|PATC|CONN|TRAC|PRI )/.exec(
    firstBytes.toString('latin1'),
  )
  return verb === null ? undefined : 'an HTTP request (this port speaks the Kafka protocol)'
}

export function isTlsHello(firstBytes: Buffer): boolean {
  return firstBytes.length >= 3 && firstBytes[0] === 0x16 && firstBytes[1] === 0x03
}
