// Converts the lines of `samsa produce --json` to records.
import { isUtf8 } from 'node:buffer'
import type { Clock } from '../../../base/clock.ts'
import { membersOf } from '../../../base/exact-json.ts'
import { ImportFormatError, negativeTimeMessage } from '../../addons/record-files/fields.ts'
import { type FileRecord, recordOfJson } from '../../addons/record-files/file-record.ts'
import type { RecordForm } from '../../addons/record-files/form.ts'
import { EncodingError } from '../../addons/registry/serde/topic-encoder.ts'
import type { CopiedRecord } from '../../addons/record-files/copies.ts'
import { CopyError, type TopicCopy } from '../../addons/record-files/topic-copy.ts'
import { likelyForm } from '../../addons/record-files/own-format.ts'
import type { ProducerRecord } from '../../client/index.ts'
import type { RecordProblem } from '../../client/records/record-problem.ts'
import type { ReadRecord } from './deferred-records.ts'
import type { Encoders } from './encoders.ts'
import { optionsAdvice } from './form-options.ts'

/**
 * Converts a line to a record. Returns an error if the line is invalid, and undefined if it is
 * blank.
 */
export function jsonRecord(
  line: Uint8Array,
  reading: Pick<Encoding, 'encoders' | 'copy'>,
  clock: Clock,
): ReadRecord['record'] {
  if (!isUtf8(line)) {
    return new Error('The line is not valid UTF-8. Write binary data as {"base64": "..."}.')
  }
  const text = Buffer.from(line.buffer, line.byteOffset, line.length).toString()
  if (text.trim() === '') return undefined
  const record = recordOfJson(text, 0)
  if (!(record instanceof ImportFormatError))
    return encodedRecord(record, clock.now(), reading, true)
  const { problem = 'invalid', withoutLine } = record
  const startsLongerJson = /^\s*(\{\s*$|\[\s*$|\[\s*\{.*,\s*$)/.test(text)
  const fix = startsLongerJson
    ? ({ format: 'records' } as const)
    : (exportedArrayForm(text, problem) ?? likelyForm(text, problem))
  // Text that is not JSON is more likely a broken record than another format.
  if (fix !== undefined && fix.format !== 'lines')
    return new Error(`${withoutLine}${optionsAdvice(fix)} (without --json)`)
  // Other tools' dumps come first, because they also list their headers.
  const loose = recordOfJson(text, 0, true)
  if (loose instanceof ImportFormatError) return new Error(loose.withoutLine)
  return encodedRecord(loose, clock.now(), reading, true)
}

/** Recognizes another tool's export that is one JSON array on a single line. */
function exportedArrayForm(text: string, problem: RecordProblem): RecordForm | undefined {
  if (problem !== 'not-object' || !/^\s*\[\s*\{/.test(text)) return undefined
  return likelyForm(membersOf(text.trim())[0]!.text, problem)
}

interface Encoding {
  readonly timestamp: number
  readonly encoders: Encoders
  readonly copy: TopicCopy
  readonly isText: boolean
}

/** Encodes the key and the value, each only if it has a schema. */
export function encodedRecord(
  record: FileRecord,
  nowMs: number,
  { encoders, copy }: Pick<Encoding, 'encoders' | 'copy'>,
  keepsUntimed = false,
): ReadRecord['record'] {
  const timestamp = record.timestamp + (record.isRelative ? nowMs : 0)
  if (timestamp < 0) return new Error(`${negativeTimeMessage('The relative time')}.`)
  const isUntimed = keepsUntimed && record.isUntimed
  const encoding = { timestamp: isUntimed ? -1 : timestamp, encoders, copy, isText: record.isText }
  if (record.source !== undefined) return copiedRecord(record, encoding)
  if (encoding.encoders.missingSubject) throw encoding.encoders.missingSubject
  const preparing = encoding.encoders.topic.prepare(record)
  if (preparing === undefined) return withEncodedFields(record, encoding)
  return () => preparing.then(() => withEncodedFields(record, encoding))
}

function copiedRecord(record: CopiedRecord, { copy, timestamp }: Encoding): ReadRecord['record'] {
  const convert = (): ProducerRecord | CopyError => {
    try {
      const { key, value, headers, partition, isUnplaced } = copy.convert(record)
      const converted = { partition, timestamp, key, value, headers }
      return isUnplaced ? Object.assign(converted, { isUnplaced }) : converted
    } catch (error) {
      if (error instanceof CopyError) return error
      throw error
    }
  }
  const preparing = copy.prepare(record)
  return preparing === undefined ? convert() : () => preparing.then(convert)
}

function withEncodedFields(record: CopiedRecord, encoding: Encoding): ProducerRecord | Error {
  const { partition = null } = record
  const { timestamp, encoders, isText } = encoding
  try {
    const { key, value, headers } = encoders.topic.encode(record, isText)
    if (headers.length === 0) return { partition, timestamp, key, value }
    return { partition, timestamp, key, value, headers }
  } catch (error) {
    if (error instanceof EncodingError) return error
    throw error
  }
}
