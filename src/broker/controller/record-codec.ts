// Encodes and decodes metadata records. Decoding detects record types, record versions and feature
// levels that this version does not support, so that startup can abort before anything is written.
import { metadataRecords } from '../../../protocol/state/index.ts'
import {
  decodeMetadata,
  encodeMetadata,
  type MetadataRecord as RecordType,
} from '../../../protocol/state/metadata-record.ts'
import { MalformedFrame } from '../../../protocol/wire/reader.ts'
import { isFeatureSupported, SUPPORTED_FEATURES } from './features.ts'
import type { MetadataRecord } from './records.ts'

export function encodeRecord(record: MetadataRecord): Buffer {
  const type: RecordType = metadataRecords[record.name]
  return encodeMetadata(type, record.version, record.value)
}

/**
 * Returns the record, or a message that describes what is unsupported. The record's byte fields are
 * views into `bytes`.
 */
export function decodeRecord(bytes: Uint8Array): MetadataRecord | string {
  let record: MetadataRecord
  try {
    record = decodeMetadata(metadataRecords, bytes)
  } catch (error) {
    if (error instanceof MalformedFrame) return error.message
    throw error
  }
  return unsupported(record) ?? record
}

function unsupported(record: MetadataRecord): string | undefined {
  if (record.name !== 'FeatureLevelRecord') return undefined
  const { name, featureLevel } = record.value
  if (isFeatureSupported(name, featureLevel)) return undefined
  const { min, max } = SUPPORTED_FEATURES.get(name) ?? { min: 0, max: 0 }
  return `feature ${name} at level ${featureLevel}, outside the supported range ${min} to ${max}`
}
