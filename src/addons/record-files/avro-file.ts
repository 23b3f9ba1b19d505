// Splits an Avro object container file into its blocks, as the Avro specification defines them: a
// header with the schema, the codec and a sync marker, then blocks that end with the marker.
import { inflateRawSync } from 'node:zlib'
import { crc32 } from '../../../protocol/records/crc32.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { ImportFormatError } from './fields.ts'

export interface AvroBlock {
  readonly schema: string
  readonly count: number
  /** The decompressed values. The next block may overwrite these bytes. */
  readonly bytes: Uint8Array
}

interface Header {
  readonly schema: string
  readonly codec: string
  readonly sync: Buffer
}

const MAGIC = Buffer.from('Obj\u0001')
export const AVRO_MAGIC_BYTES = MAGIC.length
const SYNC_BYTES = 16
const MAX_BLOCK_BYTES = 100_000_000
const KAFKA_CODECS = { snappy: 2, zstandard: 4 } as const
const CODECS = ['null', 'deflate', ...Object.keys(KAFKA_CODECS)]

export function isAvroFile(bytes: Uint8Array): boolean {
  return MAGIC.equals(bytes.subarray(0, MAGIC.length))
}

/** Returns the schema in the file's header. Throws ImportFormatError. */
export function avroSchemaOf(bytes: Buffer): string {
  try {
    return readHeader(new Cursor(bytes)).schema
  } catch (error) {
    throw error instanceof IncompleteInput ? truncated() : error
  }
}

export class AvroBlocks {
  readonly #codecs = new Codecs()
  #header: Header | undefined
  #chunks: Buffer[] = []
  #length = 0
  /** The number of buffered bytes below which the next header or block cannot be complete. */
  #bytesNeeded = 1;

  /** Yields the blocks that the chunk completes. Throws ImportFormatError. */
  *push(chunk: Buffer, isLast: boolean): Generator<AvroBlock> {
    this.#chunks.push(chunk)
    this.#length += chunk.length
    let bytes = this.#length < this.#bytesNeeded ? undefined : Buffer.concat(this.#chunks)
    while (bytes !== undefined && bytes.length >= this.#bytesNeeded) {
      const cursor = new Cursor(bytes)
      try {
        if (this.#header === undefined) this.#header = readHeader(cursor)
        else yield this.#readBlock(cursor, this.#header)
        bytes = bytes.subarray(cursor.at)
        this.#bytesNeeded = 1
      } catch (error) {
        if (!(error instanceof IncompleteInput)) throw error
        this.#bytesNeeded = error.needed
      }
      this.#chunks = [bytes]
      this.#length = bytes.length
    }
    if (isLast && (this.#length > 0 || this.#header === undefined)) throw truncated()
  }

  #readBlock(cursor: Cursor, { schema, codec, sync }: Header): AvroBlock {
    const count = cursor.long()
    const data = cursor.take(cursor.long())
    if (count < 0 || count > MAX_BLOCK_BYTES || !cursor.take(SYNC_BYTES).equals(sync))
      throw corrupt()
    return { schema, count, bytes: this.#decompress(codec, data) }
  }

  #decompress(codec: string, data: Buffer): Uint8Array {
    if (codec === 'null') return data
    if (codec === 'deflate') {
      try {
        return inflateRawSync(data, { maxOutputLength: MAX_BLOCK_BYTES })
      } catch {
        throw corrupt()
      }
    }
    // A Snappy block ends with the CRC-32 of its decompressed bytes.
    const isSnappy = codec === 'snappy'
    const id = KAFKA_CODECS[codec as keyof typeof KAFKA_CODECS]
    const bytes = this.#codecs.decompress(
      id,
      isSnappy ? data.subarray(0, -4) : data,
      MAX_BLOCK_BYTES,
    )
    if (typeof bytes === 'string') throw corrupt()
    if (
      isSnappy &&
      (data.length < 4 ||
        crc32(bytes, 0, bytes.length) >>> 0 !== data.readUInt32BE(data.length - 4))
    )
      throw corrupt()
    return bytes
  }
}

function readHeader(cursor: Cursor): Header {
  if (!isAvroFile(cursor.take(MAGIC.length))) {
    throw new ImportFormatError('The file is not an Avro container file, which starts with "Obj".')
  }
  const metadata = new Map<string, string>()
  for (let count = cursor.long(); count !== 0; count = cursor.long()) {
    // A negative count is followed by the size of the entries.
    if (count < 0) cursor.long()
    for (let i = Math.abs(count); i > 0; i--) {
      metadata.set(cursor.take(cursor.long()).toString(), cursor.take(cursor.long()).toString())
    }
  }
  const schema = metadata.get('avro.schema')
  const codec = metadata.get('avro.codec') ?? 'null'
  if (schema === undefined) throw corrupt()
  if (!CODECS.includes(codec)) {
    throw new ImportFormatError(
      `The Avro file is compressed with ${codec.slice(0, 40)}. Write it with one of these ` +
        `codecs: ${CODECS.join(', ')}.`,
    )
  }
  return { schema, codec, sync: Buffer.from(cursor.take(SYNC_BYTES)) }
}

function corrupt(): ImportFormatError {
  return new ImportFormatError(
    `The Avro file is corrupt, or has a block of more than ${MAX_BLOCK_BYTES / 1e6} MB.`,
  )
}

function truncated(): ImportFormatError {
  return new ImportFormatError('The Avro file ends in the middle of a block. It may be truncated.')
}

/** Thrown if the buffered bytes end early. */
class IncompleteInput extends Error {
  readonly needed: number

  constructor(needed: number) {
    super('incomplete Avro block')
    this.needed = needed
  }
}

class Cursor {
  at = 0
  readonly #bytes: Buffer

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  take(length: number): Buffer {
    if (length < 0 || this.at + length > MAX_BLOCK_BYTES) throw corrupt()
    if (this.at + length > this.#bytes.length) throw new IncompleteInput(this.at + length)
    return this.#bytes.subarray(this.at, (this.at += length))
  }

  /** Reads a zigzag varint of up to 49 bits, which is enough for any count or size. */
  long(): number {
    let value = 0
    for (let scale = 1; scale < 2 ** 49; scale *= 128) {
      const byte = this.take(1)[0]!
      value += (byte & 0x7f) * scale
      if (byte < 0x80) return value % 2 === 0 ? value / 2 : -(value + 1) / 2
    }
    throw corrupt()
  }
}
