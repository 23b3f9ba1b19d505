// Decides when enough of a stream has arrived to detect its layout. A file's layout is detected
// from its first 64 KiB, but a running program can take hours to write that much.
import { csvHeadIn } from './csv.ts'
import { firstItemIn } from './dump-detection.ts'
import { BEGINNING_BYTES, encodingOf } from './file-format.ts'
import type { RecordForm } from './form.ts'
import { hasClearHead } from './table-head.ts'

/** The length of the magic number of an Avro file. A byte order mark is shorter. */
const MIN_BYTES = 4

/** If `isSlow` is set, the first lines decide, unless they are ambiguous. */
export function canDetectLayout(bytes: Buffer, form: RecordForm, isSlow: boolean): boolean {
  const { format = 'records' } = form
  if (bytes.length >= BEGINNING_BYTES) return true
  if (bytes.length < MIN_BYTES && !(isSlow && bytes.indexOf('\n') > 0)) return false
  if (format === 'lines' || format === 'avro') return true
  if (!isSlow && (format === 'table' || bytes[0] !== '{'.charCodeAt(0))) return false
  const detected = encodingOf(bytes)
  const encoding = detected === 'utf-8' ? form.encoding : detected
  const text = new TextDecoder(encoding).decode(bytes, { stream: true })
  if (format === 'table') return hasClearHead(text, form)
  return format === 'records' ? startsWithRecords(text) : startsWithItems(text.trimStart())
}

function startsWithRecords(text: string): boolean {
  if (firstItemIn(text) !== undefined) return true
  const head = /^\s*[[{]/.test(text) ? undefined : csvHeadIn(text)
  return head !== undefined && head.end < text.length
}

/** Only the second line shows whether an array is the whole input or the first of many values. */
function startsWithItems(text: string): boolean {
  return text.startsWith('[') ? /[\r\n]/.test(text.trimEnd()) : text !== ''
}
