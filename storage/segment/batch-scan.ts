// Scans the batches of a log file, either headers only or whole batches. A scan stops at the first
// bytes that are not a batch. The caller decides whether that is a torn tail or corruption.
import {
  BatchView,
  LOG_OVERHEAD,
  MAGIC_AT,
  MAGIC_V2,
  RECORD_BATCH_OVERHEAD,
} from '../../protocol/records/batch.ts'
import { crc32 } from '../../protocol/records/crc32.ts'
import { int32At, int64At } from '../../protocol/records/int.ts'
import type { FileHandle } from '../fs/fs.ts'

/** Enough bytes to cover a batch header and a transaction marker, the only record of its batch. */
const HEAD_BYTES = RECORD_BATCH_OVERHEAD + 48

const ZERO_WINDOW_BYTES = 64 * 1024

/** The smallest legacy message: offset, length, CRC, magic, attributes, null key and null value. */
const MIN_LEGACY_BYTES = 26
const LEGACY_CRC_AT = 12

export interface ByteRange {
  readonly from: number
  readonly to: number
}

/** Return false to stop at this batch. */
export type VisitBatch = (batch: BatchView, position: number) => boolean | void

/**
 * Visits the header of each batch in the range, plus the first 48 bytes of a control batch's
 * records. Returns the position where it stopped: `to`, a batch for which `visit` returned false,
 * or bytes that are not a batch.
 */
export function scanHeaders(
  file: FileHandle,
  { from, to }: ByteRange,
  window: Buffer,
  visit: VisitBatch,
): number {
  const view = new BatchView(window)
  let windowStart = from
  let windowBytes = 0
  let position = from
  while (position < to) {
    const wanted = Math.min(HEAD_BYTES, window.length, to - position)
    if (position + wanted > windowStart + windowBytes) {
      windowStart = position
      windowBytes = readFully(file, window, Math.min(window.length, to - position), position)
      if (windowBytes < wanted) return position
    }
    view.at(window, position - windowStart)
    const size = batchBytes(window, position - windowStart, to - position)
    if (size === 0 || visit(view, position) === false) return position
    position += size
  }
  return position
}

/** Like scanHeaders, but each batch is completely in memory while it is visited. */
export function scanBatches(
  file: FileHandle,
  { from, to }: ByteRange,
  window: Buffer,
  visit: VisitBatch,
): number {
  const view = new BatchView(window)
  let buffer = window
  let position = from
  while (position < to) {
    const read = readFully(file, buffer, Math.min(buffer.length, to - position), position)
    let at = 0
    for (;;) {
      const size = batchBytes(buffer, at, Math.min(to - position - at, read - at))
      if (size === 0) break
      if (visit(view.at(buffer, at), position + at) === false) return position + at
      at += size
    }
    if (at === 0) {
      const size = read < RECORD_BATCH_OVERHEAD ? 0 : batchBytes(buffer, 0, to - position)
      if (size <= buffer.length) return position
      buffer = Buffer.allocUnsafe(size)
    }
    position += at
  }
  return position
}

/**
 * Whether a complete message with magic 0 or 1 (before Kafka 0.11) starts at `from`. Such a log is
 * rejected, not truncated. Only the checksum distinguishes a message from a batch that a power loss
 * partly zeroed.
 */
export function isLegacyMessage(file: FileHandle, { from, to }: ByteRange): boolean {
  const head = Buffer.alloc(MAGIC_AT + 1)
  if (readFully(file, head, head.length, from) < head.length) return false
  const size = int32At(head, 8) + LOG_OVERHEAD
  if (head[MAGIC_AT]! >= MAGIC_V2 || size < MIN_LEGACY_BYTES || size > to - from) return false
  const message = Buffer.allocUnsafe(size)
  if (readFully(file, message, size, from) < size) return false
  // The legacy formats use CRC-32, not CRC-32C.
  return crc32(message, LEGACY_CRC_AT + 4, message.length) === message.readUInt32BE(LEGACY_CRC_AT)
}

/**
 * Whether the range is unused preallocated space. It can be a gigabyte long, so only its first and
 * last bytes are checked for zeros.
 */
export function isZeroTail(file: FileHandle, { from, to }: ByteRange): boolean {
  const window = Buffer.alloc(Math.min(ZERO_WINDOW_BYTES, to - from))
  for (const at of [from, to - window.length]) {
    const read = readFully(file, window, window.length, at)
    for (let i = 0; i < read; i++) if (window[i] !== 0) return false
  }
  return to > from
}

export function readFully(
  file: FileHandle,
  into: Buffer,
  length: number,
  position: number,
): number {
  let done = 0
  while (done < length) {
    const read = file.read(into, done, length - done, position + done)
    if (read === 0) break
    done += read
  }
  return done
}

/**
 * Returns the size of the batch at `at`, or 0 if its header is not a plausible magic 2 header or
 * the batch exceeds `limit` bytes.
 */
function batchBytes(buffer: Uint8Array, at: number, limit: number): number {
  if (limit < RECORD_BATCH_OVERHEAD || buffer[at + MAGIC_AT] !== MAGIC_V2) return 0
  const size = int32At(buffer, at + 8) + LOG_OVERHEAD
  if (size < RECORD_BATCH_OVERHEAD || size > limit) return 0
  return int64At(buffer, at) < 0 || int32At(buffer, at + 23) < 0 ? 0 : size
}
