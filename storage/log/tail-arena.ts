// Keeps the newest batches of one log in blocks of the tail cache, oldest first. The last blocks
// may hold batches that are not written yet. A block in the middle may have been evicted, so
// readers must check that each block continues the previous one.
import { assert } from '../../base/assert.ts'
import type { BatchView } from '../../protocol/records/batch.ts'
import type {
  BlockOwner,
  BlockLocation,
  KeptMemory,
  TailBlock,
  TailCache,
} from '../segment/tail-cache.ts'

/** The segment that will hold a batch. Its size does not include the batch yet. */
interface Destination {
  readonly baseOffset: number
  readonly size: number
}

export class TailArena implements BlockOwner {
  readonly #tail: TailCache
  readonly #blocks: TailBlock[] = []

  constructor(tail: TailCache) {
    this.#tail = tail
  }

  /** Copies the batch to the end of the last block, or into a new block. */
  append(batch: BatchView, bytes: number, segment: Destination, logEndOffset: number): void {
    let block = this.#blocks[this.#blocks.length - 1]
    if (
      block === undefined ||
      block.segmentBaseOffset !== segment.baseOffset ||
      block.filePosition + block.used !== segment.size ||
      block.nextOffset !== logEndOffset ||
      block.buffer.length - block.used < bytes
    ) {
      block = this.#tail.take(this, bytes, locationIn(segment, logEndOffset), block)
      this.#blocks.push(block)
    }
    const { buffer, start } = batch
    const isWhole = start === 0 && buffer.length === bytes
    block.buffer.set(isWhole ? buffer : buffer.subarray(start, start + bytes), block.used)
    block.starts.push(block.used)
    block.lastOffsets.push(batch.lastOffset)
    block.used += bytes
  }

  /** Like `append`, but leaves the batch in `memory` instead of copying it. */
  keep(batch: BatchView, memory: KeptMemory, segment: Destination, logEndOffset: number): void {
    const bytes = batch.buffer.subarray(batch.start, batch.end)
    const block = this.#tail.keep(this, bytes, locationIn(segment, logEndOffset), memory)
    this.#blocks.push(block)
    block.starts.push(0)
    block.lastOffsets.push(batch.lastOffset)
    block.used = bytes.length
  }

  /** Returns the index of the block that covers `offset`, or -1 if there is none. */
  find(offset: number): number {
    for (let i = this.#blocks.length - 1; i >= 0; i--) {
      const block = this.#blocks[i]!
      if (offset >= block.firstOffset) return offset < block.nextOffset ? i : -1
    }
    return -1
  }

  blockAt(index: number): TailBlock | undefined {
    return this.#blocks[index]
  }

  /** Index of the first block with unwritten batches, or the number of blocks. */
  firstPending(): number {
    let first = this.#blocks.length
    while (first > 0 && this.#blocks[first - 1]!.written < this.#blocks[first - 1]!.used) first--
    return first
  }

  /** Drops unwritten batches. */
  dropPending(): void {
    for (let last = this.#blocks.at(-1); last !== undefined; last = this.#blocks.at(-1)) {
      if (last.written === last.used) return
      if (last.written > 0) {
        last.truncateTo(last.filePosition + last.written)
        this.#tail.touch(last)
        return
      }
      this.#blocks.pop()
      this.#tail.evict(last)
    }
  }

  /**
   * Drops the blocks of a range of segments that a cleaned segment has replaced, because their file
   * positions are no longer valid.
   */
  dropSegments(firstBaseOffset: number, lastBaseOffset: number): void {
    const gone = this.#blocks.filter(
      ({ segmentBaseOffset: base }) => base >= firstBaseOffset && base <= lastBaseOffset,
    )
    for (const block of gone) {
      assert(block.written === block.used, 'a block with unwritten bytes is never dropped')
      this.#tail.evict(block)
      this.blockEvicted(block)
    }
  }

  /** Drops all blocks, after a truncation or at a close. Unwritten batches are lost. */
  clear(): void {
    for (const block of this.#blocks) this.#tail.evict(block)
    this.#blocks.length = 0
  }

  blockEvicted(block: TailBlock): void {
    const at = this.#blocks.indexOf(block)
    assert(at >= 0, 'an evicted block was in the arena')
    this.#blocks.splice(at, 1)
  }
}

function locationIn({ baseOffset, size }: Destination, firstOffset: number): BlockLocation {
  return { segmentBaseOffset: baseOffset, filePosition: size, firstOffset }
}
