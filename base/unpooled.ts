// Copies bytes that are kept for a long time. A view keeps its whole buffer in memory, and so does
// a small copy from `Buffer.from`, which is a view of a 64 KiB block of Node's shared pool.

/** Returns the bytes, or a string as UTF-8, in a buffer that has its own memory. */
export function copyUnpooled(source: Uint8Array | string): Buffer {
  const isText = typeof source === 'string'
  const copy = Buffer.allocUnsafeSlow(isText ? Buffer.byteLength(source) : source.length)
  if (isText) copy.write(source)
  else copy.set(source)
  return copy
}
