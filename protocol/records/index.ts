// The entry point for record batches, which Produce and Fetch carry as raw bytes. It exports what
// the higher layers use.
export * from './batch.ts'
export { crc32c } from './crc32c.ts'
export { type BatchFields, type NewRecord, buildBatch } from './builder.ts'
export { Codecs } from './compression/codecs.ts'
export type { CodecFault } from './compression/decoding.ts'
export * from './control.ts'
export {
  type DecodedRecord,
  type RecordHeader,
  decodeHeaders,
  decodeRecord,
  decodeRecords,
  recordBytes,
} from './decode.ts'
export { RecordCursor, addTimestamp } from './record.ts'
export { type LegacyMessage, buildMessageSet, readMessageSet } from './legacy.ts'
