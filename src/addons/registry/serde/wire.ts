// Reads and writes the schema ID in Confluent's wire format: a zero byte and a 4-byte ID before the
// payload. Newer serializers can instead use a record header, which holds either that prefix or the
// byte 1 and a 16-byte GUID.

/** A numeric schema ID, or a GUID. */
export type SchemaKey = number | string

export const SCHEMA_HEADERS = { key: '__key_schema_id', value: '__value_schema_id' } as const

/**
 * Returns the record's schema ID or GUID, or undefined if it has none. Unrelated binary data can
 * start with the same bytes.
 */
export function schemaKeyOf(bytes: Uint8Array, header?: Uint8Array | null): SchemaKey | undefined {
  const prefix = header ?? bytes
  if (prefix[0] === 0 && prefix.length >= 5) {
    const id = (prefix[1]! << 24) | (prefix[2]! << 16) | (prefix[3]! << 8) | prefix[4]!
    return id > 0 ? id : undefined
  }
  if (prefix === bytes || prefix[0] !== 1 || prefix.length < 17) return undefined
  const digits = Buffer.from(prefix.subarray(1, 17)).toString('hex')
  return digits.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}

/** Returns the value of the last schema ID header for the record's key or value. */
export function schemaHeader(
  headers: readonly { readonly key: string; readonly value: Uint8Array | null }[],
  of: 'key' | 'value',
): Uint8Array | undefined {
  // This runs several times per record, and findLast is slow even without elements.
  if (headers.length === 0) return undefined
  return headers.findLast(({ key }) => key === SCHEMA_HEADERS[of])?.value ?? undefined
}

export function prefixLength(key: SchemaKey): number {
  return typeof key === 'number' ? 5 : 17
}

export function idPrefix(id: number): Buffer {
  const prefix = Buffer.alloc(5)
  prefix.writeInt32BE(id, 1)
  return prefix
}
