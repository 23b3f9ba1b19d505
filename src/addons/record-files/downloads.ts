// Reads the downloads of Confluent Cloud and AKHQ. They have the fields of Samsa's own format, and
// further metadata that differs between releases.
import { timestampOf } from './dumps.ts'
import { type Entry, listOfNames, orError, type Warn } from './entry.ts'
import { FIELDS, headersIn, ImportFormatError, partitionIn } from './fields.ts'
import { EXACT_COPY, warnOfReplacedBytes } from './tool-exports.ts'
import { fieldOf } from './values.ts'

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
      headers: headersIn(item['headers']),
      partition: partitionIn(item['partition']),
      timestamp: timestampOf(item['timestamp']),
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
