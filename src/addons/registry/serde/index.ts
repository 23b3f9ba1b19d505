// Records with schemas, to and from JSON text: through any registry (SchemaRecords on a
// RegistryClient) or by a file alone (codecOfFile). Text keeps every digit of a 64-bit number.
// Whether bytes name a schema is asked of wire.ts, which loads none of this.
export { InvalidRecord } from '../formats/bytes.ts'
export { InvalidSchema, type SchemaType } from '../formats/format.ts'
export { codecOfFile, messagesOfFile, type RecordCodec, type SchemaFile } from './record-codec.ts'
export { type RegisteredSchema, RegistryClient, RegistryError } from './registry-client.ts'
export type { RegistryOptions, SchemaToRegister } from './registry-client.ts'
export { type DecodedRecord, type RecordWriter, SchemaRecords } from './schema-records.ts'
export { openValueSerde } from './value-serde.ts'
export { type SchemaKey, schemaKeyOf } from './wire.ts'
