// Reads a record from the "Save Messages" dialog of Redpanda Console. Each key, value and header
// value is an object with a decoded `payload`, its `encoding` and, in newer releases, its `size`.
import { isObject } from '../../../base/built-in-types.ts'
import { membersOf, memberText } from '../../../base/exact-json.ts'
import type { RecordDraft } from './content.ts'
import { timestampOf } from './dumps.ts'
import { type Entry, orError, type Part } from './entry.ts'
import { bytesIn, ImportFormatError, partitionIn } from './fields.ts'
import { parseItem } from './values.ts'

type WarnOnce = (message: string) => void

/** Older releases, which save no size, write these encodings in base64. */
const BYTE_ENCODINGS: readonly unknown[] = ['binary', 'utf8WithControlChars']
const PLAIN_ENCODINGS: readonly unknown[] = ['text', 'json', ...BYTE_ENCODINGS]

export function redpandaConsoleRecord(
  text: string,
  item: Readonly<Record<string, unknown>>,
  warn: WarnOnce,
): Omit<Entry, 'line'> {
  const { headers = [] } = item
  if (!Array.isArray(headers)) throw new ImportFormatError('headers must be an array')
  return {
    key: partOf(memberText(text, 'key'), warn),
    value: partOf(memberText(text, 'value'), warn),
    headers: membersOf(memberText(text, 'headers')).map((each) => headerOf(each.text, warn)),
    partition: partitionIn(item['partitionID']),
    timestamp: timestampOf(item['timestamp']),
  }
}

function headerOf(text: string, warn: WarnOnce): RecordDraft['headers'][number] {
  const header = parseItem(text)
  if (!isObject(header) || typeof header['key'] !== 'string') {
    throw new ImportFormatError('each header must have a "key" and a "value"')
  }
  // Newer releases convert the text of a header to JSON twice.
  const payload = isObject(header['value']) && header['value']['payload']
  const inner =
    typeof payload === 'string' && payload[0] === '"' && orError(0, () => parseItem(payload))
  const part = typeof inner === 'string' ? { text: inner } : partOf(memberText(text, 'value'), warn)
  if (part === null) return [header['key'], null]
  return [header['key'], 'json' in part ? { text: part.json } : part]
}

/** `text` is empty if the field is missing. */
function partOf(text: string, warn: WarnOnce): Part {
  if (text === '') return null
  const field = parseItem(text)
  if (!isObject(field) || !('payload' in field)) {
    throw new ImportFormatError('each key and value must be an object with a "payload" field')
  }
  const { payload, rawPayload, encoding, size, isPayloadNull } = field
  if (isPayloadNull === true || encoding === 'null' || encoding === 'none') return null
  if (typeof rawPayload === 'string' && rawPayload !== '') return bytesIn(rawPayload)
  const shown = typeof payload === 'string' ? payload : memberText(text, 'payload')
  if (encoding === 'uint') return unsignedInteger(shown, size)
  if (size === undefined && BYTE_ENCODINGS.includes(encoding) && /^[\w+/=]+$/.test(shown)) {
    return bytesIn(shown)
  }
  checkShown(shown, field, warn)
  return typeof payload === 'string' ? { text: shown } : { json: shown }
}

/** Throws if the shown text lacks data, and warns if it differs from the record's bytes. */
function checkShown(
  shown: string,
  { encoding, size }: Readonly<Record<string, unknown>>,
  warn: WarnOnce,
): void {
  // The console omits a payload that is too large to display. Two bytes can be the text "".
  const isOmitted = shown === '' && (typeof size === 'number' ? size > 2 : encoding !== 'text')
  if (isOmitted || (encoding === 'binary' && shown.includes('\uFFFD'))) throw missingBytes()
  if (!PLAIN_ENCODINGS.includes(encoding)) {
    warn(
      `Redpanda Console has decoded ${typeof encoding === 'string' ? encoding : 'the'} data. ` +
        'It is stored as JSON, unless a schema encodes it again.',
    )
  } else if (typeof size === 'number' && size !== Buffer.byteLength(shown)) {
    warn('Redpanda Console has reformatted JSON, which also turns long numbers into strings.')
  }
}

function unsignedInteger(digits: string, size: unknown): Part {
  const width = [1, 2, 4, 8].find((each) => each === size)
  if (width === undefined || !/^\d{1,20}$/.test(digits)) throw missingBytes()
  const hex = BigInt(digits)
    .toString(16)
    .padStart(2 * width, '0')
  if (hex.length > 2 * width) throw missingBytes()
  return { base64: Buffer.from(hex, 'hex').toString('base64') }
}

function missingBytes(): ImportFormatError {
  return new ImportFormatError(
    'the export lacks the bytes of a binary or large record. Save the messages again with ' +
      `"Include raw data", or use 'samsa export'`,
  )
}
