// A binary string holds bytes as a string with one character per byte (Latin-1). For short keys and
// values it is much cheaper than a Uint8Array: it needs a fraction of the memory, it can be a Map
// key, and ASCII text already is its own UTF-8 encoding. Binary strings sort like their bytes.

/** Bytes, as an array or as a binary string. In both forms, `length` is the number of bytes. */
export type Binary = Uint8Array | string

/** Up to these lengths, a loop is faster than a call to Node's native code. */
const MAX_LOOPED_READ = 24
const MAX_LOOPED_WRITE = 32
/** A reused array of character codes for each length. */
const CODES = Array.from({ length: MAX_LOOPED_READ + 1 }, (_, length) =>
  Array<number>(length).fill(0),
)

/** Returns bytes[start, end) as a binary string. */
export function binaryString(bytes: Uint8Array, start = 0, end = bytes.length): string {
  if (end - start > MAX_LOOPED_READ) return asBuffer(bytes).toString('latin1', start, end)
  const codes = CODES[end - start]!
  for (let i = 0; i < codes.length; i++) codes[i] = bytes[start + i]!
  return String.fromCharCode.apply(null, codes)
}

/** Returns the bytes as an array. A Uint8Array is returned without copying. */
export function bytesOf(binary: Binary): Uint8Array {
  if (typeof binary !== 'string') return binary
  const bytes = Buffer.allocUnsafe(binary.length)
  putBinary(bytes, 0, binary)
  return bytes
}

/** Writes the bytes and returns the position after them. The caller must check bounds. */
export function putBinary(to: Buffer, at: number, binary: Binary): number {
  const { length } = binary
  if (typeof binary !== 'string') to.set(binary, at)
  else if (length > MAX_LOOPED_WRITE) to.write(binary, at, length, 'latin1')
  else for (let i = 0; i < length; i++) to[at + i] = binary.charCodeAt(i)
  return at + length
}

/** Returns a Buffer that shares its memory with `bytes`. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
}
