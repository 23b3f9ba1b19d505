// Parses the ASN.1 in keystores: DER, plus the indefinite lengths and constructed strings of BER,
// which Windows writes.
import { StoreError } from './store-entries.ts'

const OBJECT_IDENTIFIER = 0x06
const CONSTRUCTED = 0x20
const MAX_DEPTH = 32

export interface Value {
  readonly tag: number
  /** The content, without tag and length. */
  readonly content: Buffer
  /** The children of a constructed value. */
  readonly parts: readonly Value[]
}

/** Parses the first value in `bytes`. Throws StoreError. */
export function parseValue(bytes: Buffer): Value {
  return valueAt(bytes, 0, 0).value
}

function valueAt(bytes: Buffer, at: number, depth: number): { value: Value; end: number } {
  const tag = bytes[at]
  const first = bytes[at + 1]
  if (tag === undefined || first === undefined || depth > MAX_DEPTH) throw truncatedError()
  const lengthBytes = first > 0x80 ? first - 0x80 : 0
  const start = at + 2 + lengthBytes
  if (lengthBytes > 4 || start > bytes.length) throw truncatedError()
  const isOpen = first === 0x80
  const length = lengthBytes === 0 ? first : bytes.readUIntBE(at + 2, lengthBytes)
  const limit = isOpen ? bytes.length : start + length
  if (limit > bytes.length) throw truncatedError()
  const parts: Value[] = []
  let end = limit
  if ((tag & CONSTRUCTED) !== 0) {
    let next = start
    const isEnd = (position: number): boolean =>
      isOpen && bytes[position] === 0 && bytes[position + 1] === 0
    while (next < limit && !isEnd(next)) {
      const part = valueAt(bytes.subarray(0, limit), next, depth + 1)
      parts.push(part.value)
      next = part.end
    }
    if (isOpen) {
      if (next + 2 > limit) throw truncatedError()
      return { value: { tag, content: bytes.subarray(start, next), parts }, end: next + 2 }
    }
    end = next
  }
  return { value: { tag, content: bytes.subarray(start, end), parts }, end }
}

/** Returns one element of a sequence. Throws StoreError if it is missing. */
export function elementAt({ parts }: Value, index: number): Value {
  const found = parts[index]
  if (found === undefined) throw new StoreError('a required ASN.1 element is missing')
  return found
}

/** Returns the bytes of a primitive or constructed string. */
export function octets({ content, parts }: Value): Buffer {
  return parts.length === 0 ? content : Buffer.concat(parts.map(octets))
}

export function identifier({ tag, content }: Value): string {
  if (tag !== OBJECT_IDENTIFIER)
    throw new StoreError('an ASN.1 element is not the expected object identifier')
  const numbers: number[] = []
  let number = 0
  for (const byte of content) {
    number = number * 128 + (byte & 0x7f)
    if (byte >= 0x80) continue
    numbers.push(number)
    number = 0
  }
  const [first = 0, ...others] = numbers
  const root = Math.min(2, Math.floor(first / 40))
  return [root, first - 40 * root, ...others].join('.')
}

export function integer({ content }: Value): number {
  if (content.length === 0 || content.length > 6)
    throw new StoreError('an ASN.1 integer is empty or too large')
  return content.readUIntBE(0, content.length)
}

function truncatedError(): StoreError {
  return new StoreError('the data is truncated or corrupt')
}
