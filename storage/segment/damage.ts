// Classifies invalid bytes in a log file, without changing anything. Preallocated zeros and a write
// that a crash tore are safe to truncate. Anything else is corruption, which only `repair` may
// truncate. Apache Kafka truncates corruption too, and loses all records after it.
import {
  checkBatch,
  LOG_OVERHEAD,
  MAGIC_AT,
  MAGIC_V2,
  RECORD_BATCH_OVERHEAD,
} from '../../protocol/records/batch.ts'
import { int32At, int64At } from '../../protocol/records/int.ts'
import { type ByteRange, isZeroTail, readFully } from './batch-scan.ts'
import type { FileHandle } from '../fs/fs.ts'
import { MAX_RELATIVE_OFFSET } from './offset-index.ts'

const WINDOW_BYTES = 1024 * 1024
/** A power loss leaves unwritten ranges inside a file as zeros, at least one sector long. */
const SECTOR_BYTES = 512
/** This many zeros at the end of a file count as unwritten. A valid record may end with fewer. */
const TORN_BYTES = 16

/**
 * The kinds of invalid bytes:
 * - padding: preallocated zeros. No record is missing.
 * - torn: an incomplete last write, or a range that a power loss dropped before it was synced.
 * - inside: corruption of records that were synced or that are followed by valid ones.
 */
export type DamageKind = 'padding' | 'torn' | 'inside'

export interface DamageContext {
  /** The offset after the last valid batch. */
  readonly end: number
  /** The recovery point, or undefined if it is unknown. */
  readonly flushed: number | undefined
  /** The base offset of the next non-empty segment, or undefined if there is none. */
  readonly nextBase: number | undefined
}

/** Classifies `range`, which runs from the first invalid byte to the end of the file. */
export function classifyDamage(
  file: FileHandle,
  range: ByteRange,
  context: DamageContext,
): DamageKind {
  const { end, flushed, nextBase } = context
  const isFlushed = flushed !== undefined && end < flushed
  // Check only the start and end of the range, because preallocated space can be a gigabyte long.
  // Any data in the middle was never synced, so it may be truncated as well.
  const isLast = nextBase === undefined && flushed !== undefined && !isFlushed
  if (isLast && isZeroTail(file, range)) return 'padding'
  const zeros = zeroRuns(file, range)
  const isPadding = zeros.trailing === range.to - range.from
  if (isPadding && (nextBase === undefined ? !isFlushed : nextBase === end)) return 'padding'
  // An intact batch here has unexpected offsets, so its header or the previous one is corrupt.
  if (isFlushed || startsWithValidBatch(file, range)) return 'inside'
  const sound = findNextValidBatch(file, range, end)
  if (sound === undefined && nextBase === undefined) return 'torn'
  if (flushed === undefined) return 'inside'
  if (sound !== undefined) {
    const { longest } = zeroRuns(file, { from: range.from, to: sound })
    return longest >= SECTOR_BYTES ? 'torn' : 'inside'
  }
  const isTorn = zeros.longest >= SECTOR_BYTES || zeros.trailing >= TORN_BYTES
  return isTorn || isIncomplete(file, range) ? 'torn' : 'inside'
}

/** Whether the header at `from` is incomplete or declares more bytes than the file has. */
function isIncomplete(file: FileHandle, { from, to }: ByteRange): boolean {
  if (to - from < RECORD_BATCH_OVERHEAD) return true
  const head = Buffer.alloc(RECORD_BATCH_OVERHEAD)
  readFully(file, head, head.length, from)
  return head[MAGIC_AT] === MAGIC_V2 && int32At(head, 8) + LOG_OVERHEAD > to - from
}

/** Searches the range byte by byte for the next valid batch with a base offset above `offset`. */
function findNextValidBatch(
  file: FileHandle,
  range: ByteRange,
  offset: number,
): number | undefined {
  const window = Buffer.allocUnsafe(Math.min(WINDOW_BYTES, range.to - range.from))
  let start = range.from + 1
  while (range.to - start >= RECORD_BATCH_OVERHEAD) {
    const bytes = readFully(file, window, Math.min(window.length, range.to - start), start)
    const last = bytes - RECORD_BATCH_OVERHEAD
    for (let at = 0; at <= last; at++) {
      if (window[at + MAGIC_AT] !== MAGIC_V2 || window[at] !== 0) continue
      const base = int64At(window, at)
      if (base <= offset || base - offset > MAX_RELATIVE_OFFSET) continue
      const size = int32At(window, at + 8) + LOG_OVERHEAD
      if (size < RECORD_BATCH_OVERHEAD || size > range.to - start - at) continue
      if (isValidBatch(file, start + at, size)) return start + at
    }
    if (last < 0) return undefined
    start += last + 1
  }
  return undefined
}

function startsWithValidBatch(file: FileHandle, { from, to }: ByteRange): boolean {
  const head = Buffer.alloc(LOG_OVERHEAD)
  if (readFully(file, head, head.length, from) < head.length) return false
  const size = int32At(head, 8) + LOG_OVERHEAD
  return size >= RECORD_BATCH_OVERHEAD && size <= to - from && isValidBatch(file, from, size)
}

function isValidBatch(file: FileHandle, position: number, size: number): boolean {
  const batch = Buffer.allocUnsafe(size)
  return readFully(file, batch, size, position) === size && checkBatch(batch, 0, size) === undefined
}

function zeroRuns(
  file: FileHandle,
  { from, to }: ByteRange,
): { longest: number; trailing: number } {
  const window = Buffer.allocUnsafe(Math.min(WINDOW_BYTES, Math.max(1, to - from)))
  let longest = 0
  let run = 0
  for (let position = from; position < to;) {
    const bytes = readFully(file, window, Math.min(window.length, to - position), position)
    if (bytes === 0) break
    for (let i = 0; i < bytes; i++) {
      run = window[i] === 0 ? run + 1 : 0
      if (run > longest) longest = run
    }
    position += bytes
  }
  return { longest, trailing: run }
}
