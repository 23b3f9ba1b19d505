// Copies the record bytes of a request that is processed over several ticks. The connection reuses
// the frame's memory when the handler returns, so the bytes that are still needed are copied out in
// one piece.
import { assert } from '../../../../base/assert.ts'

/** Maps a view of the original frame to the same bytes in the copy. */
export type ViewMapper = (view: Buffer) => Buffer

/**
 * Copies the range of one frame that covers all the given views. Returns a function that maps each
 * view to the same bytes in the copy.
 */
export function copyOf(views: Iterable<Buffer>): ViewMapper {
  let frame: ArrayBufferLike | undefined
  let from = Infinity
  let to = 0
  for (const view of views) {
    assert(
      frame === undefined || frame === view.buffer,
      'all records of a request must be in one frame',
    )
    frame = view.buffer
    from = Math.min(from, view.byteOffset)
    to = Math.max(to, view.byteOffset + view.byteLength)
  }
  if (frame === undefined) return (view) => view
  const copy = Buffer.from(new Uint8Array(frame, from, to - from))
  return ({ byteOffset, byteLength }) =>
    copy.subarray(byteOffset - from, byteOffset - from + byteLength)
}
