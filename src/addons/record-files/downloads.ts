// Reads the downloads of Confluent Cloud and AKHQ. They have the fields of Samsa's own format, and
// further metadata that differs between releases.
import { isObject } from '../../../base/built-in-types.ts'
import type { RecordDraft } from './content.ts'
import { timestampOf } from './dumps.ts'
import { type Entry, excerpt, listOfNames, orError, type Warn } from './entry.ts'
import { FIELDS, headersIn, ImportFormatError, partitionIn } from './fields.ts'
import { EXACT_COPY, warnOfReplacedBytes } from './tool-exports.ts'
import { fieldOf } from './values.ts'

/** The year 5138 in seconds, and 1973 in milliseconds. */
const MAX_SECONDS = 1e11
const POSITION_FIELDS = ['partition', 'offset', 'timestamp']
const TRUNCATION_FIELDS = ['exceededFields', 'truncated']
const SCHEMA_ID_FIELDS = ['keySchemaId', 'valueSchemaId']
const METADATA_FIELDS = new Set([
  ...TRUNCATION_FIELDS,
  ...SCHEMA_ID_FIELDS,
  ...'timestampType keySubject valueSubject schema exceptions magic_BYTE'.split(' '),
])

/** Whether these fields or columns are those of a download, and not of a mistyped record. */
export function isDownload(names: readonly string[]): boolean {
  if (!POSITION_FIELDS.every((name) => names.includes(name))) return false
  if (!names.some((name) => METADATA_FIELDS.has(name))) return false
  // A tombstone may lack the value, but an unknown field could be the value under another name.
  return (
    names.includes('value') || names.every((name) => FIELDS.has(name) || METADATA_FIELDS.has(name))
  )
}

export function downloadEntry(
  text: string,
  item: Readonly<Record<string, unknown>>,
  line: number,
  warn: Warn,
): Entry | ImportFormatError {
  return orError(line, () => {
    checkIsComplete((name) => item[name])
    const entry = {
      line,
      key: 'key' in item ? fieldOf(text, item, 'key') : null,
      value: 'value' in item ? fieldOf(text, item, 'value') : null,
      headers: downloadedHeadersIn(item['headers'], (message) => warn(message, line)),
      partition: partitionIn(item['partition']),
      timestamp: timestampIn(item),
    }
    warn(extraFieldsNotice(Object.keys(item).filter((name) => !FIELDS.has(name))), line)
    if (!('value' in item)) warn('A record without a "value" field is read as a tombstone.', line)
    if (SCHEMA_ID_FIELDS.some((name) => isSet(item[name]))) {
      warn(
        'The download has decoded data that had a schema. It is stored as JSON, unless a schema ' +
          `encodes it again. ${EXACT_COPY}`,
        line,
      )
    }
    warnOfReplacedBytes(entry, warn)
    return entry
  })
}

/**
 * Confluent's tools can call a header's value `stringValue`, and AKHQ's download of a whole topic
 * can have `{}` in place of each header. Throws ImportFormatError.
 */
export function downloadedHeadersIn(
  headers: unknown,
  warn: (message: string) => void,
): RecordDraft['headers'] {
  if (!Array.isArray(headers)) return headersIn(headers)
  const filled = headers.filter((each) => !isObject(each) || Object.keys(each).length > 0)
  if (filled.length < headers.length) {
    warn(`The names and values of the headers are missing from the download. ${EXACT_COPY}`)
  }
  return headersIn(filled.map(withValueMember))
}

function withValueMember(header: unknown): unknown {
  if (!isObject(header) || 'value' in header) return header
  if ('stringValue' in header) return { ...header, value: header['stringValue'] }
  // A null value can be omitted, but another member could be the value under an unknown name.
  const name = header['key'] ?? header['name']
  if (typeof name !== 'string' || Object.keys(header).length === 1) return header
  throw new ImportFormatError(
    `the header ${excerpt(name)} has no "value". It has ${listOfNames(Object.keys(header))}`,
  )
}

/** AKHQ's download of a whole topic has epoch seconds, such as 1709634600.123000000. */
function timestampIn(item: Readonly<Record<string, unknown>>): string | undefined {
  const { timestamp } = item
  const isSeconds =
    'valueSchemaId' in item && typeof timestamp === 'number' && timestamp < MAX_SECONDS
  if (!isSeconds) return timestampOf(timestamp)
  return timestamp < 0 ? undefined : String(Math.round(timestamp * 1000))
}

export function extraFieldsNotice(names: readonly string[]): string {
  return `Ignoring fields that are not part of a record: ${listOfNames(names)}.`
}

/** Throws ImportFormatError if the tool has marked the record as shortened. */
export function checkIsComplete(valueOf: (field: string) => unknown): void {
  const marked = TRUNCATION_FIELDS.find((name) => isSet(valueOf(name)))
  if (marked === undefined) return
  throw new ImportFormatError(
    `"${marked}" is set, so the download has only a part of this record. Use 'samsa export'`,
  )
}

function isSet(value: unknown): boolean {
  const text = typeof value === 'string' ? value : JSON.stringify(value ?? null)
  return !/^(|null|false|\[\]|\{\})$/i.test(text)
}
