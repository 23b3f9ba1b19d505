// Converts records with schemas to and from JSON text, using either a registry (SchemaRecords with
// a RegistryClient) or a schema file (codecOfFile). Text preserves every digit of 64-bit numbers.
// The codec of a topic is in schema-choice.ts, topic-encoder.ts and topic-decoder.ts. Import those
// and wire.ts directly, because they do not load the formats.
export { InvalidRecord } from '../formats/errors.ts'
export { InvalidSchema, type SchemaType } from '../formats/format.ts'
export { copyRegistryOf, fingerprintOf, TopicFingerprints } from './fingerprints.ts'
export { jsonTextOf, quotePreciseDecimals } from './portable-json.ts'
export { readableSchema } from './readable-schema.ts'
export { codecOfFile, messagesOfFile, type RecordCodec, type SchemaFile } from './record-codec.ts'
export { type RecordType, recordTypeOf, recordTypeOfFile } from './record-codec.ts'
export { type RegisteredSchema, RegistryClient, RegistryError } from './registry-client.ts'
export type { RegistryOptions, SchemaToRegister, SubjectVersion } from './registry-client.ts'
export {
  type DecodedRecord,
  type RecordWriter,
  SchemaRecords,
  transformRefusal,
} from './schema-records.ts'
export { addVersion, checkSchema, deleteVersions } from './subject-admin.ts'
export { inBatches, nullIfRejected } from './subject-admin.ts'
export { openValueSerde } from './value-serde.ts'
export { type SchemaKey, schemaKeyOf } from './wire.ts'
export { contextPrefixOf, inContextOf } from './contexts.ts'
