// Encodes and decodes the records of __cluster_metadata. A record has no key. Its value consists of
// three uvarints (frame version 1, record type and version), followed by the body. The record types
// are listed in index.ts.
import { reader, writer } from '../schema/codec.ts'
import type { Shape } from '../schema/field.ts'
import type { Draft, Message, Value } from '../schema/message.ts'
import { includesVersion } from '../schema/versions.ts'
import { MalformedFrame, Reader } from '../wire/reader.ts'
import { Writer } from '../wire/writer.ts'

export interface MetadataRecord<Body extends Shape = Shape> {
  readonly type: number
  readonly message: Message<Body>
}

/** The record types of the log, by name. */
export interface MetadataRecords {
  readonly [name: string]: MetadataRecord
}

/** A decoded record of one of the types in `Table`, discriminated by `name`. */
export type DecodedMetadata<Table extends MetadataRecords> = {
  [Name in keyof Table]: {
    readonly name: Name
    readonly version: number
    readonly value: Value<Table[Name]['message']>
  }
}[keyof Table]

const FRAME_VERSION = 1

export function metadataRecord<Body extends Shape>(
  type: number,
  message: Message<Body>,
): MetadataRecord<Body> {
  return { type, message }
}

export function encodeMetadata<R extends MetadataRecord>(
  record: R,
  version: number,
  value: Draft<R['message']>,
): Buffer {
  target.reset()
  target.uvarint(FRAME_VERSION)
  target.uvarint(record.type)
  target.uvarint(version)
  writer(record.message, version)(target, value)
  return Buffer.from(target.buffer.subarray(target.start, target.position))
}

/**
 * One writer is shared, because creating a topic can encode thousands of records. Each result is
 * copied out of it.
 */
const target = new Writer(4096)

/**
 * Decodes a record. Throws MalformedFrame for invalid bytes, an unknown type or version, or
 * trailing bytes.
 */
export function decodeMetadata<Table extends MetadataRecords>(
  table: Table,
  bytes: Uint8Array,
): DecodedMetadata<Table> {
  const source = new Reader(bytes)
  const frame = source.uvarint('metadata record')
  if (frame !== FRAME_VERSION)
    throw new MalformedFrame(`metadata record: unsupported frame version ${frame}`)
  const type = source.uvarint('metadata record')
  const version = source.uvarint('metadata record')
  const name = nameOf(table, type)
  if (name === undefined) throw new MalformedFrame(`metadata record: unknown type ${type}`)
  const { message } = table[name]!
  if (!includesVersion(message.versions, version)) {
    throw new MalformedFrame(`${name}: unknown version ${version}`)
  }
  const value: unknown = reader(message, version)(source)
  source.expectEnd(name)
  return { name, version, value } as DecodedMetadata<Table>
}

/** Caches each table's names by record type, because the lookup runs for every record loaded. */
const namesByType = new WeakMap<MetadataRecords, ReadonlyMap<number, string>>()

function nameOf(table: MetadataRecords, type: number): string | undefined {
  let names = namesByType.get(table)
  if (names === undefined) {
    names = new Map(Object.entries(table).map(([name, record]) => [record.type, name]))
    namesByType.set(table, names)
  }
  return names.get(type)
}
