// The result of reading a log, as a list of parts instead of one buffer. The newest batches are
// views of memory blocks, and older ones are one region of a segment file. Reference counts keep
// the blocks alive until the bytes are sent, and a lease keeps the file readable.
import { int64At } from '../../protocol/records/int.ts'
import type { Part } from '../../protocol/wire/part.ts'
import type { FileLease } from '../segment/file-lease.ts'
import type { FileRegion } from '../segment/file-region.ts'
import type { Segment } from '../segment/segment.ts'
import type { SegmentList } from '../segment/segment-list.ts'
import type { TailArena } from './tail-arena.ts'
import type { TailBlock, TailCache } from '../segment/tail-cache.ts'

export interface ReadOptions {
  /** Returns the first batch whole, even if it is larger than maxBytes. */
  readonly minOneMessage?: boolean
  /** The exclusive end offset. Batches with a record at or above it are not returned. */
  readonly upTo?: number
  /**
   * True if no truncation can remove the records below `upTo`, so that their pages may be sent to a
   * socket without copying (default: false).
   */
  readonly isFinal?: boolean
}

/** Record batches read from a log. Call `release` exactly once. */
export interface LogSlice {
  readonly parts: readonly Part[]
  readonly byteLength: number
  /** Base offset of the first batch, or -1 if the slice is empty. */
  readonly firstOffset: number
  /**
   * True if the first batch is incomplete because it exceeds maxBytes. Never with minOneMessage.
   */
  readonly firstBatchCut: boolean
  /**
   * Returns the first offset after the whole batches, or -1 if it cannot be read. Only a slice of a
   * file has this method. If maxBytes has ended the slice, it reads a few batch headers.
   */
  endOffsetInFile?(): number
  /** Frees the parts, which are invalid afterwards. Call it when the bytes were sent. */
  release(): void
}

export const EMPTY_SLICE: LogSlice = {
  parts: [],
  byteLength: 0,
  firstOffset: -1,
  firstBatchCut: false,
  release: () => undefined,
}

interface Source {
  readonly tail: TailCache
  readonly arena: TailArena
  readonly segments: SegmentList
}

interface Span {
  readonly offset: number
  /** The exclusive end offset, at most writtenEndOffset. */
  readonly end: number
  readonly maxBytes: number
  readonly minOneMessage: boolean
  readonly isFinal: boolean
  readonly writtenEndOffset: number
}

export function readSlice(source: Source, span: Span): LogSlice {
  const block = source.arena.find(span.offset)
  return block >= 0 ? fromArena(source, span, block) : fromFile(source.segments, span)
}

function fromArena({ tail, arena }: Source, span: Span, index: number): LogSlice {
  let block = arena.blockAt(index)!
  const batch = block.batchFor(span.offset)
  let from = block.starts[batch]!
  const batchEnd = block.starts[batch + 1] ?? block.used
  const firstOffset = int64At(block.buffer, from)
  let left = span.minOneMessage ? Math.max(span.maxBytes, batchEnd - from) : span.maxBytes
  const firstBatchCut = left < batchEnd - from
  const slice = new ArenaSlice(tail, firstOffset, firstBatchCut)
  for (let i = index; ;) {
    const end = Math.min(from + left, endInBlock(block, span.end))
    if (end > from) slice.add(block, from, end)
    left -= end - from
    const next = arena.blockAt(++i)
    if (next === undefined || left <= 0 || end < block.used || !isContiguous(block, next)) break
    block = next
    from = 0
  }
  return slice
}

function endInBlock(block: TailBlock, end: number): number {
  if (end >= block.nextOffset) return block.written
  return Math.min(block.written, block.starts[block.batchFor(end)] ?? block.used)
}

function isContiguous(block: TailBlock, next: TailBlock): boolean {
  return (
    next.segmentBaseOffset === block.segmentBaseOffset &&
    next.filePosition === block.filePosition + block.used
  )
}

function fromFile(segments: SegmentList, span: Span): LogSlice {
  for (let i = segments.floor(span.offset); i < segments.length; i++) {
    const segment = segments.at(i)!
    const segmentEnd = segments.at(i + 1)?.baseOffset ?? span.writtenEndOffset
    const slice = regionSlice(segment, segmentEnd, span)
    if (slice !== undefined) return slice
  }
  return EMPTY_SLICE
}

/** Returns undefined if the segment has no batch at or after the offset. */
function regionSlice(segment: Segment, segmentEnd: number, span: Span): LogSlice | undefined {
  const first = { baseOffset: -1, lastOffset: -1, bytes: 0 }
  const position = segment.positionOf(span.offset, first)
  if (position >= segment.writtenSize) return undefined
  const { baseOffset, bytes, lastOffset } = first
  // The checksum does not cover the base offset. A damaged one would make the reader skip records.
  // Compaction leaves gaps too, but then the next batch starts above this one.
  const next = position + bytes
  const isAfterGap = baseOffset > span.offset && next < segment.writtenSize
  const limitOffset = isAfterGap
    ? Math.min(segment.batchAt(next).baseOffset, segmentEnd)
    : segmentEnd
  if (baseOffset < segment.baseOffset || lastOffset >= limitOffset) throw segment.damageAt(position)
  if (lastOffset >= span.end) return EMPTY_SLICE
  const maxLength = span.minOneMessage ? Math.max(span.maxBytes, bytes) : span.maxBytes
  const limit = span.end >= segmentEnd ? segment.writtenSize : segment.positionOf(span.end)
  const length = Math.min(limit - position, maxLength)
  if (length <= 0) return { ...EMPTY_SLICE, firstOffset: baseOffset, firstBatchCut: true }
  const leased = segment.region(position, length, span.isFinal)
  return new RegionSlice(leased, baseOffset, maxLength < bytes, () =>
    position + length === limit
      ? Math.min(span.end, segmentEnd)
      : segment.baseOffsetAround(position + length, position),
  )
}

class ArenaSlice implements LogSlice {
  readonly parts: Uint8Array[] = []
  byteLength = 0
  readonly firstOffset: number
  readonly firstBatchCut: boolean
  readonly #tail: TailCache
  #blocks: TailBlock[] = []

  constructor(tail: TailCache, firstOffset: number, firstBatchCut: boolean) {
    this.#tail = tail
    this.firstOffset = firstOffset
    this.firstBatchCut = firstBatchCut
  }

  add(block: TailBlock, from: number, end: number): void {
    this.#tail.retain(block)
    this.#tail.touch(block)
    this.#blocks.push(block)
    this.parts.push(block.buffer.subarray(from, end))
    this.byteLength += end - from
  }

  release(): void {
    for (const block of this.#blocks) this.#tail.release(block)
    this.#blocks = []
  }
}

class RegionSlice implements LogSlice {
  readonly parts: readonly FileRegion[]
  readonly byteLength: number
  readonly firstOffset: number
  readonly firstBatchCut: boolean
  readonly endOffsetInFile: () => number
  readonly #lease: FileLease

  constructor(
    { lease, region }: ReturnType<Segment['region']>,
    firstOffset: number,
    firstBatchCut: boolean,
    endOffset: () => number,
  ) {
    this.endOffsetInFile = endOffset
    this.#lease = lease
    this.parts = [region]
    this.byteLength = region.byteLength
    this.firstOffset = firstOffset
    this.firstBatchCut = firstBatchCut
  }

  release(): void {
    this.#lease.release()
  }
}
