// Adapts avsc, protobufjs and ajv to one interface. Each library is loaded on first use, so that it
// does not count toward the memory of another.
import type { SchemasJob } from './schemas-job.ts'

/** Only `encode` and `decode` are measured. The other functions convert their inputs and results. */
export interface Codec {
  readonly encode: (value: never) => Uint8Array
  readonly decode: (bytes: Buffer) => unknown
  /** Converts between plain objects and the library's own representation of values. */
  readonly fromPlain?: (value: never) => unknown
  readonly toPlain?: (value: never) => unknown
  /** The bytes that precede each payload. */
  readonly prefix?: Buffer
}

export async function peerCodec(format: SchemasJob['format'], schema: string): Promise<Codec> {
  if (format === 'AVRO') {
    const { default: avsc } = await import('avsc')
    const type = avsc.Type.forSchema(JSON.parse(schema))
    return { encode: (value) => type.toBuffer(value), decode: (bytes) => type.fromBuffer(bytes) }
  }
  if (format === 'PROTOBUF') {
    const { default: protobuf } = await import('protobufjs')
    const type = protobuf.parse(schema, { keepCase: true }).root.lookupType('Order')
    const conversions = { longs: Number, enums: String, defaults: true }
    return {
      encode: (message) => type.encode(message).finish(),
      decode: (bytes) => type.decode(bytes),
      fromPlain: (value) => type.fromObject(value),
      toPlain: (message) => type.toObject(message, conversions),
    }
  }
  const { Ajv } = await import('ajv')
  const isValid = new Ajv().compile(JSON.parse(schema))
  return {
    encode(value) {
      if (!isValid(value)) throw new Error('The value does not match the schema')
      return Buffer.from(JSON.stringify(value))
    },
    decode: (bytes) => JSON.parse(bytes.toString()),
  }
}
