// A binary string holds bytes as a string with one character per byte (Latin-1). For short keys and
// values it is much cheaper than a Uint8Array: it needs a fraction of the memory, it can be a Map
// key, and ASCII text already is its own UTF-8 encoding. Binary strings sort like their bytes.

/** Bytes, as an array or as a binary string. In both forms, `length` is the number of bytes. */
export type Binary = Uint8Array | string

/** Up to this length, a loop is faster than a call to Node's native code. */
const MAX_LOOPED_WRITE = 24
/** The same limit for copying from an array, whose bytes are faster to read than characters. */
export const MAX_LOOPED_COPY = 32
/** The global `Buffer` is a getter, and calling it for each record is measurably slow. */
const BufferClass = Buffer
const chars = String.fromCharCode

/** Returns bytes[start, end) as a binary string. */
export function binaryString(bytes: Uint8Array, start = 0, end = bytes.length): string {
  if (end - start <= MAX_SHORT_STRING) return shortString(bytes, start, end - start)
  return asBuffer(bytes).toString('latin1', start, end)
}

/** Up to this length, `binaryString` does not call Node's native code. */
export const MAX_SHORT_STRING = 16

/**
 * Creates a string with a single call that has a fixed number of arguments. This is about three
 * times as fast as `apply`, and five times as fast as `Buffer.toString`.
 */
function shortString(bytes: Uint8Array, start: number, length: number): string {
  if (length <= 0) return ''
  const a = bytes[start]!
  if (length === 1) return chars(a)
  const b = bytes[start + 1]!
  if (length === 2) return chars(a, b)
  const c = bytes[start + 2]!
  if (length === 3) return chars(a, b, c)
  const d = bytes[start + 3]!
  if (length === 4) return chars(a, b, c, d)
  const e = bytes[start + 4]!
  if (length === 5) return chars(a, b, c, d, e)
  const f = bytes[start + 5]!
  if (length === 6) return chars(a, b, c, d, e, f)
  const g = bytes[start + 6]!
  if (length === 7) return chars(a, b, c, d, e, f, g)
  const h = bytes[start + 7]!
  if (length === 8) return chars(a, b, c, d, e, f, g, h)
  const i = bytes[start + 8]!
  if (length === 9) return chars(a, b, c, d, e, f, g, h, i)
  const j = bytes[start + 9]!
  if (length === 10) return chars(a, b, c, d, e, f, g, h, i, j)
  const k = bytes[start + 10]!
  if (length === 11) return chars(a, b, c, d, e, f, g, h, i, j, k)
  const l = bytes[start + 11]!
  if (length === 12) return chars(a, b, c, d, e, f, g, h, i, j, k, l)
  const m = bytes[start + 12]!
  if (length === 13) return chars(a, b, c, d, e, f, g, h, i, j, k, l, m)
  const n = bytes[start + 13]!
  if (length === 14) return chars(a, b, c, d, e, f, g, h, i, j, k, l, m, n)
  const o = bytes[start + 14]!
  if (length === 15) return chars(a, b, c, d, e, f, g, h, i, j, k, l, m, n, o)
  const p = bytes[start + 15]!
  return chars(a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p)
}

/** Returns the bytes as an array. A Uint8Array is returned without copying. */
export function bytesOf(binary: Binary): Uint8Array {
  if (typeof binary !== 'string') return binary
  const bytes = BufferClass.allocUnsafe(binary.length)
  putBinary(bytes, 0, binary)
  return bytes
}

/** Writes the bytes and returns the position after them. The caller must check bounds. */
export function putBinary(to: Buffer, at: number, binary: Binary): number {
  const { length } = binary
  if (typeof binary !== 'string') {
    if (length > MAX_LOOPED_COPY) to.set(binary, at)
    else for (let i = 0; i < length; i++) to[at + i] = binary[i]!
  } else if (length > MAX_LOOPED_WRITE) to.write(binary, at, length, 'latin1')
  else for (let i = 0; i < length; i++) to[at + i] = binary.charCodeAt(i)
  return at + length
}

/** Returns a Buffer that shares its memory with `bytes`. */
export function asBuffer(bytes: Uint8Array): Buffer {
  if (bytes instanceof BufferClass) return bytes
  return BufferClass.from(bytes.buffer, bytes.byteOffset, bytes.length)
}
