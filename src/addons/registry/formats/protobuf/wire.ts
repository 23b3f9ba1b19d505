// The fields of a serialized Protobuf message, as far as they can be read without its schema.
import type { ByteReader, RecordCursor } from '../bytes.ts'
import { MAX_NESTING } from '../errors.ts'

export const [VARINT, FIXED64, LENGTH, GROUP, GROUP_END, FIXED32] = [0, 1, 2, 3, 4, 5]

/** Returns the next field's number, wire type and content. Throws InvalidRecord. */
export function readField(
  reader: ByteReader,
  cursor: RecordCursor,
): { number: number; wire: number; bytes: Buffer } {
  const tag = Number(reader.varint())
  const [number, wire] = [Math.floor(tag / 8), tag % 8]
  if (number === 0) cursor.fail('is not valid Protobuf: it has a field with the number 0')
  return { number, wire, bytes: readContent(reader, cursor, wire, 0) }
}

function readContent(
  reader: ByteReader,
  cursor: RecordCursor,
  wire: number,
  depth: number,
): Buffer {
  const start = reader.at
  if (wire === LENGTH) return reader.take(Number(reader.varint()))
  if (wire === FIXED32 || wire === FIXED64) return reader.take(wire === FIXED32 ? 4 : 8)
  if (wire === VARINT) {
    reader.varint()
    return reader.bytes.subarray(start, reader.at)
  }
  if (wire !== GROUP || depth > MAX_NESTING) cursor.fail('is not valid Protobuf')
  for (;;) {
    const end = reader.at
    const inner = Number(reader.varint() & 7n)
    if (inner === GROUP_END) return reader.bytes.subarray(start, end)
    cursor.count()
    readContent(reader, cursor, inner, depth + 1)
  }
}
