// The fields of a serialized Protobuf message, as far as they can be read without its schema.
import type { ByteReader } from '../bytes.ts'
import { MAX_NESTING } from '../errors.ts'
import type { LinkedField } from './link.ts'

export const VARINT = 0
export const FIXED64 = 1
export const LENGTH = 2
export const GROUP = 3
export const GROUP_END = 4
export const FIXED32 = 5

/** Returns the wire type of one value of the field, if it is not packed. */
export function wireTypeOf({ type, isGroup }: LinkedField): number {
  if (typeof type !== 'string') return type.kind === 'enum' ? VARINT : isGroup ? GROUP : LENGTH
  if (type === 'string' || type === 'bytes') return LENGTH
  if (type === 'float' || type.endsWith('fixed32')) return FIXED32
  return type === 'double' || type.endsWith('fixed64') ? FIXED64 : VARINT
}

/** A repeated field can also be packed. */
export function acceptsWire(field: LinkedField, wire: number): boolean {
  return wire === wireTypeOf(field) || (field.isRepeated && wire === LENGTH)
}

export function isVarint32(type: unknown): type is 'int32' | 'uint32' | 'sint32' {
  return type === 'int32' || type === 'uint32' || type === 'sint32'
}

/** Returns the width and signedness of an integer type, such as `sfixed32`. */
export function integerRange(type: string): { bits: 32 | 64; isSigned: boolean } {
  return { bits: type.endsWith('32') ? 32 : 64, isSigned: type[0] !== 'u' && type[0] !== 'f' }
}

/** Steps through the fields of a message. The properties describe the field that was read last. */
export class FieldScanner {
  number = 0
  wire = 0
  /** The range of the content, without the tag, the length or the end of a group. */
  start = 0
  end = 0

  /** Throws InvalidRecord. */
  readTag(input: ByteReader): void {
    const tag = input.size()
    this.wire = tag & 7
    this.number = tag < 2 ** 31 ? tag >> 3 : Math.floor(tag / 8)
    if (this.number === 0)
      input.cursor.fail('is not valid Protobuf: it has a field with the number 0')
  }

  /** Advances to the next tag, and sets `start` and `end`. Throws InvalidRecord. */
  skipContent(input: ByteReader): void {
    this.#skipContent(input, this.wire, 0)
  }

  #skipContent(input: ByteReader, wire: number, depth: number): void {
    this.start = input.at
    if (wire === VARINT) input.varint32()
    else if (wire === LENGTH) this.start = input.skip(input.size())
    else if (wire === FIXED32 || wire === FIXED64) input.skip(wire === FIXED32 ? 4 : 8)
    else if (wire === GROUP && depth <= MAX_NESTING) return this.#skipGroup(input, depth)
    else input.cursor.fail('is not valid Protobuf')
    this.end = input.at
  }

  #skipGroup(input: ByteReader, depth: number): void {
    const start = input.at
    for (;;) {
      this.start = start
      this.end = input.at
      const wire = input.varint32() & 7
      if (wire === GROUP_END) return
      input.cursor.count()
      this.#skipContent(input, wire, depth + 1)
    }
  }
}
