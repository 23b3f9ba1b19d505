// The record bytes of a request that is served over several turns: its frame goes back to the
// connection when the handler returns, so what is still needed is copied out of it, all at once.
import { assert } from '../../../base/assert.ts'

/** The same view in the copy. */
export type Copied = (view: Buffer) => Buffer

/** Copies what all these views of one frame lie in. */
export function copyOf(views: Iterable<Buffer>): Copied {
  let frame: ArrayBufferLike | undefined
  let from = Infinity
  let to = 0
  for (const view of views) {
    assert(frame === undefined || frame === view.buffer, 'a request lies in one frame')
    frame = view.buffer
    from = Math.min(from, view.byteOffset)
    to = Math.max(to, view.byteOffset + view.byteLength)
  }
  if (frame === undefined) return (view) => view
  const copy = Buffer.from(new Uint8Array(frame, from, to - from))
  return ({ byteOffset, byteLength }) =>
    copy.subarray(byteOffset - from, byteOffset - from + byteLength)
}
