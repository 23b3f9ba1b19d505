// Caches the newest batches of all logs in memory. A batch is copied once into a block, from which
// it is written to its file and served to consumers at the end of the log. A large batch becomes
// its own block, in the buffer that it was received in. This file manages block sizes and eviction.
//
// Blocks are reference counted: the log holds one reference until eviction, and each read in flight
// holds one. At zero the buffer is reused, so a slice must not be used after its release.
import { binarySearch } from '../../base/arrays.ts'
import { assert } from '../../base/assert.ts'

/** Block sizes. The blocks of a log grow while it keeps filling them. */
const BLOCK_BYTES = [16 * 1024, 64 * 1024, 256 * 1024, 1024 * 1024] as const
/** The maximum bytes of free buffers that are pooled for each size while the cache is full. */
const MAX_FREE_BYTES = 4 * 1024 * 1024
const SCRATCH_BYTES = 64 * 1024

/** The log that a block belongs to. */
export interface BlockOwner {
  blockEvicted(block: TailBlock): void
}

export interface BlockLocation {
  readonly segmentBaseOffset: number
  readonly filePosition: number
  readonly firstOffset: number
}

/** A receive buffer that the log has taken ownership of, together with the batch in it. */
export interface KeptMemory {
  /** At least the size of the batch. */
  readonly byteLength: number
  /** Returns the buffer to its pool once nothing reads the batch any more. */
  release(): void
}

export class TailBlock {
  readonly owner: BlockOwner
  readonly buffer: Uint8Array
  /** The receive buffer that `buffer` is a view of, if the cache did not allocate it. */
  readonly kept: KeptMemory | undefined
  /** Bytes appended, and how many of them are in the file. */
  used = 0
  written = 0
  /** The segment of these batches, and the block's position in its file. */
  readonly segmentBaseOffset: number
  readonly filePosition: number
  /** The log end offset when the block was allocated. */
  readonly firstOffset: number
  /** The last offset of each batch, and its position in the block. */
  readonly lastOffsets: number[] = []
  readonly starts: number[] = []
  references = 1
  evicted = false

  constructor(owner: BlockOwner, buffer: Uint8Array, location: BlockLocation, kept?: KeptMemory) {
    this.owner = owner
    this.buffer = buffer
    this.kept = kept
    this.segmentBaseOffset = location.segmentBaseOffset
    this.filePosition = location.filePosition
    this.firstOffset = location.firstOffset
  }

  /** Bytes of memory that the block holds. */
  get memoryBytes(): number {
    return this.kept === undefined ? this.buffer.length : this.kept.byteLength
  }

  /** The offset after the last batch. */
  get nextOffset(): number {
    return (this.lastOffsets[this.lastOffsets.length - 1] ?? this.firstOffset - 1) + 1
  }

  /**
   * Returns the index of the first batch with a record at or after `offset`, or the batch count.
   */
  batchFor(offset: number): number {
    return binarySearch(this.lastOffsets.length, (i) => this.lastOffsets[i]! < offset)
  }

  /** Drops the batches at and after file position `position`. */
  truncateTo(position: number): void {
    const kept = Math.max(0, position - this.filePosition)
    while (this.starts.length > 0 && this.starts.at(-1)! >= kept) {
      this.starts.pop()
      this.lastOffsets.pop()
    }
    this.used = Math.min(this.used, kept)
    this.written = Math.min(this.written, kept)
  }
}

/** Memory for the newest batches, shared by the logs of a broker. */
export class TailCache {
  readonly budgetBytes: number
  /** Bytes of all blocks that are not evicted. */
  residentBytes = 0
  /**
   * Least recently used first. Blocks with unwritten bytes cannot be evicted. They leave this set
   * when an eviction reaches them, and return once they are written (`touch`).
   */
  readonly #blocks = new Set<TailBlock>()
  readonly #free = new Map<number, Uint8Array[]>()
  #scratch: Buffer | undefined

  constructor(budgetBytes: number) {
    this.budgetBytes = budgetBytes
  }

  /**
   * Allocates a block with room for `bytes`. Each block is larger than `previous`, until the
   * largest block size or a share of the budget is reached.
   */
  take(
    owner: BlockOwner,
    bytes: number,
    location: BlockLocation,
    previous: TailBlock | undefined,
  ): TailBlock {
    const size = blockBytesFor(bytes, previous, this.budgetBytes)
    const buffer = this.#free.get(size)?.pop() ?? Buffer.allocUnsafeSlow(size)
    return this.#add(new TailBlock(owner, buffer, location))
  }

  /** Wraps `batch` as a block in the buffer that it was received in. Nothing more fits into it. */
  keep(
    owner: BlockOwner,
    batch: Uint8Array,
    location: BlockLocation,
    memory: KeptMemory,
  ): TailBlock {
    return this.#add(new TailBlock(owner, batch, location, memory))
  }

  #add(block: TailBlock): TailBlock {
    this.#blocks.add(block)
    this.residentBytes += block.memoryBytes
    if (this.residentBytes > this.budgetBytes) this.#evictOthers(block)
    return block
  }

  /** Marks the block as recently used. Also call it after each write of the block. */
  touch(block: TailBlock): void {
    if (block.evicted) return
    this.#blocks.delete(block)
    this.#blocks.add(block)
  }

  retain(block: TailBlock): void {
    assert(block.references > 0, 'a block that is free cannot be retained')
    block.references++
  }

  release(block: TailBlock): void {
    assert(block.references > 0, 'a block is released once per reference')
    block.references--
    if (block.references > 0) return
    if (block.kept === undefined) this.#recycle(block.buffer)
    else block.kept.release()
  }

  /** Takes the block out of the cache. Reads in flight keep its buffer. */
  evict(block: TailBlock): void {
    if (block.evicted) return
    block.evicted = true
    this.#blocks.delete(block)
    this.residentBytes -= block.memoryBytes
    this.release(block)
  }

  /**
   * Returns a buffer of at least `bytes` bytes for file reads. Small requests share one buffer, so
   * its contents are valid only until the next call.
   */
  scratch(bytes: number): Buffer {
    if (bytes > SCRATCH_BYTES) return Buffer.allocUnsafe(bytes)
    this.#scratch ??= Buffer.allocUnsafeSlow(SCRATCH_BYTES)
    return this.#scratch
  }

  #evictOthers(kept: TailBlock): void {
    for (const block of this.#blocks) {
      if (this.residentBytes <= this.budgetBytes) return
      if (block === kept) continue
      if (block.written < block.used) {
        this.#blocks.delete(block)
        continue
      }
      this.evict(block)
      block.owner.blockEvicted(block)
    }
  }

  #recycle(buffer: Uint8Array): void {
    if (!BLOCK_BYTES.some((size) => size === buffer.length)) return
    const free = this.#free.get(buffer.length)
    // The largest blocks of a deleted log may fill the unused budget, because allocating them
    // again would cause page faults and full garbage collections.
    const unused = buffer.length === BLOCK_BYTES.at(-1) ? this.budgetBytes - this.residentBytes : 0
    const room = Math.max(MAX_FREE_BYTES, unused)
    if (free === undefined) this.#free.set(buffer.length, [buffer])
    else if ((free.length + 1) * buffer.length <= room) free.push(buffer)
  }
}

/**
 * Picks the smallest block size that holds `bytes` and is larger than the previous block. Blocks
 * stop growing at the largest size, or once they exceed a quarter of the budget. A batch that fits
 * no size gets a block of its own size.
 */
function blockBytesFor(bytes: number, previous: TailBlock | undefined, budget: number): number {
  const last = previous === undefined ? 0 : previous.buffer.length
  for (const size of BLOCK_BYTES) {
    const isLargest = size === BLOCK_BYTES[BLOCK_BYTES.length - 1] || size * 4 > budget
    if (size >= bytes && (size > last || isLargest)) return size
  }
  return bytes
}
